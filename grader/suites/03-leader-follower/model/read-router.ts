import {
  type Choices,
  drawNodeIds,
  fail,
  ModelBase,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
  vary,
  waitFor,
} from "#engine/testkit/index.ts";
import { app, canonical, type NodeId } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type {
  Exercise,
  Get,
  GetReply,
  Read,
  ReadReply,
  ReadRouterMessage,
  Write,
  WriteAck,
} from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { Watermark } from "../scenarios/watermark.ts";
import { RouterPeers } from "./router-peers.ts";
import { checkFreshness, formatRequest, type RoutedRequest } from "./router-request.ts";
import { drawEntry, type FaultWeights, longOutageRetries, uncertainMs } from "./shared.ts";

export interface RouterModelOptions {
  readonly faultWeights: FaultWeights;
  readonly hasWrites: boolean;
  readonly hasMaxLag: boolean;
  readonly isLarge?: true;
  /** Checks the order of the servers and each minLsn, which the part teaches, without the other conventions. */
  readonly gradesReadOrder?: true;
}

/**
 * The contract of a read router.
 *
 * A router may give its Reads IDs of its own, so the model recognizes them by key. Most Gets have a key to themselves.
 * The others share a few, and are judged only by their results.
 */
export class ReadRouterModel
  extends ModelBase<Exercise, ReadRouterMessage, RouterModelOptions>
  implements NodeModel<ReadRouterMessage>
{
  readonly self = "r";
  /** The servers in the order in which a read tries them, so the leader is last. */
  readonly peers: readonly NodeId[];
  readonly timeScaleMs: number;
  readonly faultWeights: FaultWeights;
  readonly events = {
    get: { weight: 6, run: () => this.#get() },
    overtake: { weight: 2, isEnabled: () => this.faultWeights.duplicate !== 0, run: () => this.#overtake() },
    write: { weight: 3, isEnabled: () => this.options.hasWrites, run: () => this.#write() },
  };
  readonly #leader: NodeId;
  readonly #sharedKeys = [vary("x"), ""];
  readonly #servers: RouterPeers;
  /** The key, LSN and value of each successful reply that has reached the router. */
  readonly #results = new Set<string>();
  readonly #requests = new Map<number, RoutedRequest>();
  readonly #getsByKey = new Map<string, RoutedRequest<Get>>();
  #nextId: number;
  #sessionLsn = 0;
  #knownLsn = new Watermark();
  /** Upper bounds on the two LSNs above, which include the replies that the router may still be batching. */
  #maxSessionLsn = 0;
  #maxKnownLsn = 0;

  constructor(
    work: Exercise,
    random: Choices,
    node: NodeDriver<ReadRouterMessage>,
    options: RouterModelOptions,
  ) {
    super(work, random, node, options);
    this.peers = drawNodeIds(random, random.pick([3, 3, 2, 4, 1, 6]));
    this.#leader = this.peers.at(-1)!;
    this.#servers = new RouterPeers(this.peers, random, node);
    this.timeScaleMs = random.pick([100, 40, 1000]);
    this.faultWeights = { deliver: 300, ...options.faultWeights };
    this.#nextId = random.pick([0, 1, 98]);
  }

  createNode() {
    const config = { leader: this.#leader, followers: this.peers.slice(0, -1), retryMs: this.timeScaleMs };
    return new this.work.ReadRouter(config);
  }

  #overtake(): void {
    const isWriteRequest = this.options.hasWrites && this.random.chance(0.5);
    const request = () => (isWriteRequest ? this.#write() : this.#get(true));
    this.#servers.overtake(request, (isShared) => this.#get(isShared));
  }

  #get(isShared = this.random.chance(0.2)): void {
    const random = this.random;
    const id = this.#nextId++;
    const key = isShared ? random.pick(this.#sharedKeys) : vary(`k${id}`);
    const maxLag = this.options.hasMaxLag && random.chance(0.7) ? random.size(0, 60) : null;
    this.node.deliver(app, { type: "Get", id, key, maxLag });
  }

  #write(): void {
    const id = this.#nextId++;
    this.node.deliver(app, { type: "Write", id, ...drawEntry(this.random, this.#sharedKeys, id) });
  }

  /** Loses a read and a write, while other reads, and then other writes, keep starting and finishing. */
  runSteadyLoad(): void {
    const { node } = this;
    for (const request of [() => this.#get(false), () => this.#write()]) {
      this.#get(false);
      this.#write();
      node.settle();
      node.network.inFlight.length = 0;
      node.runBusy(() => {
        request();
        node.runHealthy(2 * maxBatchMs);
      });
    }
  }

  onPeerReceive(peer: NodeId, message: ReadRouterMessage): void {
    this.#servers.receive(peer, message);
  }

  onCrash(): void {
    this.#requests.clear();
    this.#getsByKey.clear();
    this.#sessionLsn = 0;
    this.#knownLsn = new Watermark();
  }

  onDeliver(from: NodeId, message: ReadRouterMessage): void {
    if (message.type === "Get" || message.type === "Write") this.#onRequest(message);
    if (message.type === "ReadReply") this.#onReadReply(from, message);
    if (message.type !== "WriteAck") return;
    this.#maxKnownLsn = Math.max(this.#maxKnownLsn, message.lsn);
    this.#onResult(this.#requests.get(message.id), from, message);
  }

  #onRequest(message: Get | Write): void {
    const knownLsn = this.#knownLsn.getValueAt(this.node.nowMs - maxBatchMs);
    const sessionLsn = this.#sessionLsn;
    const request: RoutedRequest = {
      message,
      sessionLsn,
      knownLsn,
      attempts: [],
      refusalMs: new Map(),
      hasResult: false,
    };
    this.#requests.set(message.id, request);
    if (message.type === "Get" && this.#sharedKeys.includes(message.key)) return;
    if (message.type === "Get") this.#getsByKey.set(message.key, request as RoutedRequest<Get>);
    this.#expectAttempt(request, 0, "has just arrived");
  }

  #onReadReply(from: NodeId, reply: ReadReply): void {
    const read = this.#servers.readsByReply.get(reply)!;
    const request = this.#getsByKey.get(read.key);
    this.#knownLsn.raise(reply.logEnd, this.node.nowMs);
    this.#maxKnownLsn = Math.max(this.#maxKnownLsn, reply.logEnd);
    if (reply.behind) {
      request?.refusalMs.set(from, this.node.nowMs);
      const last = request?.attempts.at(-1);
      if (request && last?.sent === read && last.to === from)
        this.#expectAttempt(request, 0, `was refused by ${from}`);
      return;
    }
    this.#results.add(JSON.stringify([read.key, reply.lsn, reply.value]));
    if (this.#sharedKeys.includes(read.key)) this.#maxSessionLsn = Math.max(this.#maxSessionLsn, reply.lsn);
    this.#onResult(request, from, reply);
  }

  #onResult(request: RoutedRequest | undefined, from: NodeId, reply: ReadReply | WriteAck): void {
    if (!request || request.answeredMs !== undefined) return;
    request.hasResult = true;
    this.#maxSessionLsn = Math.max(this.#maxSessionLsn, reply.lsn);
    this.node.expectWithin(
      0,
      () => request.answeredMs !== undefined,
      anomalies.missingReply.of(request.message.key),
      () =>
        `${from} completed ${formatRequest(request)} at LSN ${reply.lsn}. Expected r to reply to its application, but it didn't`,
    );
  }

  #findNextServer({ message, attempts }: RoutedRequest): NodeId {
    return message.type === "Write" ? this.#leader : this.peers[attempts.length % this.peers.length]!;
  }

  #expectAttempt(request: RoutedRequest, withinMs: number, reason: string): void {
    const count = request.attempts.length;
    this.node.expectAtPace(
      withinMs,
      () => request.attempts.length > count || request.hasResult,
      anomalies.missingRetry.of(request.message.key),
      () =>
        `${formatRequest(request)} ${reason}. Expected r to send it to ${this.#findNextServer(request)}, but it didn't`,
    );
  }

  onSend(to: NodeId, message: ReadRouterMessage): void {
    if (to === app && (message.type === "GetReply" || message.type === "WriteAck"))
      return this.#checkReply(message);
    if (to !== app && message.type === "Read" && this.#sharedKeys.includes(message.key)) return;
    if (!this.peers.includes(to) || (message.type !== "Read" && message.type !== "Write"))
      fail(
        anomalies.unexpectedMessage.of(to),
        `r sent ${to} ${formatMessage(message)}. ` +
          "Expected servers to get only Read and Write, and the application only GetReply and WriteAck",
      );
    const request =
      message.type === "Read" ? this.#getsByKey.get(message.key) : this.#requests.get(message.id);
    if (!request || (message.type === "Write" && canonical(message) !== canonical(request.message)))
      fail(
        anomalies.unexpectedMessage.of(to),
        `r sent ${to} ${formatMessage(message)}, which matches no request from its application`,
      );
    const { nowMs, gradesMinorRules } = this.node;
    if (gradesMinorRules && nowMs - (request.answeredMs ?? nowMs) > uncertainMs)
      fail(
        anomalies.needlessRetry.of(request.message.key),
        `r answered ${formatRequest(request)} ${nowMs - request.answeredMs!} ms ago, but sent it to ${to} again`,
      );
    const expected = this.#findNextServer(request);
    const isWriteRequest = message.type === "Write";
    if (to !== expected && (isWriteRequest || gradesMinorRules || this.options.gradesReadOrder)) {
      fail(
        (isWriteRequest ? anomalies.unexpectedMessage : anomalies.wrongServer).of(to, message.key),
        `the followers are [${this.peers.slice(0, -1).join(", ")}], and the leader is ${this.#leader}. ` +
          `Expected attempt ${request.attempts.length + 1} at ${formatRequest(request)} to go to ${expected}, got ${to}`,
      );
    }
    if (message.type === "Read") this.#checkRead(request as RoutedRequest<Get>, to, message);
    request.attempts.push({ to, sent: message, atMs: nowMs });
    this.#expectAttempt(request, this.timeScaleMs, "has gone unanswered for retryMs");
  }

  #checkRead(request: RoutedRequest<Get>, to: NodeId, { minLsn }: Read): void {
    // The leader is never behind, so it needs no minLsn.
    if (to !== this.#leader) checkFreshness(request, minLsn, "the minLsn of its Read");
    if (!this.node.gradesMinorRules && !this.options.gradesReadOrder) return;
    const last = request.attempts.at(-1);
    if (!last) {
      const { maxLag } = request.message;
      const max = Math.max(this.#maxSessionLsn, this.#maxKnownLsn - (maxLag ?? this.#maxKnownLsn));
      // Mistaking a null maxLag for 0 also makes a read too strict, and must not fail the steps that precede maxLag.
      if (minLsn <= max || !this.options.hasMaxLag) return;
      fail(
        anomalies.strictRead.of(request.message.key),
        `${formatRequest(request)} has maxLag = ${maxLag}, and the application has seen at ` +
          `most LSN ${this.#maxSessionLsn}. Expected a minLsn of at most ${max}, got ${minLsn}`,
      );
    }
    const previous = (last.sent as Read).minLsn;
    if (minLsn !== previous)
      fail(
        anomalies.changedMinLsn.of(request.message.key),
        `r retried ${formatRequest(request)}. Expected the same minLsn, ${previous}, got ${minLsn}`,
      );
    if (!this.node.gradesMinorRules) return;
    const { nowMs } = this.node;
    const isRefused = (request.refusalMs.get(last.to) ?? Number.NEGATIVE_INFINITY) >= nowMs - uncertainMs;
    if (isRefused || nowMs - last.atMs >= this.timeScaleMs - maxBatchMs) return;
    fail(
      anomalies.needlessRetry.of(request.message.key),
      `r sent ${formatRequest(request)} to ${last.to} ${nowMs - last.atMs} ms ago. ` +
        `Expected it to wait for ${last.to}'s reply or for ${this.timeScaleMs} ms, but it tried the next server`,
    );
  }

  #checkReply(reply: GetReply | WriteAck): void {
    const request = this.#requests.get(reply.id);
    const summary = () => `r sent its application ${formatMessage(reply)}`;
    if (request?.message.type !== (reply.type === "GetReply" ? "Get" : "Write"))
      fail(anomalies.unexpectedMessage.of(reply.id), `${summary()}, but has no such request to answer`);
    if (request.answeredMs !== undefined)
      fail(
        anomalies.extraReply.of(reply.id),
        `${summary()}, but had already answered that request. Expected exactly one reply`,
      );
    if (reply.type === "GetReply") {
      if (!this.#results.has(JSON.stringify([request.message.key, reply.lsn, reply.value])))
        fail(
          anomalies.wrongValue.of(request.message.key),
          `${summary()}. Expected a value and LSN that a server had served for ${formatRequest(request)}`,
        );
      checkFreshness(request as RoutedRequest<Get>, reply.lsn, "the LSN of its result");
    } else if (!request.hasResult || reply.lsn !== this.#servers.writeLsns.get(reply.id)) {
      fail(
        anomalies.falseAck.of(reply.id),
        `${summary()}, but has received no such WriteAck from the leader`,
      );
    }
    request.answeredMs = this.node.nowMs;
    this.#sessionLsn = Math.max(this.#sessionLsn, reply.lsn);
  }

  finish(): void {
    if (this.options.isLarge) this.random.list(100, 200, () => this.#get());
    if (this.options.hasWrites) this.#write();
    const findPending = () => [...this.#requests.values()].find(({ answeredMs }) => answeredMs === undefined);
    if (this.faultWeights.outage !== 0 && this.random.chance(0.12))
      this.node.runOutage(longOutageRetries * this.timeScaleMs);
    const startMs = this.node.nowMs;
    this.node.runHealthy(3 * this.peers.length * this.timeScaleMs);
    // No deadline follows a Get of a shared key, so nothing has waited for its retries yet.
    if (!this.node.gradesMinorRules)
      waitFor(this.node, {
        until: () => !findPending(),
        paceMs: this.timeScaleMs,
        retryCount: this.peers.length,
        isHealthy: true,
      });
    const ms = this.node.nowMs - startMs;
    const pending = findPending();
    if (pending)
      fail(
        anomalies.missingReply.of(pending.message.key),
        `after ${ms} ms without faults, ${formatRequest(pending)} is still pending`,
      );
  }
}
