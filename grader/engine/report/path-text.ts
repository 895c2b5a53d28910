import { joinWords, pluralize } from "#lib/text";
import { bold, dim } from "#support/style.ts";
import { wrap, wrapHanging } from "#support/wrap.ts";
import { getChapterNumber } from "../course/learning-path.ts";
import type { LearnerProgress } from "../progress/learner-progress.ts";
import { formatBar } from "./terminal.ts";

/** Formats how many parts of the learner's path have passed, and their place among its chapters. */
export function formatPathProgress(progress: LearnerProgress): string[] {
  const { path, next } = progress;
  const stops = path.chapters.flatMap((chapter) => {
    const total = path.list({ chapter }).length;
    // The terminal can't know what has been read, so a chapter without parts can be neither ticked nor left open.
    if (total === 0) return [];
    if (next && chapter === getChapterNumber(next.part))
      return `[${chapter}: ${path.listCounted(chapter).length} of ${total}]`;
    if (path.listCounted(chapter).length < total) return chapter;
    return `${path.list({ chapter, state: "changed" }).length > 0 ? "?" : "✓"}${chapter}`;
  });
  const bar = formatBar(path.listCounted().length, path.parts.length, path.formatCount());
  const place = wrapHanging("Path: ", stops.join(" ")).map((line) =>
    line.replace(/\[.*\]/, (stop) => bold(stop)),
  );
  return [bar, ...place, ...formatChangedParts(progress)];
}

/** Names a few parts, or says how many there are. */
export function formatPartList(parts: readonly string[]): string {
  return parts.length > 6 ? pluralize(parts.length, "part") : joinWords(parts);
}

/** Says which of the counted parts have no tick, unless "Next" is about to. */
function formatChangedParts({ path, next }: LearnerProgress): string[] {
  const changed = path.list({ state: "changed" });
  if (changed.length === 0 || changed[0] === next) return [];
  return wrap(
    `${formatPartList(changed.map(({ part }) => part))} passed earlier, and will be rechecked after your next pass.`,
    0,
  ).map(dim);
}
