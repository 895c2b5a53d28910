import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { getChildren, parse } from "../compiler/ast.ts";
import { displayPath, findFile, isFolder, listOverlayFiles, type Overlay } from "../compiler/overlay.ts";
import { UsageError } from "../course/chapters.ts";
import { solutionPath, statePath, suitePath } from "../course/paths.ts";
import { createAuthoringError, mapCollectingErrors } from "./authoring-error.ts";
import { applyPatch, parsePatches, type VariantPatch } from "./patch.ts";

/** A solution that is wrong in one way, or right in a second way. */
export interface Variant {
  readonly kind: "wrong" | "right";
  readonly slug: string;
  readonly name: string;
  /** For a wrong answer: the part that it must lose, and a piece of the message that it must get. */
  readonly expect?: { readonly part: string; readonly message: string };
}

/** A chapter's wrong and right answers, in order of their names. */
export function listVariants(root: string, slug: string): Variant[] {
  const changed = readChapterPatches(root, slug).map(({ part, name, message }): Variant => {
    return part === undefined
      ? { kind: "right", slug, name }
      : { kind: "wrong", slug, name, expect: { part, message } };
  });
  const folder = suitePath(root, slug, "right");
  const names = isFolder(folder) ? readdirSync(folder).filter((name) => isFolder(join(folder, name))) : [];
  return [...changed, ...names.map((name) => readAlternativeSolution(root, slug, name))].sort(
    (a, b) => Number(a.kind === "right") - Number(b.kind === "right") || (a.name < b.name ? -1 : 1),
  );
}

/** A change of the solution. If it makes the solution wrong, it has the part that must notice. */
type ChapterPatch = VariantPatch & { readonly part?: string };

function readChapterPatches(root: string, slug: string): ChapterPatch[] {
  const folder = suitePath(root, slug);
  const wrong = isFolder(join(folder, "wrong")) ? readdirSync(join(folder, "wrong")) : [];
  const paths = wrong.filter((name) => name.endsWith(".md")).map((name) => join(folder, "wrong", name));
  const suites = paths.length > 0 ? listSuiteNames(root, slug) : [];
  const found = mapCollectingErrors(paths, (path): ChapterPatch[] => {
    const part = findPartForFile(suites, slug, path);
    return readPatchFile(path).map((change) => ({ ...change, part }));
  }).flat();
  const right = join(folder, "right", "changes.md");
  if (existsSync(right)) found.push(...readPatchFile(right));
  const first = new Map<string, ChapterPatch>();
  return mapCollectingErrors(found, (change) => {
    const other = first.get(change.name);
    if (other)
      throw createAuthoringError(
        change.location,
        `${change.name} is already an answer of this chapter, at ${other.location}: choose another name.`,
      );
    first.set(change.name, change);
    return change;
  });
}

/** A file has up to a hundred answers, and each of them asks for it. */
const known = new Map<string, { readonly bytes: Buffer; readonly changes: readonly VariantPatch[] }>();

function readPatchFile(path: string): readonly VariantPatch[] {
  const bytes = readFileSync(path);
  const before = known.get(path);
  if (before?.bytes.equals(bytes)) return before.changes;
  const changes = parsePatches(bytes.toString("utf8"), displayPath(path));
  known.set(path, { bytes, changes });
  return changes;
}

/** The wrong answer of a part that changes the same lines in the same way, if there is one. */
export function findDuplicateVariant(
  root: string,
  slug: string,
  part: string,
  own: VariantPatch,
): VariantPatch | undefined {
  const linesOf = ({ edits }: VariantPatch) =>
    edits.map(({ file, hunks: places }) => [
      file,
      places.map(({ before, after }) => [before.map(({ text }) => text), after]),
    ]);
  const wanted = JSON.stringify(linesOf(own));
  return readChapterPatches(root, slug).find(
    (other) => other.part === part && JSON.stringify(linesOf(other)) === wanted,
  );
}

/** Wrong answers lie in a file that is called as the suite which must catch them. */
function findPartForFile(suites: readonly string[], slug: string, path: string): string {
  const name = basename(path, ".md");
  if (suites.includes(name)) return `${slug.slice(0, 2)}.${Number.parseInt(name, 10)}`;
  throw createAuthoringError(
    displayPath(path),
    `No suite has this name: call the file ${suites.join(".md, ")}.md.`,
  );
}

function listSuiteNames(root: string, slug: string): string[] {
  return readdirSync(suitePath(root, slug)).flatMap(
    (file) => /^(\d+-.*)\.test\.(?:ts|sealed)$/.exec(file)?.[1] ?? [],
  );
}

/** Where the wrong answers of a part are, or will be. */
export function getWrongAnswersPath(root: string, slug: string, part: string): string {
  const name = listSuiteNames(root, slug).find((suite) => suite.startsWith(`${part.slice(3)}-`));
  if (name === undefined)
    throw new UsageError(
      `Part ${part} has no suite: write grader/suites/${slug}/${part.slice(3)}-name.test.ts.`,
    );
  return suitePath(root, slug, "wrong", `${name}.md`);
}

function readAlternativeSolution(root: string, slug: string, name: string): Variant {
  const folder = suitePath(root, slug, "right", name);
  const known = listOverlayFiles([solutionPath(root, slug)]);
  const own = listOverlayFiles([folder]);
  const text = own.map((file) => readFileSync(join(folder, file), "utf8")).join("");
  // Another design may need another file; one that nothing asks for is a slip of the pen.
  const strange = own.find((file) => !known.includes(file) && !text.includes(`"./${file}"`));
  if (strange)
    throw new UsageError(`right/${name} of ${slug} has ${strange}, and the solution has no such file.`);
  const index = join(folder, "index.ts");
  if (own.includes("index.ts") && !hasOnlyReExports(readFileSync(index, "utf8")))
    throw createAuthoringError(
      displayPath(index),
      "The grader never runs this file: move its code to another file, and export it from there.",
    );
  return { kind: "right", slug, name };
}

/** Whether a text has nothing but lines such as `export { a } from "./a.ts"`. */
function hasOnlyReExports(text: string): boolean {
  return getChildren(parse(text), "body").every(
    ({ type, source }) => type === "ExportNamedDeclaration" && source,
  );
}

/** An answer as a few changed files over the solution. If it is written as a change, these are made in `.workbook/variants`. */
export function buildVariantOverlay(root: string, slug: string, name: string): Overlay {
  const design = suitePath(root, slug, "right", name);
  if (isFolder(design)) return [design, solutionPath(root, slug)];
  const change = readChapterPatches(root, slug).find((one) => one.name === name);
  if (!change) throw new UsageError(`${slug} has no answer ${name}.`);
  return buildPatchOverlay(root, slug, change);
}

function buildPatchOverlay(root: string, slug: string, change: VariantPatch): Overlay {
  const { name } = change;
  const solution = solutionPath(root, slug);
  const base = change.base === undefined ? [solution] : [suitePath(root, slug, change.base), solution];
  if (!base.every(isFolder))
    throw createAuthoringError(change.location, `${slug} has no right answer ${change.base}.`);
  const folder = statePath(root, "variants", slug, name);
  mkdirSync(folder, { recursive: true });
  const files = change.edits.map(({ file }) => file);
  for (const file of readdirSync(folder))
    if (file.endsWith(".ts") && !files.includes(file)) rmSync(join(folder, file), { force: true });
  mapCollectingErrors(change.edits, (edit) => {
    const from = findFile(base, edit.file);
    if (from === undefined)
      throw createAuthoringError(
        edit.location,
        `The solution has no ${edit.file}: it has ${listOverlayFiles(base).join(", ")}.`,
      );
    const text = applyPatch(readFileSync(from, "utf8"), edit, displayPath(from));
    const to = join(folder, edit.file);
    // Others may be reading it.
    if (!existsSync(to) || readFileSync(to, "utf8") !== text) writeAtomically(to, text);
  });
  return [folder, ...base];
}

function writeAtomically(path: string, text: string): void {
  const draft = `${path}.${process.pid}`;
  writeFileSync(draft, text);
  renameSync(draft, path);
}
