import { readSubmissionSource } from "#engine/compiler/compile-folder.ts";
import { type FunctionOutline, listFunctions } from "#engine/compiler/list-functions.ts";
import type { Overlay } from "#engine/compiler/overlay.ts";
import { stripTypes } from "#engine/compiler/transforms/strip-types.ts";
import { applyDiagnosis, type Diagnosis, planDiagnosis } from "#engine/replay/diagnosis/request.ts";
import { runDiagnosis } from "#engine/replay/run-diagnosis.ts";
import { formatNextStep } from "#engine/report/next-step.ts";
import { formatChapter, formatProgress } from "#engine/report/terminal.ts";
import type { Grader } from "#engine/runner/grader.ts";
import { findPrimaryFailure, type PartVerdict } from "#engine/runner/score.ts";
import type { TestOutcome } from "#engine/runner/worker/journal.ts";
import { defaultSeed } from "#engine/testkit/context/settings.ts";

/** A submission with a known bug. */
export interface KnownBug {
  readonly slug: string;
  readonly part: string;
  readonly overlay: Overlay;
  /** The submission without the bug. Only the scoring reads it. */
  readonly base: Overlay;
  /** The title of a test that catches the bug, to grade instead of the whole part. */
  readonly onlyTest?: string | undefined;
}

/** A function that differs from the correct submission's. */
export type FaultyFunction = Pick<FunctionOutline, "line" | "endLine"> & { readonly file: string };

/** The grader's verdict and diagnosis for a known bug. */
export interface MeasuredDiagnosis {
  /** It is empty if the bug is outside of all functions, as in a constant. */
  readonly faulty: readonly FaultyFunction[];
  /** The failure that leads the verdict. It is undefined if the part passed. */
  readonly outcome: TestOutcome | undefined;
  readonly diagnosis: Diagnosis | undefined;
  /** The output of `npm run grade`. */
  readonly verdict: readonly string[];
}

/** Grades and diagnoses a submission as `npm run grade` does. */
export async function measureDiagnosis(grader: Grader, bug: KnownBug): Promise<MeasuredDiagnosis> {
  const { slug, overlay, onlyTest } = bug;
  const graded = await grader.grade({
    chapter: slug,
    overlay,
    parts: [bug.part],
    ...(onlyTest && { onlyTest }),
  });
  const [part] = graded.parts as [PartVerdict];
  const request = planDiagnosis(slug, part, defaultSeed);
  const diagnosis = request && (await runDiagnosis(grader, overlay, request));
  const diagnosed = diagnosis ? applyDiagnosis(part, diagnosis) : part;
  // Writing the viewer's page would take longer than the diagnosis, but the verdict has a line for it.
  const viewer = diagnosis?.report?.viewerData && { viewer: ".workbook/traces/page.html" };
  const tests = diagnosed.tests.map((test) =>
    test.outcome.trace ? { ...test, outcome: { ...test.outcome, ...viewer } } : test,
  );
  const verdicts = [{ ...graded, parts: [{ ...diagnosed, tests }] }] as const;
  const context = { folder: `exercises/${slug}`, isOwnSubmission: true, hintsLeft: () => 5 };
  const lines = [
    ...formatChapter(verdicts[0], context),
    "",
    formatProgress(verdicts),
    formatNextStep(verdicts, () => context),
  ];
  return {
    faulty: listFaultyFunctions(bug),
    outcome: findPrimaryFailure(diagnosed)?.outcome,
    diagnosis,
    verdict: lines.flatMap((line) => line.split("\n")),
  };
}

function listFaultyFunctions({ slug, overlay, base }: KnownBug): FaultyFunction[] {
  const originals = new Map(readSubmissionSource(slug, base).files.map(({ file, text }) => [file, text]));
  return readSubmissionSource(slug, overlay).files.flatMap(({ file, text }) => {
    const original = originals.get(file) ?? "";
    if (text === original) return [];
    const before = new Map(listFunctions(stripTypes(original)).map(({ fullName, code }) => [fullName, code]));
    const changed = listFunctions(stripTypes(text)).filter(
      ({ fullName, code }) => before.get(fullName) !== code,
    );
    return changed.map(({ line, endLine }) => ({ file, line, endLine }));
  });
}

/** Returns whether a line is in one of the faulty functions. */
export function isFaulty(
  { faulty }: Pick<MeasuredDiagnosis, "faulty">,
  at: { file: string; line: number } | undefined,
): boolean {
  return faulty.some(({ file, line, endLine }) => file === at?.file && line <= at.line && at.line <= endLine);
}
