import { isUnconfirmed, markConfirmed } from "#authoring/carry/versions.ts";
import { checkSolution } from "#authoring/check-solution.ts";
import {
  checkAlternative,
  checkFailureHints,
  checkVariant,
  findLuckySeeds,
  type VariantResult,
} from "#authoring/check-variant.ts";
import { deriveFailingTests, readFailingTests } from "#authoring/failing-tests.ts";
import { PassedParts } from "#authoring/passed-parts.ts";
import { folders, projectRoot } from "#engine/course/paths.ts";
import { commonAnomalies } from "#engine/course/rules.ts";
import type { Grader } from "#engine/runner/grader.ts";
import { defaultSeed } from "#engine/testkit/context/settings.ts";
import {
  checkPatches,
  getWrongAnswersPath,
  listVariants,
  rewriteQuotation,
  type Variant,
} from "#engine/variants/variants.ts";
import { pluralize } from "#lib/text";
import { displayPath } from "#support/files.ts";
import type { ChapterCheck } from "./chapter-check.ts";

const listSeeds = (length: number) => Array.from({ length }, (_, i) => defaultSeed + i);

/** Checks that each wrong answer fails its part with the expected anomaly, and that each alternative solution passes. */
export async function checkVariants(check: ChapterCheck, grader: Grader): Promise<void> {
  const { slug, parts, variantNames, luck } = check.request;
  checkPatches(grader.root, slug);
  const variants = listVariants(grader.root, slug).filter(({ name, expect }) => {
    if (variantNames.length > 0) return variantNames.includes(name);
    // An edit to one part's code may have been carried into the wrong answers of another.
    return (
      !expect || !parts || parts.includes(expect.part) || isUnconfirmed(grader.root, slug, `wrong/${name}`)
    );
  });
  const results: VariantResult[] = [];
  for (const variant of variants.filter(({ kind }) => kind === "wrong"))
    results.push(await checkWrongAnswer(check, grader, variant));
  check.sync(deriveFailingTests(grader.root, slug, results));
  if (!parts && variantNames.length === 0 && check.problemCount === 0)
    check.fail(...(await checkFailureHints(projectRoot, slug, results)));
  if (!parts && variantNames.length === 0)
    await check.runTests("test", ["wrong-answers-even"], "has .*wrong answer");
  if (luck) await checkLuck(check, grader, results);
  const alternatives = variants.filter(({ kind }) => kind === "right");
  if (variantNames.length > 0 && alternatives.length === 0) return;
  for (const seed of listSeeds(luck ? 3 : 1)) {
    const passed = new PassedParts();
    const getOptions = (name: string) => ({ ...(parts && { parts }), seed, cache: check.openCache(name) });
    check.fail(...(await checkSolution(grader, slug, getOptions("solution"), passed)).problems);
    for (const variant of alternatives) {
      const name = `right/${variant.name}`;
      const { problem, message } = await checkAlternative(grader, passed, variant, seed, getOptions(name));
      const advice = `Update it in ${folders.suites}/${slug}/right. If it already meets the contract, correct the tests.`;
      if (problem) check.fail(`${name}, under base seed ${seed}: ${problem}\n${message}\n${advice}`);
      else check.print(`${name} passes under base seed ${seed}`);
    }
  }
}

async function checkWrongAnswer(
  check: ChapterCheck,
  grader: Grader,
  variant: Variant,
): Promise<VariantResult> {
  const name = `wrong/${variant.name}`;
  const options = { cache: check.openCache(name), checksEvidence: true };
  const result = await checkVariant(grader, variant, defaultSeed, options);
  const {
    isAsExpected,
    isCaught,
    problem,
    failedTest,
    message,
    anomalyName,
    ruleClass = "no result",
  } = result;
  const details = `\n${failedTest}\n${message}`;
  const { root } = grader;
  const doubt = findDoubt(root, result);
  const usualTest = readFailingTests(root, variant.slug).get(variant.name) ?? failedTest;
  if (isAsExpected && usualTest !== failedTest && isUnconfirmed(root, variant.slug, name)) {
    check.fail(
      `An edit was carried into ${name}, which used to fail "${usualTest}" first, and now fails another test.${details}\n` +
        "Correct its patch. If the new test is right, delete its line from failing-tests.tsv, and run this again.",
    );
    return { ...result, isCaught: false };
  }
  if (isAsExpected) {
    markConfirmed(root, variant.slug, name);
    const isNamed = check.request.variantNames.length > 0;
    check.print(
      `${name} fails ${variant.expect?.part} (${ruleClass}): ${anomalyName}${isNamed ? details : ""}`,
    );
  } else if (!isCaught)
    check.fail(`${name}: ${problem}.${failedTest ? details : " Add a test that catches it."}`);
  else if (doubt) {
    const path = displayPath(getWrongAnswersPath(root, variant.slug, variant.expect?.part ?? ""));
    check.fail(
      `${name}: ${problem}.${details}\n${doubt}, so it may no longer have the bug that it is named for.\n` +
        `Correct its patch in ${path}. If the new anomaly is right, change the quotation there by hand.`,
    );
    // This keeps its entry in failing-tests.tsv as it is.
    return { ...result, isCaught: false };
  } else if (!check.request.update) check.fail(`${name}: ${problem}.${details}\n${check.updateAdvice}`);
  else {
    rewriteQuotation(root, variant, anomalyName);
    check.print(`${name} was requoted: ${problem}.${details}`);
  }
  if (result.missingEvidence?.length)
    check.fail(
      `${name}: ${result.missingEvidence.join("; ")}.${details}\n` +
        "Give the anomaly the subjects and the messages that it is about, with `of` and `citing`, or compare with `assertEqual`.",
    );
  return result;
}

/** Returns the reason, if there is one, that only a person may accept a wrong answer's new anomaly. */
function findDoubt(root: string, { variant, anomalyName }: VariantResult): string | undefined {
  if (isUnconfirmed(root, variant.slug, `wrong/${variant.name}`)) return "An edit was carried into it";
  const anomaly = Object.values(commonAnomalies).find(({ name }) => name === anomalyName);
  return anomaly?.rule.id === commonAnomalies.uncaughtException.rule.id
    ? "Its code now throws or never finishes"
    : undefined;
}

async function checkLuck(
  check: ChapterCheck,
  grader: Grader,
  results: readonly VariantResult[],
): Promise<void> {
  const caught = results.filter(({ isCaught }) => isCaught);
  check.print(`Grading ${pluralize(caught.length, "wrong answer")} under ten base seeds`);
  for (const result of caught) {
    const { lucky, isUnsafe } = await findLuckySeeds(grader, result, listSeeds(10));
    const outcome = isUnsafe ? "isn't found unsafe" : "passes";
    if (lucky.length > 0)
      check.fail(
        `wrong/${result.variant.name} ${outcome} under base seeds ${lucky.join(", ")}. Add a directed test.`,
      );
  }
}
