import { toTerminalText } from "#support/terminal-text.ts";

const maxTextLength = 600;

/** Makes text from a submission safe for a terminal and a CI log, and limits its length. */
export function toPrintable(text: string): string {
  const short = text.length > maxTextLength ? `${text.slice(0, 300)}…${text.slice(-299)}` : text;
  return toTerminalText(short);
}
