import { formatTestMessage } from "../report/json.ts";
import type { Grader } from "../runner/grader.ts";
import type { ChapterVerdict } from "../runner/score.ts";
import { buildVariantOverlay, type Variant } from "../variants/variants.ts";

export interface AnswerResult {
  readonly answer: Variant;
  /** Whether the suites treat it as they should. */
  readonly isAsExpected: boolean;
  /** Why not, if not. */
  readonly complaint: string;
  /** What it was told at the first test that it lost; empty if it lost none. */
  readonly message: string;
  /** The title of that test. */
  readonly lostTest: string;
}

/** Grades one answer: a wrong one only on its part and up to the first loss, a right one on every part. */
export async function checkVariant(
  grader: Grader,
  answer: Variant,
  seed: number,
  seeds?: number,
): Promise<AnswerResult> {
  const { slug, name, expect } = answer;
  const verdict = await grader.grade({
    chapter: slug,
    overlay: buildVariantOverlay(grader.root, slug, name),
    seed,
    ...(seeds === undefined ? {} : { runs: seeds }),
    ...(expect ? { parts: [expect.part], stopAtFirstFailure: true } : {}),
  });
  const lost = firstFailure(verdict);
  const complaint = expect ? complaintAboutWrong(lost, expect) : lost ? `it lost "${lost.lostTest}"` : "";
  return {
    answer,
    isAsExpected: complaint === "",
    complaint,
    message: lost?.message ?? "",
    lostTest: lost?.lostTest ?? "",
  };
}

export interface Loss {
  readonly lostTest: string;
  readonly message: string;
  /** Whether the grader is at fault. */
  readonly isOurs: boolean;
}

/** A test that stopped at a first loss leaves others without a result: those lost nothing of their own. */
export function firstFailure(verdict: ChapterVerdict): Loss | undefined {
  for (const part of verdict.parts) {
    const failed = part.tests.find((test) => test.status === "failed" || test.status === "not-started");
    const lost = failed ?? part.tests.find((test) => test.status === "error");
    if (lost)
      return { lostTest: lost.name, message: formatTestMessage(lost), isOurs: lost.status === "error" };
  }
  return undefined;
}

function complaintAboutWrong(
  lost: Loss | undefined,
  { part, message }: { part: string; message: string },
): string {
  if (!lost) return `it keeps part ${part}`;
  if (lost.isOurs) return `part ${part} could not be graded: ${lost.message}`;
  return lost.message.includes(message) ? "" : `its message does not say "${message}"`;
}
