import { basename } from "node:path";
import { failed, History, type LogRow, type Operation } from "#lib/history";
import { UsageError } from "../course/chapters.ts";

/** What a log is about, told by the types of its inputs. */
export type LogKind = keyof typeof kinds;

/** The types of inputs, and what each has besides. A transaction is a list of steps. */
const kinds = {
  register: { read: [], write: ["value"] },
  store: { get: ["key"], put: ["key", "value"], cas: ["key", "from", "to"], delete: ["key"] },
  queue: { enqueue: ["value"], dequeue: [] },
  counter: { add: ["amount"], read: [] },
  "list transactions": { append: ["key", "value"], read: ["key"] },
  "register transactions": { write: ["key", "value"], read: ["key"] },
} as const satisfies { [kind: string]: { [type: string]: readonly string[] } };

const example = '{"client":"c1","input":{"type":"put","key":"x","value":1},"from":0,"to":4.5}';

type Fields = { readonly [name: string]: unknown };
type Entry = { readonly line: number; readonly row: LogRow<unknown, unknown> };

export interface Log {
  readonly kind: LogKind;
  /** In the order of their beginnings. An id is the number of the line, from 1; times are ms since the first beginning. */
  readonly operations: Operation<unknown, unknown>[];
}

/** Reads operations, one a line. Throws a Usage that names file and line if one of them cannot be read. */
export function readLog(path: string, text: string): Log {
  const file = basename(path);
  const entries = text.split("\n").flatMap((line, i): Entry[] => {
    const at = `${file}:${i + 1}`;
    return line.trim() === "" ? [] : [{ line: i + 1, row: rowOf(at, line) }];
  });
  if (entries.length === 0)
    throw new UsageError(`${file} is empty: write an operation a line, such as ${example}`);
  const kind = kindOf(file, entries);
  const { operations } = History.of(entries.map(({ row }) => row));
  const start = operations[0]!.invokedAt;
  const shown = (time: number) => Math.round((time - start) * 1000) / 1000;
  return {
    kind,
    operations: operations.map((operation) => ({
      ...operation,
      id: entries[operation.id]!.line,
      invokedMs: shown(operation.invokedAt),
      ...(operation.returnedAt === undefined ? {} : { returnedMs: shown(operation.returnedAt) }),
    })),
  };
}

function rowOf(at: string, line: string): LogRow<unknown, unknown> {
  let fields: Fields;
  try {
    fields = JSON.parse(line);
  } catch {
    throw new UsageError(`${at} is not JSON: write one operation a line, such as ${example}`);
  }
  const { client, input, from, to = null, answer, failed: hasFailed } = Object(fields) as Fields;
  if (typeof client !== "string")
    throw new UsageError(`${at} has no client: name who asked, as in "client":"c1"`);
  if (typeof input !== "object" || input === null)
    throw new UsageError(`${at} has no input: say what was asked, as in ${example}`);
  if (typeof from !== "number" || (to !== null && typeof to !== "number"))
    throw new UsageError(
      `${at} has no times: give "from" and "to" as numbers, in ms; leave "to" out if no answer came`,
    );
  if (to !== null && to < from)
    throw new UsageError(`${at} ends at ${to}, before it begins at ${from}: swap the two`);
  return [client, input, from, to, hasFailed === true ? failed : answer];
}

/** The one kind that knows the inputs of all lines. */
function kindOf(file: string, entries: readonly Entry[]): LogKind {
  let left = Object.keys(kinds) as LogKind[];
  for (const { line, row } of entries) {
    const [, input, , to, answer] = row;
    const isTransaction = Array.isArray(input);
    const steps = (isTransaction ? input : [input]) as Fields[];
    const fitting = left.filter(
      (kind) =>
        kind.endsWith("transactions") === isTransaction && steps.every((step) => isStepOf(kind, step)),
    );
    if (fitting.length === 0) {
      const wanted = left.map((kind) => `${kind}: ${told(kind)}`).join("; ");
      throw new UsageError(
        `${file}:${line} asks ${JSON.stringify(input)}, which does not fit. Known here are ${wanted}.`,
      );
    }
    const isRead = !isTransaction && /^(read|get|cas|dequeue)$/.test(String(steps[0]!.type));
    if (to !== null && answer === undefined && (isRead || isTransaction))
      throw new UsageError(
        `${file}:${line} has no answer: add ${isTransaction ? '"answer" with the same steps and what its reads returned' : '"answer" with what was returned, null for nothing'}`,
      );
    left = fitting;
  }
  return left[0]!;
}

function isStepOf(kind: LogKind, step: Fields): boolean {
  const fields = (kinds[kind] as { [type: string]: readonly string[] })[String(step?.type)];
  return (
    fields?.every((name) => (name === "key" ? typeof step.key === "string" : step[name] !== undefined)) ??
    false
  );
}

function told(kind: LogKind): string {
  const types = Object.entries(kinds[kind]).map(([type, fields]) => [type, ...fields].join(" "));
  return types.join(", ");
}
