/* The sentences that accompany a part's score. The terminal, the book and a class's feedback share them. */
import type { Anomaly } from "#lib/sim";
import { pluralize } from "#lib/text";
import { isChallenge, minorTestsHeading } from "../course/rubric.ts";
import { breaksGuarantee } from "../runner/points.ts";
import { listOpenTests, type PartVerdict, type TestVerdict } from "../runner/score.ts";

/** What {@link explainPoints} needs to know about a part. A part of the JSON report has this shape. */
export interface ScoredPart extends Pick<PartVerdict, "status" | "points" | "cappedBy" | "budgetPercent"> {
  readonly tests: readonly {
    readonly status: TestVerdict["status"];
    readonly heading?: string | undefined;
    readonly anomaly?: Anomaly | undefined;
  }[];
}

/** Gives the facts from which a partial score can be recomputed, or nothing if there is nothing to explain. */
export function explainPoints({
  status,
  points,
  cappedBy,
  budgetPercent = 100,
  tests,
}: ScoredPart): string[] {
  if (cappedBy !== undefined) return [`Halved, because the code violates ${formatSafetyRule(cappedBy)}.`];
  if (budgetPercent < 100 && status === "failed")
    return [
      `This design gets ${budgetPercent}% of the credit for the budgets.`,
      "In a challenge, the points rise as the costs near the budgets.",
    ];
  const headings = tests.flatMap(({ heading }) => heading ?? []);
  // The reports that a class has kept from release 2.0 have no headings, and their points follow another rule.
  if (status === "passed" || points === 0 || headings.length === 0 || isChallenge({ headings })) return [];
  const minor = tests.filter(({ heading }) => heading === minorTestsHeading);
  const main = tests.filter((test) => !minor.includes(test));
  return [
    `Passed ${countPassed(main)} of ${pluralize(main.length, "main test")}.`,
    ...(countPassed(main) < main.length ? ["The last quarter of the points needs them all."] : []),
    ...(minor.length > 0
      ? [`Passed ${countPassed(minor)} of ${minor.length} on costs and conventions.`]
      : []),
    ...(countPassed(main) === main.length && minor.some(({ anomaly }) => breaksGuarantee(anomaly))
      ? ["That found a broken guarantee, which costs the last quarter of the points."]
      : []),
  ];
}

/** Like {@link explainPoints}, for a verdict. */
export function explainVerdictPoints(verdict: PartVerdict): string[] {
  const tests = verdict.tests.map(({ status, outcome: { anomaly } }, i) => ({
    status,
    anomaly,
    heading: verdict.rubric.headings?.[i] ?? "",
  }));
  return explainPoints({ ...verdict, tests });
}

/** Names the first safety violation among some tests, unless {@link explainPoints} does. */
export function formatSafetyNote(part: {
  readonly cappedBy?: number | string;
  readonly tests: readonly { readonly anomaly?: Anomaly | undefined }[];
}): string[] {
  const rule = part.tests.find(({ anomaly }) => anomaly?.rule.class === "safety")?.anomaly?.rule;
  if (!rule || part.cappedBy !== undefined) return [];
  return [`The code violates ${formatSafetyRule(rule.invariant?.number ?? rule.statement)}.`];
}

/** Like {@link formatSafetyNote}, for a verdict. A violation in a later step waits until the learner gets there. */
export function formatOpenSafetyNote(verdict: PartVerdict): string[] {
  return formatSafetyNote({ ...verdict, tests: listOpenTests(verdict).map(({ outcome }) => outcome) });
}

function formatSafetyRule(rule: number | string): string {
  return typeof rule === "number" ? `safety invariant ${rule}` : `a safety rule: ${rule}`;
}

function countPassed(tests: ScoredPart["tests"]): number {
  return tests.filter(({ status }) => status === "passed").length;
}
