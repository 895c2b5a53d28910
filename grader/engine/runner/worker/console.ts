import { formatWithOptions } from "node:util";

const defaultMaxLines = 12;
const defaultMaxLineLength = 160;

let maxLines = defaultMaxLines;
let maxLineLength = defaultMaxLineLength;
let buffered: string[] = [];
let lineCount = 0;
let write: (line: string) => void = (line) => buffered.push(line);
let printer = printFirstLines;

function print(...values: unknown[]): void {
  printer(values);
}

function printFirstLines(values: readonly unknown[]): void {
  // Skip formatting for lines that won't be shown, so that a flood of output stays cheap.
  if (lineCount >= maxLines) {
    lineCount++;
    return;
  }
  // A custom inspector would be handed mutable objects that belong to Node.
  for (const line of formatWithOptions({ customInspect: false }, ...values).split("\n")) {
    lineCount++;
    if (lineCount <= maxLines) write(line.length > maxLineLength ? `${line.slice(0, maxLineLength)}…` : line);
  }
}

const noop = () => {};

const methods = {
  log: print,
  info: print,
  warn: print,
  error: print,
  debug: print,
  trace: print,
  table: print,
  dir: print,
  dirxml: print,
  assert: (condition: unknown, ...values: unknown[]) => {
    if (!condition) print("Assertion failed:", ...values);
  },
  group: print,
  groupCollapsed: print,
  groupEnd: noop,
  count: noop,
  countReset: noop,
  time: noop,
  timeLog: noop,
  timeEnd: noop,
};

/** These act on a terminal or an inspector, so they do nothing in a replay either. */
const idleMethods = { timeStamp: noop, profile: noop, profileEnd: noop, clear: noop };

type ConsoleHandler = (method: string, values: unknown[]) => void;
let redirect: ConsoleHandler | undefined;

/**
 * The `console` that a submission sees. It keeps the first lines of each part for the report, and only counts the rest.
 */
export const submissionConsole = Object.fromEntries(
  Object.entries(methods).map(([name, method]) => [
    name,
    (...values: unknown[]) => (redirect ? redirect(name, values) : Reflect.apply(method, undefined, values)),
  ]),
) as typeof methods & typeof idleMethods;
Object.freeze(Object.assign(submissionConsole, idleMethods));

/** Sends every call of the submission's console to `handler` instead, and returns a function that undoes this. */
export function redirectConsole(handler: ConsoleHandler): () => void {
  const previous = redirect;
  redirect = handler;
  return () => {
    redirect = previous;
  };
}

/** Replaces the formatting and the limits of a graded part, until this process exits. It gets the arguments of each call that prints. */
export function setPrinter(replacement: (values: readonly unknown[]) => void): void {
  printer = replacement;
}

/** Sends all further lines to `listener`, starting with any that were buffered. */
export function setOutputListener(listener: (line: string) => void): void {
  write = listener;
  for (const line of buffered) listener(line);
  buffered = [];
}

/** Clears the output and removes the listener, in preparation for the next part. It keeps `limit` lines of `lineLength`. */
export function resetOutput(limit = defaultMaxLines, lineLength = defaultMaxLineLength): void {
  maxLineLength = lineLength;
  maxLines = limit;
  buffered = [];
  lineCount = 0;
  write = (line) => buffered.push(line);
}

/** Returns whether further lines would only be counted. */
export function isOutputFull(): boolean {
  return redirect === undefined && printer === printFirstLines && lineCount >= maxLines;
}

/** Counts output lines that a sandbox discarded, so that the report can say how many were omitted. */
export function addOmittedLines(count: number): void {
  lineCount += count;
}

/** Returns whether the submission has logged anything since the output was last cleared. */
export function hasPrinted(): boolean {
  return lineCount > 0;
}

/** Returns the number of lines that were logged beyond the limit. */
export function countOmittedLines(): number {
  return Math.max(0, lineCount - maxLines);
}
