import type { StateChange, TraceRow } from "#lib/trace";

/** The JSON-serializable input of the trace viewer: one failing run and its explanation. */
export interface ViewerData {
  /** The number and title of the part, such as "05.5 Live shard migration". */
  readonly part: string;
  /** The title of the test. */
  readonly test: string;
  /** The description of the violated invariant. A generated run has none. */
  readonly invariant?: string;
  /** The failure message, which says what went wrong. */
  readonly message: string;
  /** One description per injected fault, such as "the 3rd message from n1 to n2 is lost". */
  readonly faults: readonly string[];
  /** The replay string that reproduces the run with `npm run replay`. */
  readonly replay: string;
  /** The failure trace as printed in the terminal, one line per event. */
  readonly trace: readonly string[];
  /** The final state of the nodes, one line per node. */
  readonly finalStates: readonly string[];
  /** The lanes of the diagram, from left to right. */
  readonly lanes: readonly ViewerLane[];
  readonly rows: readonly TraceRow[];
  readonly states: readonly StateChange[];
  readonly operations: readonly OperationBar[];
}

/** One actor's column in the space-time diagram. */
export interface ViewerLane {
  /** The actor's name in trace rows, such as "n1", "n1's app" or "c1". */
  readonly name: string;
  readonly kind: "node" | "app" | "client";
}

/** A client operation, drawn as a bar from its invocation to its response. */
export interface OperationBar {
  readonly id: number;
  readonly process: string;
  /** The formatted request, such as "put k1 = 7". */
  readonly input: string;
  /** The formatted response, or an empty string if there is none. */
  readonly output: string;
  readonly outcome: "ok" | "fail" | "info" | "open";
  readonly invokedMs: number;
  readonly returnedMs: number | undefined;
  /** Whether the operation is part of the checker's witness for the failure. */
  readonly isWitness: boolean;
}

/** The viewer data that can be derived from a run alone. The grader adds the part and the test title. */
export type RunViewerData = Omit<ViewerData, "part" | "test">;
