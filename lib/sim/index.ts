/**
 * The simulator: nodes that handle events, on a network that can lose, delay and repeat messages, on machines
 * that can crash, in virtual time and from one seed. The same seed gives the same run.
 *
 * ```ts example
 * import { type Context, type Node, type NodeId, Simulation } from "#lib/sim";
 *
 * interface Ping { type: "Ping" }
 * interface Pong { type: "Pong" }
 *
 * class Server implements Node<Ping | Pong> {
 *   onMessage(ctx: Context<Ping | Pong>, from: NodeId, message: Ping | Pong): void {
 *     if (message.type === "Ping") ctx.send(from, { type: "Pong" });
 *   }
 * }
 * class Client implements Node<Ping | Pong> {
 *   onStart(ctx: Context<Ping | Pong>): void {
 *     ctx.send("n1", { type: "Ping" });
 *   }
 *   onMessage(ctx: Context<Ping | Pong>, from: NodeId, message: Ping | Pong): void {
 *     console.log(`${message.type} from ${from} at ${ctx.now} ms`);
 *   }
 * }
 * const sim = new Simulation({ seed: 1, nodes: { n1: () => new Server(), c1: () => new Client() } });
 * sim.runUntil(1000); // → Pong from n1 at 20 ms
 * ```
 */
export { createActor } from "./actor.ts";
export type { Clock } from "./clock.ts";
export { RecordingContext } from "./context.ts";
export { type Disk, DiskImage, type DiskLog, DiskView, type DiskWrite, DurableDisk } from "./disk.ts";
export type {
  Adversary,
  Effect,
  Failure,
  Invariant,
  MessageFate,
  Recorder,
  RowKind,
  SimEvent,
  Violation,
} from "./events.ts";
export { getCurrentRun, type HandlerFailure, type HandlerResult, runHandler } from "./handler.ts";
export { type InspectedState, inspectState, listFields, privateFields } from "./inspect-state.ts";
export { canonical, copyAndFreeze, type Json, MisuseError, timerKey } from "./json.ts";
export { app, type Context, type Node, type NodeId } from "./node.ts";
export { NodeHarness, type SurvivingWrites } from "./node-harness.ts";
export { installTraps, reportMisuse } from "./nondeterminism-traps.ts";
export type { AnyApplication, AnyNode, Application, PendingEvent, SimulationOptions } from "./options.ts";
export { Simulation } from "./simulation.ts";
