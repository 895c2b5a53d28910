import {
  type Choices,
  drawNodeIds,
  fail,
  failPace,
  largeCount,
  ModelBase,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
  vary,
} from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatMessage, formatValue } from "#lib/trace";
import type { Exercise, Get, Gossip, Put, Siblings, StoreMessage, Vector } from "#protocol/08-clocks";
import { anomalies } from "../rules.ts";
import { isWellFormed } from "../scenarios/store-invariants.ts";
import { KeyHistory, type KeyUpdate, type ReadBounds } from "./key-history.ts";
import { drawUserKeys, noCrashes } from "./shared.ts";
import { getEntry, joinStates } from "./siblings.ts";

export interface StoreFeatures {
  /** Adds peers that accept writes and gossip, and duplicated messages. */
  readonly hasPeers?: boolean;
  readonly hasCrashes?: boolean;
  /** Makes every write store the same value, so that versions differ only in their dots. */
  readonly repeatsValues?: boolean;
  /** Ends the run with a long outage and hundreds of siblings, or with over a thousand keys. */
  readonly many?: "siblings" | "keys";
}

interface KeyState {
  readonly key: string;
  readonly history: KeyHistory;
  /** The contexts that clients have read from any replica. */
  readonly contexts: Vector[];
  /** The states that any replica has gossiped. */
  readonly gossiped: Siblings[];
  readonly peerStates: Map<NodeId, Siblings>;
  /** For each peer, the time since which the replica has owed it a Gossip for this key. */
  readonly owedSinceMs: Map<NodeId, number>;
}

interface Delivery {
  readonly from: NodeId;
  readonly request: Get | Put;
  readonly atMs: number;
  readonly update?: KeyUpdate;
  readonly bounds?: ReadBounds;
  isAnswered: boolean;
}

const clients = ["c1", "c2"];

/** The contract of a replica, with its clients and peers. {@link KeyHistory} judges the states that it reveals. */
export class StoreModel
  extends ModelBase<Exercise, StoreMessage, StoreFeatures>
  implements NodeModel<StoreMessage>
{
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  /** The replica's `gossipMs`. */
  readonly timeScaleMs: number;
  readonly faultWeights: NonNullable<NodeModel<StoreMessage>["faultWeights"]>;
  readonly busyEvents = ["promptPut"];
  readonly events = {
    get: { weight: 3, run: () => this.#get(this.#pickKey()) },
    put: { weight: 3, run: () => this.#put(this.#pickKey()) },
    promptPut: { weight: 0.01, run: () => this.#putPromptly() },
    peerWrite: { weight: 2, isEnabled: () => this.#replicas.length > 0, run: () => this.#writeAtPeer() },
    peerGossip: { weight: 2, isEnabled: () => this.#replicas.length > 0, run: () => this.#gossipFromPeer() },
  };
  readonly #replicas: readonly NodeId[];
  readonly #keys = new Map<string, KeyState>();
  readonly #lastRequestIds = new Map<NodeId, number>();
  #deliveries: Delivery[] = [];
  #valueCount = 0;
  /** The run waits for one late Gossip at a time, since there may be thousands. */
  #isAwaitedGossipSent = () => true;

  constructor(work: Exercise, random: Choices, node: NodeDriver<StoreMessage>, features: StoreFeatures) {
    super(work, random, node, features);
    const peerCount = features.many ? 1 : random.pick([1, 2, 2, 3, 6]);
    const [self, ...replicas] = drawNodeIds(random, features.hasPeers ? 1 + peerCount : 1);
    this.self = self as NodeId;
    this.#replicas = replicas;
    this.peers = [...replicas, ...clients];
    this.timeScaleMs = random.pick([100, 30, 2000]);
    this.faultWeights = {
      ...(features.hasCrashes ? { crash: 15, crashInHandler: 20 } : noCrashes),
      ...(features.hasPeers ? { deliver: 100 } : { duplicate: 0, drop: 0 }),
    };
    for (const key of drawUserKeys(random, random.pick([1, 1, 2, 4]))) this.#addKey(key);
  }

  createNode() {
    return new this.work.Store({ peers: this.#replicas, gossipMs: this.timeScaleMs });
  }

  #addKey(key: string): KeyState {
    const history = new KeyHistory(this.self, key);
    const state = {
      key,
      history,
      contexts: [{}],
      gossiped: [],
      peerStates: new Map(),
      owedSinceMs: new Map(),
    };
    this.#keys.set(key, state);
    return state;
  }

  #pickKey(): KeyState {
    return this.random.pick([...this.#keys.values()]);
  }

  /** Picks the last item or, less often, an earlier one. */
  #pickRecent<T>(items: readonly T[]): T {
    return items.at(-this.random.size(1, items.length)) as T;
  }

  #drawValue(): string {
    if (this.options.repeatsValues) return vary("same");
    if (this.random.chance(0.15)) return this.random.pick([vary("same"), ""]);
    return vary(`v${++this.#valueCount}`);
  }

  /** Picks a client and its next request ID. Clients count independently, so their IDs collide. */
  #nextRequest(): [client: NodeId, requestId: number] {
    const client = this.random.pick(clients);
    const requestId = (this.#lastRequestIds.get(client) ?? -1) + 1;
    this.#lastRequestIds.set(client, requestId);
    return [client, requestId];
  }

  #send(from: NodeId, message: StoreMessage): void {
    if (this.random.chance(0.2)) this.node.enqueue(from, message);
    else this.node.deliver(from, message);
  }

  #get({ key }: KeyState): void {
    const [client, requestId] = this.#nextRequest();
    this.node.deliver(client, { type: "Get", requestId, key });
  }

  /** Writes a key, merges a peer's concurrent write, and then supersedes both. A Get follows each in the same instant. */
  resolveConflict(): void {
    const state = this.#pickKey();
    for (const write of [() => this.#put(state), () => this.#writeAtPeer(), () => this.#put(state, 1)]) {
      write();
      this.#get(state);
      this.node.advance(this.timeScaleMs + maxBatchMs);
    }
  }

  /** Supersedes a version that the client has read at another replica, and then reads the key. */
  overwriteUnseenVersion(): void {
    const state = this.#pickKey();
    this.#put({ ...state, contexts: [{ [this.#replicas[0] as NodeId]: 3 }] }, 1);
    this.node.runHealthy(maxBatchMs);
    this.node.settle();
    this.#get(state);
    this.node.settle();
  }

  /** Reads the key, and adds a sibling, whose dot must be new. */
  probe(): void {
    const state = this.#pickKey();
    this.#get(state);
    this.#put(state);
    this.node.advance(this.timeScaleMs + maxBatchMs);
    this.#get(state);
  }

  #put({ key, contexts }: KeyState, contextProbability = 0.7): void {
    const [client, requestId] = this.#nextRequest();
    const context = this.random.chance(contextProbability) ? this.#pickRecent(contexts) : {};
    this.#send(client, { type: "Put", requestId, key, value: this.#drawValue(), context });
  }

  /** Always writes one key, since a replica may gossip a key as soon as it is written. */
  #putPromptly(): void {
    const [first] = this.#keys.values();
    this.#put(first as KeyState);
    this.node.runHealthy(0);
  }

  #writeAtPeer(): void {
    const { key, history, contexts, peerStates } = this.#pickKey();
    const node = this.random.pick(this.#replicas);
    const value = this.#drawValue();
    const context = this.#pickRecent(contexts);
    const previous = peerStates.get(node) ?? { versionVector: {}, versions: [] };
    const { versionVector, versions } = joinStates(previous, { versionVector: context, versions: [] });
    const counter = getEntry(versionVector, node) + this.random.pick([1, 1, 9]);
    const siblings = {
      versionVector: { ...versionVector, [node]: counter },
      versions: [...versions, { dot: { node, counter }, value }],
    };
    history.addPeerWrite(node, counter, value, context);
    this.node.note(node, `accepts ${formatValue(value)} with the context ${formatValue(context)}`);
    this.#publish(node, key, siblings);
  }

  /** Has a peer merge a state that some replica has gossiped, and pass on the result. */
  #gossipFromPeer(): void {
    const { key, gossiped, peerStates } = this.#pickKey();
    if (gossiped.length === 0) return;
    const node = this.random.pick(this.#replicas);
    const received = this.#pickRecent(gossiped);
    this.#publish(node, key, joinStates(peerStates.get(node) ?? received, received));
  }

  #publish(peer: NodeId, key: string, siblings: Siblings): void {
    const { contexts, gossiped, peerStates } = this.#keys.get(key) as KeyState;
    peerStates.set(peer, siblings);
    contexts.push(siblings.versionVector);
    gossiped.push(siblings);
    if (!this.random.chance(0.25)) this.#send(peer, { type: "Gossip", key, siblings });
  }

  onDeliver(from: NodeId, message: StoreMessage): void {
    const request = message as Get | Put | Gossip;
    const state = this.#keys.get(request.key) as KeyState;
    const atMs = this.node.nowMs;
    if (request.type === "Gossip") {
      state.history.addGossip(request.siblings, atMs);
      if (request.siblings.versions.length > 0) this.#requireGossip(state, atMs + maxBatchMs);
      return;
    }
    const original = this.#deliveries.find((other) => other.request === request)?.update;
    const effect =
      request.type === "Put"
        ? { update: state.history.addPut(request, atMs, original) }
        : { bounds: state.history.getBounds(atMs) };
    const delivery = { from, request, atMs, isAnswered: false, ...effect };
    this.#deliveries.push(delivery);
    this.node.expectWithin(
      0,
      () => delivery.isAnswered,
      anomalies.noReply.of(from, request.key),
      () => `${from} sent ${formatMessage(request)}. Expected a ${request.type}Reply, got none`,
    );
  }

  onSend(to: NodeId, message: StoreMessage): void {
    if (!isWellFormed(message))
      fail(anomalies.malformedMessage.of(this.self), `${this.self} sent ${formatMessage(message)}`);
    if (message.type === "Gossip") return this.#checkGossip(to, message);
    const { nowMs } = this.node;
    const matches = this.#deliveries.filter(
      ({ from, request }) =>
        request.requestId === message.requestId && from === to && `${request.type}Reply` === message.type,
    );
    // A reply may be meant for any duplicate of the request that is recent enough.
    const delivery = matches.find(({ atMs }) => atMs + maxBatchMs >= nowMs) ?? matches.at(-1);
    if (!delivery)
      fail(
        anomalies.unexpectedMessage.of(this.self, to),
        `${this.self} sent ${to} ${formatMessage(message)}, which answers no request from ${to}`,
      );
    for (const match of matches) match.isAnswered = true;
    const { request, update, bounds } = delivery;
    const state = this.#keys.get(request.key) as KeyState;
    if (update) {
      update.certainMs = Math.min(update.certainMs, nowMs);
      this.#requireGossip(state, nowMs);
    }
    if (!bounds || message.type !== "GetReply") return;
    const { type, values, context } = message;
    state.history.observe({ type, values: new Set(values), vector: context }, bounds, nowMs);
    state.contexts.push(context);
  }

  #checkGossip(to: NodeId, { type, key, siblings }: Gossip): void {
    const state = this.#keys.get(key);
    if (!state || !this.#replicas.includes(to))
      fail(
        anomalies.unexpectedMessage.of(this.self, to, key),
        `${this.self} sent ${to} the key ${formatValue(key)}. Expected gossip only to its peers, and only for keys that clients have used`,
      );
    const { nowMs } = this.node;
    const { history, gossiped, owedSinceMs } = state;
    const values = new Set(siblings.versions.map(({ value }) => value));
    const bounds = history.getBounds(nowMs - maxBatchMs - 1);
    history.observe({ type, values, vector: siblings.versionVector }, bounds, nowMs);
    history.checkDots(siblings);
    if (to === this.#replicas[0]) gossiped.push(siblings);
    this.#checkGossipInterval(state);
    if (owedSinceMs.has(to)) owedSinceMs.set(to, nowMs);
  }

  #requireGossip({ owedSinceMs }: KeyState, sinceMs: number): void {
    for (const peer of this.#replicas) if (!owedSinceMs.has(peer)) owedSinceMs.set(peer, sinceMs);
  }

  #checkGossipInterval({ key, owedSinceMs }: KeyState): void {
    for (const [peer, sinceMs] of owedSinceMs) {
      const silentMs = this.node.nowMs - sinceMs;
      if (silentMs <= this.timeScaleMs + maxBatchMs) continue;
      const anomaly = anomalies.missingGossip.of(this.self, peer, key);
      const text =
        `${this.self} holds the key ${formatValue(key)}, ` +
        `but didn't send it to ${peer} for ${silentMs} ms. Expected a Gossip every ${this.timeScaleMs} ms`;
      if (this.node.gradesMinorRules) failPace(anomaly, text);
      // The usual grace period could take thousands of rounds of gossip to the other peers.
      const endMs = sinceMs + (this.options.many === "keys" ? 20 : 100) * this.timeScaleMs;
      if (this.node.nowMs > endMs) fail(anomaly, text);
      if (!this.#isAwaitedGossipSent()) continue;
      this.#isAwaitedGossipSent = () => owedSinceMs.get(peer) !== sinceMs || this.node.nowMs > endMs;
      this.node.expectAtPace(this.timeScaleMs - silentMs, this.#isAwaitedGossipSent, anomaly, () => text);
    }
  }

  check(): void {
    for (const state of this.#keys.values()) this.#checkGossipInterval(state);
  }

  onCrash(): void {
    this.#deliveries = this.#deliveries.filter(({ request }) => request.type === "Put");
    for (const { history, owedSinceMs } of this.#keys.values()) {
      history.onCrash();
      owedSinceMs.clear();
    }
  }

  onStart(): void {
    for (const state of this.#keys.values())
      if (state.history.isDurable) this.#requireGossip(state, this.node.nowMs);
  }

  /** Writes keys that differ only in their case or in what follows a separator. */
  putSimilarKeys(): void {
    for (const key of ["k2", "K2", "k2/k3", "k2:k3", "k2,k3", "k2 k3"].map(vary)) {
      this.#addKey(key);
      this.node.deliver("c1", {
        type: "Put",
        requestId: this.#keys.size,
        key,
        value: vary(`v${++this.#valueCount}`),
        context: {},
      });
      this.node.settle();
    }
    this.node.advance(2 * this.timeScaleMs);
  }

  finish(): void {
    if (this.options.many === "siblings") {
      const crowded = { ...this.#pickKey(), contexts: [{}] };
      this.#put(crowded);
      this.node.runHealthy(maxBatchMs);
      this.node.runOutage(largeCount * this.timeScaleMs);
      this.check();
      this.random.list(150, 300, () => this.#put(crowded));
    }
    if (this.options.many === "keys")
      this.random.list(largeCount, largeCount, (i) => this.#put(this.#addKey(vary(`key${i}`))));
    if (this.options.many) this.node.runHealthy(maxBatchMs);
    if (this.options.hasCrashes) this.node.crash();
    for (const state of this.#keys.values()) this.#get(state);
    this.node.advance(2 * this.timeScaleMs + 3 * maxBatchMs);
    this.check();
    // If a Gossip is late, this waits for it.
    this.node.settle();
    this.check();
  }
}
