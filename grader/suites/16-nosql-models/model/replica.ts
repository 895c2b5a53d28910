import {
  type Choices,
  drawCrashPosition,
  drawJson,
  drawKeys,
  fail,
  failPace,
  largeCount,
  type NodeDriver,
  type NodeModel,
  vary,
  waitFor,
} from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import {
  computeRevisionId,
  type Exercise,
  type ReplicaMessage,
  type Revision,
  type RevisionId,
} from "#protocol/16-nosql-models";
import { anomalies } from "../rules.ts";
import { ReplicaContract } from "./replica-contract.ts";
import type { ReplicaPeer } from "./replica-peer.ts";
import { formatRef } from "./replica-replies.ts";
import { findLeaves, getId } from "./revisions.ts";

/** What may happen in a run, in addition to local edits and reads. */
export type ReplicaFeature =
  "remote edits" | "network faults" | "crashes" | "many documents" | "long outage" | "stale checkpoints";

/** Runs a replica among correct peers, with users who edit the same few documents everywhere. */
export class ReplicaModel extends ReplicaContract implements NodeModel<ReplicaMessage> {
  readonly self = "n1";
  readonly peers: readonly NodeId[];
  readonly timeScaleMs: number;
  readonly events;
  readonly faultWeights;
  readonly #work: Exercise;
  readonly #random: Choices;
  readonly #features: readonly ReplicaFeature[];
  readonly #ids: readonly string[];
  #seq = 0;
  unreachablePeer: NodeId | undefined;

  constructor(
    work: Exercise,
    random: Choices,
    node: NodeDriver<ReplicaMessage>,
    features: readonly ReplicaFeature[],
    peerCount = random.pick([1, 2, 2, 2, 4]),
    syncMs = random.pick([50, 20, 400]),
  ) {
    const peers = ["n2", "n22", "n11", "n3"].slice(0, peerCount);
    super(node, peers, syncMs);
    this.#work = work;
    this.#random = random;
    this.#features = features;
    this.peers = peers;
    this.timeScaleMs = this.syncMs;
    this.#ids = drawKeys(random, random.between(1, 4), { allowUnusual: true });
    const weigh = (feature: ReplicaFeature, weight: number) => (features.includes(feature) ? weight : 0);
    this.events = {
      edit: { weight: 4, run: () => this.#edit(random.pick(this.#ids)) },
      read: { weight: 2, run: () => this.read(random.pick(this.#ids)) },
      remoteEdit: { weight: weigh("remote edits", 3), run: () => this.#editRemotely() },
      remoteSync: { weight: weigh("remote edits", 1), run: () => this.#syncPeers() },
      partition: { weight: weigh("network faults", 1), run: () => this.#partition() },
      offer: { weight: weigh("remote edits", 1), run: () => this.offer(random.pick(peers)) },
    };
    this.faultWeights = {
      deliver: 150,
      drop: weigh("network faults", 15),
      duplicate: weigh("network faults", 30),
      outage: features.includes("many documents") ? 0 : weigh("network faults", 1),
      clockJump: weigh("network faults", 6),
      crash: weigh("crashes", 12),
      crashInHandler: weigh("crashes", 25),
    };
  }

  createNode() {
    return new this.#work.Replica({ peers: this.peers, syncMs: this.syncMs });
  }

  #drawContent(): Pick<Revision, "isDeleted" | "body"> {
    const isDeleted = this.#random.chance(0.25);
    return { isDeleted, body: isDeleted ? null : drawJson(this.#random) };
  }

  /** Usually edits a leaf, but sometimes a stale revision, or one that only a peer or another document has. */
  #edit(id: string, isValid = this.#random.chance(0.7)): void {
    const random = this.#random;
    const { possible, all } = this.getBounds(id);
    const parents = isValid
      ? findLeaves(possible)
      : [...random.pick([all, all, this.getBounds(random.pick(this.#ids)).all]).values(), undefined];
    const parent = parents.length > 0 ? random.pick(parents) : undefined;
    // Repeating an earlier edit exactly would produce a revision that already exists.
    const repeated = !isValid && parent && random.chance(0.3) ? parent : undefined;
    const { isDeleted, body } = repeated ?? this.#drawContent();
    const parentId = parent?.history[repeated ? 1 : 0] ?? null;
    this.node.deliver(app, { type: "Edit", seq: ++this.#seq, id, parent: parentId, isDeleted, body });
  }

  /** Edits a document at n1 or at a peer, and returns the ID that the revision has if the edit is valid. A null body deletes. */
  write(at: NodeId, id: string, parent: RevisionId | null, body: string | null): RevisionId {
    const content = { isDeleted: body === null, body };
    if (at === this.self) this.node.deliver(app, { type: "Edit", seq: ++this.#seq, id, parent, ...content });
    else this.replicas.get(at)?.add(id, this.createRevision({ id, parent, ...content }) as Revision);
    return computeRevisionId(parent, content);
  }

  read(id: string): void {
    this.node.deliver(app, { type: "GetDoc", seq: ++this.#seq, id });
  }

  #editAt(peer: NodeId, id: string, generations: number): void {
    const replica = this.replicas.get(peer) as ReplicaPeer;
    const leaves = replica.getLeaves(id);
    let parent: RevisionId | null = leaves.length > 0 ? getId(this.#random.pick(leaves)) : null;
    for (let i = 0; i < generations; i++) {
      const revision = this.createRevision({ id, parent, ...this.#drawContent() }) as Revision;
      replica.add(id, revision);
      parent = getId(revision);
    }
  }

  #editRemotely(): void {
    const random = this.#random;
    const peer = random.pick(this.peers);
    this.#editAt(peer, random.pick(this.#ids), random.pick([1, 1, 1, 2, 3, 10]));
    if (random.chance(0.7)) this.offer(peer);
  }

  /** Replicates from one peer to another, out of n1's sight. */
  #syncPeers(): void {
    const [from, to] = this.#random.shuffle([...this.replicas.values()]);
    for (const id of this.#ids) for (const leaf of from?.getLeaves(id) ?? []) to?.add(id, leaf);
  }

  offer(peer: NodeId): void {
    const offer = this.replicas.get(peer)?.createOffer();
    if (offer) this.node.deliver(peer, offer);
  }

  /** Makes one peer miss everything that n1 sends, while the others carry on. */
  #partition(): void {
    this.unreachablePeer = this.#random.pick([undefined, ...this.peers]);
  }

  override onPeerReceive(peer: NodeId, message: ReplicaMessage): void {
    if (peer !== this.unreachablePeer) super.onPeerReceive(peer, message);
  }

  /** Crashes a fully replicated n1 during one more change, with no later change to hide a gap in its feed. */
  #crashInLastChange(): void {
    const node = this.node;
    const random = this.#random;
    node.runHealthy(this.syncMs + 20);
    node.plannedCrash = {
      minWrites: random.pick([1, 2, 2]),
      position: drawCrashPosition(random),
      survivingWrites: random.int(2 ** 30),
    };
    const id = random.pick(this.#ids);
    const peer = random.pick(this.peers);
    if (random.chance(0.5)) this.#edit(id, true);
    else this.#editAt(peer, id, 1);
    this.offer(peer);
    node.runHealthy(20);
    node.plannedCrash = undefined;
    this.read(id);
    node.runHealthy(this.syncMs + 30);
    this.check();
  }

  /**
   * Sends a second offer before n1 has fetched the first, so that a BulkDocs mixes new and known revisions in any
   * order. Then it crashes n1, before a later sync can cover for a missing one.
   */
  #crashAfterOverlappingOffers(): void {
    const node = this.node;
    const random = this.#random;
    const peer = random.pick(this.peers);
    node.runHealthy(20);
    for (let round = 0; round < 2; round++) {
      random.list(1, 3 - round, () => this.#editAt(peer, random.pick(this.#ids), 1));
      this.offer(peer);
    }
    node.runHealthy(20);
    node.crash();
    for (const id of this.#ids) this.read(id);
    node.settle();
  }

  /** Writes many documents at n1 or at a peer, and gives one document a long history. */
  #writeMany(): void {
    const random = this.#random;
    const peer = random.pick(this.peers);
    const count = random.between(110, 270);
    for (let i = 0; i < count; i++) {
      this.#editAt(peer, vary(`remote${i}`), 1);
      if (i % 8 === 0) this.#edit(vary(`local${i}`), true);
    }
    this.#editAt(peer, this.#ids[0] as string, Math.floor(count / 2));
    this.offer(peer);
    this.node.runHealthy(this.syncMs / 2);
    this.#edit(this.#ids[0] as string, true);
  }

  /** Replicates a few edits one at a time, and then repeats each peer's first Checkpoint, which is stale by then. */
  #repeatStaleCheckpoints(): void {
    for (let i = 0; i < 3; i++) {
      this.#edit(vary(`local${i}`), true);
      this.node.runHealthy(2 * this.syncMs + 60);
    }
    for (const [peer, { acknowledgments }] of this.replicas) {
      const [first] = acknowledgments;
      if (first) this.node.deliver(peer, { type: "Checkpoint", upTo: first.upTo });
    }
  }

  finish(): void {
    const { node, syncMs } = this;
    this.unreachablePeer = undefined;
    if (this.#features.includes("many documents")) this.#writeMany();
    else if (this.#features.includes("crashes")) {
      this.#random.list(0, 10, () => this.#crashInLastChange());
      this.#random.list(0, 2, () => this.#crashAfterOverlappingOffers());
    }
    if (this.#features.includes("stale checkpoints")) this.#repeatStaleCheckpoints();
    if (this.#features.includes("long outage")) {
      this.#edit(this.#ids[0] as string, true);
      node.runOutage(syncMs * largeCount);
      this.check();
    }
    node.settle();
    if (this.#features.includes("crashes") && this.#random.chance(0.7)) node.crash();
    for (const id of [...this.documents.keys()]) this.read(id);
    node.settle();
    const readMs = node.nowMs + 1;
    node.runHealthy(2 * syncMs + 60);
    const isStranded = () => this.replicas.values().some((replica) => this.findUnreplicated(replica, readMs));
    if (!node.gradesMinorRules)
      waitFor(node, { until: () => !isStranded(), paceMs: syncMs, isHealthy: true });
    for (const [peer, replica] of this.replicas) {
      const missing = this.findUnreplicated(replica, readMs);
      if (missing)
        (node.gradesMinorRules ? failPace : fail)(
          anomalies.strandedRevision.of(peer, missing.id, missing.revisionId),
          `n1 accepted ${formatRef(missing)}. Expected it to reach ${peer} within two sync intervals on a healthy network, but it didn't`,
        );
    }
  }
}
