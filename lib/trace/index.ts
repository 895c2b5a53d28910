/**
 * Records a simulated run and formats it as text, in order and with real values.
 *
 * A {@link Trace} is a recorder for the simulator. It stores one row per event or effect, each linked to the row that
 * caused it. {@link formatTrace} prints the whole run. {@link buildFailureTrace} explains a failing run: it describes
 * the injected faults and picks the few lines that led to the violation, by following the happened-before relation
 * (Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System", 1978) back from its witnesses. It
 * adds the events that wrote, restored or removed the state behind the wrong answer, the nodes' configuration, and
 * what each event changed in memory. In a cluster, it also adds the handlers that are likeliest to hold the bug, which
 * `key-events/likely-causes.ts` finds.
 *
 * {@link recordRun} and {@link buildRecording} return a run as a {@link Recording}, the plain JSON that drawings are
 * made from. For a debugger, {@link getNodeHistory} follows one node's fields through it, and {@link findOpeningEvent}
 * says where to start looking for the cause of its failure.
 *
 * This module doesn't check invariants (`lib/check`), shrink runs (`lib/nemesis`) or draw them (`grader/drawing`).
 *
 * ```ts example
 * import { type Context, type Node, type NodeId, Simulation } from "#lib/sim";
 * import { formatTrace, Trace } from "#lib/trace";
 *
 * type Message = { type: "Put"; key: string; value: number } | { type: "PutReply"; key: string };
 * class Store implements Node<Message> {
 *   onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
 *     if (message.type !== "Put") return;
 *     ctx.disk.set(message.key, message.value);
 *     ctx.disk.sync();
 *     ctx.send(from, { type: "PutReply", key: message.key });
 *   }
 * }
 * const trace = new Trace();
 * const put: Message = { type: "Put", key: "x", value: 7 };
 * const sim = new Simulation({
 *   seed: 1,
 *   recorder: trace,
 *   nodes: { n1: () => new Store() },
 *   applications: { c1: { onStart: (ctx) => ctx.send("n1", put), onMessage: () => {} } },
 * });
 * sim.runUntil(1000);
 * for (const line of formatTrace(trace)) console.log(line);
 * // →   1     10 ms  c1 → n1  Put key = x, value = 7  n1 writes x = 7, syncs
 * // →   2     20 ms  n1 → c1  PutReply key = x
 * ```
 *
 * @module
 */

// Learners' solutions may import it from here.
export { pluralize } from "#lib/text";
export { formatComponentEvent, isRelayed } from "./component-text.ts";
export { describeUnsyncedWrites } from "./crash-text.ts";
export type { FailureTrace } from "./failure-trace.ts";
export { buildFailureTrace, type FailureTraceOptions } from "./failure-trace.ts";
export {
  type FormatTraceOptions,
  formatTrace,
  formatTraceLines,
  type TraceColumns,
  type TraceLine,
} from "./format-trace.ts";
export {
  explainDifference,
  formatComparison,
  formatMessage,
  formatPair,
  formatRule,
  formatValue,
  formatViolation,
} from "./format-value.ts";
export { describeTimers, nameWrite, violationMark } from "./layout.ts";
export { formatEffect, formatSource, listLineRows } from "./lines.ts";
export { formatFieldChanges, formatFieldDiscrepancies } from "./memory-changes.ts";
export { formatAccount, toFailureTrace } from "./narrator.ts";
export { describeHandler, type HandlerAction } from "./recording/describe-handler.ts";
export { areEqual, type FieldDifference, listDifferences, readOwn } from "./recording/differences.ts";
export type { InterruptedHandler } from "./recording/effect-sources.ts";
export {
  BlockLog,
  type CodeBlock,
  type ExecutedCode,
  listColumns,
  quoteExecutedCode,
  type SourceRange,
} from "./recording/executed-code.ts";
export { findHandler, findOpeningEvent, findOrigin } from "./recording/find-handler.ts";
export { applyChanges, type JsonChange } from "./recording/json-changes.ts";
export {
  type FieldValues,
  getNodeHistory,
  type NodeHistory,
  type RecordedTransition,
} from "./recording/node-history.ts";
export {
  buildRecording,
  type RecordingOptions,
  type RecordRunOptions,
  recordRun,
} from "./recording/record.ts";
export { listRecordedLines } from "./recording/recorded-lines.ts";
export type {
  DiskContents,
  RecordedActor,
  RecordedEvent,
  RecordedFault,
  RecordedOperation,
  Recording,
} from "./recording/recording.ts";
export { ReplayedDisk } from "./recording/replayed-disk.ts";
export { filterRecording, isEffect, trimRecording } from "./recording/trim-recording.ts";
export { type InspectedFields, inspectFields } from "./state-fields.ts";
export type { StateChange } from "./states.ts";
export type { RunAccount, RunNarrator } from "./trace.ts";
export { hasHandler, Trace, type TraceRow, traceAs } from "./trace.ts";
export { containsWord } from "./truncate.ts";
export { findCitedSend } from "./witnesses.ts";
