import { stripVTControlCharacters } from "node:util";
import { pluralize } from "#lib/text";
import { bold, cyan, dim, green, red, yellow } from "#support/style.ts";
import { terminalWidth, wrap, wrapHanging, wrapOutput } from "#support/wrap.ts";
import type { TrapWarning } from "../compiler/traps/warning.ts";
import { isMinorRule } from "../course/rules.ts";
import {
  findBlockingPart,
  formatLayerAdvice,
  formatLayerNotices,
  formatReplacements,
  formatSubstitutions,
} from "../runner/layer-findings.ts";
import { formatRemaining, formatWritten } from "../runner/part-progress.ts";
import {
  type ChapterVerdict,
  formatPoints,
  hasPendingTests,
  listOpenTests,
  missesOnlyConventions,
  type PartVerdict,
  sum,
} from "../runner/score.ts";
import {
  awaitsExample,
  formatFailurePreview,
  formatOtherFailures,
  formatPrimaryFailure,
  hasLoadError,
} from "./failures.ts";
import { explainVerdictPoints, formatOpenSafetyNote } from "./score-notes.ts";
import { formatStepCount, isStillRunning } from "./step-progress.ts";
import { formatSteps, hasAdvanced } from "./steps.ts";
import { formatTradeoff } from "./tradeoff-text.ts";

/** The information besides the verdict that the terminal report needs. */
export interface TerminalContext {
  /** The folder that was graded. */
  readonly folder: string;
  /** Whether that folder holds the learner's own code. Hints are offered only if it does. */
  readonly isOwnSubmission: boolean;
  /** Returns the number of hints for a part that the learner hasn't seen. */
  hintsLeft(part: PartVerdict): number;
  /** Returns the number of a part's steps that passed when it was last graded. */
  getLastPassedSteps?(part: string): number | undefined;
  /** Returns whether the learner's path leaves out a part. */
  readonly isOptional?: ((part: string) => boolean) | undefined;
  /** Whether to print the notes of passing tests, such as the statistics of a fuzz run. */
  readonly showTestNotes?: boolean;
  /** Whether another screen will replace this one. A failure that is still to be shrunk then shows only its name and rule. */
  readonly isProvisional?: boolean;
}

/**
 * Lists the graded parts that must pass for full marks. A stretch part is among them only if it was graded on its own,
 * and an optional part only if it is started, or if nothing else was graded.
 */
export function listDueParts(
  verdicts: readonly ChapterVerdict[],
  isOptional?: TerminalContext["isOptional"],
): PartVerdict[] {
  const parts = verdicts.flatMap((verdict) => verdict.parts);
  const required = parts.length === 1 ? parts : parts.filter(({ rubric }) => !rubric.stretch);
  if (required.every(({ rubric }) => isOptional?.(rubric.part))) return required;
  return required.filter(({ rubric, status }) => status !== "not-started" || !isOptional?.(rubric.part));
}

interface ChapterContext extends TerminalContext {
  /** Whether the verdict opens with a total, to which even an unfinished lesson must show what it adds. */
  readonly hasTotals: boolean;
}

const barWidth = Math.min(40, terminalWidth - 30);

/**
 * Formats a chapter's verdict. Warnings and type errors come first, since they often cause the failures. A part that passed gets one
 * line, and one that failed gets one failure in full, and the commands for investigating it.
 *
 * @param pendingPart A part that is still to be diagnosed. The result then ends where the diagnosis would change it.
 */
export function formatChapter(
  verdict: ChapterVerdict,
  terminal: TerminalContext,
  pendingPart?: string,
): string[] {
  const { chapter, title } = verdict.rubric;
  const isLesson =
    verdict.parts.length === 1 && verdict.parts.some((part) => formatStepCount(part) !== undefined);
  const hasTotals = !isLesson && !verdict.parts.some(hasPendingTests);
  const context = { ...terminal, hasTotals };
  const totals = hasTotals ? (formatCoreTotals(verdict, context) ?? formatTotals(verdict)) : "";
  const lines = ["", ...justify("", `${chapter.slice(0, 2)} ${title}`, totals).map(bold), ""];
  const stacks = verdict.parts.map(({ rubric: { part }, layers }) => ({ part, layers }));
  for (const notice of [...formatLayerNotices(stacks[0]), ...formatReplacements(stacks)])
    lines.push(...wrapHanging("  ! ", notice), "");
  lines.push(...formatWarnings(verdict.warnings), ...formatTypeErrors(listTypeErrors(verdict)));
  for (const [i, part] of verdict.parts.entries()) {
    const isPending = part.rubric.part === pendingPart;
    lines.push(
      ...(isPending
        ? formatFailedHeading(part, context)
        : formatPart(part, verdict.parts.slice(0, i), context)),
    );
    if (isPending) break;
  }
  return lines.filter((line, index) => line !== "" || (lines[index + 1] ?? "") !== "");
}

/** Formats a chapter's points and a mark for each part, in so few lines that a failure above them stays on the screen. */
export function formatChapterBriefly(verdict: ChapterVerdict, context: TerminalContext): string[] {
  const { chapter, title } = verdict.rubric;
  const totals = formatCoreTotals(verdict, context) ?? formatTotals(verdict);
  const marks = { passed: "✓", failed: "✗", "in-progress": "◐", "not-started": "·", error: "?" };
  return [
    "",
    ...justify("", `${chapter.slice(0, 2)} ${title}`, totals).map(bold),
    ...wrap(
      verdict.parts
        .map((part) => marks[missesOnlyConventions(part) ? "in-progress" : part.status] + part.rubric.part)
        .join(" "),
      2,
    ),
  ];
}

/** Formats the core's score apart from that of the optional parts that are started, if the chapter's total would mix them. */
function formatCoreTotals({ parts }: ChapterVerdict, { isOptional }: TerminalContext): string | undefined {
  const optional = parts.filter(({ rubric }) => isOptional?.(rubric.part));
  const core = parts.filter((part) => !optional.includes(part));
  if (core.length === 0 || optional.every(({ rubric }) => rubric.stretch)) return undefined;
  const format = (group: readonly PartVerdict[]) =>
    formatScore(sum(group.map(({ points }) => points)), sum(group.map(({ maxPoints }) => maxPoints)));
  const started = optional.filter(({ status }) => status !== "not-started");
  return `${format(core)} required points${started.length > 0 ? `, and ${format(started)} optional points` : ""}`;
}

/** Formats a chapter's score, such as "6 of 10 points". Stretch points are listed separately. */
function formatTotals({ points, maxPoints, stretchPoints, maxStretchPoints }: ChapterVerdict): string {
  const stretch = `${formatScore(stretchPoints, maxStretchPoints)} stretch points`;
  if (maxPoints === 0) return stretch;
  return `${formatScore(points, maxPoints)} points${maxStretchPoints === 0 ? "" : `, and ${stretch}`}`;
}

function formatPartName({ rubric }: PartVerdict): string {
  return `${rubric.part} ${rubric.title}${rubric.stretch ? " (stretch)" : ""}`;
}

function formatScore(points: number, maxPoints: number): string {
  return `${formatPoints(points)} of ${formatPoints(maxPoints)}`;
}

function formatPart(part: PartVerdict, earlier: readonly PartVerdict[], context: ChapterContext): string[] {
  const name = formatPartName(part);
  const plots = part.tests.flatMap(({ outcome: { plot } }) =>
    plot ? ["", ...formatTradeoff(plot), ""] : [],
  );
  // The costs of a design say nothing while it is incorrect.
  const isIncorrect = part.tests.some(({ outcome }) => outcome.anomaly && !isMinorRule(outcome.anomaly.rule));
  const caveats = part.tests.flatMap(({ outcome: { caveat } }) => (caveat ? wrap(caveat, 4) : []));
  const extras = [...caveats, ...(isIncorrect ? [] : plots), ...formatOutput(part)];
  if (part.status === "passed") {
    const notes = context.showTestNotes ? part.tests.map((test) => test.outcome.message) : [];
    const blocks = notes.filter((text) => text !== "").flatMap((text) => wrap(text, 6));
    const score = formatScore(part.points, part.maxPoints);
    return [...justify(`  ${green("✓")} `, name, score), ...blocks, ...extras];
  }
  if (part.status === "not-started") {
    const isOptional = !part.rubric.stretch && context.isOptional?.(part.rubric.part);
    return [
      ...justify(`  ${dim("·")} `, name, isOptional ? "optional, not started" : "not started"),
      ...formatBlockedNote(part),
      ...extras,
    ];
  }
  if (part.status === "in-progress") return [...formatInProgress(part, context), ...extras, ""];
  if (context.isProvisional && awaitsExample(part))
    return [...formatFailedHeading(part, context), ...formatFailurePreview(part), ""];
  const left = context.hintsLeft(part);
  const hasHint = left > 0 && context.isOwnSubmission && !hasLoadError(part) && !findBlockingPart(part);
  return [
    ...formatFailedHeading(part, context),
    ...formatPrimaryFailure(part, earlier),
    ...(hasHint ? [`    hint     npm run hint ${part.rubric.part}  (${left} left)`] : []),
    ...formatSubstitutions(part).flatMap((text) => wrapHanging("    layers   ", text)),
    ...formatOtherFailures(part),
    ...formatUnwritten(part, context),
    ...extras,
    "",
  ];
}

/** Explains a partial score and names a safety violation, unless `formatLesson` does. */
function formatScoreNotes(part: PartVerdict): string[] {
  if (formatStepCount(part) || hasPendingTests(part)) return [];
  return [...formatAside(explainVerdictPoints(part)), ...formatAside(formatOpenSafetyNote(part))];
}

function formatAside(sentences: readonly string[]): string[] {
  return sentences.length > 0 ? wrap(sentences.join(" "), 4) : [];
}

/** Formats how far an unfinished part is: in steps during a lesson, and otherwise in points. */
function formatTally(part: PartVerdict): string {
  const points = hasPendingTests(part) ? "" : `${formatScore(part.points, part.maxPoints)} points`;
  return formatStepCount(part) ?? points;
}

/** Lists a part's steps. While some are left, its points appear only in the summary of a chapter. */
function formatLesson(part: PartVerdict, { hasTotals, getLastPassedSteps }: ChapterContext): string[] {
  const score = formatScore(part.points, part.maxPoints);
  const points = hasTotals ? [`${score} points so far.`, ...explainVerdictPoints(part)] : [];
  const aside = [...formatAside(points).map(dim), ...formatAside(formatOpenSafetyNote(part))];
  return formatSteps(part, getLastPassedSteps?.(part.rubric.part), formatStepCount(part) ? aside : []);
}

function formatInProgress(part: PartVerdict, context: ChapterContext): string[] {
  return [
    "",
    ...justify(
      `  ${yellow("◐")} `,
      formatPartName(part),
      hasPendingTests(part) ? "in progress" : `in progress, ${formatTally(part)}`,
    ).map(bold),
    ...formatScoreNotes(part),
    ...formatLesson(part, context),
    ...formatUnwritten(part, context),
  ];
}

/** Says how many of a part's functions are written, and which aren't. */
function formatUnwritten(part: PartVerdict, { hasTotals }: ChapterContext): string[] {
  const { progress, tests, status } = part;
  // A failing step is shown before the later tests run, so its verdict says nothing about them.
  const isAboutStep = status === "failed" && !hasTotals && formatStepCount(part) !== undefined;
  if (isAboutStep ? isStillRunning(part) : hasPendingTests(part)) return [];
  if (!(isAboutStep ? listOpenTests(part) : tests).some(({ status }) => status === "not-started")) return [];
  const passed = `${tests.filter(({ status }) => status === "passed").length} of ${pluralize(tests.length, "test")} passed`;
  const counts = [progress && formatWritten(progress), !isAboutStep && passed].filter(Boolean);
  const sentences = [
    ...(counts.length > 0 ? [`${counts.join(", ")}.`] : []),
    ...(progress ? formatRemaining(progress) : []),
  ];
  return ["", ...sentences.flatMap((text) => wrap(text, 4))];
}

/** Formats what is known about a failed part before its diagnosis: the score and the steps. */
function formatFailedHeading(part: PartVerdict, context: ChapterContext): string[] {
  const score = part.status === "error" ? "could not be graded" : formatTally(part);
  const stepsBefore = context.getLastPassedSteps?.(part.rubric.part);
  // A lesson expects the next step to fail as soon as one passes.
  const mark = hasAdvanced(part, stepsBefore) || missesOnlyConventions(part) ? yellow("◐") : red("✗");
  return [
    "",
    ...justify(`  ${mark} `, formatPartName(part), isStillRunning(part) ? "" : score).map(bold),
    ...formatScoreNotes(part),
    ...(hasLoadError(part) ? [] : formatLesson(part, context)),
    ...formatLayerAdvice(part).flatMap((text) => ["", ...wrap(text, 4).map(yellow), ""]),
  ];
}

/** Explains why a part counts as not started if its tests stopped at another part's `todo`. */
function formatBlockedNote({ rubric, tests }: PartVerdict): string[] {
  const [other] = tests;
  if (!other || other.outcome.todo === rubric.part) return [];
  const { todo, message } = other.outcome;
  return wrap(todo === undefined ? message : `write ${todo} first: this part reached its todo("${todo}")`, 6);
}

/** Returns the type errors of all parts and other files. Parts that share a file also share its errors. */
export function listTypeErrors({ parts, typeErrors }: ChapterVerdict): string[] {
  return [...new Set([...parts.flatMap((part) => part.typeErrors), ...typeErrors])];
}

const maxWarnings = 3;

/** Formats the first few language traps, each with its line of code. */
export function formatWarnings(warnings: readonly TrapWarning[] = []): string[] {
  const others = warnings.slice(maxWarnings).map(({ file, line }) => `${file}:${line}`);
  return [
    ...warnings
      .slice(0, maxWarnings)
      .flatMap(({ file, line, code, message }) => [
        `  ${yellow("!")} ${cyan(`${file}:${line}`)}`,
        ...wrap(code, 6).map(bold),
        ...wrap(message, 4),
        "",
      ]),
    ...(others.length > 0
      ? [...wrap(`… ${pluralize(others.length, "more warning")}, starting at ${others[0]}`, 4), ""]
      : []),
  ];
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

/** Says which results were reused. Parts that aren't started take no time either way, so they aren't mentioned. */
export function formatReuse(verdicts: readonly ChapterVerdict[]): string[] {
  const started = verdicts.flatMap(({ parts }) => parts).filter(({ status }) => status !== "not-started");
  const reused = started.flatMap(({ isReused, rubric }) => (isReused ? rubric.part : []));
  if (reused.length === 0) return [];
  const subject = reused.length <= 4 ? reused.join(", ") : `${reused.length} parts`;
  return wrap(
    `Reused the results of ${subject}, whose code hasn't changed. To run the tests anyway, add: -- --fresh`,
    0,
  ).map(dim);
}

/** Formats a progress bar for the points earned, or for the stretch points if only stretch parts were graded. */
export function formatProgress(verdicts: readonly ChapterVerdict[]): string {
  const isStretch = verdicts.every(({ maxPoints }) => maxPoints === 0);
  const points = sum(verdicts.map((verdict) => (isStretch ? verdict.stretchPoints : verdict.points)));
  const max = sum(verdicts.map((verdict) => (isStretch ? verdict.maxStretchPoints : verdict.maxPoints)));
  return formatBar(points, max, `${formatScore(points, max)} ${isStretch ? "stretch points" : "points"}`);
}

/** Formats a bar that is readable without color: "[######........] 40 of 100 points". A long label shortens it. */
export function formatBar(value: number, max: number, label: string): string {
  const width = Math.max(0, Math.min(barWidth, terminalWidth - label.length - 3));
  const filled = max === 0 ? 0 : Math.floor((value / max) * width);
  return `[${"#".repeat(filled)}${".".repeat(width - filled)}] ${label}`;
}

/** Puts a title after `prefix` and a score at the right margin, on a line of its own if the title leaves no room. */
function justify(prefix: string, title: string, score: string): string[] {
  const indent = stripVTControlCharacters(prefix).length;
  const lines = wrap(title, indent);
  const gap = terminalWidth + 1 - (lines.at(-1) as string).length - score.length;
  if (gap >= 2) lines.push((lines.pop() + " ".repeat(gap) + score).trimEnd());
  else lines.push(score.padStart(terminalWidth + 1));
  return lines.map((line, i) => (i === 0 ? prefix + line.slice(indent) : line));
}
