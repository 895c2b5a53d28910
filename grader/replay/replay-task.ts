import { parseExplorationReplay } from "#lib/explore";
import type { Failure } from "#lib/sim";
import { formatTrace, formatViolation, pluralize } from "#lib/trace";
import { defineTask } from "../runner/task.ts";
import { explainError } from "../runner/worker/explain-error.ts";
import { rerun, rerunExploration } from "./rerun.ts";

/** Reruns the run that a replay string identifies, and returns its trace and verdict as text. */
export const replayTask = defineTask<string, { lines: string[]; isViolated: boolean }>(
  import.meta.filename,
  async (replay, { chapter }) => {
    const { lines, failure } = await told(replay, chapter);
    return { lines, isViolated: failure !== undefined };
  },
);

type Fallen = Pick<Failure, "invariant" | "message" | "error">;

async function told(line: string, slug: string): Promise<{ lines: string[]; failure?: Fallen }> {
  const name = parseExplorationReplay(line);
  if (name !== undefined) {
    const found = await rerunExploration(name, slug);
    if (!found) return { lines: ["✓ no state was found in which a claim is broken."] };
    const { invariant: claim, message, error } = found.violation;
    const failure = { invariant: claim, message, error };
    return { lines: [...formatTrace(found.trace), ...verdictLines(failure)], failure };
  }
  const { result, trace } = await rerun(line, slug);
  const { failure, eventCount, virtualMs, hash, completed } = result;
  const verdict = failure
    ? verdictLines(failure)
    : ["", `✓ no claim was broken; ${pluralize(completed, "operation")} completed.`];
  const account = `${pluralize(eventCount, "event")}, ${virtualMs} ms of virtual time, trace hash ${hash}`;
  return { lines: [...formatTrace(trace), ...verdict, "", account], ...(failure && { failure }) };
}

function verdictLines({ invariant: claim, message, error }: Fallen): string[] {
  const stack = error instanceof Error ? error.stack : undefined;
  const { message: sentence, where } = explainError({ name: "AssertionFailure", message, stack });
  return ["", formatViolation(claim), `  ${sentence}`, ...(where === undefined ? [] : [`  where ${where}`])];
}
