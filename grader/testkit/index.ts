/**
 * The toolkit for writing a chapter's test suite: assertions whose messages are written for learners, fuzzing, model
 * checking, crash-point enumeration and step counting. See README.md for the design.
 *
 * @module
 */

export { AssertionFailure, assertEqual, assertThat } from "./assert.ts";
export { type CrashPoint, crashPoints } from "./crash-points.ts";
export { type FuzzOptions, type FuzzResult, fuzz, runScenario } from "./fuzz.ts";
export { modelCheck } from "./model-check.ts";
export { RestartableHarness } from "./restartable-harness.ts";
export { countSteps } from "./step-count.ts";
