import { createInterface, type Interface } from "node:readline";
import { wrap } from "#support/wrap.ts";
import { raiseSignal } from "../exit-with-parent.ts";
import { Dashboard } from "./dashboard.ts";

/** What a terminal needs from the console that it serves. */
export interface PromptSession {
  readonly prompt: string;
  formatStatus(): readonly string[];
  /** Lists the words that could follow the start of a line. */
  listWords(before: string): readonly string[];
  /** Drops the lines of an unfinished SQL statement, and returns whether there were any. */
  discardStatement(): boolean;
  /** Returns false if the session should end. */
  execute(line: string): Promise<boolean>;
}

/** Reads commands from standard input, with history, completion and a dashboard if it is a terminal. */
export class PromptTerminal {
  readonly #input: Interface;
  readonly #lines: AsyncIterableIterator<string>;
  /** When each of the waiting lines arrived. */
  readonly #arrivalsMs: number[] = [];
  #session: PromptSession | undefined;
  #dashboard: Dashboard | undefined;
  /** Runs while a transcript is being pasted. */
  #pasteTimer: NodeJS.Timeout | undefined;
  #isClosed = false;
  #isAbandoned = false;

  constructor() {
    this.#input = createInterface({
      input: process.stdin,
      output: process.stdout,
      terminal: Boolean(process.stdin.isTTY && process.stdout.isTTY),
      historySize: 500,
      completer: (line: string) => this.#complete(line),
    });
    this.#input.on("line", (line) => this.#noteArrival(line));
    // Start buffering input now, because piped commands arrive before the nodes are up.
    this.#lines = this.#input[Symbol.asyncIterator]();
    if (this.#input.terminal) process.stdin.on("keypress", () => this.#dashboard?.wrapCursor());
    this.#input.on("SIGINT", () => this.#interrupt());
    this.#input.on("close", () => {
      this.#isClosed = true;
      this.#dashboard?.close();
      this.#dashboard = undefined;
    });
  }

  readonly print = (line: string): void => {
    // The terminal itself would break a sentence within a word. A table or an echoed command stays as it is.
    const isLongSentence = line.length > process.stdout.columns && /^\w.*$/.test(line);
    const text = isLongSentence ? wrap(line, 0).join("\n") : line;
    if (this.#dashboard) this.#dashboard.print(text);
    else if (!this.#isAbandoned) console.log(text);
  };

  /** Executes one line at a time, until the session or the input ends. */
  async run(session: PromptSession): Promise<void> {
    this.#session = session;
    const readCommand = createTranscriptFilter();
    let activity: string[] = [];
    // Pipes and some embedded terminals report no width, and can't show the dashboard.
    if (process.stdin.isTTY && process.stdout.columns > 0 && !this.#isClosed)
      this.#dashboard = new Dashboard(this.#input, process.stdout, () => [
        ...session.formatStatus(),
        ...activity,
      ]);
    this.#dashboard?.redraw();
    for await (const typed of this.#lines) {
      if (this.#isAbandoned) break;
      const line = readCommand(typed, session.prompt, this.#arrivalsMs.shift() ?? 0);
      if (line === undefined) continue;
      activity = [`Running: ${line}`];
      // Echoing a line only now keeps each pasted command next to its output.
      if (this.#dashboard || !process.stdin.isTTY) this.print(`${session.prompt}${line}`);
      if (!(await session.execute(line))) break;
      activity = [];
      this.#dashboard?.redraw(session.prompt);
    }
  }

  close(): void {
    this.#input.close();
  }

  /** Closes the terminal after a signal. The lines that are waiting don't run, and the one that was cut off reports nothing. */
  abandon(): void {
    this.#isAbandoned = true;
    this.close();
  }

  /** Handles Ctrl+C, which readline intercepts. As in psql, it first discards an unfinished statement. */
  #interrupt(): void {
    if (!this.#session?.discardStatement()) return raiseSignal("SIGINT");
    this.#clearLine();
    this.#dashboard?.redraw(this.#session.prompt);
    this.print("Discarded the statement. To stop the cluster, press Ctrl+C again.");
  }

  #clearLine(): void {
    for (const name of ["e", "u"]) this.#input.write(null, { ctrl: true, name });
  }

  #noteArrival(line: string): void {
    this.#arrivalsMs.push(performance.now());
    if (!this.#pasteTimer && !line.startsWith("> ")) return;
    clearTimeout(this.#pasteTimer);
    this.#pasteTimer = setTimeout(() => {
      this.#pasteTimer = undefined;
      // A selection often lacks the last newline, which leaves a line of output at the prompt.
      if (this.#input.terminal && !this.#isClosed && !this.#input.line.startsWith("> ")) this.#clearLine();
    }, pasteGapMs).unref();
  }

  #complete(line: string): [completions: string[], word: string] {
    const word = /\S*$/.exec(line)![0];
    const words = this.#session?.listWords(line.slice(0, line.length - word.length)) ?? [];
    const { completion, choices } = completeWord(word, words);
    if (completion !== word) return [[completion], word];
    // readline's own list would be written over the dashboard.
    if (choices.length > 1) this.print(choices.join("  "));
    return [[], word];
  }
}

/** Lines that arrive closer together than this were pasted. */
const pasteGapMs = 200;

/**
 * Lets the user paste a transcript from the book. The returned function removes a line's prompt, and returns undefined for the
 * lines without one that follow in the same paste. Those are output, and "UPDATE 1" would otherwise pass for SQL.
 */
export function createTranscriptFilter(): (
  line: string,
  prompt: string,
  arrivalMs: number,
) => string | undefined {
  let transcriptMs = -Infinity;
  return (line, prompt, arrivalMs) => {
    const hasPrompt = line.startsWith(prompt);
    if (!hasPrompt && arrivalMs - transcriptMs > pasteGapMs) return line;
    transcriptMs = arrivalMs;
    return hasPrompt ? line.slice(prompt.length) : undefined;
  };
}

/** Extends a word as far as the choices that start with it agree. A keyword in capitals also completes in lowercase. */
export function completeWord(
  word: string,
  words: readonly string[],
): { completion: string; choices: string[] } {
  const spelled = words.map((other) =>
    /[a-z]/.test(word) && !/[a-z]/.test(other) ? other.toLowerCase() : other,
  );
  const choices = [...new Set(spelled)].filter((other) => other.startsWith(word)).sort();
  if (choices.length === 1) return { completion: `${choices[0]} `, choices };
  let completion = choices[0] ?? word;
  while (!choices.every((other) => other.startsWith(completion))) completion = completion.slice(0, -1);
  return { completion, choices };
}
