/* The format of stubs.json, which holds a chapter's original stubs. It has no imports, so that the book can use it too. */

/** The content of stubs.json. Each file is an array of lines, so that a change to a stub makes a small diff. */
export type StubLines = { readonly [file: string]: readonly string[] };

/** Returns the text of stubs.json, given the text of each stub by file name. */
export function formatStubFile(stubs: { readonly [file: string]: string }): string {
  const lines = Object.fromEntries(Object.entries(stubs).map(([file, text]) => [file, text.split("\n")]));
  return `${JSON.stringify(lines, null, 1)}\n`;
}

/** Returns the text of each stub by file name. */
export function joinStubLines(stubs: StubLines): { [file: string]: string } {
  return Object.fromEntries(Object.entries(stubs).map(([file, lines]) => [file, lines.join("\n")]));
}
