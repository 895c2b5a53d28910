/**
 * Quotes a word of a command that the user will paste, if necessary. Double quotes are the only kind that cmd.exe
 * understands, so single quotes are for the words that PowerShell or a POSIX shell would change inside those.
 */
export function quoteWord(word: string, platform = globalThis.process?.platform): string {
  if (/^[\w./:=+-]+$/.test(word)) return word;
  if (platform === "win32") return /[$`]/.test(word) ? `'${word.replaceAll("'", "''")}'` : `"${word}"`;
  return /[$`"!\\]/.test(word) ? `'${word.replaceAll("'", "'\\''")}'` : `"${word}"`;
}
