import { awaitsExample, formatFailurePreview } from "#engine/report/failures.ts";
import type { ChapterVerdict } from "#engine/runner/score.ts";
import { toTerminalData } from "#support/terminal-text.ts";

/** Formats a verdict, up to where the diagnosis of `pendingPart` would change it. */
type VerdictFormatter = (verdict: ChapterVerdict, pendingPart?: string) => string[];

/** Prints a chapter's verdict in installments, each as soon as it is known. */
export class VerdictPrinter {
  readonly #format: VerdictFormatter;
  readonly #print: (lines: readonly string[]) => void;
  readonly #erase: ((lines: readonly string[]) => void) | undefined;
  /** The name and rule of a failure, which end the output until its example is known. */
  #preview: readonly string[] = [];
  #printed: readonly string[] = [];

  /** `erase` removes the lines that were printed last. Without it, as in a pipe, a failure is printed only when it is complete. */
  constructor(
    format: VerdictFormatter,
    print: (lines: readonly string[]) => void,
    erase?: (lines: readonly string[]) => void,
  ) {
    this.#erase = erase;
    this.#format = format;
    this.#print = print;
  }

  /** Whether anything has been printed. */
  get hasPrinted(): boolean {
    return this.#printed.length > 0;
  }

  /** Prints the lines of a verdict from the first one that differs from what has been printed. */
  printUpTo(verdict: ChapterVerdict, pendingPart?: string): void {
    const lines = this.#format(verdict, pendingPart);
    const start = lines.findIndex((line, i) => line !== this.#printed[i]);
    const gap = start < this.#printed.length && lines[start] ? [""] : [];
    this.#setPreview([]);
    if (start >= 0) this.#print([...gap, ...lines.slice(start)]);
    this.#printed = lines;
    const pending = verdict.parts.find(({ rubric }) => rubric.part === pendingPart);
    if (this.#erase && pending && awaitsExample(pending))
      this.#setPreview(formatFailurePreview(toTerminalData(pending)));
  }

  /** Lets `write` add other output above the preview, so that it isn't erased in the preview's place. */
  interrupt(write: () => void): void {
    const preview = this.#preview;
    this.#setPreview([]);
    write();
    this.#setPreview(preview);
  }

  #setPreview(lines: readonly string[]): void {
    if (this.#preview.length > 0) this.#erase?.(this.#preview);
    if (lines.length > 0) this.#print(lines);
    this.#preview = lines;
  }
}
