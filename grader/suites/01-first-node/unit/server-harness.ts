import type { Effect, Node, NodeId, SentMessage } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type { Add, ServerMessage } from "#protocol/01-first-node";
import {
  AssertionFailure,
  crashPoints,
  createMany,
  RestartableHarness,
  vary,
} from "../../../testkit/index.ts";

/** Enough clients to expose a server that caps how many it remembers. */
export const manyClients = createMany((i) => `guest-${i + 1}`);

/** Runs one server, with the test playing all its clients. Its methods return replies as strings, such as "Ok 7". */
export class ServerHarness extends RestartableHarness<ServerMessage> {
  /** The counter that the examples use. */
  readonly seats = vary("seats");
  /** The effects since the last reset, and the number of them after which the server stops having any. */
  readonly effectLog: { effects: Effect[]; limit: number };
  #readCount = 0;

  constructor(createServer: () => Node<ServerMessage>) {
    const log = { effects: [] as Effect[], limit: Number.POSITIVE_INFINITY };
    const decideCrash = (effects: readonly Effect[]) => {
      const remaining = Math.max(0, log.limit - log.effects.length);
      log.effects.push(...effects);
      return Math.min(remaining, effects.length);
    };
    super(createServer, { self: "s1", peers: ["c1", "c11", "c2", "reader", ...manyClients], decideCrash });
    this.effectLog = log;
  }

  add(
    from: NodeId,
    requestId: number,
    amount: number,
    firstIncomplete = requestId,
    counter = this.seats,
  ): string {
    const add: Add = { type: "Add", requestId, firstIncomplete, counter, amount };
    return formatReplies(this.receiveAndSettle(from, add), from, requestId);
  }

  /** Reads through a separate client, so that the other clients' request IDs are unaffected. */
  read(counter = this.seats): string {
    const requestId = ++this.#readCount;
    const sent = this.receiveAndSettle("reader", {
      type: "Read",
      requestId,
      firstIncomplete: requestId,
      counter,
    });
    return formatReplies(sent, "reader", requestId);
  }
}

/** Yields a restarted server for every way of crashing during `request`, which may span a handler and a batch timer. */
export function* crashEverywhere(create: () => ServerHarness, request: (harness: ServerHarness) => string) {
  const runUpTo = (limit: number) => {
    const harness = create();
    // This leaves no earlier writes unsynced, so the crash points describe all that can be lost.
    harness.crashAndRestart("all");
    Object.assign(harness.effectLog, { effects: [], limit });
    const reply = request(harness);
    harness.effectLog.limit = Number.POSITIVE_INFINITY;
    return { harness, reply };
  };
  for (const { count, kept, text } of crashPoints(
    "s1",
    runUpTo(Number.POSITIVE_INFINITY).harness.effectLog.effects,
  )) {
    const { harness, reply } = runUpTo(count);
    harness.crashAndRestart(kept);
    yield { harness, reply, crash: text };
  }
}

/** Formats the replies to a request, with their recipients and IDs only where those are wrong. */
function formatReplies(
  sent: readonly SentMessage<ServerMessage>[],
  client: NodeId,
  requestId: number,
): string {
  const replies = sent.map(({ to, message }) => {
    if (to !== client || message?.requestId !== requestId)
      return `${formatMessage(message)} sent to ${to} (the request was ${client}'s request ${requestId})`;
    return message.type === "Ok" ? `Ok ${JSON.stringify(message.value)}` : message.type;
  });
  return replies.join(" and ") || "no reply";
}

/**
 * Checks a reply from a `ServerHarness`. `situation` says what happened, in full sentences. The invariant is cited only
 * for a well-formed reply with the wrong contents, because silence breaks no safety rule.
 */
export function assertReply(actual: string, expected: string, situation: string, invariant?: number): void {
  if (actual === expected) return;
  const citation = invariant && /^(Ok \S+|Rejected)$/.test(actual) ? ` (invariant ${invariant})` : "";
  throw new AssertionFailure(`${situation} Expected ${expected}, got ${actual}${citation}`);
}
