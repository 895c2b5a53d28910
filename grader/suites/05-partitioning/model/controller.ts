import {
  assertEqual,
  assertThat,
  drawNodeIds,
  fail,
  ModelBase,
  maxBatchMs,
  type NodeModel,
} from "#engine/testkit/index.ts";
import { app, canonical, type NodeId } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type {
  BeginMove,
  ControllerMessage,
  Exercise,
  Move,
  Moved,
  ShardMap,
} from "#protocol/05-partitioning";
import { anomalies } from "../rules.ts";
import {
  drawMap,
  drawOutageMs,
  drawRetryMs,
  maxLagMs,
  planTornWrite,
  reassign,
  retrySlack,
} from "./setup.ts";

/** A migration for which the controller has sent BeginMove. */
interface StartedMigration extends Omit<BeginMove, "type"> {
  readonly from: NodeId;
  /** The types of the replies that have ever reached the controller. */
  readonly replies: Set<string>;
  /** The types of the messages that it has sent since it last started, and of the replies to those. */
  readonly recent: Set<string>;
  /** When ActivateOk and DropOk had both arrived. */
  acknowledgedMs?: number;
}

/** A Move that the controller may yet act on. */
interface ReceivedMove {
  readonly move: Move;
  readonly atMs: number;
  /** Whether it arrived while a migration was certainly in progress. */
  readonly wasBusy: boolean;
}

interface ControllerOptions {
  readonly hasCrashes: boolean;
}

const replyTo = { BeginMove: "Copied", Activate: "ActivateOk", Drop: "DropOk" } as const;

/** Returns whether a message is one of a migration's requests, or its first Moved. */
function isPartOf(migration: StartedMigration, to: NodeId, message: ControllerMessage): boolean {
  if (!("shard" in message) || message.shard !== migration.shard) return false;
  if ("to" in message && message.to !== migration.to) return false;
  if (message.type === "Moved") return to === app && !migration.recent.has("Moved");
  const recipient = message.type === "Activate" ? migration.to : migration.from;
  return (
    message.type in replyTo &&
    "version" in message &&
    message.version === migration.version &&
    to === recipient
  );
}

/** The contract of the migration controller. After a crash, it may repeat any step whose reply it has forgotten. */
export class ControllerModel
  extends ModelBase<Exercise, ControllerMessage, ControllerOptions>
  implements NodeModel<ControllerMessage>
{
  readonly self = "d";
  readonly #serverIds = drawNodeIds(this.random, 3);
  readonly peers = [...this.#serverIds, "c1"];
  readonly timeScaleMs = drawRetryMs(this.random);
  readonly faultWeights = {
    deliver: 200,
    ...(this.options.hasCrashes ? { crash: 12, crashInHandler: 10 } : { crash: 0, crashInHandler: 0 }),
  };
  readonly events = {
    move: { weight: 4, run: () => this.node.deliver(app, this.#drawMove()) },
    poll: { weight: 0.5, run: () => this.#poll() },
    getMap: { weight: 2, run: () => this.node.deliver("c1", { type: "GetMap" }) },
    repeatReply: { weight: 4, run: () => this.#repeatReply() },
  };
  /** Every map that the controller has revealed, oldest first. */
  readonly #maps = [drawMap(this.random, this.#serverIds)];
  readonly #replies: { readonly from: NodeId; readonly message: ControllerMessage }[] = [];
  #migration: StartedMigration | undefined;
  /** The earlier migrations whose last messages may still be waiting in a batch, each with the start of the next. */
  #ended: { readonly migration: StartedMigration; readonly atMs: number }[] = [];
  #moves: ReceivedMove[] = [];
  /** For each unanswered GetMap, the newest version that had been revealed when it arrived. */
  #lookups: { minVersion: number }[] = [];
  /** Since when the controller has certainly had no migration, if it has none. */
  #idleSinceMs: number | undefined = 0;
  #mayCrash = this.options.hasCrashes;
  #movedCount = 0;
  #progressCount = 0;

  createNode() {
    return new this.work.MigrationController({ map: this.#maps[0] as ShardMap, retryMs: this.timeScaleMs });
  }

  get #map(): ShardMap {
    return this.#maps.at(-1) as ShardMap;
  }

  get #isBusy(): boolean {
    return this.#migration !== undefined && this.#migration.acknowledgedMs === undefined;
  }

  #drawMove(): Move {
    return { type: "Move", shard: `s${this.random.size(0, 3)}`, to: this.random.pick(this.#serverIds) };
  }

  #repeatReply(): void {
    const reply = this.#replies.at(-1 - this.random.int(this.random.pick([3, 8])));
    if (reply) this.node.deliver(reply.from, reply.message);
  }

  /** Sends requests more often than `retryMs`, which must not postpone the controller's retransmissions. */
  #poll(): void {
    this.node.runBusy(() => {
      this.node.deliver(app, this.#drawMove());
      this.node.deliver("c1", { type: "GetMap" });
    });
  }

  onPeerReceive(peer: NodeId, request: ControllerMessage): void {
    if (request.type !== "BeginMove" && request.type !== "Activate" && request.type !== "Drop") return;
    const message = { type: replyTo[request.type], shard: request.shard, version: request.version };
    if (!this.#replies.some((reply) => canonical(reply.message) === canonical(message)))
      this.#replies.push({ from: peer, message });
    this.node.enqueue(peer, message);
    // The source reports Copied until it gets Drop, so a duplicate often arrives between the two acknowledgments.
    const copied = this.#replies.findLast((reply) => reply.message.type === "Copied");
    if (copied && request.type === "Activate" && this.random.chance(0.3))
      this.node.enqueue(copied.from, copied.message);
    if (this.#mayCrash && this.random.chance(0.4)) planTornWrite(this.random, this.node);
  }

  onStart(): void {
    this.#expectProgress();
  }

  onCrash(): void {
    this.#lookups = [];
    this.#ended = [];
    this.#migration?.recent.clear();
    if (this.#migration) this.#idleSinceMs = undefined;
  }

  /** Requires a busy controller to keep sending. A reply may restart its timer, but a Move or a GetMap may not. */
  #expectProgress(): void {
    const count = ++this.#progressCount;
    const ms = retrySlack * this.timeScaleMs;
    const migration = this.#migration;
    const findMissing = () => Object.values(replyTo).find((type) => !migration?.replies.has(type));
    this.node.expectAtPace(
      ms,
      () => this.#progressCount > count || !this.#isBusy,
      anomalies.stalledMigration.of(migration?.shard),
      () =>
        `d has no ${findMissing()} for migration ${migration?.version}, but sent nothing for ${ms} ms. ` +
        `Expected a retransmission after retryMs, ${this.timeScaleMs} ms`,
    );
  }

  #expectNow(isMet: () => boolean, cause: string, expected: string): void {
    this.node.expectWithin(
      0,
      isMet,
      anomalies.missingReply,
      () => `d got ${cause}. Expected ${expected}, got none`,
    );
  }

  onDeliver(_from: NodeId, message: ControllerMessage): void {
    const migration = this.#migration;
    if (message.type === "Move") return this.#onMove(message);
    if (message.type === "GetMap") return this.#onGetMap();
    if (!("version" in message) || message.version !== migration?.version) return;
    const { replies, recent, version } = migration;
    if (message.type === "Copied" && !replies.has("Copied"))
      this.#expectNow(() => recent.has("Activate"), `Copied for migration ${version}`, "Activate");
    replies.add(message.type);
    if (replies.has("ActivateOk") && replies.has("DropOk")) migration.acknowledgedMs ??= this.node.nowMs;
    for (const [request, reply] of Object.entries(replyTo))
      if (reply === message.type && recent.has(request)) recent.add(reply);
    if (recent.has("ActivateOk") && recent.has("DropOk"))
      this.#expectNow(() => recent.has("Moved"), `ActivateOk and DropOk for migration ${version}`, "Moved");
    this.#expectProgress();
  }

  #onGetMap(): void {
    const lookup = { minVersion: this.#map.version };
    this.#lookups.push(lookup);
    this.#expectNow(() => !this.#lookups.includes(lookup), "GetMap", "MapReply");
  }

  #onMove(move: Move): void {
    const { shard, to } = move;
    const migration = this.#migration;
    const movedCount = this.#movedCount;
    const owner = this.#map.owners[shard];
    this.#moves.push({ move, atMs: this.node.nowMs, wasBusy: this.#isBusy });
    if (this.#idleSinceMs === undefined) return;
    const cause = `a Move of ${shard} from ${owner} to ${to}, with no migration in progress`;
    const hasBegun = () => this.#migration !== migration;
    if (owner === to)
      return this.#expectNow(() => this.#movedCount > movedCount || hasBegun(), cause, "Moved");
    this.#idleSinceMs = undefined;
    this.#expectNow(hasBegun, cause, "BeginMove");
  }

  /** Removes and returns a Move that the controller didn't have to ignore. */
  #takeMove({ shard, to }: BeginMove | Moved): ReceivedMove | undefined {
    const endMs = this.#migration?.acknowledgedMs ?? Number.POSITIVE_INFINITY;
    const found = this.#moves.find(
      ({ move, atMs, wasBusy }) =>
        move.shard === shard && move.to === to && (!wasBusy || endMs <= atMs + maxLagMs),
    );
    this.#moves = this.#moves.filter((other) => other !== found);
    return found;
  }

  onSend(to: NodeId, message: ControllerMessage): void {
    this.#ended = this.#ended.filter(({ atMs }) => this.node.nowMs <= atMs + maxBatchMs);
    const earlier = this.#ended.find(({ migration }) => isPartOf(migration, to, message));
    if (earlier) earlier.migration.recent.add(message.type);
    else this.#checkSend(to, message);
    // This could also be the answer to a new Move, for a shard that is already where it should be.
    if (earlier && message.type === "Moved") this.#movedCount++;
    if (!this.node.mayBeHoldingMessages) this.#ended = [];
  }

  #checkSend(to: NodeId, message: ControllerMessage): void {
    if (message.type === "MapReply") return this.#checkMap(message.map);
    if (message.type === "Moved" && to === app) return this.#checkMoved(message);
    if (message.type === "BeginMove" && message.version !== this.#migration?.version) this.#begin(message);
    const migration = this.#migration;
    const { type } = message;
    if (!migration || (type !== "BeginMove" && type !== "Activate" && type !== "Drop"))
      fail(
        anomalies.unexpectedMessage.of(to),
        `d sent ${to} an unexpected message: ${formatMessage(message)}`,
      );
    const { shard, version, from, to: target } = migration;
    const summary = () => `d sent ${to} ${formatMessage(message)}`;
    const recipient = type === "Activate" ? target : from;
    const isSame =
      message.shard === shard && message.version === version && !("to" in message && message.to !== target);
    // Two migrations with one version would accept each other's messages.
    const isReused = type === "BeginMove" && !isSame;
    if (to !== recipient || !isSame)
      fail(
        (isReused ? anomalies.reusedVersion : anomalies.wrongMigration).of(message.shard, to),
        `${summary()}, but the migration in progress is version ${version}, of ${shard} from ${from} to ${target}`,
      );
    if (
      this.node.gradesMinorRules &&
      this.node.nowMs > (this.#idleSinceMs ?? Number.POSITIVE_INFINITY) + maxLagMs
    )
      fail(anomalies.needlessRetransmission.of(shard, to), `${summary()}, although that migration had ended`);
    if (type !== "BeginMove") this.#cutOver(migration, `sent ${type} to ${to}`);
    migration.recent.add(type);
    this.#expectProgress();
  }

  #begin(message: BeginMove): void {
    const { shard, to, version } = message;
    const summary = `d began migration ${version}, of ${shard} to ${to}`;
    const from = this.#map.owners[shard] as NodeId;
    const owner = this.#maps.find((map) => map.version === version)?.owners[shard] ?? to;
    assertThat(
      owner === to,
      anomalies.reusedVersion.of(shard, to),
      `${summary}, but it had already revealed a map with that version, which has ${shard} on ${owner}`,
    );
    assertThat(
      !this.#isBusy,
      anomalies.wrongMigration.of(shard, to),
      `${summary}, although migration ${this.#migration?.version} hadn't ended`,
    );
    assertThat(
      version === this.#map.version + 1,
      anomalies.wrongMigration.of(shard, to),
      `${summary}, but it had revealed version ${this.#map.version} of the map. Expected the next version`,
    );
    assertThat(
      from !== to,
      anomalies.wrongMigration.of(shard, to),
      `${summary}, which already owns it. Expected an immediate Moved`,
    );
    assertThat(
      !!this.#takeMove(message),
      anomalies.wrongMigration.of(shard, to),
      `${summary}, but got no such Move while it was idle`,
    );
    // A Move that needs only a Moved may still be waiting in the same batch.
    this.#moves = this.#listRecentMoves().filter(({ move }) => this.#map.owners[move.shard] === move.to);
    this.#moves = this.#moves.map((received) => ({ ...received, wasBusy: false }));
    this.#idleSinceMs = undefined;
    if (this.#migration) this.#ended.push({ migration: this.#migration, atMs: this.node.nowMs });
    this.#migration = { shard, to, version, from, replies: new Set(), recent: new Set() };
  }

  #listRecentMoves(): ReceivedMove[] {
    return this.#moves.filter(({ atMs }) => this.node.nowMs <= atMs + maxLagMs);
  }

  #cutOver({ shard, to, version, replies }: StartedMigration, action: string): void {
    if (!replies.has("Copied"))
      fail(
        anomalies.prematureCutover.of(shard, to),
        `d ${action} before Copied arrived for migration ${version}`,
      );
    if (this.#map.version < version) this.#maps.push(reassign(this.#map, shard, to));
  }

  #checkMap(map: ShardMap): void {
    const minVersion = this.#lookups.shift()?.minVersion ?? 0;
    const version = map?.version;
    // The reply may answer a later GetMap, and have overtaken this one's, which is then still to come.
    const later = this.#lookups.findLast((lookup) => lookup.minVersion <= version);
    if (later) later.minVersion = minVersion;
    if (this.#migration && version === this.#migration.version)
      this.#cutOver(this.#migration, "published the new map");
    if (version < minVersion)
      fail(
        anomalies.lostMapUpdate,
        `d had already acted on map version ${minVersion}, but then returned version ${version}`,
      );
    const expected = this.#maps.find((known) => known.version === version) ?? this.#map;
    assertEqual(map, expected, anomalies.wrongMap, "the map that d returned");
  }

  #checkMoved(moved: Moved): void {
    const migration = this.#migration;
    const { shard, to } = moved;
    const summary = `d told the operator that ${shard} is on ${to}`;
    const isEnd =
      !this.#isBusy && migration?.shard === shard && migration.to === to && !migration.recent.has("Moved");
    const owner = this.#map.owners[shard];
    assertThat(
      owner === to,
      anomalies.falseMoved.of(shard, to),
      `${summary}, but the map has it on ${owner}`,
    );
    if (!isEnd && !this.#takeMove(moved)) {
      if (this.#isBusy && migration?.shard === shard && migration.to === to) {
        const [anomaly, missing] = migration.replies.has("ActivateOk")
          ? [anomalies.prematureAck, "DropOk"]
          : [anomalies.falseMoved, "ActivateOk"];
        fail(
          anomaly.of(shard, to),
          `${summary}, although migration ${migration.version} still lacks ${missing}`,
        );
      }
      if (!this.node.gradesMinorRules) return;
      fail(anomalies.needlessReply.of(shard, to), `${summary}, although no Move awaits that reply`);
    }
    this.#movedCount++;
    if (this.#isBusy) return;
    migration?.recent.add("Moved");
    this.#moves = this.#listRecentMoves();
    if (this.#moves.every(({ move }) => this.#map.owners[move.shard] === move.to))
      this.#idleSinceMs ??= this.node.nowMs;
  }

  /** Moves two shards, and the first one again. Before each reply, those of all earlier migrations arrive again. */
  migrateWithReplays(): void {
    const { node } = this;
    const { inFlight } = node.network;
    for (const shard of ["s0", "s1", "s0"]) {
      const oldReplies = [...this.#replies];
      node.deliver(app, this.#createMove(shard));
      for (const type of ["BeginMove", "Drop", "Activate"]) {
        node.advance(maxLagMs + 1);
        for (const { from, message } of oldReplies) node.deliver(from, message);
        node.advance(maxLagMs + 1);
        const index = inFlight.findLastIndex(({ message }) => message.type === type);
        for (const request of index < 0 ? [] : inFlight.splice(index, 1)) node.transmit(request);
        for (const reply of inFlight.filter(({ to }) => to === this.self)) {
          inFlight.splice(inFlight.indexOf(reply), 1);
          node.transmit(reply);
        }
      }
      node.runHealthy(3 * this.timeScaleMs);
    }
  }

  /** Asks for the map and for another migration, which must not get a version that is in use. */
  probe(): void {
    this.node.deliver("c1", { type: "GetMap" });
    this.node.deliver(app, this.#createMove("s2"));
    this.node.settle();
  }

  /** Asks for the map, for a Move that has nothing to do, and for two real ones, of which the second must be ignored. */
  requestMoves(): void {
    this.node.deliver(app, { type: "Move", shard: "s0", to: this.#map.owners.s0 as NodeId });
    this.node.advance(maxLagMs + 1);
    this.probe();
    this.node.advance(maxLagMs + 1);
    this.node.deliver(app, this.#createMove("s1"));
  }

  #createMove(shard: string): Move {
    return {
      type: "Move",
      shard,
      to: this.#serverIds.find((id) => id !== this.#map.owners[shard]) as NodeId,
    };
  }

  /** Retries one last Move until the controller reports it, and then checks the map. */
  finish(): void {
    const move = this.#drawMove();
    const node = this.node;
    this.#mayCrash = false;
    node.runOutage(drawOutageMs(this.random, this.timeScaleMs));
    const isMoved = () => this.#map.owners[move.shard] === move.to && this.#idleSinceMs !== undefined;
    for (let attempt = 0; attempt < 8 && !isMoved(); attempt++) {
      node.deliver(app, move);
      node.runHealthy(3 * this.timeScaleMs, isMoved);
    }
    assertThat(
      isMoved(),
      anomalies.stalledMigration.of(move.shard, move.to),
      `on a healthy network, the operator sent a Move of ${move.shard} to ${move.to} eight times, but never got Moved`,
    );
    node.advance(3 * this.timeScaleMs);
    if (this.faultWeights.crash) node.crash();
    node.deliver("c1", { type: "GetMap" });
  }
}
