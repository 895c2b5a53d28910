import { formatViolation } from "#lib/trace";
import type { FailureExplanation } from "../../replay/explain-submission.ts";
import type { PartReport } from "../../report/json.ts";
import { wrapOutput } from "../../report/wrap.ts";
import { formatCap } from "../../runner/score.ts";
import { toVisibleText } from "../../stage/visible-text.ts";

/** A failure as the student sees it. Tests that fail with the same message, as after a syntax error, share one. */
export interface ShownFailure {
  readonly tests: string[];
  readonly message: string;
  readonly explanation: FailureExplanation | undefined;
}

/** Pairs a part's failed tests with their explanations. */
export function listFailures(
  { part, status, tests }: PartReport,
  explanations: readonly FailureExplanation[],
): ShownFailure[] {
  if (status === "not-started") return [];
  const failures = new Map<string, ShownFailure>();
  for (const { name, message } of tests.filter((test) => test.status !== "passed")) {
    const explanation = explanations.find(({ id, test }) => id.startsWith(`${part}/`) && test === name);
    const known = failures.get(message);
    const isBetter = !known?.explanation?.trace.length && explanation?.trace.length;
    failures.set(message, {
      tests: [...(known?.tests ?? []), name],
      message,
      explanation: known && !isBetter ? known.explanation : explanation,
    });
  }
  return [...failures.values()];
}

/** Shrinking changes the run, so a trace must come with the message of the shrunk run instead of the original one. */
export function formatMessage({ message, explanation }: ShownFailure): string {
  if (!explanation) return message;
  const { anomaly, message: shrunk, where } = explanation;
  const headline = formatViolation(anomaly?.rule);
  return `${headline ? `${headline}\n` : ""}${shrunk}${where === undefined ? "" : ` (${where})`}`;
}

/** Formats a part's failures as plain text. It is empty if the part passed. */
export function formatPartText(part: PartReport, explanations: readonly FailureExplanation[]): string {
  if (part.status === "not-started") return "Not started.";
  const blocks = listFailures(part, explanations).map((failure) => {
    const { faults = [], trace = [], finalStates = [], replayCommand } = failure.explanation ?? {};
    return [
      ...failure.tests.map((name) => `✗ ${name}`),
      formatMessage(failure),
      ...faults.map((fault) => `Injected fault: ${fault}`),
      ...wrapTrace([...trace, ...finalStates]),
      ...(replayCommand ? [`Replay it on your code: ${replayCommand}`] : []),
    ].join("\n");
  });
  return toVisibleText([formatCap(part) ?? [], blocks].flat().join("\n\n"));
}

/** Wraps a trace as a terminal does, but to the width of the feedback page instead of the instructor's terminal. */
export function wrapTrace(lines: readonly string[]): string[] {
  return wrapOutput(lines, 0, 96);
}
