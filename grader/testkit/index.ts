/**
 * What a suite is written with: claims that say in a sentence what should have been, campaigns that run a scenario on many seeds,
 * explorations of all states, every way in which a crash can fall into a handler, and the count of rounds that the work under test used.
 */

export { AssertionFailure, assertEqual, assertThat } from "./assert.ts";
export { type CrashPoint, crashPoints } from "./crash-points.ts";
export { type FuzzOptions, type FuzzResult, fuzz, runScenario } from "./fuzz.ts";
export { modelCheck } from "./model-check.ts";
export { countSteps } from "./step-count.ts";
