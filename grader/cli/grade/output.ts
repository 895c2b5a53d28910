/* Writes to standard output, whose last line can say what is still going on. */
import { dim } from "#support/style.ts";

let status = "";

/** Returns whether the output goes to a terminal, as opposed to a pipe or a file. */
export function isTerminal(): boolean {
  return process.stdout.isTTY === true;
}

/** Returns whether what has been printed can be erased again. */
export function canErase(): boolean {
  return isTerminal() && process.env.TERM !== "dumb";
}

/** Prints lines with a single write, above the status line if there is one. */
export function print(lines: readonly string[]): void {
  if (lines.length > 0) process.stdout.write(`${formatErasure()}${lines.join("\n")}\n${status}`);
}

/** Removes the lines that were printed last from the terminal. */
export function erase(lines: readonly string[]): void {
  process.stdout.moveCursor(0, -lines.length);
  process.stdout.clearScreenDown();
}

/** Empties a terminal, including its scrollback. */
export function clearScreen(): void {
  if (isTerminal()) process.stdout.write("\x1b[2J\x1b[3J\x1b[H");
}

/** Replaces the status line of a terminal. An empty text removes it, and so does the end of the process. */
export function setStatus(text: string): void {
  // A line that wraps couldn't be erased.
  const line = text && dim(text.slice(0, (process.stdout.columns || Infinity) - 1));
  if (!canErase() || line === status) return;
  process.stdout.write(formatErasure() + line);
  if (!status) process.once("exit", clearStatus);
  if (!line) process.off("exit", clearStatus);
  status = line;
}

const clearStatus = () => setStatus("");
const formatErasure = () => (status ? "\r\x1b[K" : "");
