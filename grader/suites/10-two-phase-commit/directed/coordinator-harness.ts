import { assertEqual, assertThat, vary } from "#engine/testkit/index.ts";
import { Stream } from "#lib/random";
import { app, type NodeId, type SentMessage } from "#lib/sim";
import { traceAs } from "#lib/trace";
import type { CoordinatorMessage, Exercise, TransactionId } from "#protocol/10-two-phase-commit";
import { anomalies } from "../rules.ts";
import { SyncCountingHarness } from "./sync-counting-harness.ts";

export const timeouts = { retryMs: 200, voteTimeoutMs: 500 };
export const peers = ["p1", "p2", "p3"];

/** Runs a coordinator alone, for the tests of its IDs and its costs. */
export class CoordinatorHarness extends SyncCountingHarness<CoordinatorMessage> {
  constructor({ Coordinator }: Exercise, self = "c") {
    super(() => withRepeatingRandom(new Coordinator(timeouts)), self, peers);
  }

  /** Submits a transaction, and returns the ID that the coordinator gave it. */
  submit(participants = peers, requestId = vary("r1")): TransactionId {
    const work = Object.fromEntries(participants.map((peer) => [peer, vary("work")]));
    const sent = this.receiveAndSettle(app, { type: "Submit", requestId, work });
    const prepare = sent.map(({ message }) => message).findLast((message) => message.type === "Prepare");
    assertThat(
      prepare !== undefined,
      anomalies.missingPrepare,
      `${this.node.self} received a Submit. Expected a Prepare, got none`,
    );
    return prepare.id;
  }

  vote(id: TransactionId, from: NodeId, yes: boolean): SentMessage<CoordinatorMessage>[] {
    return this.receiveAndSettle(from, { type: "Vote", id, yes, result: yes ? vary("result") : null });
  }

  /** Submits a transaction and has every participant vote yes. Fails unless they are all told to commit. */
  commit(requestId?: string): TransactionId {
    const id = this.submit(peers, requestId);
    const sent = peers.flatMap((peer) => this.vote(id, peer, true));
    assertEqual(
      listRecipients(sent, "Commit"),
      peers,
      anomalies.missingDecision.of(id),
      `everyone voted yes on ${id}. The recipients of Commit`,
    );
    return id;
  }

  /** Submits a transaction on which nobody votes, and waits for the timeout. */
  timeOut(): void {
    const id = this.submit();
    const sent = this.node.advance(timeouts.voteTimeoutMs + 2 * timeouts.retryMs);
    assertEqual(
      listRecipients(sent, "Commit"),
      [],
      anomalies.prematureCommit.of(id),
      `nobody voted on ${id}. The recipients of Commit`,
    );
  }

  ackAll(id: TransactionId): void {
    for (const peer of peers) this.receiveAndSettle(peer, { type: "Ack", id });
  }

  /** Submits a transaction on which p1 votes yes and p3 votes no, and returns the recipients of Abort. */
  abort(): NodeId[] {
    const id = this.submit();
    return listRecipients([...this.vote(id, "p1", true), ...this.vote(id, "p3", false)], "Abort");
  }
}

function listRecipients(
  sent: readonly SentMessage<CoordinatorMessage>[],
  type: "Commit" | "Abort",
): NodeId[] {
  return [...new Set(sent.flatMap(({ to, message }) => (message.type === type ? [to] : [])))].sort();
}

type CoordinatorNode = InstanceType<Exercise["Coordinator"]>;

/** Wraps a node so that every incarnation draws the same random numbers, which nothing rules out. */
export function withRepeatingRandom(node: CoordinatorNode): CoordinatorNode {
  const random = new Stream(1, "every incarnation");
  type NodeContext = Parameters<CoordinatorNode["onMessage"]>[0];
  const wrap = (ctx: NodeContext): NodeContext => ({
    self: ctx.self,
    get now() {
      return ctx.now;
    },
    get monotonicNow() {
      return ctx.monotonicNow;
    },
    disk: ctx.disk,
    random,
    clock: () => ctx.clock(),
    send: (to, message) => ctx.send(to, message),
    setTimer: (timer, delayMs) => ctx.setTimer(timer, delayMs),
    cancelTimer: (timer) => ctx.cancelTimer(timer),
    log: (text) => ctx.log(text),
  });
  return traceAs(node, {
    onStart: (ctx) => node.onStart?.(wrap(ctx)),
    onMessage: (ctx, from, message) => node.onMessage(wrap(ctx), from, message),
    onTimer: (ctx, timer) => node.onTimer?.(wrap(ctx), timer),
  });
}
