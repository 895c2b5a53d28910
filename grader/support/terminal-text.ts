/**
 * Makes foreign text, such as a file name or a submission's error, safe to print as part of one line in a terminal or a
 * CI log. Line breaks, escape codes and invisible formatting characters are spelled out. So is the start of anything
 * that GitHub Actions or Azure Pipelines would run as a command: `::error::`, `##[error]` or `##vso[`.
 */
export function toTerminalText(text: string): string {
  return text.replace(
    /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_C}]|:(?=:)|#(?=#(?:vso)?\[)/giu,
    (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`,
  );
}

/** Returns a copy of plain data in which every line of every string has been through {@link toTerminalText}. */
export function toTerminalData<T>(data: T): T {
  const escapeLines = (_: string, value: unknown) =>
    typeof value === "string" ? value.split("\n").map(toTerminalText).join("\n") : value;
  return JSON.parse(JSON.stringify(data), escapeLines);
}

/**
 * Quotes a word of a command that the user will paste, if necessary. Double quotes are the only kind that cmd.exe
 * understands, so single quotes are for the words that PowerShell or a POSIX shell would change inside those.
 */
export function quoteWord(word: string, platform = globalThis.process?.platform): string {
  if (/^[\w./:=+-]+$/.test(word)) return word;
  if (platform === "win32") return /[$`]/.test(word) ? `'${word.replaceAll("'", "''")}'` : `"${word}"`;
  return /[$`"!\\]/.test(word) ? `'${word.replaceAll("'", "'\\''")}'` : `"${word}"`;
}
