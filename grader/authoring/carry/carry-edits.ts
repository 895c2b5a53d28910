/*
 * Carries edits to a chapter's code into the patches that quote it. A variant follows the solution or the alternative
 * that it patches, and a step follows the stubs and the steps before it. An exploit of the sandbox follows the baseline
 * of its file, which follows the solution.
 *
 * No patch records which code it was written for. That is taken to be the newest version that it fits, so patches of
 * different ages can share a file, and one that a person has already repaired is left alone.
 */
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import * as v from "@badrap/valita";
import { folders, projectRoot, solutionPath } from "#engine/course/paths.ts";
import { joinStubLines } from "#engine/course/stub-file.ts";
import { AuthoringError, createAuthoringError } from "#engine/variants/authoring-error.ts";
import { applyPatch, parsePatches, type VariantPatch } from "#engine/variants/patch.ts";
import { writeFileAtomic } from "#support/files.ts";
import { runProcessSync } from "#support/subprocess.ts";
import { readTextFile } from "#support/text-file.ts";
import { UsageError } from "#support/usage-error.ts";
import { carryPatch, tryEdits } from "./carry-patch.ts";
import { carryEquivalentMutants, findStaleQuotes } from "./other-quotes.ts";
import { CodeAnalyzer, renameWords } from "./renames.ts";
import {
  markUnconfirmed,
  maxVersions,
  readEarlierVersions,
  readTexts,
  readWorkingVersion,
  saveWorkingVersion,
  selectFolder,
  type TextsByPath,
} from "./versions.ts";

/** The script that starts Biome. */
export const biomeScript = join(projectRoot, "node_modules/@biomejs/biome/bin/biome");

/** What {@link carryEdits} found. */
export interface CarriedEdits {
  /** The patches that could be carried, such as "wrong/no-sync" or "12.1/step-3". */
  readonly carried: readonly string[];
  /** The files that were out of date, relative to the root. */
  readonly paths: readonly string[];
  /** What needs a person. Those patches are unchanged. */
  readonly problems: readonly string[];
  /** The places in documents and tests that seem to quote the old code. */
  readonly staleQuotes: readonly string[];
}

interface StoredPatch extends VariantPatch {
  readonly id: string;
  readonly path: string;
  readonly isStep: boolean;
}

const stubsSchema = v.record(v.array(v.string()));

/** One version of a chapter's code and patches. */
class ChapterVersion {
  readonly solution: TextsByPath;
  /** Each patch comes after those that it builds on. */
  readonly patches: readonly StoredPatch[];
  readonly #files: TextsByPath;
  readonly #suite: string;
  readonly #stepBases = new Map<string, TextsByPath | undefined>();

  constructor(slug: string, files: TextsByPath, patches: readonly StoredPatch[] = listPatches(slug, files)) {
    this.#files = files;
    this.#suite = `${folders.suites}/${slug}`;
    this.solution = selectFolder(files, `${folders.solutions}/${slug}`);
    this.patches = patches;
    const stubs = joinStubLines(
      stubsSchema.parse(JSON.parse(files.get(`${this.#suite}/stubs.json`) ?? "{}")),
    );
    let code: TextsByPath | undefined = new Map(Object.entries(stubs));
    for (const { id, edits } of patches.filter(({ isStep }) => isStep)) {
      this.#stepBases.set(id, code);
      code = tryEdits(code, edits);
    }
  }

  /** Returns the code that a patch applies to, or undefined if a patch that it builds on is missing or broken. */
  getBase({ id, isStep, base }: StoredPatch): TextsByPath | undefined {
    if (isStep) return this.#stepBases.get(id);
    if (base === undefined) return this.solution;
    const own = selectFolder(this.#files, `${this.#suite}/${base}`);
    if (own.size > 0) return new Map([...this.solution, ...own]);
    const basePatch = this.patches.find((patch) => patch.id === base);
    return basePatch && tryEdits(this.solution, basePatch.edits);
  }
}

function listPatches(slug: string, files: TextsByPath): StoredPatch[] {
  const patches = ["steps", "right", "wrong"].flatMap((kind) => {
    const folder = `${folders.suites}/${slug}/${kind}`;
    const isStep = kind === "steps";
    return [...selectFolder(files, folder, ".md")]
      .filter(([name]) => /^(\d+-|changes\.md$)/.test(name))
      .sort(([a], [b]) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
      .flatMap(([name, text]) => {
        const path = `${folder}/${name}`;
        const group = isStep ? `${slug.slice(0, 2)}.${Number.parseInt(name, 10)}` : kind;
        return parsePatches(text, path).map((patch) => ({
          ...patch,
          id: `${group}/${patch.name}`,
          path,
          isStep,
        }));
      });
  });
  return [...patches, ...listExploits(slug, files)].sort(
    (a, b) => Number(a.base !== undefined) - Number(b.base !== undefined),
  );
}

function listExploits(slug: string, files: TextsByPath): StoredPatch[] {
  const folder = `${folders.exploits}/${slug}`;
  return [...selectFolder(files, folder, ".md")].flatMap(([name, text]) => {
    const path = `${folder}/${name}`;
    const group = `exploits/${basename(name, ".md")}`;
    return parsePatches(text, path).map((patch, i, [baseline]) => ({
      ...patch,
      id: `${group}/${patch.name}`,
      base: i === 0 ? undefined : `${group}/${baseline?.name}`,
      path,
      isStep: false,
    }));
  });
}

/** Carries the edits into every patch of a chapter that needs it. Without `update`, it only says what would change. */
export function carryEdits(root: string, slug: string, update: boolean): CarriedEdits {
  const suite = `${folders.suites}/${slug}`;
  const mutantsPath = `${suite}/equivalent-mutants.md`;
  const original = new Map([
    ...readWorkingVersion(root, slug),
    ...readTexts(root, [`${suite}/wrong`, mutantsPath]),
  ]);
  const files = new Map(original);
  let current = new ChapterVersion(slug, files);
  const { versions, gitError } = readEarlierVersions(root, slug);
  const earlier = versions.flatMap((version) => interpretVersion(slug, version, current.patches));
  const analyzer = new CodeAnalyzer(solutionPath(root, slug));
  const carried: string[] = [];
  const failures = new Map<StoredPatch, AuthoringError>();
  const origins = new Set(earlier.slice(0, 1));
  for (const patch of current.patches) {
    const after = current.getBase(patch);
    if (!after) continue;
    const origin = findOrigin(analyzer, patch, [current, ...earlier]);
    if (origin === current) continue;
    try {
      if (!origin) throw explainMissingOrigin(patch, after, gitError);
      origins.add(origin);
      const sections = (files.get(patch.path) ?? "").split(/^(?=## )/m);
      const index = sections.findIndex(
        (text) => text.startsWith("## ") && text.split(/\s/)[1] === patch.name,
      );
      const section = sections[index] ?? "";
      const before = origin.getBase(patch) as TextsByPath;
      const format = (text: string) => formatCode(text, patch.isStep ? folders.exercises : folders.solutions);
      sections[index] = carryPatch({ patch, section, before, after, analyzer, format });
      if (sections[index] === section) continue;
      files.set(patch.path, sections.join(""));
      carried.push(patch.id);
      current = new ChapterVersion(slug, files);
    } catch (error) {
      if (!(error instanceof AuthoringError)) throw error;
      failures.set(patch, error);
    }
  }
  const solutions = earlier.map(({ solution }) => solution);
  const mutants = carryEquivalentMutants(
    analyzer,
    mutantsPath,
    files.get(mutantsPath) ?? "",
    current.solution,
    solutions,
  );
  if (files.has(mutantsPath)) files.set(mutantsPath, mutants.text);
  const changed = new Map([...files].filter(([path, text]) => text !== original.get(path)));
  if (update) {
    for (const id of carried) markUnconfirmed(root, slug, id);
    writeChanges(root, original, changed);
  }
  if (update || changed.size + failures.size === 0) saveWorkingVersion(root, slug);
  return {
    carried,
    paths: [...changed.keys()],
    problems: [
      ...[...failures].map(([patch, error]) => describeFailure(error, patch, update ? current.patches : [])),
      ...mutants.problems,
    ],
    staleQuotes: findStaleQuotes(
      root,
      slug,
      current.solution,
      [...origins].map(({ solution }) => solution),
    ),
  };
}

/** A patch may build on one that is newer than the old code, so that code is tried with today's patches as well as with its own. */
function interpretVersion(
  slug: string,
  files: TextsByPath,
  patches: readonly StoredPatch[],
): ChapterVersion[] {
  try {
    return [new ChapterVersion(slug, files, patches), new ChapterVersion(slug, files)];
  } catch (error) {
    // Nobody can repair an old commit whose files are malformed, or have an older format.
    if ([AuthoringError, SyntaxError, v.ValitaError].some((type) => error instanceof type)) return [];
    throw error;
  }
}

/** Returns the first version to which a patch applies, unless its own lines use a name that only an older one declares. */
function findOrigin(
  analyzer: CodeAnalyzer,
  patch: StoredPatch,
  versions: readonly ChapterVersion[],
): ChapterVersion | undefined {
  const apply = (version: ChapterVersion) => tryEdits(version.getBase(patch), patch.edits);
  const lines = patch.edits.flatMap(({ hunks }) => hunks.flatMap(({ after }) => after)).join("\n");
  const files = patch.edits.map(({ file }) => file);
  let origin = versions.find(apply);
  if (!origin) return undefined;
  let errors: { subject: string }[] | undefined;
  for (const version of versions.slice(versions.indexOf(origin) + 1)) {
    const renames = analyzer.findRenames(
      version.getBase(patch) ?? new Map(),
      origin.getBase(patch) as TextsByPath,
    );
    if (renames.length === 0 || renameWords(lines, renames) === lines || !apply(version)) continue;
    errors ??= analyzer.listErrors(apply(origin) as TextsByPath, files);
    if (!errors.some(({ subject }) => renames.some(({ from }) => from === subject))) continue;
    origin = version;
    errors = undefined;
  }
  return origin;
}

function explainMissingOrigin(
  { name, location, edits }: StoredPatch,
  code: TextsByPath,
  gitError: string | undefined,
): AuthoringError {
  const advice = gitError
    ? `Carrying an edit into ${name} needs the old code from Git. Work in a clone, or correct the patch by hand. ${gitError}`
    : `${name} fits neither the staged code nor its last ${maxVersions} commits, so correct the patch by hand.`;
  try {
    for (const edit of edits) applyPatch(code.get(edit.file) ?? "", edit, edit.file);
  } catch (error) {
    if (!(error instanceof AuthoringError)) throw error;
    return new AuthoringError([...error.problems, { location, message: advice }]);
  }
  return createAuthoringError(location, advice);
}

/** Corrects an error's line numbers, since the patches above it in the file may have grown. */
function describeFailure(error: AuthoringError, patch: StoredPatch, written: readonly StoredPatch[]): string {
  const getLine = ({ location }: StoredPatch) => Number(location.split(":").at(-1));
  const shift = getLine(written.find(({ id }) => id === patch.id) ?? patch) - getLine(patch);
  const problems = error.problems.map((problem) => ({
    ...problem,
    location: problem.location.replace(/(?<=\.md:)\d+$/, (line) => String(Number(line) + shift)),
  }));
  return new AuthoringError(problems).message;
}

/** Lays code out as Biome does in the given folder. Code with a syntax error is returned as it is, and is reported later. */
function formatCode(input: string, folder: string): string {
  const args = [biomeScript, "format", `--stdin-file-path=${folder}/merged.ts`];
  const { status, stdout } = runProcessSync(process.execPath, args, { cwd: projectRoot, input });
  return status === 0 ? stdout : input;
}

function writeChanges(root: string, original: TextsByPath, changed: TextsByPath): void {
  for (const path of changed.keys())
    if (readTextFile(join(root, path)) !== original.get(path))
      throw new UsageError(`${path} changed during the merge. No patch was written, so run this again.`);
  for (const [path, text] of changed) {
    const hasCrlf = readFileSync(join(root, path)).includes("\r\n");
    writeFileAtomic(join(root, path), hasCrlf ? text.replaceAll("\n", "\r\n") : text);
  }
}
