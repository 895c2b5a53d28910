import { Console } from "node:console";
import inspector from "node:inspector";
import { Writable } from "node:stream";
import { isUnobserved } from "#lib/sim";
import { pluralize } from "#lib/text";
import { redirectConsole } from "../runner/worker/console.ts";
import { findErrorLocation, listSubmissionFrames } from "../runner/worker/explain-error.ts";

/** The limit per event or call. It keeps an infinite loop that prints from burying the trace. */
const maxPrintsPerPosition = 500;
/** The number of positions that can be put back. A run of a million events may print at each. */
const maxTakenPositions = 50_000;

/** What was printed at one position. `count` includes the prints past the limit. */
interface PrintedGroup {
  /** The number of positions at which something was printed before. */
  readonly order: number;
  readonly lines: string[];
  count: number;
}

/** Collects what the submission prints, grouped by the position in the run at which it did so. */
export class PrintedOutput {
  #groups = new Map<string, PrintedGroup>();
  #taken: [position: string, group: PrintedGroup][] = [];
  #positionCount = 0;
  readonly #console: Console;
  #text = "";

  constructor() {
    const stdout = new Writable({
      write: (chunk, _encoding, done) => {
        this.#text += String(chunk);
        done();
      },
    });
    this.#console = new Console({ stdout, colorMode: false, inspectOptions: { depth: 6, breakLength: 60 } });
  }

  /** Runs `action`, and files everything that the submission prints under the current result of `getPosition`. */
  async capture<T>(getPosition: () => string, action: () => T | Promise<T>): Promise<T> {
    const restore = redirectConsole((method, values) => this.#print(getPosition(), method, values));
    try {
      return await action();
    } finally {
      restore();
    }
  }

  /** Removes and returns each wanted position at which something was printed, in order, with its formatted lines. */
  take(isWanted = (_position: string) => true): [position: string, lines: string[]][] {
    const wanted = [...this.#groups].filter(([position]) => isWanted(position));
    this.#taken = this.#taken.concat(wanted);
    const [oldest] = this.#taken;
    if (oldest && this.#taken.length > maxTakenPositions + 1) {
      const lines = ["     » … from here, some printed lines are left out"];
      this.#taken = [
        [oldest[0], { ...oldest[1], lines, count: 1 }],
        ...this.#taken.slice(-maxTakenPositions),
      ];
    }
    return wanted.map(([position, { lines, count }]) => {
      this.#groups.delete(position);
      const omitted = count - maxPrintsPerPosition;
      const rest = omitted > 0 ? [`     » … and ${pluralize(omitted, "more line")}`] : [];
      return [position, [...collapseRepeats(lines), ...rest]];
    });
  }

  /** Undoes the latest calls of `take`, for when what they returned won't be shown after all. */
  putBack(): void {
    this.#groups = new Map(
      [...this.#taken.splice(0), ...this.#groups].sort(([, a], [, b]) => a.order - b.order),
    );
  }

  #print(position: string, method: string, values: unknown[]): void {
    if (isUnobserved()) return;
    const group = this.#groups.get(position) ?? { order: this.#positionCount++, lines: [], count: 0 };
    if (group.count >= maxPrintsPerPosition) {
      group.count++;
      return;
    }
    const caller = new Error();
    const text = this.#format(method, values, caller);
    if (text === "") return;
    const location = shortenLocation(findErrorLocation(caller) ?? "");
    const [first, ...rest] = text.slice(0, -1).split("\n");
    const label = method === "error" || method === "warn" ? `${method}: ` : "";
    // A table's borders line up only if all of its lines start in the same column.
    const lines = method === "table" ? ["", first, ...rest] : [label + first, ...rest];
    const formatted = lines.map((line, i) =>
      (i === 0 ? `     » ${location}  ${line}` : `       ${line}`).trimEnd(),
    );
    group.lines.push(...formatted);
    group.count++;
    this.#groups.set(position, group);
    // The trace is printed at the end, which is too late for someone who is stepping through the run.
    if (inspector.url()) inspector.console.log(formatted.join("\n").trim());
  }

  #format(method: string, values: unknown[], caller: Error): string {
    this.#text = "";
    if (method === "trace") {
      this.#console.log(...values);
      for (const frame of listSubmissionFrames(caller.stack).slice(1))
        this.#console.log(`called from ${shortenLocation(frame)}`);
    } else Reflect.apply(Reflect.get(this.#console, method), this.#console, values);
    return this.#text;
  }
}

/** Runs `load`, and returns what the submission printed meanwhile, under a heading. */
export async function captureLoading(load: () => unknown): Promise<string[]> {
  const output = new PrintedOutput();
  await output.capture(() => "", load);
  return output.take().flatMap(([, printed]) => ["     while your files load", ...printed]);
}

/** Replaces each run of three or more identical prints with one line and a count. */
function collapseRepeats(lines: readonly string[]): string[] {
  const result: string[] = [];
  for (let start = 0, end = 0; start < lines.length; start = end) {
    const line = lines[start] as string;
    while (lines[end] === line) end++;
    // The later lines of a single print, such as the rows of a table, have no marker.
    if (end - start >= 3 && line.startsWith("     »")) result.push(`${line} (${end - start} times)`);
    else result.push(...lines.slice(start, end));
  }
  return result;
}

/** Reduces a location to "server.ts:12". All files of a submission are in one folder. */
function shortenLocation(location: string): string {
  return decodeURIComponent(location.slice(location.lastIndexOf("/") + 1));
}
