import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { displayPath } from "#support/files.ts";
import { listOverlayFiles } from "../compiler/overlay.ts";
import { importOptional } from "../course/optional-packages.ts";
import { solutionPath, suitePath } from "../course/paths.ts";
import { createAuthoringError, mapCollectingErrors } from "./authoring-error.ts";

/** A solution with one small automatic change, such as `<` to `<=`. */
export interface Mutant {
  /** The name of the mutated file, such as "ring.ts". */
  readonly file: string;
  readonly line: number;
  /**
   * The line on which the mutation starts. Together with `before` and `after`, it identifies the mutant even if the
   * line moves.
   */
  readonly sourceLine: string;
  /** The original code, collapsed to one line. */
  readonly before: string;
  /** The replacement code, collapsed to one line. */
  readonly after: string;
  /** The full text of the mutated file. */
  readonly text: string;
}

interface Stryker {
  readonly createInstrumenter: unknown;
  createInjector(): Injector;
}

interface Injector {
  provideValue(name: string, value: unknown): Injector;
  injectFunction(factory: unknown): Instrumenter;
}

interface StrykerMutant {
  readonly location: { readonly start: Position; readonly end: Position };
  readonly replacement: string;
}
interface Position {
  readonly line: number;
  readonly column: number;
}
interface Instrumenter {
  instrument(files: readonly object[], options: object): Promise<{ mutants: readonly StrykerMutant[] }>;
}

/** Generates all of Stryker's mutants for a chapter's solution, ordered by file and line. */
export async function generateMutants(root: string, slug: string): Promise<Mutant[]> {
  const instrumenter = await loadInstrumenter();
  const folder = solutionPath(root, slug);
  const mutants: Mutant[] = [];
  for (const file of listOverlayFiles([folder]).filter((name) => name !== "index.ts")) {
    const content = readFileSync(join(folder, file), "utf8");
    const result = await instrumenter.instrument([{ name: file, mutate: true, content }], {
      plugins: null,
      excludedMutations: [],
      ignorers: [],
    });
    const fileMutants = result.mutants.map((mutant) => toMutant(file, content, mutant));
    // Exhaustiveness checks with `satisfies` exist only for the type checker, so no test could kill their mutants.
    mutants.push(...fileMutants.filter(({ before }) => !before.includes(" satisfies ")));
  }
  return mutants;
}

function toMutant(file: string, content: string, { location, replacement }: StrykerMutant): Mutant {
  const lines = content.split("\n");
  const offset = ({ line, column }: Position) =>
    lines.slice(0, line).reduce((sum, text) => sum + text.length + 1, 0) + column;
  const from = offset(location.start);
  const to = offset(location.end);
  return {
    file,
    line: location.start.line + 1,
    sourceLine: normalizeSnippet(lines[location.start.line] ?? ""),
    before: normalizeSnippet(content.slice(from, to)),
    after: normalizeSnippet(replacement),
    text: content.slice(0, from) + replacement + content.slice(to),
  };
}

/** Collapses code to one line. Comments are dropped so that rewording one doesn't rename a mutant. */
export function collapseCode(text: string): string {
  return text
    .replace(/(?<!\S)\/\/ .*/g, "")
    .trim()
    .replace(/\s+/g, " ")
    .replaceAll("`", "'");
}

/** Collapses code to one line, and truncates that if it is long. */
export function normalizeSnippet(text: string): string {
  const line = collapseCode(text);
  return line.length > 80 ? `${line.slice(0, 79)}…` : line;
}

async function loadInstrumenter(): Promise<Instrumenter> {
  const noop = () => {};
  const logger = { debug: noop, info: noop, warn: noop, isDebugEnabled: () => false };
  const { createInstrumenter, createInjector } = await importOptional<Stryker>("mutants");
  const injector = createInjector().provideValue("logger", logger).provideValue("options", {});
  return injector.injectFunction(createInstrumenter);
}

/** Formats the name under which a mutant is listed in equivalent-mutants.md. */
export function formatMutantName({ file, sourceLine, before, after }: Omit<Mutant, "line" | "text">): string {
  return `\`${file}\` in \`${sourceLine}\`: \`${before}\` → \`${after}\``;
}

/**
 * Returns about one in `oneIn` of the mutants. Each is chosen by a hash of its name, so that editing a line of a solution
 * doesn't replace the reviewed mutants of the other lines with unreviewed ones.
 */
export function sampleMutants(mutants: readonly Mutant[], oneIn: number): Mutant[] {
  return mutants.filter(
    (mutant) => createHash("sha256").update(formatMutantName(mutant)).digest().readUInt32BE() % oneIn === 0,
  );
}

/**
 * Reads the names of the mutants that don't change behavior from a chapter's equivalent-mutants.md. The file lists
 * them in groups, each preceded by a justification.
 *
 * @throws AuthoringError if a group has no justification or an entry matches none of `mutants`.
 */
export function readEquivalentMutants(
  root: string,
  slug: string,
  mutants: readonly Mutant[],
): ReadonlySet<string> {
  const path = suitePath(root, slug, "equivalent-mutants.md");
  if (!existsSync(path)) return new Set();
  const existing = new Set(mutants.map(formatMutantName));
  let hasReason = false;
  const entries = readFileSync(path, "utf8")
    .split("\n")
    .flatMap((line, i) => {
      if (line.startsWith("- "))
        return [{ name: line.slice(2), location: `${displayPath(path)}:${i + 1}`, hasReason }];
      if (line !== "") hasReason = !line.startsWith("#");
      return [];
    });
  const names = mapCollectingErrors(entries, (entry) => {
    if (!entry.hasReason)
      throw createAuthoringError(
        entry.location,
        "Missing justification. Explain above this list why its mutants are equivalent.",
      );
    if (!existing.has(entry.name))
      throw createAuthoringError(entry.location, "This mutant no longer exists. Remove the line.");
    return entry.name;
  });
  return new Set(names);
}
