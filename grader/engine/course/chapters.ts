import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { attempt } from "#support/attempt.ts";
import { UsageError } from "#support/usage-error.ts";
import { bundleProtocol, bundleRubric, bundleSuites } from "../build/worker-scripts.ts";
import { listCoreSections } from "./core.ts";
import { failureHintsFile, parseFailureHints } from "./hints.ts";
import { listLayerSlugs, toExercisePath, toLayerFiles } from "./layers.ts";
import { type ChapterCore, listCorePartIds, type PathDefinition, type PathPart } from "./learning-path.ts";
import { chapterPath, exercisePath, folders, getSubstituteFolder, projectRoot, suitePath } from "./paths.ts";
import {
  listStepHeadings,
  type PartRubric,
  type Rubric,
  type RubricDefinition,
  reachedTodosFile,
} from "./rubric.ts";
import { commonRules } from "./rules.ts";
import { sealedExtension, unseal } from "./sealed-suites.ts";
import { countLessonSteps, parseStepHints } from "./step-hints.ts";
import { joinStubLines } from "./stub-file.ts";
import { parseTargetHints } from "./target-hints.ts";
import { readTestDeclarations, type TestSource } from "./test-declarations.ts";

/** The file at the root of a handout that lists its contents. A clone doesn't have one. */
export const handoutManifestFile = "handout.json";

/** Tells an instructor what to do about a chapter of theirs whose number the course has since taken. */
export const renumberingAdvice =
  'Give your own chapter a number from 50 up, as "Renumbering a chapter" in docs/writing-a-chapter.md describes.';

/**
 * Returns the slugs of all chapters in order, such as "05-partitioning".
 *
 * @throws UsageError if two have the same number, since a command could then grade the wrong one.
 */
export function listChapters(root: string): string[] {
  const folder = suitePath(root);
  const slugs = readdirSync(folder)
    .filter((name) => /^\d\d-/.test(name))
    .filter((name) => getSuiteMode(root, name) !== "none" || existsSync(join(folder, name, "stubs.json")))
    .sort();
  const clash = slugs.findIndex((slug, i) => slugs[i + 1]?.startsWith(slug.slice(0, 3)));
  if (clash < 0) return slugs;
  throw new UsageError(
    `The chapters ${slugs[clash]} and ${slugs[clash + 1]} have the same number. ${renumberingAdvice}`,
  );
}

/** Returns the folders of all substitutes, relative to the root. A handout has them even for the chapters that it omits. */
export function listSubstituteFolders(root: string): string[] {
  return readdirSync(suitePath(root))
    .sort()
    .map(getSubstituteFolder)
    .filter((folder) => existsSync(join(root, folder)));
}

/** The form in which a chapter's suites are distributed: as source code, obfuscated, or not at all. */
export type SuiteMode = "open" | "sealed" | "none";

/** Detects the form of a chapter's suites from the files that are present. */
export function getSuiteMode(root: string, slug: string): SuiteMode {
  const folder = suitePath(root, slug);
  if (existsSync(join(folder, "rubric.ts"))) return "open";
  return existsSync(join(folder, `rubric${sealedExtension}`)) ? "sealed" : "none";
}

/** Returns the path of the bundle with a chapter's suites and scenarios, building it if necessary. */
export async function getSuitesScript(root: string, slug: string): Promise<string> {
  if (getSuiteMode(root, slug) === "sealed") return suitePath(root, slug, `suites${sealedExtension}`);
  return await bundleSuites(root, slug).catch(blameAuthor);
}

/** Returns the paths of the bundles with a chapter's suites and its protocols, building them if necessary. */
export async function getChapterBundles(root: string, slug: string) {
  const suites = await getSuitesScript(root, slug);
  return { suites, protocol: await bundleProtocol(root, slug, listLayerSlugs(slug)) };
}

function blameAuthor(error: NodeJS.ErrnoException): never {
  if (error.syscall || error.code === "ERR_MODULE_NOT_FOUND" || error instanceof UsageError) throw error;
  const message = stripVTControlCharacters(error.message).replace(/\n +at .*/g, "");
  throw new UsageError(`The suite has a mistake, which its author must fix. ${message}`);
}

/** The file next to a handout's suites that lists the parts that its class assigns, unless they are the usual ones. */
export const assignedPartsFile = "assigned-parts.json";

/** Loads a chapter's rubric from open or sealed suites. Throws in a handout without suites. */
export async function loadRubric(root: string, slug: string): Promise<Rubric> {
  const rubric = await readRubric(root, slug).catch(blameAuthor);
  const assigned = readAssignedParts(root, slug);
  if (!assigned) return rubric;
  const parts = rubric.parts.map(
    ({ stretch: _, ...part }): PartRubric =>
      assigned.includes(part.part) ? part : { ...part, stretch: true },
  );
  return { ...rubric, parts };
}

function readAssignedParts(root: string, slug: string): string[] | undefined {
  const path = suitePath(root, slug, assignedPartsFile);
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : undefined;
}

/** The file in a handout's grader/suites that holds its class's assignment, as a `PathDefinition`. */
export const pathDefinitionFile = "path.json";

/** Reads a class's assignment, if this is a handout that has one. */
export function readAssignment(root: string): PathDefinition | undefined {
  const path = suitePath(root, pathDefinitionFile);
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : undefined;
}

/** Reads the main path or, in a class's handout, the assignment. A course without any core may have neither. */
export function readPathDefinition(root: string): PathDefinition | undefined {
  const cores = readCores(root);
  const assignment = readAssignment(root);
  if (assignment) return { ...assignment, cores };
  const chapters = cores.map(listCorePartIds).filter((parts) => parts.length > 0);
  return cores.length > 0 ? { kind: "main", chapters, cores } : undefined;
}

function readCores(root: string): ChapterCore[] {
  return listChapters(root).flatMap((chapter) => {
    const path = chapterPath(root, `${chapter}.md`);
    const sections = listCoreSections(existsSync(path) ? readFileSync(path, "utf8") : "");
    if (sections.length === 0) return [];
    return { chapter, sections: sections.map(({ part, heading }) => (part ? { part } : { heading })) };
  });
}

/** What it takes to send a learner to a part. */
export interface PartOutline extends PathPart, Pick<PartRubric, "title" | "file"> {
  /** The slug of its chapter. */
  readonly chapter: string;
}

/**
 * Lists the parts of the whole course. Unlike `loadRubrics`, it reads no tests, so every grading can afford it. It skips
 * a chapter whose rubric is missing or has a mistake, which mustn't affect the grading of the others.
 */
export async function loadPartOutlines(root: string): Promise<PartOutline[]> {
  const loadChapter = async (chapter: string) => {
    const { parts }: RubricDefinition =
      getSuiteMode(root, chapter) === "open"
        ? JSON.parse(readFileSync(await bundleRubric(root, chapter), "utf8"))
        : await readRubric(root, chapter);
    const assigned = readAssignedParts(root, chapter);
    return parts.map(({ part, title, file, stretch = false }) => {
      return { chapter, part, title, file, isStretch: assigned ? !assigned.includes(part) : stretch };
    });
  };
  return (await Promise.all(listChapters(root).map((slug) => loadChapter(slug).catch(() => [])))).flat();
}

/** Loads the rubrics of all chapters, in order. */
export function loadRubrics(root: string): Promise<Rubric[]> {
  return Promise.all(listChapters(root).map((slug) => loadRubric(root, slug)));
}

/** Returns the slugs of the workbook's own chapters, without those that an instructor has added. */
export async function listCoreChapters(root: string): Promise<string[]> {
  return (await loadRubrics(root)).filter(({ isLocal }) => !isLocal).map(({ chapter }) => chapter);
}

async function readRubric(root: string, slug: string): Promise<Rubric> {
  switch (getSuiteMode(root, slug)) {
    case "open":
      return completeRubric(root, JSON.parse(readFileSync(await bundleRubric(root, slug), "utf8")));
    case "sealed":
      return JSON.parse(unseal(suitePath(root, slug, `rubric${sealedExtension}`))) as Rubric;
    case "none":
      throw new UsageError(
        `This handout doesn't include the suites, scenarios or hints of ${slug}, because your instructor grades it. ` +
          `\`npm run grade ${slug.slice(0, 2)}\` runs basic checks on your code.`,
      );
  }
}

async function completeRubric(root: string, definition: RubricDefinition): Promise<Rubric> {
  const hintsPath = suitePath(root, definition.chapter, failureHintsFile);
  const markdown = existsSync(hintsPath) ? readFileSync(hintsPath, "utf8") : "";
  const anomalies = [...definition.rules, ...commonRules].flatMap(({ anomalyNames }) => anomalyNames);
  const loading = definition.parts.map(async (part) => {
    const path = findTestFile(root, definition.chapter, part.part);
    if (path === undefined) {
      const expected = `${folders.suites}/${definition.chapter}/${part.part.slice(3)}-NAME.test.ts`;
      throw new UsageError(`Part ${part.part} is in the rubric but has no test file. Create ${expected}.`);
    }
    const { tests, headings } = await readTestDeclarations(readTestSources(path));
    return { ...part, tests, headings };
  });
  const parts = await Promise.all(loading);
  const stepCounts = new Map(parts.map((part) => [part.part, countLessonSteps(part)]));
  const headingCounts = new Map(parts.map((part) => [part.part, listStepHeadings(part).length]));
  const failureHints = parseFailureHints(markdown, hintsPath, headingCounts, anomalies);
  const stepHints = parseStepHints(markdown, hintsPath, stepCounts, anomalies);
  const targetHints = parseTargetHints(markdown, hintsPath, [...stepCounts.keys()]);
  const todosPath = suitePath(root, definition.chapter, reachedTodosFile);
  return {
    ...definition,
    // The record only saves time. If it is missing or damaged, `npm run check` must still be able to write it.
    ...attempt(() => ({ reachedTodos: JSON.parse(readFileSync(todosPath, "utf8")) })),
    parts: parts.map((part) => ({
      ...part,
      failureHints: failureHints.get(part.part) ?? [],
      stepHints: stepHints.get(part.part) ?? {},
      ...(targetHints.has(part.part) && { targetHints: targetHints.get(part.part) ?? {} }),
    })),
  };
}

/** Returns the part with the given ID, or throws a `UsageError` that lists the valid IDs. */
export function findPart(rubric: Rubric, name: string): PartRubric {
  const found = rubric.parts.find(({ part }) => part === name);
  if (found) return found;
  throw new UsageError(
    `Chapter ${rubric.chapter} has no part ${name}. Its parts are ${rubric.parts.map(({ part }) => part).join(", ")}.`,
  );
}

/** Returns the path of a part's test file (`2-….test.ts` for 05.2), or undefined unless the suites are open. */
export function findTestFile(root: string, slug: string, part: string): string | undefined {
  const folder = suitePath(root, slug);
  const name = readdirSync(folder).find(
    (file) => file.startsWith(`${part.slice(3)}-`) && file.endsWith(".test.ts"),
  );
  return name && join(folder, name);
}

/**
 * Reads a part's test file and the files that it includes with `import "./2-ring/topic.test.ts"`, in the order in which
 * they run. A part with many tests is split up this way, and still runs as one suite.
 */
function readTestSources(path: string): TestSource[] {
  const text = readFileSync(path, "utf8");
  const included = [...text.matchAll(/^import "(\.\/[^"]+\.test\.ts)";/gm)];
  return [...included.flatMap(([, file = ""]) => readTestSources(join(dirname(path), file))), { path, text }];
}

/** Reads a chapter's TypeScript files as they currently are in `exercises/`, keyed by file name. */
export function readStubs(root: string, slug: string): { [file: string]: string } {
  const folder = exercisePath(root, slug);
  const names = readdirSync(folder)
    .filter((name) => name.endsWith(".ts"))
    .sort();
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), "utf8")]));
}

/** Reads the original stubs of a chapter from its stubs.json, keyed by file name. */
export function readPristineStubs(root: string, slug: string): { [file: string]: string } {
  const path = suitePath(root, slug, "stubs.json");
  if (!existsSync(path))
    throw new UsageError(`${slug} has no stubs.json. Create it with \`npm run generate stubs\`.`);
  return joinStubLines(JSON.parse(readFileSync(path, "utf8")));
}

/** Reads the stubs that stand in for the files which a student didn't submit, including those of the chapter's layers. */
export function readSubmissionStubs(root: string, slug: string): { [file: string]: string } {
  const layers = listLayerSlugs(slug).filter((layer) => listChapters(root).includes(layer));
  return Object.assign(
    readPristineStubs(root, slug),
    ...layers.map((layer) => toLayerFiles(layer, readPristineStubs(root, layer))),
  );
}

/** Writes a student's files over the stubs, in exercises/ under `destination`, and returns the chapter's folder. */
export function writeSubmission(
  root: string,
  slug: string,
  files: { readonly [file: string]: string },
  destination: string,
): string {
  for (const [file, text] of Object.entries({ ...readSubmissionStubs(root, slug), ...files })) {
    const path = join(destination, toExercisePath(slug, file));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
  return exercisePath(destination, slug);
}

/**
 * Reads a project file as it was distributed, ignoring the learner's edits. For an exercise file this returns the
 * original stub, or an empty string if the learner added the file.
 */
export function readProjectSource(path: string): string {
  const [, slug, file] = /^exercises\/(\d\d-[a-z0-9-]+)\/(.+)$/.exec(path) ?? [];
  if (slug === undefined || file === undefined || file === "protocol.ts") {
    return readFileSync(join(projectRoot, path), "utf8");
  }
  return readPristineStubs(projectRoot, slug)[file] ?? "";
}
