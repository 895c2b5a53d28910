/**
 * Guesses from the indentation which line opens a block that is never closed, since a parser notices the missing brace
 * only much later. Returns a 1-based line number, or undefined if no brace seems to be missing.
 */
export function findUnclosedBrace(text: string): number | undefined {
  if (text.split("{").length <= text.split("}").length) return undefined;
  const open: { line: number; indent: number }[] = [];
  for (const [i, line] of text.split("\n").entries()) {
    const code = line.replace(/\/\/.*/, "").trim();
    if (code === "" || /^\/?\*/.test(code)) continue;
    const indent = line.search(/\S/);
    const block = open.at(-1);
    if (block && indent <= block.indent) {
      if (indent < block.indent || !code.startsWith("}")) return block.line;
      open.pop();
    }
    if (code.endsWith("{")) open.push({ line: i + 1, indent });
  }
  return open.at(-1)?.line;
}
