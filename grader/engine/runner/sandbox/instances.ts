import type { CompiledSubmission } from "#engine/compiler/submission.ts";
import { splitProtocolBundle } from "#engine/course/layers.ts";
import * as exercise from "#lib/exercise";
import { evaluate } from "../worker/evaluate.ts";
import { libModules } from "../worker/lib-modules.ts";
import { hideSimExports, InProcessSubmission, ModuleLoadError } from "../worker/module-loader.ts";
import { canShareProcess } from "../worker/process-sharing.ts";
import type { SubmissionExports } from "../worker/submission-exports.ts";
import { freezeTransitively } from "./harden.ts";
import { exit } from "./worker-link.ts";

/** The modules of lib, as a submission and its protocol see them. */
const libraries: { readonly [id: string]: object } = {
  ...libModules,
  "#lib/sim": hideSimExports(libModules["#lib/sim"] as object),
};

/** What a submission can import, and the error that the loader throws at it. */
export const sharedWithSubmission = [libraries, ModuleLoadError];

let submission: InProcessSubmission;
let loadProtocol: () => void;
let protocol: object;
/** It is null if the modules can't be frozen. */
let frozenInstance: SubmissionExports | null | undefined;
let functionInstance: SubmissionExports | undefined;
let uncountedSteps = 0;

/** Compiles a submission and its chapter's protocol, creates the first instance, and returns its load errors. */
export function loadInstances(compiled: CompiledSubmission, protocolCode: string): string[] {
  const text = `"use strict"; (function (exports, require) { ${protocolCode}\n})`;
  const runProtocol = evaluate(text, "protocol.ts") as (
    exports: object,
    require: (id: string) => unknown,
  ) => void;
  const recompiles = !canShareProcess(compiled);
  submission = new InProcessSubmission(compiled, libraries, { isHardened: true, recompiles });
  loadProtocol = () => {
    protocol = {};
    runProtocol(protocol, (id) => libraries[id]);
    for (const [id, module] of Object.entries(splitProtocolBundle(compiled.slug, protocol)))
      submission.setLibrary(id, module);
  };
  loadProtocol();
  frozenInstance = undefined;
  functionInstance = submission.instantiate();
  return [...submission.loadErrors];
}

/**
 * Creates another instance of the submission and the protocol. Instances share compiled code, but no mutable object.
 * The top-level code only repeats what it did the first time, so its steps, output and `todo`s are discarded.
 */
export function createInstance(): SubmissionExports {
  const steps = exercise.getStepCount();
  const failureCount = submission.failureCount;
  loadProtocol();
  const instance = submission.instantiateAgain();
  // Only a lack of memory or stack can cause a new failure, and surviving it would reveal what other nodes have done.
  if (submission.failureCount > failureCount) exit(1);
  uncountedSteps += exercise.getStepCount() - steps;
  exercise.clearReachedTodos();
  return instance;
}

/** Returns an instance that any number of nodes can share, because nothing in it can change, or else a new one. */
export function getFrozenInstance(): SubmissionExports {
  if (frozenInstance !== undefined) return frozenInstance ?? createInstance();
  const instance = createInstance();
  const { declarations } = submission;
  frozenInstance = null;
  if (!declarations) return instance;
  try {
    freezeTransitively([...declarations, protocol], () => {});
    frozenInstance = instance;
    return instance;
  } catch {
    return createInstance();
  }
}

/** Returns whether any instance has survived an exception since the last call. */
export function takeHasCaught(): boolean {
  return submission?.takeHasCaught() === true;
}

/** Reduces the step budget by what the test has already used, so that it runs out exactly as it does without a sandbox. */
export function spendBudget(steps: number): void {
  exercise.addSteps(steps);
  uncountedSteps += steps;
}

/** Returns the total number of steps of `createInstance` and `spendBudget`, which aren't reported to the worker. */
export function getUncountedSteps(): number {
  return uncountedSteps;
}

/** Returns the instance that serves calls of plain functions. */
export function getFunctionInstance(): SubmissionExports {
  functionInstance ??= createInstance();
  return functionInstance;
}

/** Leaves the functions' instance to an object that it has created. */
export function retireFunctionInstance(): void {
  functionInstance = undefined;
}
