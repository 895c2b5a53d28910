/*
 * Hashes the course's side of a result, so that a stored report is reused only as long as a fresh one would equal it.
 * No hash depends on where the project is checked out, or on the line endings of the checkout.
 */

import { existsSync, readdirSync } from "node:fs";
import { join, relative, sep } from "node:path";
import { findChapterFiles } from "#engine/build/chapter-files.ts";
import { locateImport } from "#engine/build/import-paths.ts";
import { ParseError } from "#engine/compiler/ast.ts";
import { findImports } from "#engine/compiler/find-imports.ts";
import { loadRubricWithTodos } from "#engine/compiler/stub-todos.ts";
import {
  findTestFile,
  getSuiteMode,
  getSuitesScript,
  listChapters,
  listSubstituteFolders,
} from "#engine/course/chapters.ts";
import { importsFile, listLayerSlugs, listLayers } from "#engine/course/layers.ts";
import { exercisePath, folders, projectRoot, suiteFolders, suitePath } from "#engine/course/paths.ts";
import type { PartRubric, Rubric } from "#engine/course/rubric.ts";
import { readTextFile } from "#support/text-file.ts";
import { hashJson } from "../store/hash.ts";

/** The fields of a rubric and its parts that no mark depends on. Every other field is hashed, including any new one. */
const editorialFields: readonly string[] = [
  ...([
    "summary",
    "section",
    "invitation",
    "coverPuzzle",
    "requiredTerms",
    "reachedTodos",
  ] satisfies (keyof Rubric)[]),
  ...(["effort", "stepHints", "targetHints", "failureHints"] satisfies (keyof PartRubric)[]),
];

const listGradedFields = (rubric: object) =>
  Object.entries(rubric).filter(([field]) => !editorialFields.includes(field));

/** The folders of a chapter that no grading job reads, or that `hashGrader` covers. */
const ungradedFolders = new RegExp(
  `^(${["wrong", "right", "steps", ...Object.values(suiteFolders)].join("|")})$`,
);

/**
 * Hashes the code that compiles, runs and scores a submission. It takes whole folders, so that no file can be forgotten:
 * the rules for imports let the engine use only `lib/`, `support/` and npm packages.
 */
export function hashGrader(root = projectRoot): string {
  const lock: { packages: { [path: string]: { version?: string } } } = JSON.parse(
    readTextFile(join(root, "package-lock.json")),
  );
  const versions = Object.entries(lock.packages).flatMap(([path, { version }]) =>
    path === "" ? [] : `${path} ${version}`,
  );
  const paths = [
    ...[
      folders.lib,
      "grader/support",
      "grader/engine",
      "grader/classroom/grading",
      ...listSubstituteFolders(root),
    ].flatMap((folder) => listSources(join(root, folder))),
    ...findChapterFiles(importsFile).values(),
  ];
  return hashJson([hashSources(root, paths), versions.sort()]);
}

/**
 * Returns a hash for each part of a chapter, in rubric order. It covers the part's test file with everything that it
 * imports, the protocols, and the rubric without its other parts and its editorial fields. It also covers
 * the suites of the chapter's layers, which decide whether one is replaced or blamed.
 */
export async function hashSuites(root: string, chapter: string): Promise<Map<string, string>> {
  const protocols = [chapter, ...listLayerSlugs(chapter)].map((slug) =>
    exercisePath(root, slug, "protocol.ts"),
  );
  const layerHashes: (string | undefined)[] = [];
  for (const { slug, parts, optionalParts = {} } of listLayers(chapter)) {
    if (getSuiteMode(root, slug) === "none") continue;
    const ofLayer = await hashSuites(root, slug);
    layerHashes.push(...[...parts, ...Object.keys(optionalParts)].map((part) => ofLayer.get(part)));
  }
  const hashes = new Map<string, string>();
  const { parts, ...rubric } = await loadRubricWithTodos(root, chapter);
  for (const part of parts) {
    // Sealed suites are a single file.
    const entry = findTestFile(root, chapter, part.part) ?? (await getSuitesScript(root, chapter));
    const paths = followImports(root, [entry, ...protocols]);
    const fields = [rubric, part].map(listGradedFields);
    hashes.set(part.part, hashJson([hashSources(root, paths), fields, ...layerHashes]));
  }
  return hashes;
}

/** Hashes the grader together with every chapter. Machines may share jobs only if they agree on it. */
export function hashCourse(root: string): string {
  const paths = listChapters(root).flatMap((chapter) => [
    ...listSources(suitePath(root, chapter), ungradedFolders, /\.(ts|sealed)$|^stubs\.json$/),
    exercisePath(root, chapter, "protocol.ts"),
  ]);
  return hashJson([hashGrader(), hashSources(root, followImports(root, paths))]);
}

/** Returns the given files and the grader's files that they import. Imports of types don't affect a run. */
function followImports(root: string, entries: readonly string[]): string[] {
  const reached = new Set(entries.filter((path) => existsSync(path)));
  for (const path of reached) {
    for (const specifier of listFileImports(path)) {
      const target = locateImport(specifier, path, root);
      if (existsSync(target)) reached.add(target);
    }
  }
  return [...reached];
}

/** Most files are reached from every part, so each text is parsed only once. */
const importsByText = new Map<string, string[]>();

function listFileImports(path: string): string[] {
  if (!/\.(tsx?|[cm]?js)$/.test(path)) return [];
  const text = readTextFile(path);
  try {
    const options = { hasJsx: path.endsWith(".tsx"), skipTypes: true };
    const imports = importsByText.getOrInsertComputed(text, () => findImports(text, options));
    return imports.filter((specifier) => /^[.#].*\.\w+$/.test(specifier));
  } catch (error) {
    // The bundler reports this to the suite's author, if the chapter is graded at all.
    if (error instanceof ParseError) return [];
    throw error;
  }
}

function listSources(
  folder: string,
  skipped = /^(fixture|exploits|node_modules)$|\.test\.ts$/,
  wanted = /\.(tsx?|[cm]?js)$/,
): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (skipped.test(entry.name)) return [];
    if (entry.isDirectory()) return listSources(path, skipped, wanted);
    return wanted.test(entry.name) ? [path] : [];
  });
}

function hashSources(root: string, paths: readonly string[]): string {
  return hashJson(
    paths
      .map((path) => `${relative(root, path).replaceAll(sep, "/")} ${hashJson(readTextFile(path))}`)
      .sort(),
  );
}
