import {
  type Choices,
  checkNode,
  fail,
  type NodeDriver,
  type NodeModel,
  waitFor,
} from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import { parse } from "#lib/sql";
import { formatMessage } from "#lib/trace";
import type { Command, Exercise, GatewayMessage, InteractiveOptions } from "#protocol/14-distributed-sql";
import { anomalies } from "../rules.ts";
import type { ClientTxn } from "./attempt.ts";
import { GatewayContract, tagTable } from "./gateway-contract.ts";
import { drawLayout, type GatewayLayout, GatewayPeers } from "./gateway-peers.ts";
import { drawStep } from "./steps.ts";

const maxLockedPerMs = 50;

export interface GatewayFeatures {
  /** Whether other gateways commit conflicting transactions, and abort this one's. */
  readonly conflicts?: boolean;
  /** Whether the network is unreliable, the gateway crashes, and it runs several transactions at once. */
  readonly faults?: boolean;
  /** Whether shards reply Locked (14.5), and whether the gateway must then apply wound-wait (14.6). */
  readonly locks?: "ttl" | "wound-wait";
  /** The isolation levels of interactive transactions, if the application runs any (14.7). */
  readonly levels?: readonly InteractiveOptions["isolation"][];
  /** Whether the shards of some runs answer a Get that is too old with WriteConflict (14.8). */
  readonly readRestarts?: boolean;
  /** Whether the run ends with a large transaction, long outages and a long series of conflicts. */
  readonly endurance?: boolean;
  readonly gradesMinorRules?: boolean;
}

const noFaults = { deliver: 0, drop: 0, duplicate: 0, wait: 0, outage: 0, crash: 0, crashInHandler: 0 };

/** Tests a gateway against {@link GatewayContract}, with its application and {@link GatewayPeers} around it. */
export function checkGateway(work: Exercise, features: GatewayFeatures, runs: number, steps = 50): void {
  checkNode<GatewayMessage>((random, node) => new GatewayModel(work, random, node, features), {
    ...features,
    runs,
    steps,
  });
}

export class GatewayModel implements NodeModel<GatewayMessage> {
  readonly self = "g1";
  readonly peers: readonly NodeId[];
  readonly timeScaleMs: number;
  readonly events: NodeModel<GatewayMessage>["events"];
  readonly faultWeights: NonNullable<NodeModel<GatewayMessage>["faultWeights"]>;
  readonly retries: NonNullable<NodeModel<GatewayMessage>["retries"]>;
  readonly replyTypes = [
    "TimestampReply",
    "Value",
    "Prewritten",
    "Locked",
    "WriteConflict",
    "Committed",
    "Aborted",
  ];
  readonly createNode: NodeModel<GatewayMessage>["createNode"];
  readonly #random: Choices;
  protected readonly node: NodeDriver<GatewayMessage>;
  readonly #features: GatewayFeatures;
  readonly world: GatewayPeers;
  protected readonly contract: GatewayContract;
  readonly #sendSteps = new Map<GatewayMessage, number>();
  /** The replies so far, for each key and for the oracle. */
  readonly #replies = new Map<string, GatewayMessage[]>();
  /** The latest millisecond in which commands met locks while the gateway may have been batching, and how many did. */
  #blocked = { atMs: 0, count: 0 };
  /** The commands that the network holds back until the gateway sends something in a later millisecond. */
  readonly #delayed: { readonly peer: NodeId; readonly command: Command }[] = [];
  /** How often a duplicate of an earlier reply arrives just ahead of a new one, when it is most easily mistaken for it. */
  #echoRate: number;
  /** If set, the first Commit or Rollback for each transaction and key is lost. These have been already. */
  #lostEndings: Set<string> | undefined;
  #requestCount = 0;
  #shouldBeIdle = false;

  constructor(
    work: Exercise,
    random: Choices,
    node: NodeDriver<GatewayMessage>,
    features: GatewayFeatures,
    layout: GatewayLayout = drawLayout(
      random,
      features.endurance ? 150 : random.between(2, 4),
      features.endurance,
    ),
  ) {
    this.#random = random;
    this.node = node;
    this.#features = features;
    const { conflicts, faults, locks } = features;
    const world = new GatewayPeers(random, layout);
    const { shards, oracle, retryMs, lockTtlMs } = world.config;
    this.world = world;
    if (!features.readRestarts) world.restartsReads = false;
    if (conflicts)
      world.ambushes = locks ? ["commit", "abort", "lock", "lock"] : ["commit", "commit", "abort"];
    this.#echoRate = faults ? random.pick([0, 0.2, 0.6]) : 0;
    this.contract = new GatewayContract(node, world, locks === "wound-wait");
    this.createNode = () => new work.Gateway(world.config);
    this.peers = [oracle, ...shards.map(([, shard]) => shard)];
    this.timeScaleMs = retryMs;
    // Only listClockJumpRuns moves the clock during a lock's TTL, so that using the wall clock fails just one test.
    const enabled = faults
      ? { deliver: 100, drop: 8, healthyPeriod: 3, wait: 10, outage: 0.5, crash: 1, crashInHandler: 1 }
      : noFaults;
    this.faultWeights = { ...enabled, ...(locks && { clockJump: 0 }) };
    const describeWork = () => this.contract.active[0]?.requestId;
    this.retries = {
      paceMs: lockTtlMs + 2 * retryMs,
      anomaly: anomalies.missingRetransmission,
      describeWork,
    };
    const isBusy = () => this.contract.active.length > 0;
    const event = (weight: number, isEnabled: () => boolean, run: () => unknown) => ({
      weight,
      isEnabled,
      run,
    });
    const isIdle = () => !isBusy();
    const canOverlap = () => this.#canOverlap();
    const hasMessages = () => node.network.inFlight.length > 0;
    const hasLocks = () => world.listLockedKeys().length > 0;
    const resolveLock = () => world.resolveLock(random.pick(world.listLockedKeys()));
    this.events = {
      execute: event(10, isIdle, () => this.#executeRandom()),
      executeAnother: event(faults ? 1.5 : 0, canOverlap, () => this.#executeRandom()),
      progress: event(12, hasMessages, () => this.#progress()),
      poll: event(locks ? 3 : 0, isBusy, () => this.#poll()),
      contend: event(locks ? 3 : 0, isIdle, () => this.#contend()),
      rivalCommits: event(conflicts ? 1 : 0, isBusy, () => node.note("g2", world.commitRival())),
      rivalResolves: event(conflicts ? 2 : 0, hasLocks, () => node.note("g2", resolveLock())),
      rivalStalls: { weight: locks ? 2 : 0, run: () => node.note("g2", world.stallRival()) },
    };
  }

  #canOverlap(): boolean {
    const { active } = this.contract;
    const isTagged = ({ statements }: ClientTxn) => statements[0]?.table === tagTable;
    return active.length > 0 && active.length < 3 && active.every(isTagged);
  }

  #executeRandom(): void {
    const random = this.#random;
    const isTagged =
      this.contract.active.length > 0 || (this.#features.faults === true && random.chance(0.5));
    const { levels } = this.#features;
    const statements = random.list(random.chance(0.95) ? 1 : 0, 3, () => this.world.sql.drawStatement());
    const step = levels && drawStep(random, levels, statements, this.world, this.contract.openTxns);
    this.execute(step?.statements ?? statements, isTagged, step?.interactive);
  }

  protected execute(statements: readonly string[], isTagged = false, interactive?: InteractiveOptions): void {
    // Consecutive IDs are prefixes of each other: t11, t1, t21, t2.
    const count = this.#requestCount++;
    // The suffix keeps them unique, since t1 followed by 1 would return as number 11.
    const suffix = "x".repeat(String(1 + (count >> 1)).length - 1);
    const requestId = `t${1 + (count >> 1)}${count % 2 === 0 ? "1" : ""}${suffix}`;
    const tag = isTagged ? [`SELECT * FROM ${tagTable} WHERE id = '${requestId}'`] : [];
    const sql = ["BEGIN", ...tag, ...statements, "COMMIT"].join("; ");
    this.world.latestSql = sql;
    const step = interactive && { interactive, sql: this.#random.chance(0.3) ? parse(sql) : sql };
    this.node.deliver(app, { type: "Execute", requestId, sql, ...step });
  }

  /** Delivers the oldest few messages, which moves a transaction along by a phase or two. */
  #progress(count = this.#random.between(1, 8)): void {
    for (let i = 0; i < count; i++) {
      const envelope = this.node.network.inFlight.shift();
      if (envelope) this.node.transmit(envelope);
    }
  }

  /** Runs a reliable network for a while. Its latency keeps a round trip from passing for an immediate action. */
  #poll(ms = this.#random.between(1, this.world.config.lockTtlMs)): void {
    const untilMs = this.node.nowMs + ms;
    while (this.node.nowMs < untilMs) {
      this.#progress(this.node.network.inFlight.length);
      this.node.advance(10);
    }
  }

  /** Blocks a transaction on two locks, which either expire together or change hands before they can. */
  #contend(): void {
    const random = this.#random;
    const world = this.world;
    const ids = world.sql.ids.slice(0, 2);
    const updates = ids.map((id) => world.sql.drawUpdate(id));
    if (random.chance(0.3)) {
      this.node.note("g2", world.stallRival(updates.join("; ")));
      this.execute(updates);
      return this.#poll(2 * world.config.lockTtlMs);
    }
    for (const id of ids) this.node.note("g2", world.handOver(id));
    this.execute(updates);
    random.list(1, 2, () => {
      this.#poll();
      this.node.note("g2", world.handOver(random.pick(ids)));
    });
  }

  onCrash(): void {
    this.contract.onCrash();
  }

  onDeliver(_from: NodeId, message: GatewayMessage): void {
    this.contract.onDeliver(message);
  }

  onSend(to: NodeId, message: GatewayMessage): void {
    if (this.node.nowMs > this.#blocked.atMs)
      for (const { peer, command } of this.#delayed.splice(0))
        this.node.network.add(this.self, peer, command);
    if (this.#shouldBeIdle)
      fail(
        anomalies.extraMessage.of(to),
        `every transaction has finished. Expected g1 to send nothing more, got ${formatMessage(message)}`,
      );
    this.contract.onSend(to, message);
    if (message.type === "GetTimestamp") this.#sendSteps.set(message, this.contract.step);
  }

  onPeerReceive(peer: NodeId, message: GatewayMessage): void {
    if (message.type === "GetTimestamp") {
      const ts = this.world.issueTimestamp();
      this.contract.commitRules.requestSteps.set(ts, this.#sendSteps.get(message) as number);
      return this.#reply(peer, peer, { type: "TimestampReply", requestId: message.requestId, ts });
    }
    const command = message as Command;
    if (!this.#features.locks && !this.world.clearWay(command, this.node.nowMs)) return;
    const { startTs, key } = command;
    const ending = `${key} ${startTs}`;
    if (
      (command.type === "Commit" || command.type === "Rollback") &&
      this.#lostEndings?.has(ending) === false
    )
      return void this.#lostEndings.add(ending);
    if (this.#isSpinning(command)) return void this.#delayed.push({ peer, command });
    const reply = this.world.apply(command);
    if (reply) this.#reply(peer, key, { ...reply, startTs, key });
  }

  /**
   * A request may overtake the command that resolves its lock, and be resent for every Locked until that command leaves
   * its batch. The model's round trips take no time, so the batch would never leave unless one of them were delayed.
   */
  #isSpinning(command: Command): boolean {
    const { nowMs, mayBeHoldingMessages } = this.node;
    if (!mayBeHoldingMessages || this.world.store.predict(command).type !== "Locked") return false;
    const count = this.#blocked.atMs === nowMs ? this.#blocked.count + 1 : 1;
    this.#blocked = { atMs: nowMs, count };
    return count > maxLockedPerMs;
  }

  #reply(peer: NodeId, subject: string, reply: GatewayMessage): void {
    const earlier = this.#replies.get(subject) ?? [];
    if (earlier.length > 0 && this.#random.chance(this.#echoRate))
      this.node.enqueue(peer, this.#random.pick(earlier));
    this.#replies.set(subject, [...earlier.slice(-3), reply]);
    this.node.enqueue(peer, reply);
  }

  finish(): void {
    this.world.ambushes = [];
    this.#echoRate = 0;
    this.runToCompletion();
    const { endurance, faults, locks } = this.#features;
    if (endurance) this.#endure();
    if (locks === "ttl" && faults) this.#loseCleanup();
    if (locks === "wound-wait") this.#overtake();
    const { retryMs, lockTtlMs } = this.world.config;
    this.node.runHealthy(4 * retryMs);
    this.#shouldBeIdle = this.node.gradesMinorRules;
    this.node.advance(lockTtlMs + 2 * retryMs);
  }

  #resolveAllLocks(): void {
    for (const key of this.world.listLockedKeys())
      if (this.world.store.at(key).lock) this.node.note("g2", this.world.resolveLock(key));
  }

  /** Leaves locks that only this gateway will resolve, and loses its first try at each step. */
  #loseCleanup(): void {
    const world = this.world;
    const updates = world.sql.ids.slice(0, 2).map((id) => world.sql.drawUpdate(id));
    this.#resolveAllLocks();
    this.node.note("g2", world.stallRival(updates.join("; "), world.issueTimestamp()));
    this.#lostEndings = new Set();
    this.execute(updates);
    this.runToCompletion();
  }

  /** Has a transaction run into a younger one at the same gateway, which has stalled while holding its locks. */
  #overtake(): void {
    const node = this.node;
    const world = this.world;
    const update = world.sql.drawUpdate(world.sql.ids[0] as string);
    const runAndStall = (hopCount: number) => {
      for (let hop = 0; hop < hopCount; hop++) {
        if (node.network.inFlight.length === 0) node.settle();
        this.#progress(node.network.inFlight.length);
      }
      node.settle();
      return node.network.inFlight.splice(0);
    };
    this.#resolveAllLocks();
    node.runHealthy(world.config.retryMs);
    this.execute([update], true);
    const older = runAndStall(2);
    this.execute([update], true);
    const younger = runAndStall(this.#random.between(5, 9));
    node.network.inFlight.push(...older);
    node.network.inFlight.push(...runAndStall(4), ...younger);
    this.runToCompletion();
  }

  #endure(): void {
    const { sql, config } = this.world;
    const update = sql.drawUpdate(sql.ids[0] as string);
    this.execute([`SELECT SUM(balance) FROM ${sql.table}`, update]);
    this.runToCompletion();
    this.world.conflictsLeft = 110;
    this.execute([update]);
    this.runToCompletion();
    this.execute([update], true);
    // Cut the gateway off in each of the six phases.
    for (let phase = 0; phase < 6; phase++) {
      this.node.settle();
      this.node.runOutage(120 * config.retryMs);
      for (let hop = 0; hop < 2; hop++) this.#progress(this.node.network.inFlight.length);
    }
    this.runToCompletion();
  }

  protected runToCompletion(): void {
    const { config, conflictsLeft } = this.world;
    const startMs = this.node.nowMs;
    waitFor(this.node, {
      until: () => this.contract.findUnfinishedWork() === undefined,
      withinMs: (40 + conflictsLeft) * (config.lockTtlMs + 2 * config.retryMs),
      paceMs: config.retryMs,
      isHealthy: true,
    });
    const work = this.contract.findUnfinishedWork();
    if (work)
      fail(
        anomalies.unfinishedTransaction.citing(...(work.lock ? [{ type: "Prewritten", ...work.lock }] : [])),
        `the network has been reliable for ${this.node.nowMs - startMs} ms, and ${work.text}`,
      );
  }
}
