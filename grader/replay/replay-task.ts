/*
 * Runs like a suite, so that a replay has the same guards around it as a graded run: makes one recorded run of a scenario and writes it
 * into the journal as text.
 */

import { test } from "vitest";
import { parseExplorationReplay } from "#lib/explore";
import type { Failure } from "#lib/sim";
import { formatTrace, formatViolation, pluralize } from "#lib/trace";
import { explainError } from "../runner/worker/explain-error.ts";
import { JournalWriter } from "../runner/worker/journal.ts";
import { getSettings } from "../runner/worker/settings.ts";
import { rerun, rerunExploration } from "./rerun.ts";

const { replay, journalFolder: journal } = getSettings();

test("replay", async () => {
  if (!replay || journal === undefined) throw new Error("there is nothing to replay");
  const { lines, failure } = await told(replay.line, replay.slug);
  const writer = new JournalWriter(journal);
  writer.write({ event: "told", lines });
  writer.close();
  // The caller has to know that a broken promise is no error of the replay.
  if (failure) throw Object.assign(new Error(failure.message), { name: "AssertionFailure" });
});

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
