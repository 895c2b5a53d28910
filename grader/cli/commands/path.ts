import { findTarget } from "#engine/compiler/targets.ts";
import {
  findPart,
  getSuiteMode,
  listChapters,
  loadRubric,
  readAssignment,
  readPathDefinition,
} from "#engine/course/chapters.ts";
import {
  formatPartRange,
  getChapterNumber,
  listChapterDeadlines,
  namedPaths,
  type PathChoice,
} from "#engine/course/learning-path.ts";
import { chaptersRoot } from "#engine/course/paths.ts";
import { type LearnerProgress, loadLearnerProgress } from "#engine/progress/learner-progress.ts";
import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { formatPathSequel } from "#engine/report/next-step.ts";
import { formatPathProgress } from "#engine/report/path-text.ts";
import { joinWords, pluralize } from "#lib/text";
import { dim } from "#support/style.ts";
import { UsageError } from "#support/usage-error.ts";
import { wrapHanging } from "#support/wrap.ts";
import { parseArguments } from "../args.ts";

/** Shows the learner's progress, after switching to the path, or the chapters and parts, that they name, if any. */
export async function command(args: string[]): Promise<number> {
  const names = parseArguments("path", args, {}, Infinity).positionals;
  if (listChapters(chaptersRoot).every((slug) => getSuiteMode(chaptersRoot, slug) === "none"))
    throw new UsageError(
      "This handout has no suites, so it keeps no progress. Its README lists your chapters.",
    );
  if (names.length > 0) await choosePath(chaptersRoot, names);
  const progress = await loadLearnerProgress(chaptersRoot);
  const lines = [
    ...formatChapters(progress),
    ...formatSkips(chaptersRoot),
    "",
    ...formatPathProgress(progress),
    formatPathSequel(progress),
    ...(readPathDefinition(chaptersRoot)?.kind === "main" ? ["", ...formatOtherPaths(progress)] : []),
  ];
  console.log(lines.join("\n"));
  return 0;
}

async function choosePath(root: string, names: readonly string[]): Promise<void> {
  if (readAssignment(root))
    throw new UsageError(
      "In this handout, the path is your assignment. You can still grade any other part by its number.",
    );
  await updateProgress(root, { type: "path-chosen", choice: await parseChoice(root, names) });
}

async function parseChoice(root: string, names: readonly string[]): Promise<PathChoice> {
  const named = namedPaths.find((known) => names.includes(known));
  if (named && names.length === 1) return named;
  const ids = new Set<string>();
  for (const name of names.flatMap((each) => each.split(","))) {
    if (!/^\d/.test(name))
      throw new UsageError(
        `There is no path "${names.join(" ")}". Choose one of ${joinWords(namedPaths)}, ` +
          "or give the numbers of chapters or parts, as in: npm run path 10 12.1",
      );
    const { slug, parts = [] } = findTarget(root, name);
    for (const part of parts) ids.add(findPart(await loadRubric(root, slug), part).part);
    if (parts.length === 0) ids.add(getChapterNumber(slug));
  }
  return [...ids].sort((a, b) => a.localeCompare(b, "en", { numeric: true })).join(" ");
}

const marks = { passed: "✓", changed: "?", started: "◐", untouched: "·" } as const;

function formatChapters({ path, getPartState }: LearnerProgress): string[] {
  const getSlug = (chapter: string) => (path.findCore(chapter) ?? path.list({ chapter })[0])?.chapter ?? "";
  const width = Math.max(...path.chapters.map((chapter) => getSlug(chapter).length));
  const assignment = readAssignment(chaptersRoot);
  return path.chapters.flatMap((chapter) => {
    const items = path.list({ chapter }).map(({ part }) => marks[getPartState(part)] + part);
    const readings = path.listHeadings(chapter);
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

const descriptions = {
  short: "a partitioner, a quorum store, vector clocks, 2PC and Raft",
  main: "the core of every chapter",
  whole: "the cores, and the optional parts too",
  "10 12": "only the chapters or parts that you name",
} as const;

function formatOtherPaths({ path }: LearnerProgress): string[] {
  const others = Object.entries(descriptions).filter(([name]) => name !== path.kind);
  return [
    "You can change paths without losing any work:",
    ...others.flatMap(([name, text]) => wrapHanging(`  npm run path ${name.padEnd(7)}`, text)),
  ];
}
