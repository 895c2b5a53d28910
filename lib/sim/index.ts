/**
 * A deterministic discrete-event simulator for distributed systems. It runs nodes on a simulated network,
 * with simulated disks and clocks, in virtual time. The same seed always produces the same run, so every
 * failure can be reproduced.
 *
 * A {@link Node} is an object with synchronous event handlers. A handler performs no I/O itself: its {@link
 * Context} records the messages, timers and disk writes that it requests, and the {@link Simulation} applies
 * these effects in order after the handler returns. A crash can occur between any two effects. Invariants are
 * checked after every event, and the first violation ends the run. To unit test a single node, use {@link
 * NodeHarness}.
 *
 * The simulator never injects faults on its own; `#lib/nemesis` decides which ones occur. Handlers take no
 * time by default. It does not model bandwidth, message corruption or Byzantine behavior.
 *
 * @example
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
 *
 * @module
 */
export { type Actor, createActor } from "./actor.ts";
export {
  callStack,
  type EffectSource,
  type SourceLine,
  suppliedFrameMark,
  watchBlocks,
} from "./call-stack.ts";
export { type Clock, drawMonotonicOrigin } from "./clock.ts";
export {
  type ComponentEvent,
  collectComponentEvents,
  isTracingComponents,
  traceComponent,
} from "./component-events.ts";
export { RecordingContext, watchClock } from "./context.ts";
export {
  type Disk,
  DiskImage,
  type DiskLog,
  DiskView,
  type DiskWrite,
  DurableDisk,
  splitAtCrash,
} from "./disk.ts";
export type {
  Adversary,
  Annotation,
  Effect,
  Failure,
  FaultReason,
  Invariant,
  MessageFate,
  Recorder,
  RowDetail,
  RowKind,
  SimEvent,
  Violation,
} from "./events.ts";
export { getViolationText, resolveViolation } from "./events.ts";
export { getCurrentRun, type HandlerFailure, type HandlerResult, runHandler } from "./handler.ts";
export {
  type HandlerObserver,
  isUnobserved,
  type ObservedEvent,
  type ObservedHarness,
  runUnobserved,
  setHandlerObserver,
} from "./handler-observer.ts";
export { type InspectedState, inspectState, listFields, listShownFields } from "./inspect-state.ts";
export {
  ActionTracker,
  applyEffects,
  jsonEquals,
  type NodeAction,
  toDurableActions,
} from "./invariants/node-actions.ts";
export {
  collectFacts,
  describeFact,
  type Fact,
  getPropertyAnomaly,
  type KnownFacts,
  PropertyMonitor,
  type SafetyProperty,
  toInvariants,
} from "./invariants/safety-property.ts";
export {
  describeShape,
  listInvariants,
  rejectMisplacedInvariants,
  resolveInvariant,
  validateProperty,
} from "./invariants/validate-invariants.ts";
export { canonical, copyAndFreeze, getTypeName, type Json, MisuseError, timerKey } from "./json.ts";
export type { ActorSnapshot, HeldEvent, ManualControl } from "./manual-control.ts";
export { app, type Context, type Node } from "./node.ts";
export { NodeHarness } from "./node-harness.ts";
export type {
  NodeHarnessOptions,
  ScheduledTimer,
  SentMessage,
  SurvivingWrites,
} from "./node-harness-types.ts";
export type { NodeId } from "./node-id.ts";
export {
  getRunningNode,
  installTraps,
  reportMisuse,
  takeMisuse,
  UnsimulatedError,
} from "./nondeterminism-traps.ts";
export type { AnyApplication, AnyNode, Application, PendingEvent, SimulationOptions } from "./options.ts";
export { hasUnreadableFields, privateFields } from "./private-state.ts";
export { type RandomRedraw, RedrawnStream } from "./redrawn-stream.ts";
export {
  type Anomaly,
  earlySendMark,
  formatAnomaly,
  type MessageCitation,
  type Rule,
  type RuleClass,
  simulatorAnomalies,
  violationOf,
} from "./rules.ts";
export { Simulation } from "./simulation.ts";
