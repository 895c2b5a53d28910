/* The stages of `npm run check`. Each runs the tests of the Vitest tiers, or calls the same functions as those do. */
import { join } from "node:path";
import { checkSolution } from "#authoring/check-solution.ts";
import { checkStubResults } from "#authoring/check-stubs.ts";
import { deriveChapterText, deriveIndexes } from "#authoring/derived-files.ts";
import { buildHandout } from "#classroom/handout/build.ts";
import { findTscCommand } from "#engine/compiler/type-check.ts";
import { listChapters, loadRubric } from "#engine/course/chapters.ts";
import {
  exercisePath,
  folders,
  projectRoot,
  solutionPath,
  statePath,
  suitePath,
} from "#engine/course/paths.ts";
import type { Grader } from "#engine/runner/grader.ts";
import { writeFileAtomic } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { biome, type ChapterCheck, vitestConfig } from "./chapter-check.ts";
import { checkMutants } from "./mutants.ts";
import { checkPatchesFit } from "./patches.ts";
import { checkLessons } from "./steps.ts";
import { checkVariants } from "./variants.ts";

/** The stages by name. The cheap ones come first, and each follows those whose files it reads. */
export const stages = new Map<string, (check: ChapterCheck, grader: Grader) => unknown>([
  ["format", checkFormat],
  ["stubs", checkStubs],
  ["types", checkTypes],
  ["patches", checkPatchesFit],
  ["text", checkText],
  ["solution", checkBothEnds],
  ["steps", checkLessons],
  ["rubric", checkRubric],
  ["generated", (check) => generate(check)],
  [
    "conventions",
    (check) => check.runTests("test", ["source-rules", "portable-commands", "book/pages/pages.test"]),
  ],
  [
    "figures",
    (check) =>
      check.runTests("test", ["stills.test", "diagrams.test", `${folders.suites}/${check.request.slug}/`]),
  ],
  ["leaks", checkLeaks],
  ["puzzles", (check) => check.runTests(check.request.luck ? "full" : "ci", ["checks/puzzle"])],
  ["variants", checkVariants],
  ["mutants", checkMutants],
]);

/** If one of these stages fails, the later ones would only report its consequences. */
export const blockingStages = ["stubs", "types", "patches", "solution"];

const listFolders = (slug: string) =>
  [exercisePath, solutionPath, suitePath].map((getPath) => getPath(projectRoot, slug));

function checkFormat(check: ChapterCheck): void {
  const { slug, update } = check.request;
  check.run([...biome, ...(update ? ["--write"] : []), ...listFolders(slug)], (output) =>
    !update && /Formatter would|Safe fix/.test(output) ? check.updateAdvice : "",
  );
}

function checkStubs(check: ChapterCheck): void {
  check.sync(deriveIndexes(projectRoot, check.request.slug));
  generate(check, "stubs");
}

/** The generators need the TypeScript loader, which this bundled command runs without. */
function generate(check: ChapterCheck, ...words: string[]): void {
  const { slug, update } = check.request;
  const command = [
    process.execPath,
    "grader/cli.mjs",
    "generate",
    ...words,
    slug,
    ...(update ? [] : ["--check"]),
  ];
  const output = check.run(command, (text) =>
    !update && /is stale|out of date/.test(text) ? check.updateAdvice : "",
  );
  for (const line of output.split("\n").slice(0, -1)) if (!line.startsWith("  rejected")) check.print(line);
}

function checkTypes(check: ChapterCheck): void {
  const { slug } = check.request;
  const path = statePath(projectRoot, "check", slug, "tsconfig.json");
  const config = {
    extends: join(projectRoot, "grader/tsconfig.json"),
    compilerOptions: { tsBuildInfoFile: "types.tsbuildinfo" },
    // The last two declare types that no file imports.
    include: [...listFolders(slug), join(projectRoot, folders.book, "*/*.d.ts"), vitestConfig],
  };
  writeFileAtomic(path, JSON.stringify(config));
  check.run([...findTscCommand(), "-p", path, "--pretty", "false"]);
}

async function checkText(check: ChapterCheck): Promise<void> {
  check.sync(deriveChapterText(projectRoot, await loadRubric(projectRoot, check.request.slug)));
  await check.runTests("test", ["book/text/lint-", "solution-notes", "lectures/lectures.test"]);
}

async function checkBothEnds(check: ChapterCheck, grader: Grader): Promise<void> {
  const { slug, parts } = check.request;
  const { problems, outdated } = await checkSolution(grader, slug, {
    ...(parts && { parts }),
    cache: check.openCache("solution"),
  });
  check.fail(...problems);
  check.sync(outdated);
  const stubs = await checkStubResults(grader, slug);
  check.fail(...stubs.problems);
  check.sync(stubs.outdated);
}

/** Builds handouts in memory. Open suites have the most files to scan, and withheld ones have the most secrets. */
async function checkLeaks(check: ChapterCheck): Promise<void> {
  const problems = new Set<string>();
  for (const suites of ["open", "none"] as const) {
    try {
      await buildHandout(projectRoot, { chapters: listChapters(projectRoot), suites });
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      for (const line of error.message.split("\n")) problems.add(line);
    }
  }
  check.fail(...check.omitOtherChapters([...problems]));
}

async function checkRubric(check: ChapterCheck): Promise<void> {
  const files = [
    "chapter-consistency",
    "contracts",
    "hint-needs",
    "safety-labels",
    "stub-imports",
    "solution-types",
    "rubric.slow",
  ];
  await check.runTests("ci", [
    ...files.map((name) => `authoring/checks/${name}`),
    "released-stubs",
    "doc-examples",
  ]);
}
