import type { Operation } from "#lib/history";
import type { RunResult } from "#lib/nemesis";
import type { Failure, NodeId } from "#lib/sim";
import { type FailureTrace, formatMessage, formatValue, type Trace, type TraceRow } from "#lib/trace";
import type { OperationBar, RunViewerData, ViewerLane } from "./data.ts";

/** The recorded artifacts of a failing run. */
export interface ViewerRunInput {
  /** The full trace. Record it with `states: true` to let the viewer show node state. */
  readonly trace: Trace;
  readonly result: Pick<RunResult, "nodes" | "history">;
  readonly failure: Pick<Failure, "message"> & Partial<Failure>;
  readonly failureTrace: FailureTrace;
  /** The replay string that reproduces the run. */
  readonly replay: string;
}

/** Converts a failing run into the data that the trace viewer displays. */
export function buildViewerData({
  trace,
  result,
  failure,
  failureTrace,
  replay,
}: ViewerRunInput): RunViewerData {
  const rows = [...trace.rows()];
  const witness = new Set(failure.operations);
  return {
    ...(failure.invariant === undefined ? {} : { invariant: failure.invariant }),
    message: failure.message,
    faults: failureTrace.faults,
    replay,
    trace: failureTrace.lines,
    finalStates: failureTrace.finalStates,
    lanes: listLanes(rows, result.nodes),
    rows,
    states: trace.states,
    operations: (result.history?.operations ?? []).map((operation) => toOperationBar(operation, witness)),
  };
}

/** Orders the lanes so that requests travel left to right: clients first, then each node preceded by its app. */
function listLanes(rows: readonly TraceRow[], nodes: readonly NodeId[]): ViewerLane[] {
  const names = new Set(nodes);
  for (const { actor, peer } of rows) for (const name of [actor, peer]) if (name) names.add(name);
  const apps = [...names].filter((name) => name.endsWith(appSuffix));
  const clients = [...names].filter((name) => !nodes.includes(name) && !apps.includes(name));
  return [
    ...clients.map((name): ViewerLane => ({ name, kind: "client" })),
    ...nodes.flatMap((name): ViewerLane[] => {
      const app = name + appSuffix;
      const node: ViewerLane = { name, kind: "node" };
      return names.has(app) ? [{ name: app, kind: "app" }, node] : [node];
    }),
  ];
}

const appSuffix = "'s app";

function toOperationBar(operation: Operation<unknown, unknown>, witness: ReadonlySet<number>): OperationBar {
  const { id, process, input, output, outcome, invokedMs, returnedMs } = operation;
  return {
    id,
    process,
    input: formatInput(input),
    output: output === undefined || output === null ? "" : formatValue(output),
    outcome,
    invokedMs,
    returnedMs,
    isWitness: witness.has(id),
  };
}

/** Formats a key-value request as "put k1 = 7", and any other request like a message, minus its envelope. */
function formatInput(input: unknown): string {
  const { op, key, value, operation, ...rest } = (input ?? {}) as { readonly [field: string]: unknown };
  if (typeof operation === "object" && operation !== null) return formatMessage(operation);
  if (typeof op !== "string" || typeof key !== "string" || Object.keys(rest).length > 0) {
    return formatMessage(input);
  }
  return value === undefined || value === null ? `${op} ${key}` : `${op} ${key} = ${formatValue(value)}`;
}
