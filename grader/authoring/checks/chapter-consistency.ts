import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, readExportName } from "#engine/compiler/ast.ts";
import { findTodos, listTodoParts } from "#engine/compiler/find-todos.ts";
import { getPageName } from "#engine/course/chapter-text.ts";
import { loadRubric, readPristineStubs } from "#engine/course/chapters.ts";
import { folders, projectRoot, solutionPath, suitePath } from "#engine/course/paths.ts";
import type { Rubric } from "#engine/course/rubric.ts";

/** File contents by file name. */
export interface FileTexts {
  readonly [file: string]: string;
}

/** The sources of one chapter that have to agree with each other. */
export interface ChapterSources {
  readonly rubric: Rubric;
  /** The stubs from stubs.json, because a learner may have edited exercises/. */
  readonly stubs: FileTexts;
  readonly solution: FileTexts;
  /** The file names of the parts' suites. */
  readonly suites: readonly string[];
}

const chapterFolders = [folders.chapters, folders.exercises, folders.solutions, folders.suites];

/** Lists every chapter slug that appears in any of the four per-chapter locations. */
export function listSlugs(): string[] {
  const found = chapterFolders.flatMap((top) => readdirSync(join(projectRoot, top)));
  const names = found.filter((name) => /^\d\d-/.test(name)).map(getPageName);
  return [...new Set(names)].sort();
}

/** Returns the per-chapter paths that should exist for `slug`, but don't. */
export function findMissingPaths(slug: string): string[] {
  const paths = [`chapters/${slug}.md`, `exercises/${slug}`, `solutions/${slug}`, `grader/suites/${slug}`];
  return paths.filter((path) => !existsSync(join(projectRoot, path)));
}

/** Loads a chapter's rubric, stubs, solution and suite names. */
export async function readChapterSources(slug: string): Promise<ChapterSources> {
  return {
    rubric: await loadRubric(projectRoot, slug),
    stubs: readPristineStubs(projectRoot, slug),
    solution: readTypeScriptFiles(solutionPath(projectRoot, slug)),
    suites: readdirSync(suitePath(projectRoot, slug)).filter((name) => name.endsWith(".test.ts")),
  };
}

function readTypeScriptFiles(folder: string): FileTexts {
  const names = readdirSync(folder).filter((name) => name.endsWith(".ts"));
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), "utf8")]));
}

/** Returns one message for each mismatch between a chapter's rubric, stubs, solution and suites. */
export function findInconsistencies({ rubric, stubs, solution, suites }: ChapterSources): string[] {
  const { chapter, parts } = rubric;
  const stubNames = Object.keys(stubs).filter((name) => name !== "protocol.ts");
  const problems = [
    ...compareNames(`solutions/${chapter}`, Object.keys(solution), "the stubs", stubNames),
    ...compareNames(
      "solutions' index.ts",
      listExports(solution["index.ts"]),
      "the stubs' index.ts",
      listExports(stubs["index.ts"]),
    ),
  ];
  if (!("protocol.ts" in stubs)) problems.push(`exercises/${chapter} has no protocol.ts`);
  const rubricParts = new Set(parts.map(({ part }) => part));
  for (const [file, text] of Object.entries(stubs)) {
    for (const part of listTodoParts(text)) {
      if (!rubricParts.has(part))
        problems.push(`${file} has todo("${part}"), but the rubric has no such part`);
    }
  }
  const todos = findTodos(Object.entries(stubs).map(([file, text]) => ({ file, path: file, text })));
  for (const { part, file, order } of parts) {
    const functions = todos.flatMap((call) => (call.part === part ? call.function : []));
    if (order) problems.push(...compareNames(`the order of ${part}`, order, "its stubs", functions));
    if (!listTodoParts(stubs[file] ?? "").includes(part)) problems.push(`${file} has no todo("${part}")`);
    const partSuites = suites.filter((name) => name.startsWith(`${part.slice(3)}-`));
    if (partSuites.length !== 1) problems.push(`part ${part}: expected 1 suite, got ${partSuites.length}`);
  }
  for (const suite of suites) {
    const part = `${chapter.slice(0, 2)}.${suite.split("-")[0]}`;
    if (!rubricParts.has(part))
      problems.push(`${suite} is the suite of part ${part}, which the rubric does not have`);
  }
  for (const [file, text] of Object.entries(solution)) {
    if (listTodoParts(text).length > 0) problems.push(`solutions/${chapter}/${file} has a todo`);
  }
  return problems;
}

function compareNames(
  label: string,
  actual: readonly string[],
  reference: string,
  expected: readonly string[],
): string[] {
  const missing = expected.filter((name) => !actual.includes(name));
  const extra = actual.filter((name) => !expected.includes(name));
  return [
    ...missing.map((name) => `${label} has no ${name}, unlike ${reference}`),
    ...extra.map((name) => `${label} has ${name}, unlike ${reference}`),
  ];
}

function listExports(text = ""): string[] {
  return parse(text).body.flatMap((statement) =>
    statement.type === "ExportNamedDeclaration"
      ? statement.specifiers.map(({ exported }) => readExportName(exported))
      : [],
  );
}
