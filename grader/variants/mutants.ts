import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { displayPath, listOverlayFiles } from "../compiler/overlay.ts";
import { UsageError } from "../course/chapters.ts";
import { solutionPath, suitePath } from "../course/paths.ts";
import { fault, together } from "./authoring-error.ts";

/** One small change of a solution, such as `<` to `<=`. */
export interface Mutation {
  /** "ring.ts" */
  readonly file: string;
  readonly line: number;
  /** The line that it begins in, what it replaces, and by what: one line each. Together they name it, wherever the line moves. */
  readonly around: string;
  readonly before: string;
  readonly after: string;
  /** The file with the change made. */
  readonly text: string;
}

const library = "@stryker-mutator/instrumenter@9.6.1";

interface Found {
  readonly location: { readonly start: Place; readonly end: Place };
  readonly replacement: string;
}
interface Place {
  readonly line: number;
  readonly column: number;
}
interface Instrumenter {
  instrument(files: readonly object[], options: object): Promise<{ mutants: readonly Found[] }>;
}

/** Every small change of a chapter's solution that Stryker knows, in the order of the files and lines. */
export async function mutationsOf(root: string, slug: string): Promise<Mutation[]> {
  const instrumenter = await loadInstrumenter();
  const folder = solutionPath(root, slug);
  const mutations: Mutation[] = [];
  for (const file of listOverlayFiles([folder]).filter((name) => name !== "index.ts")) {
    const content = readFileSync(join(folder, file), "utf8");
    const { mutants } = await instrumenter.instrument([{ name: file, mutate: true, content }], {
      plugins: null,
      excludedMutations: [],
      ignorers: [],
    });
    const found = mutants.map((mutant) => mutationOf(file, content, mutant));
    // That a switch is complete is for the type checker, and runs in no test.
    mutations.push(...found.filter(({ before }) => !before.includes(" satisfies ")));
  }
  return mutations;
}

function mutationOf(file: string, content: string, { location, replacement }: Found): Mutation {
  const lines = content.split("\n");
  const offset = ({ line, column }: Place) =>
    lines.slice(0, line).reduce((sum, text) => sum + text.length + 1, 0) + column;
  const [from, to] = [offset(location.start), offset(location.end)];
  return {
    file,
    line: location.start.line + 1,
    around: onOneLine(lines[location.start.line] ?? ""),
    before: onOneLine(content.slice(from, to)),
    after: onOneLine(replacement),
    text: content.slice(0, from) + replacement + content.slice(to),
  };
}

/** Without its comments, so that an author can reword them and the mutation keeps its name. */
function onOneLine(text: string): string {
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
export function nameOf({ file, around, before, after }: Mutation): string {
  return `\`${file}\` in \`${around}\`: \`${before}\` → \`${after}\``;
}

/**
 * The names of a chapter's mutations that change nothing: `grader/suites/NN-slug/harmless.md` has them as lists, each below the reason that
 * its changes share.
 */
export function readEquivalentMutants(
  root: string,
  slug: string,
  mutations: readonly Mutation[],
): ReadonlySet<string> {
  const path = suitePath(root, slug, "equivalent-mutants.md");
  if (!existsSync(path)) return new Set();
  const made = new Set(mutations.map(nameOf));
  let hasReason = false;
  const entries = readFileSync(path, "utf8")
    .split("\n")
    .flatMap((line, i) => {
      if (line.startsWith("- "))
        return [{ name: line.slice(2), at: `${displayPath(path)}:${i + 1}`, hasReason }];
      if (line !== "") hasReason = !line.startsWith("#");
      return [];
    });
  const names = together(entries, (entry) => {
    if (!entry.hasReason) throw fault(entry.at, "Write above the list why its changes change nothing.");
    if (!made.has(entry.name))
      throw fault(entry.at, "The solution has no such change any more: take the line out.");
    return entry.name;
  });
  return new Set(names);
}
