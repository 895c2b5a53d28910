/**
 * The nemesis causes faults, and a scenario says what runs and which faults may happen. Every decision of the
 * nemesis is a keyed choice with a calm default. So a run is given by a seed, or by the seed and the few decisions that were
 * not calm, its deviations. `shrink` finds the few deviations that a failure needs.
 *
 * ```ts example
 * import { replayString, run, scenario } from "#lib/nemesis";
 * import type { AnyNode } from "#lib/sim";
 *
 * let arrived = 0;
 * const counting = scenario<{ Counter: new () => AnyNode }>({
 *   name: "00/count",
 *   faults: ["loss"],
 *   faultsMs: 1000,
 *   healMs: 1000,
 *   build: () => ({
 *     nodes: { n1: (work) => new work.Counter() },
 *     applications: { c1: {
 *       onStart: (ctx) => { for (let i = 0; i < 1000; i++) ctx.send("n1", i); },
 *       onMessage: () => {},
 *     } },
 *     completed: () => arrived,
 *   }),
 * });
 * class Counter { onMessage() { arrived++; } }
 * const calm = run(counting, { Counter }, { seed: 4, deviations: [] });
 * console.log(arrived, replayString(calm)); // → 1000 00/count:4:calm
 * ```
 */
export { FaultDecisions, type InjectedFault, isSkip } from "./decisions.ts";
export { Nemesis, windowMs } from "./nemesis.ts";
export { formatReplay, parseReplay, type ReplaySpec } from "./replay.ts";
export { type ImplementationSource, type RunOptions, type RunResult, run } from "./run.ts";
export { type Cluster, type Scenario, type ScenarioContext, scenario } from "./scenario.ts";
export { type ShrinkOptions, type ShrinkResult, shrink } from "./shrink.ts";
export { type FaultKind, faultKinds } from "./swarm.ts";
