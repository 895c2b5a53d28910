/**
 * The messages of chapter 01, the histories to judge, and the interface your code must implement.
 * The sections follow the parts, so you need only the first one to get started.
 */
import type { Node, NodeId } from "#lib/sim";

// ---- 01.1 The counter service --------------------------------------------------------------------

/** Client → server: add `amount` to a counter. Counters start at 0 and never go negative. */
export interface Add {
  readonly type: "Add";
  /** Identifies the request among those of its client. A retry has the same ID. */
  readonly requestId: number;
  /** The lowest ID that the client is still waiting on, possibly this one (01.2 and 01.4). */
  readonly firstIncomplete: number;
  /** The counter's name, which can be any string. */
  readonly counter: string;
  /** An integer, which may be negative. */
  readonly amount: number;
}

/** Client → server: return a counter's value. The fields are as in `Add`. */
export interface Read {
  readonly type: "Read";
  readonly requestId: number;
  readonly firstIncomplete: number;
  readonly counter: string;
}

export type ServerRequest = Add | Read;

/** Server → client: the request succeeded, and left the counter at `value`. */
export interface Ok {
  readonly type: "Ok";
  readonly requestId: number;
  readonly value: number;
}

/** Server → client: the `Add` would have made the counter negative, so it was not applied. */
export interface Rejected {
  readonly type: "Rejected";
  readonly requestId: number;
}

export type Reply = Ok | Rejected;

/** The messages that a server receives and sends. */
export type ServerMessage = ServerRequest | Reply;

// ---- 01.2 The client -----------------------------------------------------------------------------

/** An operation is a request without the fields that the client fills in. */
export type Operation =
  | Omit<Add, "requestId" | "firstIncomplete">
  | Omit<Read, "requestId" | "firstIncomplete">;

/** Application → its client: perform an operation, and report the outcome within `timeoutMs`. */
export interface Call {
  readonly type: "Call";
  /** Chosen by the application, and echoed in `Done`. */
  readonly callId: string;
  readonly operation: Operation;
  readonly timeoutMs: number;
}

/**
 * The caller's knowledge of how an operation ended.
 *
 * - `"ok"`: it took effect.
 * - `"fail"`: it did not take effect, and never will.
 * - `"unknown"`: it may have taken effect, may do so later, or may never do so.
 */
export type Outcome = "ok" | "fail" | "unknown";

/** Client → its application: the call has finished. */
export interface Done {
  readonly type: "Done";
  readonly callId: string;
  readonly outcome: Outcome;
  /** The counter's value if the outcome is `"ok"`, and null otherwise. */
  readonly value: number | null;
}

/** The messages that a client exchanges with its application and with the server. */
export type ClientMessage = Call | Done | ServerRequest | Reply;

export interface ClientConfig {
  readonly server: NodeId;
  /** The scale of the first backoff delay. See `Client` for the formula. */
  readonly baseMs: number;
  /** The maximum delay between two attempts at the same request. */
  readonly capMs: number;
}

// ---- 01.3 Histories ------------------------------------------------------------------------------

/** An operation on a counter, as its client saw it. Times come from an ideal global clock. */
export interface RecordedOperation {
  /** A label, such as "a", that is unique within the history. */
  readonly name: string;
  readonly client: NodeId;
  /** An add returns the counter's new value, and a read returns its current value. */
  readonly op: "add" | "read";
  /** The amount to add, or 0 for a read. */
  readonly amount: number;
  /** When the client invoked the operation. */
  readonly invokedMs: number;
  /** When the reply arrived, or null if none did and the outcome is unknown. */
  readonly returnedMs: number | null;
  /** The value that the operation returned, or null if the outcome is unknown. */
  readonly result: number | null;
}

/** Every operation on one counter, which starts at 0. */
export type CounterHistory = readonly RecordedOperation[];

export type HistoryName = keyof typeof histories;

/** Whether a history is linearizable, with the evidence. */
export type Verdict =
  | {
      readonly linearizable: true;
      /** A linearization: the names of the operations, in the order in which they took effect. */
      readonly order: readonly string[];
    }
  | {
      readonly linearizable: false;
      /** A completed operation whose result could be changed to make the history linearizable. */
      readonly culprit: string;
    };

function add(
  name: string,
  client: NodeId,
  amount: number,
  invokedMs: number,
  returnedMs: number | null,
  result: number | null,
): RecordedOperation {
  return { name, client, op: "add", amount, invokedMs, returnedMs, result };
}

function read(
  name: string,
  client: NodeId,
  invokedMs: number,
  returnedMs: number,
  result: number,
): RecordedOperation {
  return { name, client, op: "read", amount: 0, invokedMs, returnedMs, result };
}

/** The histories to judge. They are easier to read in the chapter, which draws them. */
export const histories = {
  simple: [add("a", "c1", 1, 0, 10, 1), read("b", "c2", 20, 30, 1)],
  stale: [add("a", "c1", 1, 0, 10, 1), read("b", "c2", 20, 30, 0)],
  overlap: [add("a", "c1", 1, 0, 30, 1), read("b", "c2", 10, 20, 0)],
  oneThenZero: [add("a", "c1", 1, 0, 50, 1), read("b", "c2", 5, 15, 1), read("c", "c3", 20, 30, 0)],
  slowAdd: [add("a", "c1", 1, 0, 40, 2), add("b", "c2", 1, 10, 20, 1), read("c", "c3", 25, 35, 1)],
  twoAdds: [add("a", "c1", 1, 0, 20, 1), add("b", "c2", 1, 10, 30, 1)],
  zeroThenFive: [add("a", "c1", 5, 0, null, null), read("b", "c2", 40, 50, 0), read("c", "c2", 60, 70, 5)],
  noFive: [add("a", "c1", 5, 0, null, null), add("b", "c2", 2, 20, 30, 2), read("c", "c3", 60, 70, 2)],
  fiveThenZero: [add("a", "c1", 5, 0, null, null), read("b", "c2", 20, 30, 5), read("c", "c3", 40, 50, 0)],
  fiveThenTen: [add("a", "c1", 5, 0, null, null), read("b", "c2", 20, 30, 5), read("c", "c3", 40, 50, 10)],
  mixed: [
    add("a", "c1", 1, 0, 40, 3),
    add("b", "c2", 2, 10, 60, 2),
    read("c", "c3", 20, 30, 2),
    read("d", "c4", 45, 55, 3),
    add("e", "c5", 4, 5, null, null),
  ],
} satisfies { readonly [name: string]: CounterHistory };

// ---- 01.5 The proxy ------------------------------------------------------------------------------

/** Client → proxy, and proxy → backend: add `amount` to a counter. */
export interface Request {
  readonly type: "Request";
  /** The client that originated the request. Forwarding doesn't change it. */
  readonly client: NodeId;
  /** Identifies the request among those of its client. A retry has the same ID. */
  readonly requestId: number;
  readonly counter: string;
  readonly amount: number;
  /** How long the sender will wait for a response. The receiver counts from this message's arrival. */
  readonly timeoutMs: number;
}

/** Backend → proxy, and proxy → client: the outcome of a request. */
export interface Response {
  readonly type: "Response";
  readonly client: NodeId;
  readonly requestId: number;
  /** The backend reports `"ok"` or `"fail"`. Only the proxy reports `"unknown"`. */
  readonly outcome: Outcome;
  /** The counter's value if the outcome is `"ok"`, and null otherwise. */
  readonly value: number | null;
}

export type ProxyMessage = Request | Response;

export interface ProxyConfig {
  readonly backend: NodeId;
  /** The part of each timeout that the proxy reserves for the trips from and to the client. */
  readonly marginMs: number;
}

// ---- Your code -----------------------------------------------------------------------------------

/** The exports that the grader expects from your files. */
export interface Exercise {
  /** 01.1, server.ts */
  Server: new () => Node<ServerMessage>;
  /** 01.2, client.ts */
  Client: new (
    config: ClientConfig,
  ) => Node<ClientMessage, never>;
  /** 01.3, histories.ts */
  isLinearization(history: CounterHistory, order: readonly string[]): boolean;
  /** 01.3, histories.ts */
  judgeHistory(name: HistoryName): Verdict;
  /** 01.4, idempotent-server.ts */
  IdempotentServer: new () => Node<ServerMessage>;
  /** 01.5, proxy.ts */
  DeadlineProxy: new (
    config: ProxyConfig,
  ) => Node<ProxyMessage, never>;
}

/*
 * What the grader also accepts. You don't need to read this: the stubs describe
 * one correct behavior, and these are the others.
 *
 * 01.2  IDs may have gaps. Other backoff formulas pass if:
 *       - delays lie between 1 ms and `capMs`, and the first is at most
 *         3 × `baseMs`;
 *       - their mean grows by a factor of 1.5 per attempt until it nears
 *         `capMs`, and then stays at or above `capMs` / 4;
 *       - among 40 clients, each of the first three takes 6 distinct values,
 *         the longest 10% above the shortest.
 * 01.4  A duplicate `Read` may get the original reply, and a stale one none.
 *       `Read`s and duplicates may raise the mark. The disk may take 20 further
 *       `Add`s to shrink.
 * 01.5  The budget may be timed from the first attempt, so a retry with no
 *       budget may be ignored while its request is pending.
 */
