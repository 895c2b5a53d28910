import { parseFrame, type SourceLine, suppliedFrameMark } from "#lib/sim";

/** The part of a submission that ran during one handler. */
export interface ExecutedCode {
  /** The lines on which a statement or a function's body began to run, in ascending order, by the name of their file. */
  readonly lines: { readonly [file: string]: readonly number[] };
  /** The last statement to start. One that came with the exercise counts only if none of the learner's own ran. */
  readonly last: SourceLine;
}

/** A statement is rarely longer than this many lines. */
const maxStatementLines = 8;

/** Returns roughly the text of the statements that ran, given that of each file by name. */
export function quoteExecutedCode(
  executed: ExecutedCode | undefined,
  sources: { readonly [file: string]: string } = {},
): string {
  const statements = Object.entries(executed?.lines ?? {}).flatMap(([file, numbers]) => {
    const lines = Object.hasOwn(sources, file) ? (sources[file] as string).split("\n") : [];
    return numbers.flatMap((number) => {
      const following = lines.slice(number - 1, number - 1 + maxStatementLines);
      return following.slice(
        0,
        1 +
          Math.max(
            0,
            following.findIndex((line) => /[;{]\s*$/.test(line)),
          ),
      );
    });
  });
  return statements.join("\n");
}

interface HandlerFrames {
  readonly frames: Set<string>;
  last: string;
  summary?: ExecutedCode;
}

/** Collects the statements that each handler of a run executes. */
export class StatementLog {
  readonly #handlers = new Map<number, HandlerFrames>();
  /** The row of the event whose handler may be running. */
  #row: number | undefined;
  #current: HandlerFrames | undefined;

  /** Announces the event whose handler runs next, or that none does. */
  begin(row: number | undefined): void {
    this.#row = row;
    this.#current = undefined;
  }

  add(frame: string): void {
    if (this.#row === undefined) return;
    if (!this.#current) {
      this.#current = { frames: new Set(), last: frame };
      this.#handlers.set(this.#row, this.#current);
    }
    this.#current.frames.add(frame);
    if (!isSupplied(frame) || isSupplied(this.#current.last)) this.#current.last = frame;
  }

  get(row: number): ExecutedCode | undefined {
    const handler = this.#handlers.get(row);
    if (!handler) return undefined;
    if (handler === this.#current) return summarize(handler);
    handler.summary ??= summarize(handler);
    return handler.summary;
  }
}

const isSupplied = (frame: string) => frame[0] === suppliedFrameMark;

function summarize({ frames, last }: HandlerFrames): ExecutedCode {
  const files = new Map<string, Set<number>>();
  for (const { file, line } of [...frames].map(parseFrame))
    files.set(file, (files.get(file) ?? new Set<number>()).add(line));
  const lines = [...files].map(([file, numbers]) => [file, [...numbers].sort((a, b) => a - b)]);
  return {
    lines: Object.fromEntries(lines),
    last: parseFrame(last),
  };
}
