/** A piece of documentation that claims to run: a `ts example` fence. */
export interface DocExample {
  /** "lib/sim/index.ts:5" */
  readonly location: string;
  readonly code: string;
  /** The lines that it says it prints: what stands behind `// → `. */
  readonly expectedOutput: readonly string[];
}

/** The `ts example` fences of a document. */
export function findDocExamples(path: string, text: string): DocExample[] {
  return [...text.matchAll(/^```ts example\b.*\n([\s\S]*?)^```$/gm)].map(({ index, 1: code = "" }) => ({
    location: `${path}:${text.slice(0, index).split("\n").length}`,
    code,
    expectedOutput: code.split("\n").flatMap((line) => /\/\/ → (.*)$/.exec(line)?.[1] ?? []),
  }));
}

/** What is wrong with what an example printed: a sentence, or nothing. */
export function describeOutputMismatch(
  { expectedOutput }: Pick<DocExample, "expectedOutput">,
  printed: readonly string[],
): string | undefined {
  const at = expectedOutput.findIndex((line, i) => line !== printed[i]);
  if (at >= 0) return `It should print "${expectedOutput[at]}", but it printed ${quoted(printed[at])}.`;
  const more = printed[expectedOutput.length];
  return more === undefined ? undefined : `It should print nothing more, but it printed "${more}".`;
}

function quoted(line: string | undefined): string {
  return line === undefined ? "nothing more" : `"${line}"`;
}
