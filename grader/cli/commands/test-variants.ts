import { spawnSync } from "node:child_process";
import { join } from "node:path";
import colors from "picocolors";
import { CachingPool } from "#authoring/caching-pool.ts";
import {
  checkAlternative,
  checkFailureHints,
  checkVariant,
  findFirstFailure,
  findLuckySeeds,
  type VariantResult,
} from "#authoring/check-variant.ts";
import { readFailingTests, writeFailingTests } from "#authoring/failing-tests.ts";
import { type ChapterTarget, findTarget } from "#engine/compiler/targets.ts";
import { findPart, listChapters, loadRubric } from "#engine/course/chapters.ts";
import { chaptersRoot, folders, projectRoot, solutionPath } from "#engine/course/paths.ts";
import { Grader } from "#engine/runner/grader.ts";
import { WorkerPool } from "#engine/runner/worker-pool.ts";
import { defaultRuns, defaultSeed } from "#engine/testkit/context/settings.ts";
import { mapCollectingErrors } from "#engine/variants/authoring-error.ts";
import {
  buildVariantOverlay,
  listVariants,
  rewriteQuotation,
  type Variant,
} from "#engine/variants/variants.ts";
import { pluralize } from "#lib/text";
import { suggestNames } from "#support/did-you-mean.ts";
import { onTerminationSignal } from "#support/on-signal.ts";
import { UsageError } from "#support/usage-error.ts";
import { parseArguments, parseInteger } from "../args.ts";
import { saveWrongAnswer } from "../save-wrong-answer.ts";

const options = {
  save: {
    placeholder: "NAME",
    description: "save the unstaged changes in solutions/ as a wrong answer",
  },
  expect: {
    placeholder: "ANOMALY",
    description: "with --save: the name of the expected anomaly, even if no test reports it yet",
  },
  update: {
    description: "rewrite the quotations that no longer match, failing-tests.tsv and the snippets",
  },
  isolate: {
    description: "grade each variant in a fresh worker",
  },
  seed: { placeholder: "S", description: "the base seed (default: 0)" },
  seeds: {
    placeholder: "N",
    description: "the number of base seeds for alternative solutions, or 0 to skip them (default: 3)",
  },
  luck: {
    description: "also check that every wrong answer is caught under nine more base seeds",
  },
  runs: {
    placeholder: "N",
    description: "the number of runs per fuzz test (default: 200)",
  },
} as const;

/**
 * Checks that each wrong answer fails its part with the expected anomaly, and that each alternative solution passes
 * under several base seeds. For a whole chapter, it also checks the solution, the hints and the snippets in the text.
 */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("test:variants", args, options, Number.POSITIVE_INFINITY);
  const [argument, ...names] = positionals;
  const target = argument === undefined ? undefined : findTarget(chaptersRoot, argument);
  if (target)
    for (const part of target.parts ?? []) findPart(await loadRubric(chaptersRoot, target.slug), part);
  const seed = parseInteger("seed", values.seed, 0, defaultSeed);
  const runs = parseInteger("runs", values.runs, 1, defaultRuns);
  if (values.save !== undefined) {
    if (target === undefined || names.length > 0)
      throw new UsageError(
        '--save needs one chapter or part, and one name: npm run test:variants 12.1 "--" --save=NAME',
      );
    const saveOptions = {
      name: values.save,
      expectedAnomaly: values.expect?.replace(/\s+/g, " "),
      seed,
      runs,
    };
    if (values.update || values.luck || values.seeds !== undefined)
      throw new UsageError("--save can't be combined with --update, --luck or --seeds.");
    return await withGrader(async (grader) => {
      for (const line of await saveWrongAnswer(grader, target, saveOptions)) console.log(line);
      return 0;
    });
  }
  if (values.expect !== undefined) throw new UsageError("--expect only works together with --save.");
  const seedCount = parseInteger("seeds", values.seeds, 0, 3);
  const variants = selectVariants(target, names).filter(({ kind }) => kind === "wrong" || seedCount > 0);
  if (variants.length === 0)
    throw new UsageError("There are no variants to check. To add a wrong answer, use --save=NAME.");
  // Apply all patches before grading any, so that the author sees every broken patch at once.
  mapCollectingErrors(variants, ({ slug, name }) => buildVariantOverlay(chaptersRoot, slug, name));
  const update = values.update === true;
  if (update && (seed !== defaultSeed || runs !== defaultRuns))
    throw new UsageError("--update records the default run, so it can't be combined with --seed or --runs.");
  const request = { seed, seedCount, runs, update, luck: values.luck === true };
  const isWholeChapter = names.length === 0 && target?.parts === undefined;
  let problemCount = 0;
  for (const slug of new Set(variants.map((variant) => variant.slug))) {
    const ofChapter = variants.filter((variant) => variant.slug === slug);
    problemCount += await withGrader(
      (grader, pool) => checkChapter(grader, pool, slug, ofChapter, { ...request, isWholeChapter }),
      values.isolate === true,
    );
    if (isWholeChapter && !checkSnippets(slug, update)) problemCount++;
  }
  const summary =
    problemCount === 0 ? "Everything is as expected" : `${pluralize(problemCount, "problem")}. See above`;
  console.log(`\nChecked ${pluralize(variants.length, "variant")}. ${summary}.`);
  return problemCount === 0 ? 0 : 1;
}

async function withGrader(
  action: (grader: Grader, pool: CachingPool) => Promise<number>,
  isolate = false,
): Promise<number> {
  const pool = new CachingPool(await WorkerPool.open(chaptersRoot, { isolate }));
  const grader = await Grader.open({ root: chaptersRoot, pool });
  const release = onTerminationSignal(() => grader.killWorkers());
  try {
    return await action(grader, pool);
  } finally {
    release();
    await grader.close();
  }
}

interface ChapterCheck {
  /** The base seed of the wrong answers, and the first one of the alternative solutions. */
  readonly seed: number;
  readonly seedCount: number;
  readonly runs: number;
  readonly update: boolean;
  readonly luck: boolean;
  readonly isWholeChapter: boolean;
}

/** Checks variants of one chapter, prints the results, and returns the number of problems. */
async function checkChapter(
  grader: Grader,
  pool: CachingPool,
  slug: string,
  variants: readonly Variant[],
  { seed, seedCount, runs, update, luck, isWholeChapter }: ChapterCheck,
): Promise<number> {
  const results: VariantResult[] = [];
  const problems: string[] = [];
  const report = (result: VariantResult, baseSeed: number) => {
    results.push(result);
    for (const line of formatResult(result, baseSeed)) console.log(line);
  };
  for (const variant of variants.filter(({ kind }) => kind === "wrong")) {
    const result = await checkVariant(grader, variant, seed, { runs });
    report(update ? updateQuotation(result) : result, seed);
  }
  if (update) updateFailingTests(slug, results);
  if (luck) problems.push(...(await checkLuck(grader, results, seed)));
  if (isWholeChapter && seed === defaultSeed)
    problems.push(...(await checkFailureHints(chaptersRoot, slug, results)));
  for (let baseSeed = seed; baseSeed < seed + seedCount; baseSeed++) {
    if (isWholeChapter) {
      const overlay = [solutionPath(chaptersRoot, slug)];
      const failure = findFirstFailure(await grader.grade({ chapter: slug, overlay, seed: baseSeed, runs }));
      if (failure)
        problems.push(
          `With base seed ${baseSeed}, the solution fails "${failure.failedTest}": ${failure.message}`,
        );
    }
    for (const variant of variants.filter(({ kind }) => kind === "right"))
      report(await checkAlternative(grader, pool, variant, baseSeed, { runs }), baseSeed);
  }
  for (const problem of problems) console.log(`${colors.red("✗")} ${problem}`);
  const unexpectedCount = results.filter(({ isAsExpected }) => !isAsExpected).length;
  console.log(
    `\n${slug}: ${results.length - unexpectedCount} of ${pluralize(results.length, "verdict")} as expected.`,
  );
  return unexpectedCount + problems.length;
}

/** Regrades the wrong answers under this base seed and the next nine, and returns the problems. */
async function checkLuck(grader: Grader, results: readonly VariantResult[], seed: number): Promise<string[]> {
  const seeds = Array.from({ length: 10 }, (_, i) => seed + i);
  const caught = results.filter(({ variant, isCaught }) => variant.kind === "wrong" && isCaught);
  const problems: string[] = [];
  for (const result of caught) {
    const { lucky, isUnsafe } = await findLuckySeeds(grader, result, seeds);
    if (lucky.length > 0)
      problems.push(
        `wrong/${result.variant.name} ${isUnsafe ? "escapes the safety cap" : "passes"} ` +
          `under base seeds ${lucky.join(", ")}.`,
      );
  }
  console.log(
    `\n${caught.length - problems.length} of ${pluralize(caught.length, "wrong answer")} caught under all ten base seeds.`,
  );
  return problems;
}

/** Requotes a wrong answer that is caught with a different anomaly. One that isn't caught remains a problem. */
function updateQuotation(result: VariantResult): VariantResult {
  const { variant, isCaught, anomalyName } = result;
  if (!isCaught || anomalyName === variant.expect?.anomalyName) return result;
  rewriteQuotation(chaptersRoot, variant, anomalyName);
  return { ...result, isAsExpected: true, problem: `it was quoted as "${variant.expect?.anomalyName}"` };
}

function updateFailingTests(slug: string, results: readonly VariantResult[]): void {
  const failingTests = readFailingTests(chaptersRoot, slug);
  for (const { variant, isCaught, failedTest } of results)
    if (isCaught) failingTests.set(variant.name, failedTest);
  const names = new Set(listVariants(chaptersRoot, slug).map(({ name }) => name));
  writeFailingTests(chaptersRoot, slug, new Map([...failingTests].filter(([name]) => names.has(name))));
}

/** Checks or rewrites a chapter's snippets. That needs the TypeScript loader, which this bundled command runs without. */
function checkSnippets(slug: string, update: boolean): boolean {
  const args = [
    join(projectRoot, "grader/cli.mjs"),
    "generate",
    "snippets",
    slug,
    ...(update ? [] : ["--check"]),
  ];
  console.log(`${slug}: ${update ? "regenerating" : "checking"} the snippets.`);
  return spawnSync(process.execPath, args, { stdio: "inherit" }).status === 0;
}

/** Returns the named variants, from any part of the chapter. Without names, returns all variants of the target. */
function selectVariants(target: ChapterTarget | undefined, names: readonly string[]): Variant[] {
  const slugs = target ? [target.slug] : listChapters(chaptersRoot);
  const variants = mapCollectingErrors(slugs, (slug) => listVariants(chaptersRoot, slug)).flat();
  if (names.length === 0)
    return variants.filter(({ expect }) => target?.parts?.includes(expect?.part ?? "") ?? true);
  return names.flatMap((name) => {
    const found = variants.filter((variant) =>
      [variant.name, `${variant.kind}/${variant.name}`].includes(name),
    );
    if (found.length > 0) return found;
    const suggestions = suggestNames(
      name,
      variants.map((variant) => variant.name),
    ).join(" or ");
    const hint =
      suggestions === ""
        ? `See wrong/ and right/ in ${folders.suites}/${target?.slug}.`
        : `Did you mean ${suggestions}?`;
    throw new UsageError(`${target?.slug} has no variant named ${name}. ${hint}`);
  });
}

function formatResult(
  { variant, isAsExpected, problem, message, failedTest, ruleClass }: VariantResult,
  seed: number,
): string[] {
  const { kind, slug, name, expect } = variant;
  const sign = isAsExpected ? colors.green("✓") : colors.red("✗");
  const outcome =
    kind === "right"
      ? isAsExpected
        ? `passes under base seed ${seed}`
        : `under base seed ${seed}`
      : failedTest
        ? `fails ${expect?.part} (${ruleClass ?? "no result"})`
        : "";
  const lines = [
    `${sign} ${slug.slice(0, 2)} ${kind}/${name} ${[outcome, problem].filter(Boolean).join("; ")}`,
  ];
  if (failedTest)
    lines.push(
      `    ${failedTest}`,
      ...message
        .split("\n")
        .slice(0, 3)
        .map((line) => `      ${line}`),
    );
  return lines;
}
