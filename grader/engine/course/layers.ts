/* The earlier chapters that a chapter's code may import, which are its *layers*. This module also runs in the browser. */
import { UsageError } from "#support/usage-error.ts";
import { importsByChapter } from "./read-imports.ts";

/** A chapter that another one imports as `#work/NN-slug`. */
export interface ChapterLayer {
  readonly slug: string;
  /** What messages call it, after "your" or "the built-in". */
  readonly name: string;
  /** The parts that the importing chapter relies on, in order. */
  readonly parts: readonly string[];
  /** Its later parts that only some of the importing chapter's parts rely on, each with a list of those. */
  readonly optionalParts?: { readonly [part: string]: readonly string[] };
  /** The importing chapter's parts that earn at least as much on a correct layer as they would on its substitute. */
  readonly comparedParts?: readonly string[];
  /** The exports of its built-in substitute, which are all that may be imported. Without one, it is a prerequisite. */
  readonly substituteExports?: readonly string[];
}

/**
 * The contents of a chapter's optional imports.json. They aren't part of its rubric, because the compiler also runs where
 * there are no rubrics, as in a sandbox or a handout without suites.
 */
export interface ChapterImports {
  /** The earlier chapters that its code may import, lowest first. */
  readonly layers?: readonly ChapterLayer[];
  /** The modules of lib/ that its code must not import, each with a reason that completes `imports "…", but`. */
  readonly forbiddenLibraries?: { readonly [name: string]: string };
  /** The exports of index.ts that each part's tests use. A part that isn't listed is assumed to use all of them. */
  readonly testedExports?: { readonly [part: string]: readonly string[] };
}

/** The name of that file in a chapter's folder of grader/suites. */
export const importsFile = "imports.json";

const isObject = (value: unknown): value is { readonly [key: string]: unknown } =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const isStrings = (value: unknown) => Array.isArray(value) && value.every((item) => typeof item === "string");

function isLayer(value: unknown): boolean {
  if (!isObject(value)) return false;
  const {
    slug,
    name,
    parts,
    optionalParts = {},
    comparedParts = [],
    substituteExports = [],
    ...others
  } = value;
  if (!isObject(optionalParts) || !Object.values(optionalParts).every(isStrings)) return false;
  return (
    [[slug, name], parts, comparedParts, substituteExports].every(isStrings) &&
    Object.keys(others).length === 0
  );
}

/** Returns what is wrong with the value of an imports.json, if anything. A string is the parser's message. */
export function findImportsProblem(value: unknown): string | undefined {
  if (!isObject(value)) return `must be a JSON object${typeof value === "string" ? ` (${value})` : ""}`;
  const { layers = [], forbiddenLibraries = {}, testedExports = {}, ...others } = value;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined)
    return `may have only "layers", "forbiddenLibraries" and "testedExports", but has "${unknown}"`;
  if (!isObject(testedExports) || !Object.values(testedExports).every(isStrings))
    return 'must map each part in its "testedExports" to a list of names';
  if (!Array.isArray(layers) || !layers.every(isLayer))
    return (
      'must list its "layers" as objects with "slug", "name", "parts" ' +
      'and optionally "substituteExports", "comparedParts" and "optionalParts"'
    );
  return isObject(forbiddenLibraries) && isStrings(Object.values(forbiddenLibraries))
    ? undefined
    : 'must map each of its "forbiddenLibraries" to a reason';
}

const chapters = new Map(
  Object.entries(importsByChapter).flatMap(([slug, value]) =>
    findImportsProblem(value) === undefined ? [[slug, value as ChapterImports]] : [],
  ),
);

/** Returns what a chapter's imports.json says. Throws a `UsageError` if that file is malformed. */
export function getChapterImports(slug: string): ChapterImports {
  if (!chapters.has(slug) && Object.hasOwn(importsByChapter, slug))
    throw new UsageError(
      `grader/suites/${slug}/${importsFile} ${findImportsProblem(importsByChapter[slug])}.`,
    );
  return chapters.get(slug) ?? {};
}

/** Returns the layers of a chapter, lowest first. Most chapters have none. */
export function listLayers(slug: string): readonly ChapterLayer[] {
  return getChapterImports(slug).layers ?? [];
}

/** Returns a chapter's definition as a layer, or undefined if no other chapter imports it. */
export function findLayer(chapter: string): ChapterLayer | undefined {
  return [...chapters.keys()].flatMap(listLayers).find(({ slug }) => slug === chapter);
}

/** Returns the parts of a layer that one part of the importing chapter relies on, in order. */
export function listNeededParts(layer: string, importingPart: string): string[] {
  const { parts = [], optionalParts = {} } = findLayer(layer) ?? {};
  return [
    ...parts,
    ...Object.keys(optionalParts).filter((part) => optionalParts[part]?.includes(importingPart)),
  ];
}

/** Returns what messages call a layer, such as "hash ring". */
export function getLayerName(layer: string): string {
  return findLayer(layer)?.name ?? layer;
}

/** Returns the slugs of a chapter's layers. */
export function listLayerSlugs(slug: string): string[] {
  return listLayers(slug).map((layer) => layer.slug);
}

/** Returns the specifiers of the protocols that a chapter may import: its own, and those of its layers. */
export function listProtocolImports(slug: string): string[] {
  return [slug, ...listLayerSlugs(slug)].map((chapter) => `#protocol/${chapter}`);
}

/** Returns the specifiers that a chapter's code may import, apart from libraries and its own files. */
export function listChapterImports(slug: string): string[] {
  return [...listProtocolImports(slug), ...listLayerSlugs(slug).map((layer) => `#work/${layer}`)];
}

/** Splits the exports of a bundle from `bundleProtocol` into one module per protocol, keyed by specifier. */
export function splitProtocolBundle(slug: string, bundle: unknown): { [specifier: string]: object } {
  const exports = bundle as { readonly [name: string]: object };
  return Object.fromEntries(listProtocolImports(slug).map((id) => [id, exports[id] ?? exports]));
}

/** Returns the layer that a file of a submission belongs to. A layer's files have names such as "12-raft/log.ts". */
export function getFileLayer(file: string): string | undefined {
  const slash = file.indexOf("/");
  return slash < 0 ? undefined : file.slice(0, slash);
}

/** Returns the file of the submission that an import in `importer` refers to, or undefined for a library or a protocol. */
export function resolveImportedFile(importer: string, specifier: string): string | undefined {
  if (specifier.startsWith("#work/")) return `${specifier.slice("#work/".length)}/index.ts`;
  if (!specifier.startsWith("./")) return undefined;
  return importer.slice(0, importer.indexOf("/") + 1) + specifier.slice(2);
}

/** Returns the path of a submission's file in a learner's project, such as "exercises/12-raft/log.ts". */
export function toExercisePath(slug: string, file: string): string {
  return getFileLayer(file) === undefined ? `exercises/${slug}/${file}` : `exercises/${file}`;
}

/** Renames a layer's files to what they are called in the submission that imports them. */
export function toLayerFiles<Content>(
  layer: string,
  files: { readonly [file: string]: Content },
): { [file: string]: Content } {
  return Object.fromEntries(Object.entries(files).map(([file, text]) => [`${layer}/${file}`, text]));
}

/** Returns the files of one layer of a submission under their plain names or, without `layer`, the chapter's own. */
export function selectLayerFiles(
  files: { readonly [file: string]: string },
  layer?: string,
): { [file: string]: string } {
  const selected = Object.entries(files).filter(([file]) => getFileLayer(file) === layer);
  return Object.fromEntries(selected.map(([file, text]) => [file.slice(file.indexOf("/") + 1), text]));
}
