/* Deals with what quotes a solution without being a patch: the list of equivalent mutants, documents and tests. */
import { join } from "node:path";
import { getLineNumber, getLiteralValue, tryParse, walk } from "#engine/compiler/ast.ts";
import { listFiles } from "#engine/course/list-files.ts";
import { folders } from "#engine/course/paths.ts";
import { collapseCode, formatMutantName, normalizeSnippet } from "#engine/variants/mutants.ts";
import { readTextFile } from "#support/text-file.ts";
import { type CodeAnalyzer, renameWords } from "./renames.ts";
import { readTexts, type TextsByPath } from "./versions.ts";

type ListedMutant = Parameters<typeof formatMutantName>[0];

/** Returns the index of the line on which a mutant starts, or -1 if the code doesn't have it. */
function findMutantLine(code: TextsByPath, { file, sourceLine, before }: ListedMutant): number {
  const lines = (code.get(file) ?? "").split("\n");
  return lines.findIndex(
    (line, i) =>
      normalizeSnippet(line) === sourceLine &&
      collapseCode(lines.slice(i).join("\n")).includes(before.replace(/…$/, "")),
  );
}

/** Carries renames into equivalent-mutants.md. After another edit to its line, a mutant may no longer be equivalent. */
export function carryEquivalentMutants(
  analyzer: CodeAnalyzer,
  path: string,
  text: string,
  solution: TextsByPath,
  earlier: readonly TextsByPath[],
): { text: string; problems: string[] } {
  const problems: string[] = [];
  const lines = text.split("\n").map((line, i) => {
    const [, file, sourceLine = "", before = "", after = ""] =
      /^- `(.*)` in `(.*)`: `(.*)` → `(.*)`$/.exec(line) ?? [];
    if (file === undefined) return line;
    const mutant = { file, sourceLine, before, after };
    if (findMutantLine(solution, mutant) >= 0) return line;
    const origin = earlier.find((code) => findMutantLine(code, mutant) >= 0);
    const renamed = origin && renameMutant(analyzer, mutant, origin, solution);
    if (renamed && findMutantLine(solution, renamed) >= 0) return `- ${formatMutantName(renamed)}`;
    problems.push(
      `${path}:${i + 1}: The code of this mutant has changed in ${file}. Remove the entry. ` +
        'If the mutant still survives, the stage "mutants" prints its new one.',
    );
    return line;
  });
  return { text: lines.join("\n"), problems };
}

function renameMutant(
  analyzer: CodeAnalyzer,
  mutant: ListedMutant,
  origin: TextsByPath,
  solution: TextsByPath,
): ListedMutant | undefined {
  const renames = analyzer.findRenames(origin, solution);
  const lines = analyzer
    .rename(origin, mutant.file, renames)
    .split("\n")
    .slice(findMutantLine(origin, mutant));
  const code = collapseCode(lines.join("\n"));
  const [before, after] = [mutant.before, mutant.after].map((snippet) => {
    if (!snippet.endsWith("…")) return normalizeSnippet(renameWords(snippet, renames));
    // A long snippet was truncated, so its end has to come from the code.
    const start = code.indexOf(renameWords(snippet.replace(/[#\w]*…$/, ""), renames));
    if (start >= 0) return normalizeSnippet(code.slice(start));
    return renameWords(snippet, renames) === snippet ? snippet : undefined;
  });
  if (before === undefined || after === undefined) return undefined;
  return { file: mutant.file, sourceLine: normalizeSnippet(lines[0] ?? ""), before, after };
}

function hasQuote(code: string, quote: string): boolean {
  if (!code.includes(quote)) return false;
  const escaped = quote.replace(/[^\w\s]/g, "\\$&");
  return new RegExp(`${/^\w/.test(quote) ? "\\b" : ""}${escaped}${/\w$/.test(quote) ? "\\b" : ""}`).test(
    code,
  );
}

/**
 * Finds the strings, code spans and lines of documents that an earlier solution had, and that neither the solution nor the
 * stubs have now. It searches the chapter's own files and those that name it. A match may be a coincidence, so none is rewritten.
 */
export function findStaleQuotes(
  root: string,
  slug: string,
  solution: TextsByPath,
  earlier: readonly TextsByPath[],
): string[] {
  const old = earlier
    .flatMap((code) =>
      [...code].filter(([file, text]) => solution.get(file) !== text).map(([, text]) => text),
    )
    .join("");
  if (old === "") return [];
  const current = [...solution.values()].join("");
  const stubs = [...readTexts(root, [`${folders.exercises}/${slug}`]).values()].join("");
  const paths = ["grader", "docs", folders.chapters, folders.solutionNotes]
    .flatMap((folder) => listFiles(root, folder))
    .filter(
      (path) =>
        /\.(md|tsx?)$/.test(path) && !/\/(wrong|right)\/|\/steps\/.*\.md|equivalent-mutants/.test(path),
    );
  return paths.flatMap((path) => {
    const text = readTextFile(join(root, path));
    const isDocument = path.endsWith(".md");
    if (!(path + text).includes(slug) || (!isDocument && !/solution/i.test(text))) return [];
    const stale = (isDocument ? listDocumentQuotes(text) : listStrings(path, text)).filter(
      ({ quote }) =>
        quote.length > 3 &&
        hasQuote(old, quote) &&
        !hasQuote(current, quote) &&
        !(isDocument && hasQuote(stubs, quote)),
    );
    return stale
      .filter(({ line }, i) => line !== stale[i - 1]?.line)
      .map(({ line, quote }) => `${path}:${line}: \`${quote.trim().split("\n")[0]}\``);
  });
}

interface PossibleQuote {
  readonly line: number;
  readonly quote: string;
}

/** Lists each line's code spans, and then the line itself, which may be in a code block. */
function listDocumentQuotes(text: string): PossibleQuote[] {
  return text.split("\n").flatMap((line, i) => {
    const spans = line.split("`").filter((_, j) => j % 2 === 1);
    return [...spans, line.trim()].map((quote) => ({ line: i + 1, quote }));
  });
}

/** Lists a module's string literals, and the fixed parts of its templates. */
function listStrings(path: string, text: string): PossibleQuote[] {
  const strings: PossibleQuote[] = [];
  const program = tryParse(text, { lang: path.endsWith(".tsx") ? "tsx" : "ts" });
  if (!program) return [];
  walk(program, (node) => {
    const quote = node.type === "TemplateElement" ? node.value.cooked : getLiteralValue(node);
    if (typeof quote === "string") strings.push({ line: getLineNumber(text, node.start), quote });
  });
  return strings;
}
