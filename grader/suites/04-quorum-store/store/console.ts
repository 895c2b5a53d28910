import type { ConsoleExtension, ConsoleHost } from "#cluster/prompt/extension.ts";
import type { OperationRecord } from "#cluster/workload/generator.ts";
import { pluralize } from "#lib/text";

/** An operation of `load`, which never deletes, and never writes a value twice. */
interface KeyOperation extends OperationRecord {
  readonly input: { readonly type: "get" | "put"; readonly key: string; readonly value?: string };
}

/** Checks what quorums alone guarantee: a read returns the latest write acknowledged before it began, or a newer one. */
export function checkQuorumReads(history: readonly OperationRecord[]): { isValid: boolean; text: string } {
  const operations = (history as readonly KeyOperation[]).filter(({ failed }) => !failed);
  const writes = operations.filter(({ input }) => input.type === "put");
  const byValue = new Map<unknown, KeyOperation>(writes.map((write) => [write.input.value, write]));
  const reads = operations.filter(({ input, to }) => input.type === "get" && to !== undefined);
  const getTime = ({ input, from, to = Infinity }: KeyOperation) => (input.type === "get" ? from : to);
  const events = [...reads, ...writes.filter(({ to }) => to !== undefined)].sort(
    (a, b) => getTime(a) - getTime(b),
  );
  /** For each key, the write that began last, among those that have been acknowledged. */
  const latest = new Map<string, KeyOperation>();
  for (const event of events) {
    const { type, key } = event.input;
    const newest = latest.get(key);
    if (type === "put" && (!newest || newest.from < event.from)) latest.set(key, event);
    const problem = type === "get" && explainBadRead(event, byValue.get(event.answer), newest);
    if (problem)
      return { isValid: false, text: `Invalid: ${problem} Look for the cause with: npm run grade 04` };
  }
  if (reads.length === 0)
    return { isValid: true, text: "No read got an answer, so there was nothing to check." };
  const text =
    `Valid: of ${pluralize(reads.length, "read")}, none missed a write that was acknowledged before it began. ` +
    "Linearizability wasn't checked, because it takes the write-back of the optional 04.7.";
  return { isValid: true, text };
}

function explainBadRead(
  { client, input, answer, to = Infinity }: KeyOperation,
  source: KeyOperation | undefined,
  newest: KeyOperation | undefined,
): string | undefined {
  const read = `${client} read ${input.key} and got ${answer === null ? "no value" : `"${answer}"`}`;
  if (answer !== null && (source?.input.key !== input.key || source.from > to))
    return `${read}, which nobody had written there.`;
  // Either of two writes that overlap may win, and one that timed out may take effect at any time.
  const isStale = newest && (!source || (source.to ?? Infinity) < newest.from);
  return isStale
    ? `${read}, although the later write of "${newest.input.value}" had been acknowledged.`
    : undefined;
}

/** Keeps `load` from demanding linearizability of a store without write-back. */
export function extendConsole({ plan }: ConsoleHost): ConsoleExtension {
  return plan.implemented.includes("04.7") ? {} : { checkHistory: checkQuorumReads };
}
