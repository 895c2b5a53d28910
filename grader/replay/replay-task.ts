import { parseExplorationReplay } from "#lib/explore";
import type { Failure } from "#lib/sim";
import { formatTrace, formatViolation, pluralize } from "#lib/trace";
import { defineTask } from "../runner/task.ts";
import { parseTestReplay } from "../runner/test-replay.ts";
import { explainError } from "../runner/worker/explain-error.ts";
import { formatGeneratedRun } from "./generated-run.ts";
import { rerun, rerunExploration } from "./rerun.ts";

/** Reruns the run that a replay string identifies, and returns its trace and verdict as text. */
export const replayTask = defineTask<string, { lines: string[]; isViolated: boolean }>(
  import.meta.filename,
  async (replay, { chapter }) => {
    const testReplay = parseTestReplay(replay);
    if (testReplay) return await formatGeneratedRun(testReplay, chapter);
    const { lines, failure } = await formatRerun(replay, chapter);
    return { lines, isViolated: failure !== undefined };
  },
);

type FailureSummary = Pick<Failure, "invariant" | "message" | "error">;

async function formatRerun(
  replay: string,
  slug: string,
): Promise<{ lines: string[]; failure?: FailureSummary }> {
  const name = parseExplorationReplay(replay);
  if (name !== undefined) {
    const counterexample = await rerunExploration(name, slug);
    if (!counterexample) return { lines: ["✓ The model checker found no invariant violation."] };
    const { invariant, message, error } = counterexample.violation;
    const failure = { invariant, message, error };
    return { lines: [...formatTrace(counterexample.trace), ...formatVerdict(failure)], failure };
  }
  const { result, trace } = await rerun(replay, slug);
  const { failure, eventCount, virtualMs, hash, completed } = result;
  const verdict = failure
    ? formatVerdict(failure)
    : ["", `✓ No invariant was violated; ${pluralize(completed, "operation")} completed.`];
  const statistics = `${pluralize(eventCount, "event")}, ${virtualMs} ms of virtual time, trace hash ${hash}`;
  return { lines: [...formatTrace(trace), ...verdict, "", statistics], ...(failure && { failure }) };
}

function formatVerdict({ invariant, message, error }: FailureSummary): string[] {
  const stack = error instanceof Error ? error.stack : undefined;
  const { message: explanation, where } = explainError({ name: "AssertionFailure", message, stack });
  return [
    "",
    formatViolation(invariant),
    `  ${explanation}`,
    ...(where === undefined ? [] : [`  where ${where}`]),
  ];
}
