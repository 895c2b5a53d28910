import { basename } from "node:path";
import { failed, History, type LogRow, type Operation } from "#lib/history";
import { UsageError } from "../course/chapters.ts";

/** The data model of a history, which is inferred from the types of its operations. */
export type HistoryKind = keyof typeof operationTypes;

/** The operation types of each data model, with their required fields. A transaction is an array of such operations. */
const operationTypes = {
  register: { read: [], write: ["value"] },
  store: { get: ["key"], put: ["key", "value"], cas: ["key", "from", "to"], delete: ["key"] },
  queue: { enqueue: ["value"], dequeue: [] },
  counter: { add: ["amount"], read: [] },
  "list transactions": { append: ["key", "value"], read: ["key"] },
  "register transactions": { write: ["key", "value"], read: ["key"] },
} as const satisfies { [kind: string]: { [type: string]: readonly string[] } };

const example = '{"client":"c1","input":{"type":"put","key":"x","value":1},"from":0,"to":4.5}';
const resultHint = "the returned value, or null if there was none";
const readValuesHint = "the same steps, with the values that the reads returned";

type Fields = { readonly [name: string]: unknown };
type Entry = { readonly line: number; readonly row: LogRow<unknown, unknown> };

/** A history that was parsed from a JSON Lines file. */
export interface ParsedHistory {
  readonly kind: HistoryKind;
  /**
   * The operations in order of invocation. IDs are one-based line numbers, and times are in ms since the first
   * invocation.
   */
  readonly operations: Operation<unknown, unknown>[];
}

/**
 * Parses a history with one JSON operation per line. Throws a `UsageError` with the file and line of the first
 * problem.
 */
export function parseHistory(path: string, text: string): ParsedHistory {
  const file = basename(path);
  const entries = text.split("\n").flatMap((line, i): Entry[] => {
    const location = `${file}:${i + 1}`;
    return line.trim() === "" ? [] : [{ line: i + 1, row: parseRow(location, line) }];
  });
  if (entries.length === 0)
    throw new UsageError(`${file} is empty. Expected one operation per line, such as ${example}`);
  const kind = inferKind(file, entries);
  const { operations } = History.of(entries.map(({ row }) => row));
  const start = operations[0]!.invokedAt;
  const toRelativeMs = (time: number) => Math.round((time - start) * 1000) / 1000;
  return {
    kind,
    operations: operations.map((operation) => ({
      ...operation,
      id: entries[operation.id]!.line,
      invokedMs: toRelativeMs(operation.invokedAt),
      ...(operation.returnedAt === undefined ? {} : { returnedMs: toRelativeMs(operation.returnedAt) }),
    })),
  };
}

function parseRow(location: string, line: string): LogRow<unknown, unknown> {
  let fields: Fields;
  try {
    fields = JSON.parse(line);
  } catch {
    throw new UsageError(
      `${location} is not valid JSON. Expected one operation per line, such as ${example}`,
    );
  }
  const { client, input, from, to = null, answer, failed: hasFailed } = Object(fields) as Fields;
  if (typeof client !== "string")
    throw new UsageError(`${location} has no "client". Name the client, as in "client":"c1"`);
  if (typeof input !== "object" || input === null)
    throw new UsageError(`${location} has no "input". Describe the request, as in ${example}`);
  if (typeof from !== "number" || (to !== null && typeof to !== "number"))
    throw new UsageError(
      `${location} has no valid times. Give "from" and "to" as numbers in ms, and omit "to" if there was no response.`,
    );
  if (to !== null && to < from)
    throw new UsageError(`${location} ends at ${to}, before it starts at ${from}. Swap "from" and "to".`);
  return [client, input, from, to, hasFailed === true ? failed : answer];
}

/** Infers the data model by keeping only the models that support every operation in the file. */
function inferKind(file: string, entries: readonly Entry[]): HistoryKind {
  let candidates = Object.keys(operationTypes) as HistoryKind[];
  for (const { line, row } of entries) {
    const [, input, , to, answer] = row;
    const isTransaction = Array.isArray(input);
    const steps = (isTransaction ? input : [input]) as Fields[];
    const matching = candidates.filter(
      (kind) =>
        kind.endsWith("transactions") === isTransaction && steps.every((step) => isSupportedBy(kind, step)),
    );
    if (matching.length === 0) {
      const supported = candidates.map((kind) => `${kind}: ${formatOperationTypes(kind)}`).join("; ");
      throw new UsageError(
        `${file}:${line} has the unsupported input ${JSON.stringify(input)}. Expected one of these: ${supported}.`,
      );
    }
    const isRead = !isTransaction && /^(read|get|cas|dequeue)$/.test(String(steps[0]!.type));
    if (to !== null && answer === undefined && (isRead || isTransaction))
      throw new UsageError(
        `${file}:${line} has no "answer". Add ${isTransaction ? readValuesHint : resultHint}.`,
      );
    candidates = matching;
  }
  return candidates[0]!;
}

function isSupportedBy(kind: HistoryKind, step: Fields): boolean {
  const fields = (operationTypes[kind] as { [type: string]: readonly string[] })[String(step?.type)];
  return (
    fields?.every((name) => (name === "key" ? typeof step.key === "string" : step[name] !== undefined)) ??
    false
  );
}

function formatOperationTypes(kind: HistoryKind): string {
  const types = Object.entries(operationTypes[kind]).map(([type, fields]) => [type, ...fields].join(" "));
  return types.join(", ");
}
