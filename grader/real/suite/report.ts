import colors from "picocolors";
import { pluralize } from "#lib/trace";
import { wrap } from "../../report/wrap.ts";
import type { Play } from "./registry.ts";
import type { SceneResult } from "./result.ts";

const longestStory = 40;

/** A scene's line, its sentence, and, if it did not end as it should, what happened in it. */
export function sceneLines({ title, status, sentence, story }: SceneResult, tellsAll: boolean): string[] {
  const signs = {
    passed: colors.green("✓"),
    failed: colors.red("✗"),
    skipped: colors.dim("–"),
    "not-started": colors.dim("·"),
  };
  const lines = [`  ${signs[status]} ${title}`, ...wrap(sentence, 6)];
  if (status !== "failed" && !(tellsAll && status === "passed")) return lines;
  const shown = story.slice(-longestStory);
  const left = story.length - shown.length;
  const before = left > 0 ? [`        … ${pluralize(left, "line")} before`] : [];
  return ["", ...lines, "", ...before, ...shown.map((line) => `        ${line}`), ""];
}

/** Prints lines, and never two empty ones after each other. */
export function printer(): (lines: readonly string[]) => void {
  let last = "";
  return (lines) => {
    for (const line of lines) {
      if (line !== "" || last !== "") console.log(line);
      last = line;
    }
  };
}

/** The last lines: how many scenes ended as they should, and the one next thing to do. */
export function closingLines(
  { slug, scenes }: Pick<Play, "slug" | "scenes">,
  results: readonly SceneResult[],
  files: string,
): string[] {
  const of = (status: SceneResult["status"]) => results.filter((result) => result.status === status);
  const next = (what: "write" | "fix") =>
    wrap(`Next: ${what} ${files}, and see what npm run grade ${slug.slice(0, 2)} says.`, 0);
  if (of("not-started").length > 0) return ["", ...next("write")];
  const played = results.length - of("skipped").length;
  const syncs = results.reduce((total, { syncCount = 0 }) => total + syncCount, 0);
  const ended = `${of("passed").length} of ${pluralize(played, "scene")} ended as they should`;
  const left = scenes.length - results.length;
  const forced = syncs > 0 ? `; the coordinator forced its file to the disk ${pluralize(syncs, "time")}` : "";
  const told = left > 0 ? `${ended}; the other ${left} were not played.` : `${ended}${forced}.`;
  return ["", ...wrap(told, 0), ...(of("failed").length > 0 ? next("fix") : [])];
}
