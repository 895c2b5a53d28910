/**
 * Returns a key that is equal for any two names or paths that Windows or macOS may take for the same file. They ignore
 * case far beyond ASCII, so "ſ" is an "s" and "ﬁ" is "fi". macOS also ignores how an accent is encoded, and its older file
 * system skips invisible characters. The key errs toward equality, so use it only to compare, and never as a name.
 */
export function foldFileName(name: string): string {
  const visible = name.normalize("NFKC").replace(/\p{Default_Ignorable_Code_Point}/gu, "");
  // JavaScript has no case folding. This round trip does as well, and takes "ẞ" through "ß" to "ss".
  return visible.toLowerCase().toUpperCase().toLowerCase().normalize("NFKC");
}
