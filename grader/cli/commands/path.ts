import { getSuiteMode, listChapters, readAssignment, readPathDefinition } from "#engine/course/chapters.ts";
import { formatPartRange, listChapterDeadlines, pathChoices } from "#engine/course/learning-path.ts";
import { chaptersRoot } from "#engine/course/paths.ts";
import { type LearnerProgress, loadLearnerProgress } from "#engine/progress/learner-progress.ts";
import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { formatPathSequel } from "#engine/report/next-step.ts";
import { formatPathProgress } from "#engine/report/path-text.ts";
import { joinWords, pluralize } from "#lib/text";
import { dim } from "#support/style.ts";
import { UsageError } from "#support/usage-error.ts";
import { wrap, wrapHanging } from "#support/wrap.ts";
import { parseArguments } from "../args.ts";

/** Shows the learner's progress, after switching to the path that they name, if any. */
export async function command(args: string[]): Promise<number> {
  const [name] = parseArguments("path", args, {}, 1).positionals;
  if (listChapters(chaptersRoot).every((slug) => getSuiteMode(chaptersRoot, slug) === "none"))
    throw new UsageError(
      "This handout has no suites, so it keeps no progress. Its README lists your chapters.",
    );
  if (name !== undefined) await choosePath(chaptersRoot, name);
  const progress = await loadLearnerProgress(chaptersRoot);
  const lines = [
    ...formatChapters(progress),
    ...formatSkips(chaptersRoot),
    "",
    ...formatPathProgress(progress),
    formatPathSequel(progress),
    ...(readPathDefinition(chaptersRoot)?.kind === "main"
      ? ["", ...wrap(describeOtherPath(progress), 0)]
      : []),
  ];
  console.log(lines.join("\n"));
  return 0;
}

async function choosePath(root: string, name: string): Promise<void> {
  const choice = pathChoices.find((known) => known === name);
  if (!choice)
    throw new UsageError(`There is no path "${name}". Choose npm run path main or npm run path whole.`);
  if (readAssignment(root))
    throw new UsageError(
      "In this handout, the path is your assignment. You can still grade any other part by its number.",
    );
  await updateProgress(root, { type: "path-chosen", choice });
}

const marks = { passed: "✓", changed: "?", started: "◐", untouched: "·" } as const;

function formatChapters({ path, getPartState }: LearnerProgress): string[] {
  const getSlug = (chapter: string) => (path.findCore(chapter) ?? path.list({ chapter })[0])?.chapter ?? "";
  const width = Math.max(...path.chapters.map((chapter) => getSlug(chapter).length));
  const assignment = readAssignment(chaptersRoot);
  return path.chapters.flatMap((chapter) => {
    const items = path.list({ chapter }).map(({ part }) => marks[getPartState(part)] + part);
    const readings = path.findCore(chapter)?.sections.filter((section) => "heading" in section) ?? [];
    if (readings.length > 0)
      items.push(`${items.length > 0 ? "and " : ""}${pluralize(readings.length, "reading")}`);
    const deadlines = listChapterDeadlines(assignment, chapter);
    for (const { parts, text } of deadlines)
      items.push(`(${deadlines.length > 1 ? `${formatPartRange(parts)} ` : ""}due ${text})`);
    return wrapHanging(`${getSlug(chapter).padEnd(width)}  `, items.join(" "));
  });
}

function formatSkips(root: string): string[] {
  const { skips = [] } = readProgress(root).general;
  const items = [...new Set(skips.map(({ part }) => part))].sort().map((part) => {
    const steps = [...new Set(skips.filter((skip) => skip.part === part).map(({ step }) => String(step)))];
    return steps.includes("whole")
      ? part
      : `${part} (${steps.length > 1 ? "steps" : "step"} ${joinWords(steps)})`;
  });
  return items.length > 0 ? ["", ...wrapHanging("Skipped: ", items.join(", ")).map(dim)] : [];
}

function describeOtherPath({ path }: LearnerProgress): string {
  return path.kind === "main"
    ? "The other parts are optional. To follow them too: npm run path whole"
    : "To follow only the chapters' cores: npm run path main";
}
