import { stripVTControlCharacters } from "node:util";
import { formatViolation, pluralize } from "#lib/trace";
import {
  type ChapterVerdict,
  formatCap,
  formatPoints,
  type PartVerdict,
  sum,
  type TestVerdict,
} from "../runner/score.ts";
import { bold, cyan, dim, green, red, yellow } from "./style.ts";
import { formatTradeoff } from "./tradeoff-text.ts";
import { terminalWidth, wrap, wrapHanging, wrapOutput, wrapTail } from "./wrap.ts";

/** The information besides the verdict that the terminal report needs. */
export interface TerminalContext {
  /** The folder that was graded. */
  readonly folder: string;
  /** Whether that folder holds the learner's own code. Hints are offered only if it does. */
  readonly isOwnSubmission: boolean;
  /** Returns the number of hints for a part that the learner hasn't seen. */
  hintsLeft(part: PartVerdict): number;
  /** Returns the status that a part had when it was last graded, if it ever was. */
  getLastStatus?(part: string): PartVerdict["status"] | undefined;
  /** Whether to print the notes of passing tests, such as the statistics of a fuzz run. */
  readonly showTestNotes?: boolean;
  /** The slug of the next chapter, such as "05-partitioning". */
  readonly nextChapter?: string;
}

const barWidth = Math.min(40, terminalWidth - 30);

/**
 * Formats a chapter's verdict. Type errors come first, since they often cause the failures. A part that passed gets one
 * line, and one that failed gets the violated invariant, the failure trace and the commands for investigating it.
 */
export function formatChapter(verdict: ChapterVerdict, context: TerminalContext): string[] {
  const { chapter, title } = verdict.rubric;
  const lines = ["", ...justify("", `${chapter.slice(0, 2)} ${title}`, formatTotals(verdict)).map(bold), ""];
  lines.push(...formatTypeErrors(listTypeErrors(verdict)));
  for (const part of verdict.parts) lines.push(...formatPart(part, context));
  return lines.filter((line, index) => line !== "" || (lines[index + 1] ?? "") !== "");
}

/** Formats a chapter's score, such as "6 of 10 points". Stretch points are listed separately. */
export function formatTotals({ points, maxPoints, stretchPoints, maxStretchPoints }: ChapterVerdict): string {
  if (maxPoints === 0)
    return `${formatPoints(stretchPoints)} of ${formatPoints(maxStretchPoints)} stretch points`;
  const stretch =
    maxStretchPoints === 0
      ? ""
      : `, and ${formatPoints(stretchPoints)} of ${formatPoints(maxStretchPoints)} stretch points`;
  return `${formatPoints(points)} of ${formatPoints(maxPoints)} points${stretch}`;
}

function formatPart(part: PartVerdict, context: TerminalContext): string[] {
  const { rubric, status, points, maxPoints } = part;
  const name = `${rubric.part} ${rubric.title}${rubric.stretch ? " (stretch)" : ""}`;
  const score = `${formatPoints(points)} of ${formatPoints(maxPoints)}`;
  const plots = part.tests.flatMap(({ outcome: { plot } }) =>
    plot ? ["", ...formatTradeoff(plot), ""] : [],
  );
  const extras = [...plots, ...formatOutput(part)];
  if (status === "passed") {
    const notes = context.showTestNotes ? part.tests.map((test) => test.outcome.message) : [];
    const blocks = notes.filter((text) => text !== "").flatMap((text) => wrap(text, 6));
    return [...justify(`  ${green("✓")} `, name, score), ...blocks, ...extras];
  }
  if (status === "not-started") {
    return [...justify(`  ${dim("·")} `, name, "not started"), ...formatBlockedNote(part), ...extras];
  }
  const lines = [
    "",
    ...justify(`  ${red("✗")} `, name, status === "error" ? "could not be graded" : `${score} points`).map(
      bold,
    ),
    "",
  ];
  const cap = formatCap(part);
  if (cap) lines.push(...wrap(cap, 4), "");
  const [first, ...rest] = listFailures(part);
  // A unit test says what is wrong, and a simulated run shows the consequences. If the first failure has no run, also
  // show in full the first one that does.
  const hasDistinctRun = ({ outcome }: TestVerdict) =>
    outcome.replay && outcome.message !== first?.outcome.message;
  const withRun = first?.outcome.replay ? undefined : rest.find(hasDistinctRun);
  const blocks = [first, withRun].flatMap((test) => (test ? [formatFailure(test)] : []));
  lines.push(
    ...blocks.flatMap((item, i) => (i > 0 ? ["", ...item] : item)),
    ...formatHintCommand(part, context),
  );
  lines.push(
    ...formatOtherFailures(
      first,
      rest.filter((test) => test !== withRun),
      withRun ? "for the same reason as the first" : "for the same reason",
    ),
    ...extras,
    "",
  );
  return lines;
}

/** Returns the tests that didn't pass. Those that only reached a `todo` come last. */
export function listFailures({ tests }: PartVerdict): TestVerdict[] {
  return [
    ...tests.filter(({ status }) => status !== "passed" && status !== "not-started"),
    ...tests.filter(({ status }) => status === "not-started"),
  ];
}

/** Returns whether a part failed because its code couldn't be loaded, as with a syntax error. */
export function hasLoadError(part: PartVerdict): boolean {
  return listFailures(part)[0]?.outcome.kind === "ModuleLoadError";
}

function formatFailure(test: TestVerdict): string[] {
  const { message, anomaly, trace = [], finalStates = [], where, viewer } = test.outcome;
  const lines = [...formatFailedTitle(test.name), ""];
  const headline = formatViolation(anomaly?.rule);
  if (headline) lines.push(...wrap(headline, 6), "");
  lines.push(...wrap(message, 6), ...formatFaults(test), "");
  if (trace.length > 0) lines.push(...wrapOutput(trace, 4), "");
  if (finalStates.length > 0) lines.push(...wrapOutput(finalStates, 6), "");
  if (where) lines.push(`      where    ${cyan(where)}`);
  if (viewer) lines.push(`      viewer   ${cyan(viewer)}`);
  return [...lines, ...formatReplayCommand(test, 6)];
}

/** The maximum number of lines for injected faults. Only a run that didn't shrink well needs more. */
const maxFaultLines = 16;

/** Lists the injected faults that the failure depends on. */
function formatFaults({ outcome: { faults, viewer } }: TestVerdict): string[] {
  if (faults === undefined || faults.length === 0) return [];
  const blocks = faults.map((text, i) => wrapHanging(`        ${i + 1}. `, text));
  const head = ["", `      ${pluralize(faults.length, "injected fault")}:`];
  if (blocks.flat().length <= maxFaultLines) return [...head, ...blocks.flat()];
  // Keep the last faults, which are closest to the violation, and reserve one line to say that others are omitted.
  const from = blocks.findIndex((_, i) => blocks.slice(i).flat().length < maxFaultLines);
  const where = viewer === undefined ? "the replay" : "the trace viewer";
  return [
    ...head,
    ...wrap(`… ${from} earlier faults omitted; see ${where}`, 8),
    ...blocks.slice(from).flat(),
  ];
}

/** Formats the command that replays a failure. The short name also stands for the seed and the folder that was graded. */
export function formatReplayCommand({ id, status, outcome }: TestVerdict, indent: number): string[] {
  if (status !== "failed" || outcome.kind === "ModuleLoadError") return [];
  return [`${" ".repeat(indent)}replay   npm run replay ${id}`];
}

function formatHintCommand(part: PartVerdict, context: TerminalContext): string[] {
  const left = context.hintsLeft(part);
  if (left === 0 || !context.isOwnSubmission || hasLoadError(part)) return [];
  return [`      hint     npm run hint ${part.rubric.part}  (${left} left)`];
}

const maxReasonLines = 4;
/** The number of reasons that are spelled out when there are many. The remaining failures are only listed. */
const maxReasons = 3;

/** Summarizes the failures that aren't shown in full, grouping tests that failed for the same reason. */
function formatOtherFailures(
  first: TestVerdict | undefined,
  others: readonly TestVerdict[],
  sameReason: string,
): string[] {
  const groups = new Map<string, TestVerdict[]>();
  for (const test of others) {
    const reason = formatBriefReason(test, first, sameReason);
    groups.set(reason, [...(groups.get(reason) ?? []), test]);
  }
  const surplus = [...groups].filter(([, [test]]) => test?.status === "failed").slice(maxReasons);
  if (surplus.length > 1) {
    for (const [reason] of surplus) groups.delete(reason);
    groups.set(
      "for various reasons",
      surplus.flatMap(([, tests]) => tests),
    );
  }
  const lines: string[] = [];
  for (const [reason, [test, ...more]] of groups) {
    if (!test) continue;
    const title = more.length === 0 ? test.name : `${more.length + 1} more`;
    const oneLine = formatFailedTitle(`${title}: ${reason}`);
    const isShort = oneLine.length === 1;
    lines.push(...(isShort ? oneLine : formatFailedTitle(title)));
    // A load error fails every test, so listing their titles would add nothing.
    const isLoadError =
      first?.outcome.kind === "ModuleLoadError" && test.outcome.message === first.outcome.message;
    if (more.length > 0 && !isLoadError) lines.push(...formatTestList([test, ...more]));
    if (!isShort) lines.push(...wrapTail("      why      ", reason, maxReasonLines));
    lines.push(...formatReplayCommand(test, 6));
  }
  return lines.length > 0 ? ["", ...lines] : [];
}

/** Returns the first line of a test's message, or `sameReason` if the first failure had the same message. */
function formatBriefReason(
  { outcome }: TestVerdict,
  first: TestVerdict | undefined,
  sameReason: string,
): string {
  const { message, where } = outcome;
  const isSame = message === first?.outcome.message;
  const location = where === undefined || (isSame && where === first?.outcome.where) ? "" : `, at ${where}`;
  return isSame ? `${sameReason}${location}` : `${getFirstLine(message)}${location && ` (${where})`}`;
}

/** Formats the title of a failed test, after a red cross. */
export function formatFailedTitle(title: string): string[] {
  const [head = "", ...tail] = wrap(title, 6);
  return [`    ${red("✗")} ${head.trimStart()}`, ...tail];
}

/** Formats one line per test: the short name that `npm run replay` accepts, and as much of the title as fits. */
function formatTestList(tests: readonly TestVerdict[]): string[] {
  const idWidth = Math.max(...tests.map(({ id }) => id.length));
  return tests.map((test) => {
    const line = `      ${test.id.padEnd(idWidth)}  ${test.name}`;
    return line.length <= terminalWidth ? line : `${line.slice(0, terminalWidth - 1).trimEnd()}…`;
  });
}

/** Explains why a part counts as not started if its tests stopped at another part's `todo`. */
function formatBlockedNote({ rubric, tests }: PartVerdict): string[] {
  const other = tests.find(({ outcome }) => outcome.todo !== rubric.part);
  if (!other) return [];
  const { todo, message } = other.outcome;
  return wrap(todo === undefined ? message : `write ${todo} first: this part reached its todo("${todo}")`, 6);
}

/** Returns the type errors of all parts and other files. Parts that share a file also share its errors. */
export function listTypeErrors({ parts, typeErrors }: ChapterVerdict): string[] {
  return [...new Set([...parts.flatMap((part) => part.typeErrors), ...typeErrors])];
}

const maxTypeErrors = 3;

function formatTypeErrors(errors: readonly string[]): string[] {
  if (errors.length === 0) return [];
  const omittedCount = errors.length - maxTypeErrors;
  return [
    `  ${yellow("!")} ${bold(pluralize(errors.length, "type error"))}`,
    "",
    ...errors.slice(0, maxTypeErrors).flatMap((error) => {
      const [, where, text = error] = /^(.+?:\d+) (.*)$/s.exec(error) ?? [];
      return [...(where ? [`    ${cyan(where)}`] : []), ...wrap(text, 6)];
    }),
    ...(omittedCount > 0 ? [`    … ${omittedCount} more: npx tsc`] : []),
    "",
  ];
}

function formatOutput({ output, omittedLines, tests }: PartVerdict): string[] {
  if (output.length === 0) return [];
  const more = omittedLines > 0 ? [`      … ${pluralize(omittedLines, "more line")}`] : [];
  const test = tests.find(({ status }) => status === "failed") ?? tests[0];
  if (test && (omittedLines > 0 || output.some((line) => line.endsWith("…"))))
    more.push(...wrap(`To see what one test prints, if anything: npm run replay ${test.id}`, 6));
  return ["", `    ${dim("printed by your code")}`, ...wrapOutput(output, 6), ...more];
}

/** Formats a progress bar for the points earned, or for the stretch points if only stretch parts were graded. */
export function formatProgress(verdicts: readonly ChapterVerdict[]): string {
  const maxPoints = sum(verdicts.map((verdict) => verdict.maxPoints));
  if (maxPoints > 0) return formatProgressBar(sum(verdicts.map(({ points }) => points)), maxPoints);
  const maxStretch = sum(verdicts.map(({ maxStretchPoints }) => maxStretchPoints));
  return formatProgressBar(
    sum(verdicts.map(({ stretchPoints }) => stretchPoints)),
    maxStretch,
    "stretch points",
  );
}

/** Formats a bar that is readable without color: "[######........] 40 of 100 points". */
function formatProgressBar(points: number, maxPoints: number, unit = "points"): string {
  const filled = maxPoints === 0 ? 0 : Math.floor((points / maxPoints) * barWidth);
  return `[${"#".repeat(filled)}${".".repeat(barWidth - filled)}] ${formatPoints(points)} of ${formatPoints(maxPoints)} ${unit}`;
}

/** Puts a title after `prefix` and a score at the right margin, on a line of its own if the title leaves no room. */
function justify(prefix: string, title: string, score: string): string[] {
  const indent = stripVTControlCharacters(prefix).length;
  const lines = wrap(title, indent);
  const gap = terminalWidth + 1 - (lines.at(-1) as string).length - score.length;
  if (gap >= 2) lines.push(lines.pop() + " ".repeat(gap) + score);
  else lines.push(score.padStart(terminalWidth + 1));
  return lines.map((line, i) => (i === 0 ? prefix + line.slice(indent) : line));
}

function getFirstLine(text: string): string {
  return text.split("\n")[0] ?? text;
}
