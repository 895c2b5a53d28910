/**
 * Tests a protocol of your own, with one import. `chapters/testing.md` is the guide.
 *
 * A {@link ClusterSpec} describes the nodes, a workload, what must hold, and the faults to tolerate. {@link fuzzCluster} runs it
 * under random faults and shrinks a failure, {@link driveCluster} lets you play one run by hand, and {@link exploreCluster}
 * model-checks it. They put together `#lib/nemesis`, `#lib/harness`, `#lib/explore` and `#lib/check`, which grade the chapters.
 *
 * A test that can't fail is worse than none. All three are therefore synchronous, so that there is no `await` to forget, and
 * they reject what they don't understand. The two searches also throw if they have exercised too little to mean anything,
 * and print what a pass covered. Handlers are synchronous too, unless their node comes from `loadNodes`, which needs Node and so
 * lives in `grader/testing`.
 *
 * Clients run on the nodes' own machines and never retry. To put the network between a client and a server, write the client as
 * a node. Histories are checked only for linearizability; the checkers for weaker models are in `#lib/check`.
 *
 * ```ts example
 * import { type AppMessage, app, type Context, type CounterInput, counter, defineCluster, driveCluster } from "#lib/testing";
 *
 * type Message = AppMessage<CounterInput, number>;
 * class Counter {
 *   onMessage(ctx: Context<Message>, from: string, message: Message): void {
 *     if (message.type !== "Request") return;
 *     const total = ctx.disk.get<number>("total") ?? 0;
 *     if (message.input.type === "add") ctx.disk.set("total", total + message.input.amount);
 *     ctx.disk.sync();
 *     ctx.send(app, { type: "Reply", id: message.id, output: total });
 *   }
 * }
 * const description = defineCluster({
 *   nodes: { n1: () => new Counter() },
 *   workload: ({ random }) => random.pick<CounterInput>([{ type: "read" }, { type: "add", amount: 1 }]),
 *   model: counter,
 * });
 * const cluster = driveCluster(description);
 * cluster.invoke("n1", { type: "add", amount: 2 });
 * console.log(cluster.invoke("n1", { type: "read" }).output); // → 2
 * ```
 *
 * @module
 */

// These are for the course's own tools and suites, and aren't in the package.
export { asyncNodeMark } from "./async-work.ts";
export { guardModel } from "./guard-model.ts";
export * from "./public.ts";
export { type SpecAnomalies, toScenario } from "./to-scenario.ts";
