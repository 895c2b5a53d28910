/* The checks that the three ways of running a description share. */

import { agreement, historyInvariant, type LinearizableOptions, linearizable, never } from "#lib/check";
import type { History, OperationOutcome } from "#lib/history";
import {
  type Anomaly,
  describeShape,
  type Invariant,
  inspectState,
  MisuseError,
  type NodeId,
  type SafetyProperty,
  type Simulation,
  simulatorAnomalies,
  toInvariants,
  violationOf,
} from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { UntypedModel } from "./guard-model.ts";
import type { ResolvedSpec } from "./resolve-spec.ts";
import type { ClusterSnapshot, SnapshotProperty } from "./spec.ts";
import { rejectValue } from "./validation.ts";

/** The time that a cluster has to settle once the faults and the workload have ended, in ms. */
export const settleMs = 30_000;

/** The anomaly of a history that contradicts the model. */
export const notLinearizable: Anomaly = violationOf("the operations must be linearizable");

/** The anomaly of a liveness condition that never becomes true. */
export const notLive: Anomaly = {
  name: "No progress",
  rule: {
    id: "eventually",
    class: "progress",
    statement: "the liveness condition must become true once the faults end",
  },
  subjects: [],
};

/** A simulation, or a state of the model checker. */
type SnapshotSource = Simulation | Pick<ClusterSnapshot, "node" | "disk">;

function takeSnapshot(ids: readonly NodeId[], source: SnapshotSource): ClusterSnapshot {
  const nodes = ids.flatMap((id) => source.node(id) ?? []);
  const node = (id: NodeId) => source.node(id);
  const disk = (id: NodeId) => source.disk(id);
  if (!("now" in source)) return Object.assign(Object.create(withoutTime), { nodes, node, disk });
  const { now } = source;
  const clock = (id: NodeId) => ({
    now: source.clock(id).read(now),
    monotonicNow: source.clock(id).readMonotonic(now),
  });
  return { nodes, node, disk, now, clock };
}

const withoutTime = {
  get now(): never {
    return rejectTime();
  },
  clock: rejectTime,
};

function rejectTime(): never {
  throw new MisuseError(
    "An invariant reads now or clock, but the model checker has no time. Leave that invariant to fuzzCluster.",
  );
}

function evaluate(property: SnapshotProperty, snapshot: ClusterSnapshot): boolean | string {
  try {
    return property.holds(snapshot);
  } catch (error) {
    // A failed `expect` is a violation, and deserves a trace. Any other error is a bug in the check.
    if (error instanceof Error && error.name === "AssertionError") return error.message;
    throw error;
  }
}

/** Returns a message if a condition is false in the current state, and otherwise undefined. */
export function checkSnapshot(
  property: SnapshotProperty,
  ids: readonly NodeId[],
  source: SnapshotSource,
): string | undefined {
  const result = evaluate(property, takeSnapshot(ids, source));
  if (result === true) return undefined;
  if (result === false) return `The condition "${property.name}" is false.`;
  if (typeof result === "string") return result;
  return rejectValue(
    result,
    `the result of "${property.name}"`,
    "true if it holds, and otherwise false or a message",
  );
}

/**
 * Returns a message if there is a liveness condition and it is false, and otherwise undefined.
 *
 * @param isLastChance Whether the run ends here. If it is being traced, the nodes' states then explain a bare `false`.
 */
export function checkLiveness(
  { ids, eventually }: ResolvedSpec,
  sim: Simulation,
  isLastChance = false,
): string | undefined {
  if (!eventually) return undefined;
  const holds = (snapshot: ClusterSnapshot) => {
    const result = eventually(snapshot);
    if (result !== false || !isLastChance || !sim.recorder) return result;
    const states = ids.map((id) => `  ${id}: ${formatState(sim.node(id))}`);
    return ['The condition "eventually" is false. The nodes ended in these states:', ...states].join("\n");
  };
  return checkSnapshot({ name: "eventually", holds }, ids, sim);
}

function formatState(node: object | undefined): string {
  return node ? formatValue(inspectState(node).fields, 200) : "down";
}

/** Interprets a message to an application. Returns undefined if it is neither a `Reply` nor a `Refusal`. */
export function parseAnswer(
  message: unknown,
): { id: number; outcome: OperationOutcome; output: unknown } | undefined {
  const { type, id, output } = Object(message);
  if (type !== "Reply" && type !== "Refusal") return undefined;
  return { id, outcome: type === "Reply" ? "ok" : "fail", output };
}

const wellFormedAnswers = never(simulatorAnomalies.misuse, (action) => {
  if (action.kind !== "notify" || !parseAnswer(action.message)) return undefined;
  const { type, id, output: _, ...rest } = Object(action.message);
  if (Number.isInteger(id) && Object.keys(rest).length === 0) return undefined;
  return (
    `${action.node} sent its application a ${type} with the fields ${describeShape(action.message)}. ` +
    "Copy id from the request, and put any result in output."
  );
});

/** A history holds only the first answer to a request, so the model can't object to a later one. */
const consistentAnswers = agreement("all answers to one request must be the same", (action) => {
  const answer = action.kind === "notify" ? parseAnswer(action.message) : undefined;
  if (!answer) return undefined;
  const { id, outcome, output } = answer;
  if (outcome === "fail") return { key: id, value: "refused", text: `${action.node} refused request ${id}` };
  if (output === undefined)
    return { key: id, value: "done", text: `${action.node} replied to request ${id}` };
  return {
    key: id,
    value: [output],
    text: () => `${action.node} replied ${formatValue(output)} to request ${id}`,
  };
});

/** Lists the description's invariants over actions, along with ours for the nodes' answers. */
export function listActionProperties({
  workload,
  actionProperties,
}: ResolvedSpec): readonly SafetyProperty[] {
  return workload ? [wellFormedAnswers, ...actionProperties, consistentAnswers] : actionProperties;
}

/** Creates the description's invariants for one simulated run. */
export function createInvariants(spec: ResolvedSpec): Invariant[] {
  const overStates = spec.snapshotProperties.map(
    (property): Invariant => ({
      anomaly: violationOf(property.name),
      onEvent: ({ inApp }, sim) => (inApp ? undefined : checkSnapshot(property, spec.ids, sim)),
    }),
  );
  const scope = spec.actionProperties.length > 0 ? "all" : "messages";
  return [...toInvariants(listActionProperties(spec), scope), ...overStates];
}

/**
 * Creates the invariant that checks a history against the model at the end of a run.
 *
 * @param options Can limit the checker's steps.
 */
export function createModelInvariant(
  model: UntypedModel,
  history: History<unknown, unknown>,
  anomaly = notLinearizable,
  options: LinearizableOptions = {},
): Invariant {
  return historyInvariant(anomaly, () => linearizable(history.operations, model, options));
}
