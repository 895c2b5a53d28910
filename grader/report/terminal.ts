import colors from "picocolors";
import { formatViolation, pluralize } from "#lib/trace";
import { displayPath } from "../compiler/overlay.ts";
import {
  type ChapterVerdict,
  formatPoints,
  formatTestHeading,
  type PartVerdict,
  sum,
  type TestVerdict,
} from "../runner/score.ts";
import { terminalWidth, wrap, wrapHanging, wrapTail } from "./wrap.ts";

/** Where a learner stands besides the verdict itself. */
export interface TerminalContext {
  /** The folder that was graded, and whether it is the learner's own. */
  readonly folder: string;
  readonly isOwnSubmission: boolean;
  /** Whose work it is otherwise, as on the command line. */
  readonly against?: string;
  hintsLeft(part: string): number;
  /** Whether campaigns that found nothing tell what they did. */
  readonly showTestNotes?: boolean;
  /** The chapter that comes after this one: "05-partitioning". */
  readonly nextChapter?: string;
}

const barWidth = Math.min(40, terminalWidth - 28);
// Escapes only where a person looks: a pipe and NO_COLOR get the same words without them.
const isForPeople =
  Boolean(process.env.FORCE_COLOR) || (process.stdout.isTTY === true && !process.env.NO_COLOR);
const { bold, cyan, dim, green, red, yellow } = colors.createColors(isForPeople);

/** A chapter's verdict: a quiet line for what is right, and for what is not the claim, the story, and where to look. */
export function formatChapter(verdict: ChapterVerdict, around: TerminalContext): string[] {
  const { chapter, title } = verdict.rubric;
  const lines = ["", bold(spread(`${chapter.slice(0, 2)} ${title}`, formatTotals(verdict))), ""];
  for (const part of verdict.parts) lines.push(...partLines(part, around));
  if (verdict.typeErrors.length > 0) lines.push("", ...typeLines(verdict.typeErrors));
  return lines.filter((line, index) => line !== "" || (lines[index + 1] ?? "") !== "");
}

/** "6 of 10 points", with stretch points beside them, or alone if there are no others. */
export function formatTotals({ points, maxPoints, stretchPoints, maxStretchPoints }: ChapterVerdict): string {
  if (maxPoints === 0)
    return `${formatPoints(stretchPoints)} of ${formatPoints(maxStretchPoints)} stretch points`;
  const beside =
    maxStretchPoints === 0
      ? ""
      : `, and ${formatPoints(stretchPoints)} of ${formatPoints(maxStretchPoints)} stretch points`;
  return `${formatPoints(points)} of ${formatPoints(maxPoints)} points${beside}`;
}

function partLines(part: PartVerdict, around: TerminalContext): string[] {
  const { rubric, status, points, maxPoints } = part;
  const name = `${rubric.part} ${rubric.title}${rubric.stretch ? " (stretch)" : ""}`;
  const score = `${formatPoints(points)} of ${formatPoints(maxPoints)}`;
  const extras = [...typeLines(part.typeErrors), ...outputLines(part)];
  if (status === "passed") {
    const accounts = around.showTestNotes ? part.tests.map((test) => test.outcome.message) : [];
    const told = accounts.filter((text) => text !== "").flatMap((text) => wrap(text, 6));
    return [`  ${green("✓")} ${spread(name, score, 4)}`, ...told, ...extras];
  }
  if (status === "not-started") {
    return [`  ${dim("·")} ${spread(name, "not started", 4)}`, ...caughtLines(part), ...extras];
  }
  const lines = [
    "",
    `  ${red("✗")} ${bold(spread(name, status === "error" ? "could not be graded" : `${score} points`, 4))}`,
    "",
  ];
  const lost = part.tests.filter((test) => test.status !== "passed");
  const [first, ...rest] = [
    ...lost.filter((test) => test.status !== "not-started"),
    ...lost.filter((test) => test.status === "not-started"),
  ];
  // A rule says what is wrong; a run shows what comes of it. If there is one, both are told in full.
  const isNews = ({ outcome }: TestVerdict) => outcome.replay && outcome.message !== first?.outcome.message;
  const shown = first?.outcome.replay ? undefined : rest.find(isNews);
  const told = [first, shown].flatMap((test) => (test ? [testLines(test, around)] : []));
  lines.push(...told.flatMap((one, i) => (i > 0 ? ["", ...one] : one)), ...hintLines(part, around));
  lines.push(
    ...otherLines(
      first,
      rest.filter((test) => test !== shown),
      around,
    ),
    ...extras,
    "",
  );
  return lines;
}

function testLines(test: TestVerdict, around: TerminalContext): string[] {
  const {
    message: sentence,
    invariant: claim,
    trace: story = [],
    finalStates: knew = [],
    where,
    viewer: picture,
  } = test.outcome;
  const lines = [...crossed(formatTestHeading(test)), ""];
  if (claim) lines.push(...wrap(formatViolation(claim), 6), "");
  lines.push(...wrap(sentence, 6), ...deviationLines(test), "");
  if (story.length > 0) lines.push(...story.map((line) => `        ${line}`), "");
  if (knew.length > 0) lines.push(...knew.map((line) => `        ${line}`), "");
  if (where) lines.push(`      where    ${cyan(where)}`);
  if (picture) lines.push(`      viewer   ${cyan(picture)}`);
  return [...lines, ...againLines(test, around, 6)];
}

/** In a run that was made as calm as it can be, each deviation matters. More than this has only a run that could not be. */
const mostDeviationLines = 16;

/** What had to go wrong: the explanation comes before what happened. */
function deviationLines({ outcome: { faults: deviations, viewer: picture } }: TestVerdict): string[] {
  if (deviations === undefined || deviations.length === 0) return [];
  const told = deviations.map((text, i) => wrapHanging(`        ${i + 1}. `, text));
  const head = ["", `      ${pluralize(deviations.length, "injected fault")}:`];
  if (told.flat().length <= mostDeviationLines) return [...head, ...told.flat()];
  // The last ones struck just before the claim fell. One line is for what is left out.
  const from = told.findIndex((_, i) => told.slice(i).flat().length < mostDeviationLines);
  const where = picture === undefined ? "the replay" : "the picture";
  return [...head, `        … ${from} before these: ${where} shows all`, ...told.slice(from).flat()];
}

/** How the run of a test is made again. */
function againLines(
  { outcome: { replay } }: TestVerdict,
  { against }: TerminalContext,
  indent: number,
): string[] {
  if (replay === undefined) return [];
  const whose = against === undefined ? "" : ` --against ${against}`;
  return [`${" ".repeat(indent)}replay   npm run replay -- '${replay}'${whose}`];
}

function hintLines({ rubric }: PartVerdict, around: TerminalContext): string[] {
  const left = around.hintsLeft(rubric.part);
  if (left === 0 || !around.isOwnSubmission) return [];
  return [`      hint     npm run hint ${rubric.part}        (${left} left)`];
}

const mostReasonLines = 4;

/** What each other test says, shortly, and how to make its run again; those that have the same to say share it. */
function otherLines(
  first: TestVerdict | undefined,
  others: readonly TestVerdict[],
  around: TerminalContext,
): string[] {
  const groups = new Map<string, TestVerdict[]>();
  for (const test of others) {
    const why = briefReason(test, first);
    groups.set(why, [...(groups.get(why) ?? []), test]);
  }
  const lines: string[] = [];
  for (const [why, [test, ...more]] of groups) {
    if (!test) continue;
    const title = more.length === 0 ? formatTestHeading(test) : `${more.length + 1} more`;
    const together = crossed(`${title}: ${why}`);
    const isShort = together.length === 1;
    lines.push(...(isShort ? together : crossed(title)));
    // What does not load takes everything along: the names say nothing.
    const isUnread = first?.outcome.kind === "NotLoaded" && test.outcome.message === first.outcome.message;
    if (more.length > 0 && !isUnread) {
      for (const one of [test, ...more])
        lines.push(...listed(formatTestHeading(one)), ...againLines(one, around, 10));
    }
    if (!isShort) lines.push(...wrapTail("      why      ", why, mostReasonLines));
    if (more.length === 0) lines.push(...againLines(test, around, 6));
  }
  return lines.length > 0 ? ["", ...lines] : [];
}

/** Why a test failed; if it is why the first one did, then only that. */
function briefReason({ outcome }: TestVerdict, first: TestVerdict | undefined): string {
  const { message: sentence, where } = outcome;
  const isSame = sentence === first?.outcome.message;
  const place = where === undefined || (isSame && where === first?.outcome.where) ? "" : `, at ${where}`;
  return isSame ? `for the same reason${place}` : `${firstLine(sentence)}${place && ` (${where})`}`;
}

function crossed(title: string): string[] {
  const [head = "", ...tail] = wrap(title, 6);
  return [`    ${red("✗")} ${head.trimStart()}`, ...tail];
}

function listed(title: string): string[] {
  const [head = "", ...tail] = wrap(title, 10);
  return [`        ${head.trimStart()}`, ...tail];
}

/** In a part that is not started nothing is said, unless tests stopped at the `todo` of another part. */
function caughtLines({ rubric, tests }: PartVerdict): string[] {
  const other = tests.find((test) => !test.outcome.message.includes(`"${rubric.part}"`));
  const [todo, part] = /todo\("(\d\d\.\d+)"\)/.exec(other?.outcome.message ?? "") ?? [];
  if (part !== undefined) return [`      write ${part} first: this part reached its ${todo}`];
  return other ? [`      ${other.outcome.message}`] : [];
}

function typeLines(errors: readonly string[]): string[] {
  const lines = errors.slice(0, 3).map((error) => `    ${yellow("type")}  ${error}`);
  if (errors.length > 3) lines.push(`    ${yellow("type")}  … ${errors.length - 3} more: npx tsc -p .`);
  return lines;
}

function outputLines({ output, omittedLines: moreOutput }: PartVerdict): string[] {
  if (output.length === 0) return [];
  const more = moreOutput > 0 ? [`      … ${pluralize(moreOutput, "more line")}`] : [];
  return ["", `    ${dim("printed by your code")}`, ...output.map((line) => `      ${line}`), ...more];
}

/** The one thing to do next. */
export function formatNextStep(
  verdicts: readonly ChapterVerdict[],
  around: (slug: string) => TerminalContext,
): string {
  for (const verdict of verdicts) {
    const { chapter } = verdict.rubric;
    const { folder, hintsLeft } = around(chapter);
    const open = verdict.parts.filter((part) => part.status !== "passed");
    const part =
      open.find((candidate) => !candidate.rubric.stretch) ?? (verdicts.length === 1 ? open[0] : undefined);
    if (!part) continue;
    const { rubric, status } = part;
    const file = [displayPath(`${folder}/${rubric.file}`), ...(rubric.also ?? [])].join(" or ");
    if (status === "error") return `Next: tell the authors that ${rubric.part} could not be graded.`;
    if (status === "not-started")
      return `Next: read chapters/${chapter}.md, section ${rubric.part}, and write ${file}.`;
    const hint = hintsLeft(rubric.part) > 0 ? `, or ask: npm run hint ${rubric.part}` : "";
    return `Next: fix ${whatToFix(part, file)}${hint}.`;
  }
  const [only, ...others] = verdicts;
  if (!only || others.length > 0) return "Full marks in every chapter.";
  return afterFullMarks(only, around(only.rubric.chapter));
}

/** A rule belongs to its part; what a run has found may be in any file, and its story leads there. */
function whatToFix({ rubric, tests }: PartVerdict, file: string): string {
  if (!rubric.spreads) return `${rubric.part} in ${file}`;
  const first = tests.find((test) => test.status === "failed");
  return first?.outcome.invariant === undefined
    ? `${rubric.part} in ${file} or a file that works with it`
    : `what ${rubric.part} found, in the file to which the story leads`;
}

/** After a part the chapter's next one, and after the last one the next chapter. */
function afterFullMarks({ rubric, parts }: ChapterVerdict, { folder, nextChapter }: TerminalContext): string {
  const last = parts.at(-1)?.rubric.part;
  const next = rubric.parts[rubric.parts.findIndex(({ part }) => part === last) + 1];
  if (next) return `Full marks. Next: ${next.part} ${next.title}, ${displayPath(`${folder}/${next.file}`)}.`;
  if (nextChapter === undefined)
    return "Full marks. Next: “Break it” at the end of the chapter, or another chapter.";
  return `Full marks. Next: chapter ${nextChapter.slice(0, 2)}, chapters/${nextChapter}.md.`;
}

/** What was got of all that could be: of the stretch points if nothing else was graded. */
export function formatProgress(verdicts: readonly ChapterVerdict[]): string {
  const maxPoints = sum(verdicts.map((verdict) => verdict.maxPoints));
  if (maxPoints > 0) return progressBar(sum(verdicts.map(({ points }) => points)), maxPoints);
  const maxBeside = sum(verdicts.map(({ maxStretchPoints }) => maxStretchPoints));
  return progressBar(sum(verdicts.map(({ stretchPoints }) => stretchPoints)), maxBeside, "stretch points");
}

/** "[######........] 40 of 100 points", with a bar that needs no colour. */
function progressBar(points: number, maxPoints: number, what = "points"): string {
  const filled = maxPoints === 0 ? 0 : Math.floor((points / maxPoints) * barWidth);
  return `[${"#".repeat(filled)}${".".repeat(barWidth - filled)}] ${formatPoints(points)} of ${formatPoints(maxPoints)} ${what}`;
}

function spread(left: string, right: string, indent = 0): string {
  return `${left} ${" ".repeat(Math.max(1, terminalWidth - indent - left.length - right.length))}${right}`;
}

function firstLine(text: string): string {
  return text.split("\n")[0] ?? text;
}
