import {
  type Choices,
  drawJson,
  fail,
  failPace,
  ModelBase,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
  patientTimeoutMs,
  vary,
  waitFor,
} from "#engine/testkit/index.ts";
import { app, canonical, type Json, type NodeId } from "#lib/sim";
import { type CpMessage, type Exercise, isNewer, type RegisterConfig, type Version } from "#protocol/07-cap";
import { anomalies } from "../rules.ts";
import { AbdPeers } from "./abd-peers.ts";
import { AbdRules, describe, formatVersion, type Operation } from "./abd-rules.ts";

/** What a test adds to n1's own requests over an unreliable network. */
export interface CpFeatures {
  readonly otherCoordinators?: boolean;
  readonly crashes?: boolean;
  /** Makes the deadline so long that a node which backs off still has time for its retries. */
  readonly isPatient?: boolean;
  /** The number of other nodes, up to 6. By default, it is drawn. */
  readonly peerCount?: number;
}

/** The contract of n1, as a replica and as a coordinator. Its peers are correct replicas. */
export class CpRegisterModel
  extends ModelBase<Exercise, CpMessage, CpFeatures>
  implements NodeModel<CpMessage>
{
  readonly self = "n1";
  readonly peers;
  readonly timeScaleMs;
  readonly events;
  readonly faultWeights;
  readonly hasReliableLoopback = true;
  readonly #config: RegisterConfig;
  readonly #rules: AbdRules;
  readonly #peers: AbdPeers;
  /** The requests to n1's replica that are unanswered, with what it stored when they arrived. */
  #unanswered: { readonly key: string; stored: Version | undefined }[] = [];
  #lastId = 0;
  #queryCount = 0;

  constructor(work: Exercise, random: Choices, node: NodeDriver<CpMessage>, features: CpFeatures) {
    super(work, random, node, features);
    this.peers = ["n2", "n0", "n11", "n3", "n4", "n5"].slice(
      0,
      features.peerCount ?? random.pick([2, 4, 4, 3, 1]),
    );
    this.timeScaleMs = random.pick([100, 60]);
    this.#config = {
      nodes: random.shuffle(["n1", ...this.peers]),
      retryMs: this.timeScaleMs,
      deadlineMs: features.isPatient ? patientTimeoutMs : random.pick([10, 14]) * this.timeScaleMs,
    };
    this.#rules = new AbdRules(this.#config.nodes.length);
    this.#peers = new AbdPeers(this.peers, random, node, this.#rules);
    this.events = {
      request: { weight: 4, run: () => this.#request() },
      peerWrite: { weight: features.otherCoordinators ? 3 : 0, run: () => this.#peers.write() },
      readPartialWrites: {
        weight: features.otherCoordinators ? 1.5 : 0,
        run: () => this.#readPartialWrites(),
      },
      probe: { weight: 1.5, run: () => this.#probe() },
      interruptedWrite: { weight: features.crashes ? 0.7 : 0, run: () => this.#interruptWrite() },
      interruptedStore: {
        weight: features.crashes && features.otherCoordinators ? 0.7 : 0,
        run: () => this.#interruptStore(),
      },
      manyRequests: { weight: 0.05, run: () => this.#requestMany() },
    };
    this.faultWeights = {
      duplicate: 50,
      wait: 15,
      healthyPeriod: 8,
      ...(features.crashes ? { crash: 10 } : { crash: 0, crashInHandler: 0 }),
    };
  }

  createNode() {
    return new this.work.LinearizableRegister(this.#config);
  }

  /** Draws a value that n1 hasn't written yet, so that a ReplicaWrite identifies its Write. */
  #drawOwnValue(): Json {
    const { operations } = this.#rules;
    const value = drawJson(this.random);
    const isUsed = operations.some(
      ({ request }) => request.type === "Write" && canonical(request.value) === canonical(value),
    );
    // The numbering starts above that of the drawn values.
    return isUsed ? vary(`v${10 + operations.length}`) : value;
  }

  #request(isWrite = this.random.chance(0.5)): Operation {
    const id = ++this.#lastId;
    const { deadlineMs } = this.#config;
    const request = isWrite
      ? ({ type: "Write", id, value: this.#drawOwnValue() } as const)
      : ({ type: "Read", id } as const);
    const started: Operation = {
      request,
      startMs: this.node.nowMs,
      ownStored: this.#rules.stored,
      reports: new Map(),
      state: "pending",
    };
    this.#rules.operations.push(started);
    this.node.expectWithin(
      deadlineMs,
      () => started.state !== "pending",
      anomalies.missingReply.of("n1", id),
      () => `expected a Reply to n1's ${describe(started)} within ${deadlineMs} ms, got none`,
    );
    const queryCount = this.#queryCount;
    this.node.expectWithin(
      0,
      () => this.#queryCount > queryCount || started.state !== "pending",
      anomalies.missingQuery.of("n1", id),
      () =>
        `n1 sent no ReplicaRead for its ${describe(started)}. Expected one at once, however many requests are in flight`,
    );
    this.node.deliver(app, request);
    return started;
  }

  #requestMany(): void {
    const operations = this.random.list(12, 140, () => this.#request(), "logarithmic");
    this.node.settle();
    operations.push(this.#request());
    this.node.settle();
    this.#expectSuccess(operations, "had many requests at once");
  }

  /** Reads while the replicas disagree, and then delivers messages that concern a different version. */
  #readPartialWrites(): void {
    this.random.list(1, 3, () => this.#peers.write());
    const node = this.node;
    const start = this.node.network.delivered.length;
    this.#readPartway(this.random.between(2, 5) * this.peers.length - this.random.int(2));
    this.#peers.write();
    // Either the first read gets late replies to its query, or a second read gets the first one's acknowledgments.
    const isSecondRead = this.random.chance(0.5);
    const earlier = node.network.delivered.slice(start);
    if (isSecondRead) this.#readPartway(2 * this.peers.length);
    const type = isSecondRead ? "ReplicaWriteAck" : "ReplicaRead";
    for (const envelope of earlier) if (envelope.message.type === type) node.transmit(envelope);
    node.runHealthy(1.5 * this.#config.retryMs);
  }

  /** Starts a read, delivers some messages in order, and loses the rest. */
  #readPartway(messageCount: number): void {
    const { network } = this.node;
    const end = network.delivered.length + messageCount;
    network.inFlight.length = 0;
    this.#request(false);
    this.node.runHealthy(4 * maxBatchMs, () => network.delivered.length >= end);
    network.inFlight.length = 0;
  }

  /** Crashes n1 as it stores another coordinator's write, and asks what it has. */
  #interruptStore(): void {
    const random = this.random;
    this.node.plannedCrash = { minWrites: 1, position: random.int(60), survivingWrites: random.int(4) };
    this.#peers.write([this.self]);
    this.node.settle();
    this.#probe();
  }

  /** Crashes n1 as a write reaches the disk, loses the messages in flight, and starts another write. */
  #interruptWrite(): void {
    const node = this.node;
    if (this.random.chance(0.4)) this.#peers.write(this.peers, 100_000);
    const write = this.#request(true);
    node.plannedCrash = { minWrites: 1, position: this.random.int(60), survivingWrites: 0 };
    node.runHealthy(4 * maxBatchMs, () => write.state !== "pending");
    node.network.inFlight.length = 0;
    this.#request(true);
  }

  #probe(): void {
    this.node.deliver(this.random.pick(this.peers), {
      type: "ReplicaRead",
      opId: vary(`query${this.node.nowMs}`),
    });
  }

  /**
   * Invites a new/old inversion. Another coordinator's write reaches only `holder`, and n1 then reads through each of its
   * peers in turn. It does so twice, since a replica may lack any value, or have an older one.
   */
  readThroughEachPeer(holder: NodeId): void {
    for (let round = 0; round < 2; round++) {
      this.#peers.write([holder]);
      for (const peer of this.peers) this.#requestThrough(peer, false);
    }
  }

  /** Reads with every peer in reach, which must succeed. */
  read(): void {
    this.#expectSuccess([this.#request(false)], "got a request");
  }

  /** Writes and then reads, with only the first `peerCount` peers in reach. Both must succeed if that makes a majority. */
  requestWithin(peerCount: number): void {
    this.#peers.reachable = this.peers.slice(0, peerCount);
    for (const isWrite of [true, false]) {
      const operation = this.#request(isWrite);
      if (peerCount + 1 >= this.#rules.majority) this.#expectSuccess([operation], "got a request");
      else this.node.runHealthy(2 * this.#config.retryMs);
    }
  }

  /** Lets a request's query through only when half of its time is gone, and its update never. */
  delayQuery(isWrite: boolean): void {
    const { node } = this;
    const { deadlineMs } = this.#config;
    this.#peers.write([this.peers[0] as NodeId]);
    this.#request(isWrite);
    node.advance(deadlineMs / 2);
    for (const type of ["ReplicaRead", "ReplicaReadReply"])
      for (const envelope of node.network.inFlight.splice(0))
        if (envelope.message.type === type) node.transmit(envelope);
    node.runOutage(deadlineMs);
  }

  /** Reads, stores another coordinator's write, and then starts two writes in the same instant, which get the same replies. */
  overlapWrites(): void {
    this.#requestThrough(this.peers[0] as NodeId, false);
    this.#peers.write([this.self]);
    this.node.settle();
    this.#request(true);
    this.#requestThrough(this.peers[0] as NodeId, true);
  }

  /** Asks what n1 stores. Then starts a read, during which all earlier replies arrive again, and a write. */
  probeRecovery(): void {
    const { node } = this;
    const replies = node.network.delivered.filter(({ to }) => to === this.self);
    node.network.inFlight.length = 0;
    this.#probe();
    this.#request(false);
    node.settle();
    for (const reply of replies) node.transmit(reply);
    this.#requestThrough(this.peers.at(-1) as NodeId, true);
  }

  #requestThrough(peer: NodeId, isWrite: boolean): void {
    this.#peers.reachable = [peer];
    this.#request(isWrite);
    this.node.runHealthy(this.#config.retryMs / 2);
  }

  onPeerReceive(peer: NodeId, message: CpMessage): void {
    this.#peers.receive(peer, message);
  }

  onDeliver(from: NodeId, message: CpMessage): void {
    if (message.type === "ReplicaRead" || message.type === "ReplicaWrite") {
      const request = {
        key: `${from} ${"opId" in message ? message.opId : formatVersion(message.version)}`,
        stored: this.#rules.stored,
      };
      this.#unanswered.push(request);
      this.node.expectWithin(
        0,
        () => !this.#unanswered.includes(request),
        anomalies.silentReplica.of("n1", from),
        () => `n1 received a ${message.type} from ${from}. Expected a reply, got none`,
      );
    }
    if (from === this.self) return;
    if (message.type === "ReplicaWriteAck") this.#rules.onPeerHas(from, message.version);
    if (message.type !== "ReplicaReadReply") return;
    const version = message.stored?.version;
    this.#rules.onPeerHas(from, version);
    for (const { reports } of this.#peers.freshFor.get(message) ?? []) {
      if (!reports.has(from) || !version || !isNewer(version, reports.get(from))) reports.set(from, version);
    }
  }

  onSend(to: NodeId, message: CpMessage): void {
    if (message.type === "Reply") return this.#rules.checkReply(message, this.node, this.#config.deadlineMs);
    if (message.type === "ReplicaRead") this.#queryCount++;
    if (message.type === "ReplicaWrite") this.#rules.checkVersioned(message);
    if (message.type === "ReplicaRead" || message.type === "ReplicaWrite") {
      const isLate =
        message.type === "ReplicaRead"
          ? this.#rules.onQuery(message.opId, this.node.nowMs)
          : this.#rules.listActive(this.node.nowMs).length === 0;
      if (isLate && this.node.gradesMinorRules)
        fail(
          anomalies.lateMessage.of("n1", to),
          `n1 sent ${to} a ${message.type} for a request that has ended. Expected no messages after a Reply`,
        );
      return;
    }
    if (message.type !== "ReplicaReadReply" && message.type !== "ReplicaWriteAck")
      fail(anomalies.malformedMessage.of("n1"), `n1 sent ${message.type}, which only an application sends`);
    const key = `${to} ${"opId" in message ? message.opId : formatVersion(message.version)}`;
    const index = this.#unanswered.findIndex((request) => request.key === key);
    if (index < 0)
      fail(
        anomalies.strayReply.of("n1", to),
        `n1 sent ${to} a ${message.type} that matches no request. Expected it to echo the opId or version that it received`,
      );
    const [{ stored } = { stored: undefined }] = this.#unanswered.splice(index, 1);
    if (message.type === "ReplicaWriteAck") return this.#rules.onOwnClaim(message.version);
    // The reply may answer a duplicate, and have overtaken the first one, which is then still to come.
    const duplicate = this.#unanswered.findLast(
      (other) => other.key === key && !(other.stored && isNewer(other.stored, message.stored?.version)),
    );
    if (duplicate) duplicate.stored = stored;
    if (stored && isNewer(stored, message.stored?.version))
      fail(
        anomalies.forgottenVersion.of("n1", formatVersion(stored)),
        `n1 had acknowledged or reported version ${formatVersion(stored)}, ` +
          `or counted itself in its quorum. It then reported ${formatVersion(message.stored?.version)}`,
      );
    if (message.stored) this.#rules.checkVersioned(message.stored);
    this.#rules.onOwnClaim(message.stored?.version);
  }

  check(): void {
    this.#rules.checkOpIds(this.node.nowMs);
  }

  onCrash(): void {
    for (const operation of this.#rules.pending) operation.state = "lost in a crash";
    for (const operation of this.#rules.operations) delete operation.heldUntilMs;
    this.#unanswered = [];
    this.#lastId = 0;
  }

  /** Success that takes a retry depends on the node's pace, unless the deadline leaves room for any backoff. */
  #expectSuccess(operations: readonly Operation[], setup: string, needsRetry = false): void {
    const findPending = () => operations.find(({ state }) => state === "pending");
    const ms = needsRetry ? 0 : 2 * this.#config.retryMs;
    if (this.node.runHealthy(ms + 8 * maxBatchMs, () => !findPending())) return;
    const isPace = needsRetry && !this.options.isPatient;
    if (isPace && !this.node.gradesMinorRules) return;
    (isPace ? failPace : fail)(
      anomalies.stalledRequest.of("n1", findPending()?.request.id),
      `n1 ${setup}, and could reach a majority of ${this.#config.nodes.length} nodes. ` +
        `Expected "ok" for its ${describe(findPending()!)}, got no Reply`,
    );
  }

  /** Checks that a bare majority is enough, even if the first messages are lost, and that n1's replica is durable. */
  finish(): void {
    const random = this.random;
    const node = this.node;
    const { retryMs } = this.#config;
    const { isPatient } = this.options;
    const quorum = random.shuffle(this.peers).slice(0, this.#rules.majority - 1);
    const operation = this.#request();
    this.#peers.reachable = [];
    node.runHealthy(retryMs / 2);
    if (random.chance(0.5)) {
      for (const peer of [...quorum, ...quorum]) {
        this.#peers.reachable = [peer];
        const isAsked = () => node.network.inFlight.some(({ to }) => to === peer);
        if (isPatient)
          waitFor(node, {
            until: () => isAsked() || operation.state !== "pending",
            paceMs: retryMs,
            isHealthy: true,
          });
        node.runHealthy(1.75 * retryMs);
      }
      this.#expectSuccess(
        [operation],
        "heard from its peers one at a time, so it had to keep their replies across retransmissions",
        true,
      );
    } else {
      this.#peers.reachable = quorum;
      for (let i = 0; i < (isPatient ? 100 : 6) && operation.state === "pending"; i++) {
        this.#request(false);
        node.runHealthy(retryMs / 2);
      }
      this.#expectSuccess([operation], "lost a request's first messages, kept receiving new requests", true);
    }
    if (this.faultWeights.crash > 0) node.crash();
    this.#probe();
  }
}
