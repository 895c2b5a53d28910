/*
 * The worker modules that suites and tasks may import.
 *
 * These modules hold the worker's state, so a bundle must use the worker's instance of them instead of including a
 * copy. The bundler reads this list, redirects imports of these files to the worker, and rejects an import of any
 * other file in this folder.
 */
export * from "./batch-calls.ts";
export * from "./chapter-modules.ts";
export * from "./console.ts";
export * from "./explain-error.ts";
export * from "./generated-tests.ts";
export * from "./liveness/progress.ts";
export * from "./metering/cost-meter.ts";
export * from "./metering/probe-counters.ts";
export * from "./module-instances.ts";
export * from "./module-loader.ts";
export * from "./settings.ts";
export * from "./test-notes.ts";
export * from "./test-outcome.ts";
export * from "./tradeoff-plot.ts";
