import {
  assertThat,
  fail,
  maxBatchMs,
  type NodeWait,
  RestartableHarness,
  waitFor,
} from "#engine/testkit/index.ts";
import { app, type NodeId, type SentMessage } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type { Exercise, Message, ReplicaConfig, Reply, Row } from "#protocol/04-quorum-store";
import { slackMs } from "../model/setup.ts";
import { anomalies } from "../rules.ts";
import { baseConfig, isOlder, toRow } from "../scenarios/rows.ts";

/** The time that both phases of an operation may take, if each reaches some replicas only with its first retry. */
export const operationMs = 2 * baseConfig.retryMs + 3 * slackMs;

type Sent = SentMessage<Message>;

/**
 * Runs one node of the submission, while the test plays its client and its peers. The peers behave like
 * correct replicas, but the test decides which of them respond and when. Messages that the node sends to
 * itself are delivered immediately.
 */
export class ReplicaHarness extends RestartableHarness<Message> {
  /** Every message that the node has sent, across restarts. */
  readonly allSent: Sent[] = [];
  readonly #peerRows = new Map<string, Row>();
  /** The position in `allSent` of the first message that has been neither delivered nor dropped. */
  #firstInFlight = 0;
  /** The position in `allSent` at the latest client request, unless the node has restarted since. */
  #submitPosition: number | undefined;
  #id = 0;
  #probeCount = 0;

  constructor(Replica: Exercise["Replica"], config: ReplicaConfig, self = "n1") {
    const nodes = new Set(["n1", "n2", "n3", "p", ...config.replicas, ...config.fallbacks]);
    super(() => new Replica(config), { self, peers: [...nodes].filter((node) => node !== self) });
    this.#route(this.node.sent);
  }

  /** The application restarts too, and numbers its requests from 1 again. */
  protected override onRestart(sent: readonly Sent[]): void {
    this.#id = 0;
    this.#submitPosition = undefined;
    this.#route(sent);
  }

  get self(): NodeId {
    return this.node.self;
  }

  /** Sends a client request, and returns its ID. */
  submit(type: "Put" | "Get" | "Delete", key: string, value = ""): number {
    const id = ++this.#id;
    this.#submitPosition = this.allSent.length;
    this.receive(app, type === "Put" ? { type, id, key, value } : { type, id, key });
    return id;
  }

  /** Delivers a message without letting any time pass. */
  receive(from: NodeId, message: Message): void {
    this.#route(this.node.receive(from, message));
  }

  advance(ms: number): void {
    const untilMs = this.node.nowMs + Math.max(0, ms);
    // Stop at every timer, so that the node's messages to itself aren't delayed. After a pause, some are overdue.
    while (this.node.nextTimerMs <= untilMs)
      this.#route(this.node.advance(Math.max(0, this.node.nextTimerMs - this.node.nowMs)));
    this.node.nowMs = untilMs;
  }

  /** Lets time pass until a retry makes `isMet` true, and returns false if the node seems to have given up. */
  awaitRetry(isMet: () => boolean, options?: Pick<NodeWait, "isPatient" | "disturb">): boolean {
    const node = { harness: this.node, advance: (ms: number) => this.advance(ms) };
    return waitFor(node, { ...options, until: isMet, paceMs: baseConfig.retryMs });
  }

  /** Waits for the node to finish whatever it is batching. */
  settle(): void {
    this.advance(maxBatchMs);
  }

  /** Lets `ms` pass, while `nodes` respond promptly to every request, or only to those of one type. */
  run(nodes: readonly NodeId[], ms: number, onlyType?: Message["type"]): void {
    for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += maxBatchMs) {
      const inFlight = this.allSent.slice(this.#firstInFlight);
      this.#firstInFlight = this.allSent.length;
      for (const { to, message } of inFlight)
        if (nodes.includes(to) && (onlyType ?? message.type) === message.type) this.#respond(to, message);
      this.settle();
    }
  }

  /**
   * Waits until a phase has had time to reach every replica. Then each of `peers` in turn answers its latest request of
   * one type, if it has any, optionally for one key. A peer that is listed twice answers twice.
   */
  answer(peers: readonly NodeId[], type: "ReplicaRead" | "ReplicaWrite", key?: string): void {
    this.advance(baseConfig.retryMs + slackMs);
    this.awaitRetry(() => !this.#owesRequest(peers, type));
    for (const peer of peers) {
      const request = this.listSent(type, peer).findLast((sent) => sent.key === (key ?? sent.key));
      if (request) this.#respond(peer, request);
    }
    this.advance(slackMs);
  }

  /** Returns whether the latest operation is in a phase that has yet to reach one of `peers`, as its first retry will. */
  #owesRequest(peers: readonly NodeId[], type: "ReplicaRead" | "ReplicaWrite"): boolean {
    if (this.#submitPosition === undefined) return false;
    const sent = this.allSent.slice(this.#submitPosition);
    if (sent.some(({ to, message }) => to === app && (message as Reply).id === this.#id)) return false;
    const reached = sent.filter(({ message }) => message.type === type).map(({ to }) => to);
    return reached.length > 0 && peers.some((peer) => !reached.includes(peer));
  }

  #respond(peer: NodeId, message: Message): void {
    if (message.type === "Hint") {
      const { intendedReplica, key, version } = message;
      return this.receive(peer, { type: "HintAck", intendedReplica, key, version });
    }
    if (message.type !== "ReplicaRead" && message.type !== "ReplicaWrite") return;
    const { key } = message;
    const row = this.#peerRows.get(`${peer} ${key}`) ?? null;
    if (message.type === "ReplicaRead")
      return this.receive(peer, { type: "ReplicaReadReply", opId: message.opId, key, row });
    if (isOlder(row?.version, message.version)) this.storeOnPeer(peer, toRow(message));
    this.receive(peer, { type: "ReplicaWriteAck", key, version: message.version });
  }

  /** Gives a peer a row, with which it will respond to reads. */
  storeOnPeer(peer: NodeId, row: Row): void {
    this.#peerRows.set(`${peer} ${row.key}`, row);
  }

  /** Returns the node's rows for some keys, by sending it ReplicaReads. */
  readRows(keys: readonly string[]): (Row | null)[] {
    const before = this.allSent.length;
    for (const key of keys)
      this.receive("p", { type: "ReplicaRead", opId: `probe ${++this.#probeCount}`, key });
    this.settle();
    const rowByKey = new Map<string, Row | null>();
    for (const { to, message } of this.allSent.slice(before))
      if (to === "p" && message.type === "ReplicaReadReply") rowByKey.set(message.key, message.row);
    const missing = keys.find((key) => !rowByKey.has(key));
    assertThat(
      missing === undefined,
      anomalies.missingResponse.of(this.self, missing),
      `p sent ${this.self} a ReplicaRead for ${JSON.stringify(missing)}. Expected a ReplicaReadReply, got none`,
    );
    return keys.map((key) => rowByKey.get(key) ?? null);
  }

  readRow(key: string): Row | null {
    return this.readRows([key])[0] ?? null;
  }

  /** Sends the node a ReplicaWrite for each row, and waits for it to store them. */
  writeRows(rows: readonly Row[]): void {
    for (const row of rows) this.receive("p", { type: "ReplicaWrite", ...row });
    this.settle();
  }

  /** Returns the latest reply with a request's ID. */
  findReply(id: number): Reply | undefined {
    return this.allSent.findLast(({ to, message }) => to === app && (message as Reply).id === id)?.message as
      | Reply
      | undefined;
  }

  /** Returns the sent messages of one type, optionally only those to one node. */
  listSent<Type extends Message["type"]>(type: Type, to?: NodeId): Extract<Message, { type: Type }>[] {
    return this.allSent
      .filter((sent) => sent.message.type === type && (to ?? sent.to) === sent.to)
      .map(({ message }) => message as Extract<Message, { type: Type }>);
  }

  #route(sent: readonly Sent[]): void {
    for (const outgoing of sent) this.allSent.push(outgoing);
    for (const { to, message } of sent) if (to === this.self) this.receive(to, message);
  }
}

/** Fails if there is more than one of the replies to a request, and cites the first two. */
export function assertNoSecondReply(replies: readonly Message[], key: string, situation: string): void {
  const [first, second] = replies;
  if (!first || !second) return;
  fail(
    anomalies.secondReply.citing({ ...first }, { ...second, isLast: true, mark: "second reply" }).of(key),
    `${situation}. Expected one reply, got ${formatMessage(first)}, and then ${formatMessage(second)}`,
  );
}
