import type { ExampleProperty, PropertyList, SafetyProperty } from "#lib/check";
import { resetStepBudget, takeRunawayLocation } from "#lib/exercise";
import { MisuseError } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { CompiledSubmission } from "../../compiler/compile-files.ts";
import { defineTask } from "../../runner/task.ts";
import { importModules, importScenarios } from "../../runner/worker/chapter-modules.ts";
import { explainError } from "../../runner/worker/explain-error.ts";
import { loadSubmission } from "../../runner/worker/module-loader.ts";
import { CallLog } from "./call-log.ts";
import { type ChosenRuns, judgeRuns } from "./check-runs.ts";
import type { PropertyResult } from "./result.ts";

/** The input of the task: the learner's properties, and one variant to check them on. */
export interface VariantCheck {
  /** The name of the variant. */
  readonly design: string;
  readonly code: CompiledSubmission;
  /** The learner's file of properties. */
  readonly file: CompiledSubmission;
  readonly runs: ChosenRuns;
  /** The names of the properties to check. Defaults to all of them. */
  readonly names?: readonly string[];
  /** Whether the variant is correct. A property that fails on a correct variant is explained and then skipped. */
  readonly areRight: boolean;
}

const account = new CallLog();
/** Claims that a right design has refused: one is enough. */
const refused = new Set<string>();

/** Checks the learner's properties on one variant of the solution. */
export const checkTask = defineTask<VariantCheck, PropertyResult[]>(import.meta.filename, async (check) => {
  const results = await tried(check);
  return results.map((result) => ({ design: check.design, ...result }));
});

type Result = Omit<PropertyResult, "design">;

async function tried({ code, file, runs, names, areRight }: VariantCheck): Promise<Result[]> {
  const work = await loadSubmission(code, await importModules(code.libraries));
  const all = await claimsFor(work, file);
  const left = all.filter(({ name }) => !refused.has(name) && (names?.includes(name) ?? true));
  const found = left.flatMap((claim) => ("holds" in claim ? triedExample(claim, file) : []));
  const invariants = left.filter((claim): claim is SafetyProperty => "facts" in claim);
  if (invariants.length > 0) {
    const { scenarios } = await importScenarios(code.slug);
    found.push(...judgeRuns(invariants, work, scenarios, runs, areRight));
  }
  // The claim that fell says so. Otherwise, the test would fail because of it.
  takeRunawayLocation();
  for (const { claim, came } of found) if (areRight && came !== "holds") refused.add(claim);
  return left.flatMap(({ name }) => found.find(({ claim }) => claim === name) ?? []);
}

/** Brings the claims to life for one design. They see its functions and nodes through the account. */
async function claimsFor(work: object, file: CompiledSubmission): Promise<PropertyList> {
  const libraries = await importModules(file.libraries);
  const sim = libraries["#lib/sim"];
  if (sim) libraries["#lib/sim"] = { ...sim, NodeHarness: account.solo() };
  const { properties: make } = await loadSubmission(file, libraries);
  const all: unknown = typeof make === "function" ? make(account.work(work)) : make;
  const path = file.files[0]?.path;
  if (!Array.isArray(all))
    throw new MisuseError(
      `\`claims\` in ${path} should give a list of claims, but it gives ${formatValue(all)}.`,
    );
  const names = new Set<string>();
  for (const [i, claim] of all.entries()) {
    if (typeof claim?.holds !== "function" && typeof claim?.facts !== "function")
      throw new MisuseError(`Claim ${i + 1} in ${path} is none: write example(…), agreement(…) or never(…).`);
    if (names.has(claim.name))
      throw new MisuseError(`${path} has two claims called "${claim.name}": give one of them another name.`);
    names.add(claim.name);
  }
  return all;
}

function triedExample({ name, holds }: ExampleProperty, file: CompiledSubmission): Result {
  account.lines = [];
  resetStepBudget();
  const result = (came: Result["came"], sentence = ""): Result => {
    return { claim: name, came, sentence, story: account.lines };
  };
  try {
    const value: unknown = holds();
    if (typeof value === "boolean") return result(value ? "holds" : "falls");
    return result(
      "throws",
      `It gives ${formatValue(value)}, and not true or false: is a \`return\` missing?`,
    );
  } catch (error) {
    return result("throws", complaint(error as Error, file.files[0]?.path ?? ""));
  }
}

/** What was thrown, and where in the claims. Where in the design stays a secret. */
function complaint(error: Error, path: string): string {
  const { message: sentence, where } = explainError(error);
  const isInClaims = where?.startsWith(`${path}:`);
  if (isInClaims) return `${sentence} (${where})`;
  return where === undefined
    ? sentence
    : `A call breaks off: ${error.message}. Does it give all that protocol.ts asks for?`;
}
