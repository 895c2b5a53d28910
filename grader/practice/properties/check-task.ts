import type { ExampleProperty, PropertyList, SafetyProperty } from "#lib/check";
import { resetStepBudget, takeRunaway } from "#lib/exercise";
import { MisuseError } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { CompiledSubmission } from "../../compiler/compile-files.ts";
import { observeCalls, recordCalls } from "../../replay/call-log.ts";
import { defineTask } from "../../runner/task.ts";
import { importModules, importScenarios } from "../../runner/worker/chapter-modules.ts";
import { explainError } from "../../runner/worker/explain-error.ts";
import { loadSubmission } from "../../runner/worker/module-loader.ts";
import { checkSafetyProperties, type ScenarioSelection } from "./check-runs.ts";
import { createLoggingHarness } from "./logging-harness.ts";
import type { PropertyResult } from "./result.ts";

/** The input of the task: the learner's properties, and one variant to check them on. */
export interface VariantCheck {
  /** The name of the variant. */
  readonly variant: string;
  readonly code: CompiledSubmission;
  /** The learner's file of properties. */
  readonly file: CompiledSubmission;
  readonly selection: ScenarioSelection;
  /** The names of the properties to check. Defaults to all of them. */
  readonly names?: readonly string[];
  /** Whether the variant is correct. A property that fails on a correct variant is explained and then skipped. */
  readonly isCorrect: boolean;
}

/** The properties that failed on a correct variant. One counterexample is enough, so they aren't checked again. */
const rejected = new Set<string>();

/** Checks the learner's properties on one variant of the solution. */
export const checkTask = defineTask<VariantCheck, PropertyResult[]>(import.meta.filename, async (check) => {
  const results = await checkOnVariant(check);
  return results.map((result) => ({ variant: check.variant, ...result }));
});

type Result = Omit<PropertyResult, "variant">;

async function checkOnVariant({ code, file, selection, names, isCorrect }: VariantCheck): Promise<Result[]> {
  const impl = await loadSubmission(code, await importModules(code.libraries));
  const properties = await loadProperties(impl, file);
  const selected = properties.filter(({ name }) => !rejected.has(name) && (names?.includes(name) ?? true));
  const results = selected.flatMap((property) => ("holds" in property ? checkExample(property, file) : []));
  const invariants = selected.filter((property): property is SafetyProperty => "deriveFacts" in property);
  if (invariants.length > 0) {
    const { scenarios } = await importScenarios(code.slug);
    results.push(...checkSafetyProperties(invariants, impl, scenarios, selection, isCorrect));
  }
  // An exceeded step limit is already reported in the property's result, so don't let it fail the task too.
  takeRunaway();
  for (const { property, outcome } of results) if (isCorrect && outcome !== "holds") rejected.add(property);
  return selected.flatMap(({ name }) => results.find(({ property }) => property === name) ?? []);
}

/** Loads and validates the learner's properties for one variant, with calls and messages routed through the log. */
async function loadProperties(impl: object, file: CompiledSubmission): Promise<PropertyList> {
  const libraries = await importModules(file.libraries);
  const sim = libraries["#lib/sim"];
  if (sim) libraries["#lib/sim"] = { ...sim, NodeHarness: createLoggingHarness() };
  const { properties: exported } = await loadSubmission(file, libraries);
  const properties: unknown = typeof exported === "function" ? exported(observeCalls(impl)) : exported;
  const path = file.files[0]?.path;
  if (!Array.isArray(properties))
    throw new MisuseError(
      `Invalid export in ${path}: expected an array of properties, got ${formatValue(properties)}.`,
    );
  const names = new Set<string>();
  for (const [i, property] of properties.entries()) {
    if (typeof property?.holds !== "function" && typeof property?.deriveFacts !== "function")
      throw new MisuseError(
        `Entry ${i + 1} in ${path} isn't a property. Use example(…), agreement(…) or never(…).`,
      );
    if (names.has(property.name))
      throw new MisuseError(`${path} has two properties named "${property.name}". Rename one of them.`);
    names.add(property.name);
  }
  return properties;
}

function checkExample({ name, holds }: ExampleProperty, file: CompiledSubmission): Result {
  resetStepBudget();
  const { result, calls } = recordCalls((): Pick<Result, "outcome" | "message"> => {
    try {
      const value: unknown = holds();
      if (typeof value === "boolean") return { outcome: value ? "holds" : "fails", message: "" };
      const message = `The property must return true or false, but it returned ${formatValue(value)}. Is a \`return\` missing?`;
      return { outcome: "throws", message };
    } catch (error) {
      return { outcome: "throws", message: describeError(error as Error, file.files[0]?.path ?? "") };
    }
  });
  return { property: name, ...result, trace: calls.map(({ text }) => text) };
}

/** Describes an exception. Locations outside the learner's file are omitted, as they would reveal the solution. */
function describeError(error: Error, path: string): string {
  const { message, where } = explainError(error);
  const isInLearnerFile = where?.startsWith(`${path}:`);
  if (isInLearnerFile) return `${message} (${where})`;
  return where === undefined
    ? message
    : `A call threw an error: ${error.message}. Do its arguments satisfy protocol.ts?`;
}
