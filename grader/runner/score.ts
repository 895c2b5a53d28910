import type { PartRubric, Rubric } from "../course/rubric.ts";
import { splitPoints } from "../course/rubric.ts";
import type { TestOutcome } from "./worker/journal.ts";

export interface TestVerdict {
  readonly name: string;
  readonly status: "passed" | "failed" | "not-started" | "error";
  /** In hundredths of a point. */
  readonly maxPoints: number;
  readonly outcome: TestOutcome;
}

/**
 * The title of a test as a heading above its message. A title names the invariants that the test may find broken, and a message often names
 * the one that is. Then the heading names none, because it would contradict the message.
 */
export function formatTestHeading({
  name,
  outcome: { invariant: claim = "", message: sentence },
}: TestVerdict): string {
  const isNamed = /\(invariants? \d/.test(claim + sentence);
  return isNamed ? name.replace(/ \(invariants? \d[^)]*\)$/, "") : name;
}

export interface PartVerdict {
  readonly rubric: PartRubric;
  readonly status: "passed" | "failed" | "not-started" | "error";
  /** In hundredths of a point, as all points here: sums are exact. */
  readonly points: number;
  readonly maxPoints: number;
  readonly tests: readonly TestVerdict[];
  /** What the type checker says of the part's file. It costs nothing. */
  readonly typeErrors: readonly string[];
  /** What the work printed, and how many lines more. */
  readonly output: readonly string[];
  readonly omittedLines: number;
}

export interface ChapterVerdict {
  readonly rubric: Rubric;
  readonly points: number;
  readonly maxPoints: number;
  /** Stretch parts are counted beside the chapter's points. */
  readonly stretchPoints: number;
  readonly maxStretchPoints: number;
  readonly parts: readonly PartVerdict[];
  /** Type errors in files that belong to no part. */
  readonly typeErrors: readonly string[];
}

/** What is known of a part when its run is over. */
export interface PartResults {
  readonly outcomes: ReadonlyMap<string, TestOutcome>;
  /** Why tests without an outcome have none, as a sentence; `isOurs` if the work is not to blame. */
  readonly missing?: { readonly message: string; readonly isGraderError: boolean };
  readonly output: readonly string[];
  readonly omittedLines: number;
  readonly typeErrors: readonly string[];
  /** Whether all of the part's stubs are as they were handed out. */
  readonly isNotStarted: boolean;
}

/** Points come from the rubric and its list of tests, and from nothing that a run says about itself. */
export function scorePart(rubric: PartRubric, findings: PartResults): PartVerdict {
  const shares = splitPoints(rubric);
  const judged = rubric.tests.map((name, index) => judgeTest(name, shares[index] as number, findings));
  const unwritten = judged.find((test) => test.status === "not-started");
  // What the code of other parts answers, right or wrong, is no work on this one.
  const tests =
    findings.isNotStarted && unwritten
      ? judged.map((test) => ({ ...test, status: unwritten.status, outcome: unwritten.outcome }))
      : judged;
  const points = sum(tests.map((test) => (test.status === "passed" ? test.maxPoints : 0)));
  const maxPoints = sum(shares);
  const { output, omittedLines: moreOutput, typeErrors } = findings;
  return {
    rubric,
    status: statusOf(tests),
    points,
    maxPoints,
    tests,
    typeErrors,
    output,
    omittedLines: moreOutput,
  };
}

/** The parts of which every `todo` still stands where the stubs have it. */
export function findNotStartedParts(stubs: readonly string[], files: readonly string[]): ReadonlySet<string> {
  const [before, now] = [countTodos(stubs), countTodos(files)];
  return new Set([...before].flatMap(([part, count]) => ((now.get(part) ?? 0) >= count ? [part] : [])));
}

function countTodos(texts: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const [, part = ""] of texts.join("\n").matchAll(/\btodo\("(\d\d\.\d+)"\)/g))
    counts.set(part, (counts.get(part) ?? 0) + 1);
  return counts;
}

function judgeTest(name: string, worth: number, { outcomes, missing }: PartResults): TestVerdict {
  const outcome = outcomes.get(name);
  if (outcome && outcome.status !== "skipped")
    return { name, status: outcome.status, maxPoints: worth, outcome };
  const sentence = missing?.message ?? "The test is in the rubric and not in the suite: tell the authors.";
  const status = missing && !missing.isGraderError ? "failed" : "error";
  return { name, status, maxPoints: worth, outcome: { status: "failed", message: sentence } };
}

/** A part is not started if nothing else is wrong with it than bodies that are still to be written. */
function statusOf(tests: readonly TestVerdict[]): PartVerdict["status"] {
  const has = (status: TestVerdict["status"]) => tests.some((test) => test.status === status);
  if (has("error")) return "error";
  if (has("failed")) return "failed";
  if (!has("not-started")) return "passed";
  return has("passed") ? "failed" : "not-started";
}

export function scoreChapter(
  rubric: Rubric,
  parts: readonly PartVerdict[],
  typeErrors: readonly string[],
): ChapterVerdict {
  const counted = parts.filter((part) => !part.rubric.stretch);
  const beside = parts.filter((part) => part.rubric.stretch);
  return {
    rubric,
    points: sum(counted.map((part) => part.points)),
    maxPoints: sum(counted.map((part) => part.maxPoints)),
    stretchPoints: sum(beside.map((part) => part.points)),
    maxStretchPoints: sum(beside.map((part) => part.maxPoints)),
    parts,
    typeErrors,
  };
}

/** One verdict from several that were made one after another on parts of the same chapter. */
export function mergeVerdicts(rubric: Rubric, verdicts: readonly ChapterVerdict[]): ChapterVerdict {
  const found = verdicts.flatMap((verdict) => verdict.parts);
  const inOrder = rubric.parts.flatMap(({ part }) => found.filter((one) => one.rubric.part === part));
  return scoreChapter(rubric, inOrder, verdicts.at(-1)?.typeErrors ?? []);
}

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

/** "6", "6.6": points as people read them. What is lost is never rounded away: 9.99 is 9.9. */
export function formatPoints(hundredths: number): string {
  return String(Math.floor(hundredths / 10) / 10);
}
