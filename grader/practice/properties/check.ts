import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type CompiledSubmission, compileFiles } from "../../compiler/compile-files.ts";
import { compile } from "../../compiler/compile-folder.ts";
import { displayPath, type Overlay } from "../../compiler/overlay.ts";
import { findTestFile, UsageError } from "../../course/chapters.ts";
import { projectRoot, solutionPath } from "../../course/paths.ts";
import type { Grader } from "../../runner/grader.ts";
import { getDefaultLimits } from "../../runner/limits.ts";
import { defaultRuns } from "../../runner/worker/settings.ts";
import { buildVariantOverlay, listVariants, type Variant } from "../../variants/variants.ts";
import type { ChosenRuns } from "./check-runs.ts";
import { checkTask, type VariantCheck } from "./check-task.ts";
import type { PropertyResult } from "./result.ts";

/** A wrong answer of a part. */
export interface Wrong {
  /** 1, 2, 3 …, by its name. */
  readonly number: number;
  readonly name: string;
}

/** A wrong answer that a claim has caught, and what it did. */
export interface Caught extends Wrong {
  readonly deeds: readonly string[];
}

/** What came of one claim. */
export interface ClaimResult {
  readonly claim: string;
  /** What a right design did that breaks the claim. */
  readonly refusal: PropertyResult | undefined;
  readonly caught: readonly Caught[];
}

export interface PropertyCheck {
  /** "12.1" */
  readonly part: string;
  readonly wrong: readonly Wrong[];
  readonly claims: readonly ClaimResult[];
}

/** So many of its last deeds are told of a wrong answer. */
const mostDeeds = 4;

/** Tries the claims of a file on a chapter's right designs, and those that hold for all of them on the wrong answers of some parts. */
export async function* checkProperties(
  grader: Grader,
  slug: string,
  parts: readonly string[],
  path: string,
): AsyncGenerator<PropertyCheck> {
  const { root } = grader;
  const answers = listVariants(root, slug);
  const layersOf = (some: readonly Variant[]) =>
    new Map(some.map(({ name }) => [name, buildVariantOverlay(root, slug, name)]));
  const file = readClaims(slug, path);
  const right = layersOf(answers.filter(({ kind }) => kind === "right"));
  const designs = new Map([["solution", [solutionPath(root, slug)]], ...right]);
  // A claim meets no run with a wrong answer that it hasn't met with right ones.
  const runs = runsFor(root, slug, parts);
  const first = await findings(grader, slug, designs, { file, runs, areRight: true });
  const names = [...new Set(first.map(({ claim }) => claim))];
  const refusals = new Map(first.filter(isBroken).map((finding) => [finding.claim, finding]));
  const left = names.filter((name) => !refusals.has(name));
  for (const part of parts) {
    const mistakes = answers.filter(({ expect }) => expect?.part === part);
    const given = { file, runs: runsFor(root, slug, [part]), names: left, areRight: false };
    const found = left.length === 0 ? [] : await findings(grader, slug, layersOf(mistakes), given);
    const wrong = mistakes.map(({ name }, i) => ({ number: i + 1, name }));
    const claims = names.map((claim) => {
      const broken = found.filter((it) => it.claim === claim && isBroken(it));
      return { claim, refusal: refusals.get(claim), caught: wrong.flatMap((it) => caughtIn(broken, it)) };
    });
    yield { part, wrong, claims };
  }
}

function caughtIn(broken: readonly PropertyResult[], wrong: Wrong): Caught[] {
  const found = broken.find(({ design }) => design === wrong.name);
  if (!found) return [];
  return [{ ...wrong, deeds: found.sentence ? [found.sentence] : found.story.slice(-mostDeeds) }];
}

const isBroken = ({ came }: PropertyResult): boolean => came !== "holds";

/** The file with a chapter's claims, ready to be brought to life. */
function readClaims(slug: string, path: string): CompiledSubmission {
  const work = compileFiles({
    slug,
    files: [{ file: "properties.ts", path: displayPath(path), text: readFileSync(path, "utf8") }],
    indexes: ['export { properties } from "./properties.ts";'],
    libraries: readdirSync(join(projectRoot, "lib")),
  });
  // It lives beside a design, which has the chapter's name.
  return { ...work, slug: "claims" };
}

/** The scenarios that the parts' own tests use. */
function runsFor(root: string, slug: string, parts: readonly string[]): ChosenRuns {
  const own = parts.map((part) => {
    const path = findTestFile(root, slug, part);
    const text = path === undefined ? "" : readFileSync(path, "utf8");
    return [...text.matchAll(/\bscenarios\.(?!ts\b)(\w+)/g)].map(([, name]) => name as string);
  });
  return { own: [...new Set(own.flat())], all: own.some((names) => names.length === 0) };
}

async function findings(
  grader: Grader,
  slug: string,
  layers: ReadonlyMap<string, Overlay>,
  given: Omit<VariantCheck, "design" | "code">,
): Promise<PropertyResult[]> {
  const results = await grader.runTask(checkTask, {
    chapter: slug,
    overlay: [solutionPath(grader.root, slug)],
    inputs: [...layers].map(([design, overlay]) => ({ ...given, design, code: compile(slug, overlay) })),
    // There can be many variants, so only the time for each one is limited.
    limits: {
      ...getDefaultLimits(defaultRuns),
      partMs: Number.POSITIVE_INFINITY,
      chapterMs: Number.POSITIVE_INFINITY,
    },
  });
  // With a correct variant, a failure must be the properties' fault. A wrong answer that crashes doesn't count as caught.
  const failure = results.find((result) => result.failure)?.failure;
  if (given.areRight && failure) {
    // The line that the watchdog names would give away part of the solution.
    const message = failure.message.replace(/ The last line that ran was .*$/, "");
    throw new UsageError(failure.where === undefined ? message : `${message} (${failure.where})`);
  }
  return results.flatMap(({ output }) => output ?? []);
}
