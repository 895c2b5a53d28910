import { createInterface } from "node:readline";
import { PassThrough, Writable } from "node:stream";
import { expect, test } from "vitest";
import { Stream } from "#lib/random";
import { Dashboard } from "./dashboard.ts";

/** Emulates the terminal escape sequences that readline and the dashboard use. */
class FakeTerminal extends Writable {
  readonly isTTY = true;
  readonly columns = 20;
  readonly rows = 12;
  /** Every line written so far, including the scrollback. */
  readonly lines: string[] = [""];
  #row = 0;
  #column = 0;
  #saved: readonly [row: number, column: number] = [0, 0];

  override _write(chunk: Buffer, _: string, resolve: () => void): void {
    const text = String(chunk).replaceAll("\x1b", "⎋");
    for (const [all, count, char] of text.matchAll(/⎋\[(\d*)([A-Z])|⎋[78]|[^⎋]/g)) {
      if (char !== undefined) this.#escape(char, count === "" ? undefined : Number(count));
      else if (all === "⎋7") this.#saved = [this.#row, this.#column];
      else if (all === "⎋8") [this.#row, this.#column] = this.#saved;
      else if (all === "\r") this.#column = 0;
      else if (all === "\n") this.#down();
      else this.#put(all);
    }
    resolve();
  }

  /** Returns the lines without trailing spaces. */
  get visibleLines(): string[] {
    return this.lines.map((line) => line.trimEnd());
  }

  #put(char: string): void {
    if (this.#column === this.columns) this.#down();
    const line = this.lines[this.#row]!.padEnd(this.#column);
    this.lines[this.#row] = line.slice(0, this.#column) + char + line.slice(this.#column + 1);
    this.#column++;
  }

  #down(): void {
    this.#row = this.#row + 1;
    this.#column = 0;
    if (this.#row === this.lines.length) this.lines.push("");
  }

  #escape(char: string, count: number | undefined): void {
    const top = Math.max(0, this.lines.length - this.rows);
    const line = this.lines[this.#row]!;
    if (char === "A") this.#row = Math.max(top, this.#row - (count ?? 1));
    else if (char === "B") this.#row = Math.min(this.lines.length - 1, this.#row + (count ?? 1));
    else if (char === "C") this.#column = Math.min(this.columns - 1, this.#column + (count ?? 1));
    else if (char === "D") this.#column = Math.max(0, this.#column - (count ?? 1));
    else if (char === "G") this.#column = (count ?? 1) - 1;
    else if (char === "K") this.lines[this.#row] = line.slice(0, this.#column);
    else if (char === "J") {
      this.lines[this.#row] = line.slice(0, this.#column);
      for (let row = this.#row + 1; row < this.lines.length; row++) this.lines[row] = "";
    } else throw new Error(`Unsupported escape sequence: ESC [ ${char}.`);
  }
}

/** Splits a string into rows as wide as the terminal. */
const wrapRows = (text: string) => text.match(/.{1,20}/g) ?? [""];

test("preserves the input line while the status above it changes", () => {
  const random = new Stream(1, "view");
  for (let round = 0; round < 5; round++) {
    const terminal = new FakeTerminal();
    const keys = new PassThrough();
    const lines = createInterface({ input: keys, output: terminal, terminal: true, prompt: "> " });
    let state = ["n1  leads", "n2  follows"];
    const dashboard = new Dashboard(lines, terminal, () => state);
    keys.on("keypress", () => dashboard.wrapCursor());
    const scrollback = ["Write help."];
    dashboard.print("Write help.");
    let typed = "";
    for (let step = 0; step < 40; step++) {
      const kind = random.int(8);
      if (kind < 4) {
        const text = "abcdefghijklmnop".slice(0, 1 + random.int(16));
        if (typed.length + text.length > 50) continue;
        for (const char of text) keys.emit("data", char);
        typed += text;
      } else if (kind === 4) {
        keys.emit("data", "\r");
        dashboard.print(`> ${typed}`);
        scrollback.push(...wrapRows(`> ${typed}`).map((row) => row.trimEnd()));
        typed = "";
      } else if (kind === 5) {
        dashboard.print(`news ${step}`);
        scrollback.push(`news ${step}`);
      } else {
        state = [
          "n1  down",
          `n2  leads, term ${step}`,
          ...(kind === 6 ? ["n3  is far too long for a line"] : []),
        ];
        dashboard.refresh();
      }
      const expected = [
        ...scrollback,
        "─".repeat(19),
        ...state.map((line) => line.slice(0, 19)),
        ...wrapRows(`> ${typed}`).map((row) => row.trimEnd()),
      ];
      expect(terminal.visibleLines.join("\n").trimEnd(), `round ${round}, step ${step}`).toBe(
        expected.join("\n"),
      );
    }
    dashboard.close();
    lines.close();
    expect(terminal.visibleLines.join("\n").trimEnd()).toBe(scrollback.join("\n"));
  }
});

test.each([17, 18, 19, 38])("a pasted line of %i characters erases nothing above it", (length) => {
  const terminal = new FakeTerminal();
  const keys = new PassThrough();
  const lines = createInterface({ input: keys, output: terminal, terminal: true, prompt: "> " });
  const dashboard = new Dashboard(lines, terminal, () => ["n1  leads"]);
  keys.on("keypress", () => dashboard.wrapCursor());
  dashboard.print("Killed n2.");
  keys.emit("data", `${"#".repeat(length)}\r`);
  dashboard.close();
  expect(terminal.visibleLines.join("\n").trimEnd()).toBe("Killed n2.");
});
