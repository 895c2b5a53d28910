import type { Interface } from "node:readline";

/** A terminal, such as process.stdout. */
export interface TerminalScreen {
  readonly columns: number;
  readonly rows: number;
  write(text: string): unknown;
}

const refreshMs = 500;
/** For the line on which a person writes, and for the news above the view. */
const reservedRows = 3;

/**
 * The state of a cluster, right above the line on which a person writes. What is printed goes above the view, and stays there. The view
 * is written over in place, so the text that a person is writing never moves.
 */
export class Dashboard {
  readonly #readline: Interface;
  readonly #screen: TerminalScreen;
  readonly #getStatus: () => readonly string[];
  readonly #timer: NodeJS.Timeout;
  #drawn: readonly string[] = [];

  /** `look` gives the lines to show. `lines` has a prompt, and writes to the same screen. */
  constructor(readline: Interface, screen: TerminalScreen, getStatus: () => readonly string[]) {
    this.#readline = readline;
    this.#screen = screen;
    this.#getStatus = getStatus;
    this.#timer = setInterval(() => this.refresh(), refreshMs).unref();
    readline.on("line", this.#echoInput);
  }

  print(line: string): void {
    this.#draw(this.#rowsBelow(), `${line}\n`);
  }

  refresh(): void {
    const next = this.#render();
    if (next.length !== this.#drawn.length) return this.#draw(this.#rowsBelow(), "");
    if (next.every((line, i) => line === this.#drawn[i])) return;
    this.#drawn = next;
    const rows = this.#rowsBelow();
    // ESC 7 and ESC 8 save the cursor and bring it back.
    this.#screen.write(
      `\x1b7${cursorUp(next.length + rows)}${next.map((line) => `${line}\x1b[K\n`).join("")}\x1b8`,
    );
  }

  /** Leaves the screen as if there had been no view. */
  close(): void {
    clearInterval(this.#timer);
    this.#readline.off("line", this.#echoInput);
    this.#screen.write(`${cursorUp(this.#drawn.length + this.#rowsBelow())}\x1b[J`);
    this.#drawn = [];
  }

  /** A line that a person has ended stays on the screen as the news does. The cursor is in the row below this line. */
  readonly #echoInput = (line: string) => {
    const input = `${this.#readline.getPrompt()}${line}`;
    this.#draw(Math.floor(input.length / this.#screen.columns) + 1, `${input}\n`);
  };

  /** Writes a text in the place of the view, and the view below it. The cursor is so many rows below the view. */
  #draw(rowsBelow: number, text: string): void {
    const before = this.#drawn.length;
    this.#drawn = this.#render();
    const dashboard = this.#drawn.map((line) => `${line}\n`).join("");
    this.#screen.write(`${cursorUp(before + rowsBelow)}\x1b[J${text}${dashboard}`);
    // Otherwise readline goes up to where its line began before.
    Object.assign(this.#readline, { prevRows: 0 });
    this.#readline.prompt(true);
  }

  /** How far the cursor is below the view. */
  #rowsBelow(): number {
    return this.#readline.getCursorPos().rows;
  }

  /** As much as there is room for. */
  #render(): readonly string[] {
    const { columns, rows } = this.#screen;
    return ["─".repeat(columns), ...this.#getStatus()]
      .slice(0, Math.max(0, rows - reservedRows))
      .map((line) => line.slice(0, columns - 1));
  }
}

/** To the beginning of the line that is so many rows above. */
function cursorUp(rows: number): string {
  return rows > 0 ? `\r\x1b[${rows}A` : "\r";
}
