/*
 * The worker modules that suites and tasks may import.
 *
 * These modules hold the worker's state, so a bundle must use the worker's instance of them instead of including a
 * copy. The bundler reads this list, redirects imports of these files to the worker, and rejects an import of any
 * other file in this folder or in the testkit's context/.
 */
export * from "#engine/testkit/context/batch-calls.ts";
export * from "#engine/testkit/context/call-account.ts";
export * from "#engine/testkit/context/cost-meter.ts";
export * from "#engine/testkit/context/deferred-failures.ts";
export * from "#engine/testkit/context/error-kinds.ts";
export * from "#engine/testkit/context/generated-tests.ts";
export * from "#engine/testkit/context/kept-values.ts";
export * from "#engine/testkit/context/module-instances.ts";
export * from "#engine/testkit/context/plain-vitest.ts";
export * from "#engine/testkit/context/probe-counters.ts";
export * from "#engine/testkit/context/progress.ts";
export * from "#engine/testkit/context/settings.ts";
export * from "#engine/testkit/context/test-notes.ts";
export * from "#engine/testkit/context/tradeoff-plot.ts";
export * from "./chapter-modules.ts";
export * from "./console.ts";
export * from "./explain-error.ts";
export * from "./liveness/progress.ts";
export * from "./module-loader.ts";
export * from "./sharing.ts";
export * from "./test-outcome.ts";
