/*
 * Finds the work among the files that a learner brings: an archive that was zipped again, a folder, a whole workbook, or
 * single files. The book uses this module too.
 */
import { joinWords } from "#lib/text";
import { foldFileName } from "#support/fold-file-name.ts";
import { UsageError } from "#support/usage-error.ts";

/** Class grading ignores this folder, and nothing reads the file there if someone extracts the archive by hand. */
export const progressPath = ".workbook/archived-progress.json";
const workbookProgressPath = ".workbook/progress.json";

/** Returns whether a path has a name that a system or a tool leaves in any folder, so that it isn't worth mentioning. */
export const isClutter = (path: string) =>
  /(^|\/)(__MACOSX\/|\._|(\.DS_Store|Thumbs\.db|desktop\.ini)$)|\.ts\.\d+\.new$/.test(path);

/** Where the files belong. */
export interface WorkLayout {
  /** The path that each file was brought under, by its path in a workbook. If its chapter is unknown, that is just its name. */
  readonly sources: ReadonlyMap<string, string>;
  /** The paths of the files that aren't work. */
  readonly others: readonly string[];
}

/**
 * Decides where some files belong, from their paths alone.
 *
 * @throws UsageError if they have several versions of the work. The message starts with `name`.
 */
export function locateWork(
  name: string,
  allPaths: readonly string[],
  chapters: readonly string[],
): WorkLayout {
  const refuse = (a: string, b: string) =>
    new UsageError(
      `${name} has work in both ${a} and ${b}. Extract it if it is an archive, and choose one of them.`,
    );
  // A backup's folder has its label in reason.txt.
  const paths = allPaths.filter((path) => !isClutter(path) && !/^[^/]+\/reason\.txt$/.test(path));
  // A workbook has other folders named exercises, such as those in its backups, but they are deeper.
  const getDepth = (root: string) => root.split("/").length;
  const roots = paths.flatMap(
    (path) => /^((?:[^/]*\/)*?)(?:exercises\/|\.workbook\/[\w-]*progress\.json$)/.exec(path)?.[1] ?? [],
  );
  const [root, rival] = [...new Set(roots)].sort((a, b) => getDepth(a) - getDepth(b));
  if (root !== undefined && rival !== undefined && getDepth(root) === getDepth(rival))
    throw refuse(root, rival);
  const hasOwnProgress = paths.includes(root + workbookProgressPath);
  const sources = new Map<string, string>();
  const others: string[] = [];
  for (const path of paths) {
    const target = root === undefined ? locateStray(path, chapters) : locateUnder(root, path, hasOwnProgress);
    if (target === undefined) others.push(path);
    else if (sources.has(target)) throw refuse(sources.get(target) as string, path);
    // Every copy of a chapter has its protocol, which the course supplies.
    else if (!/(^|\/)protocol\.ts$/.test(target)) sources.set(target, path);
  }
  return { sources, others };
}

function locateUnder(root: string, path: string, hasOwnProgress: boolean): string | undefined {
  const inner = path.startsWith(root) ? path.slice(root.length) : "";
  if (inner === (hasOwnProgress ? workbookProgressPath : progressPath)) return progressPath;
  return inner.startsWith("exercises/") ? inner : undefined;
}

function locateStray(path: string, chapters: readonly string[]): string | undefined {
  const names = path.split("/");
  const start = names.findLastIndex((folder) => chapters.includes(folder));
  if (start >= 0) return ["exercises", ...names.slice(start)].join("/");
  // A browser numbers a second download, and Notepad adds its own extension.
  const file = names.at(-1)?.replace(/( ?\(\d+\))?\.ts(\.txt)?$/i, ".ts");
  return file?.endsWith(".ts") ? file : undefined;
}

/** The stubs of each chapter, by slug and file name. */
export type CourseStubs = ReadonlyMap<string, { readonly [file: string]: string }>;

/** Returns the chapters that a file may belong to. It `isCertain` if its content confirms that there is just one. */
function findOwners(
  file: string,
  text: string,
  stubs: CourseStubs,
): { owners: string[]; isCertain: boolean } {
  const imported = new Set(text.match(/(?<=#protocol\/)\d\d-[\w-]+/g));
  const named = [...stubs.keys()].filter((slug) => Object.hasOwn(stubs.get(slug) ?? {}, foldFileName(file)));
  // A chapter may import the protocols of earlier ones too.
  const last = [...imported].sort().at(-1);
  if (last && stubs.has(last) && named.includes(last)) return { owners: [last], isCertain: true };
  const words = new Set(text.match(/\w+/g));
  const matching = named.filter((slug) => {
    const stub = stubs.get(slug)?.[foldFileName(file)] ?? "";
    const exported = stub.match(/(?<=^export (?:class|function\*?|const) )\w+/gm) ?? [];
    return (!last || stub.includes(`#protocol/${last}`)) && exported.every((name) => words.has(name));
  });
  if (matching.length === 1) return { owners: matching, isCertain: true };
  return { owners: named.length === 0 && last ? [last] : named, isCertain: false };
}

/**
 * Finds the chapter of each file that came without its folder, and returns its path in a workbook by its name.
 *
 * @param ask Lets the learner choose a chapter's slug, given the problem as a sentence. It may throw.
 */
export async function placeLooseFiles(
  texts: ReadonlyMap<string, string>,
  stubs: CourseStubs,
  ask: (problem: string) => Promise<string>,
): Promise<Map<string, string>> {
  const guesses = [...texts].map(([file, text]) => ({ file, ...findOwners(file, text, stubs) }));
  const [home, ...rivals] = new Set(guesses.flatMap(({ owners, isCertain }) => (isCertain ? owners : [])));
  // A helper belongs with the files that it came with.
  const isPlaced = ({ owners, isCertain }: (typeof guesses)[number]) =>
    isCertain ||
    (home !== undefined && rivals.length === 0 && (owners.length === 0 || owners.includes(home)));
  const unknown = guesses.filter((guess) => !isPlaced(guess));
  const candidates = [...new Set(unknown.flatMap(({ owners }) => owners))].sort();
  const problem =
    `The chapter of ${joinWords(unknown.map(({ file }) => file))} can't be told from the name or the code.` +
    (candidates.length > 0 ? ` It may be ${candidates.join(" or ")}.` : "");
  const chosen = unknown.length > 0 ? await ask(problem) : undefined;
  return new Map(
    guesses.map((guess) => {
      const slug = guess.isCertain ? guess.owners[0] : isPlaced(guess) ? home : chosen;
      return [guess.file, `exercises/${slug}/${guess.file}`];
    }),
  );
}
