import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { displayPath, listOverlayFiles } from "../compiler/overlay.ts";
import { UsageError } from "../course/chapters.ts";
import { solutionPath, suitePath } from "../course/paths.ts";
import { createAuthoringError, mapCollectingErrors } from "./authoring-error.ts";

/** One small change of a solution, such as `<` to `<=`. */
export interface Mutant {
  /** "ring.ts" */
  readonly file: string;
  readonly line: number;
  /** The line that it begins in, what it replaces, and by what: one line each. Together they name it, wherever the line moves. */
  readonly sourceLine: string;
  readonly before: string;
  readonly after: string;
  /** The file with the change made. */
  readonly text: string;
}

const library = "@stryker-mutator/instrumenter@9.6.1";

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

/** Every small change of a chapter's solution that Stryker knows, in the order of the files and lines. */
export async function generateMutants(root: string, slug: string): Promise<Mutant[]> {
  const instrumenter = await loadInstrumenter();
  const folder = solutionPath(root, slug);
  const mutations: Mutant[] = [];
  for (const file of listOverlayFiles([folder]).filter((name) => name !== "index.ts")) {
    const content = readFileSync(join(folder, file), "utf8");
    const { mutants } = await instrumenter.instrument([{ name: file, mutate: true, content }], {
      plugins: null,
      excludedMutations: [],
      ignorers: [],
    });
    const found = mutants.map((mutant) => toMutant(file, content, mutant));
    // That a switch is complete is for the type checker, and runs in no test.
    mutations.push(...found.filter(({ before }) => !before.includes(" satisfies ")));
  }
  return mutations;
}

function toMutant(file: string, content: string, { location, replacement }: StrykerMutant): Mutant {
  const lines = content.split("\n");
  const offset = ({ line, column }: Position) =>
    lines.slice(0, line).reduce((sum, text) => sum + text.length + 1, 0) + column;
  const [from, to] = [offset(location.start), offset(location.end)];
  return {
    file,
    line: location.start.line + 1,
    sourceLine: normalizeSnippet(lines[location.start.line] ?? ""),
    before: normalizeSnippet(content.slice(from, to)),
    after: normalizeSnippet(replacement),
    text: content.slice(0, from) + replacement + content.slice(to),
  };
}

/** Without its comments, so that an author can reword them and the mutation keeps its name. */
function normalizeSnippet(text: string): string {
  const line = text
    .replace(/(?<!\S)\/\/ .*/g, "")
    .trim()
    .replace(/\s+/g, " ")
    .replaceAll("`", "'");
  return line.length > 80 ? `${line.slice(0, 79)}…` : line;
}

async function loadInstrumenter(): Promise<Instrumenter> {
  const quiet = () => {};
  const logger = { debug: quiet, info: quiet, warn: quiet, isDebugEnabled: () => false };
  try {
    const [packageName] = library.split(/(?<=.)@/);
    const { createInstrumenter } = await import(packageName as string);
    const { createInjector } = await import("typed-inject" as string);
    const injector = createInjector().provideValue("logger", logger).provideValue("options", {});
    return injector.injectFunction(createInstrumenter);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_MODULE_NOT_FOUND") throw error;
    // 25 MB for one command of authors do not belong into every `npm ci`.
    throw new UsageError(`This needs a package that \`npm ci\` leaves out: npm install --no-save ${library}`);
  }
}

/** How a mutation is named in harmless.md. */
export function formatMutantName({ file, sourceLine, before, after }: Mutant): string {
  return `\`${file}\` in \`${sourceLine}\`: \`${before}\` → \`${after}\``;
}

/**
 * The names of a chapter's mutations that change nothing: `grader/suites/NN-slug/harmless.md` has them as lists, each below the reason that
 * its changes share.
 */
export function readEquivalentMutants(
  root: string,
  slug: string,
  mutations: readonly Mutant[],
): ReadonlySet<string> {
  const path = suitePath(root, slug, "equivalent-mutants.md");
  if (!existsSync(path)) return new Set();
  const made = new Set(mutations.map(formatMutantName));
  let hasReason = false;
  const entries = readFileSync(path, "utf8")
    .split("\n")
    .flatMap((line, i) => {
      if (line.startsWith("- "))
        return [{ name: line.slice(2), at: `${displayPath(path)}:${i + 1}`, hasReason }];
      if (line !== "") hasReason = !line.startsWith("#");
      return [];
    });
  const names = mapCollectingErrors(entries, (entry) => {
    if (!entry.hasReason)
      throw createAuthoringError(entry.at, "Write above the list why its changes change nothing.");
    if (!made.has(entry.name))
      throw createAuthoringError(entry.at, "The solution has no such change any more: take the line out.");
    return entry.name;
  });
  return new Set(names);
}
