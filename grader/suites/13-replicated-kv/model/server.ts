import {
  type Choices,
  checkNode,
  drawKeys,
  fail,
  ModelBase,
  maxBatchMs,
  type NodeModel,
} from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import type { Exercise, Operation, ServerConfig, ServerMessage } from "#protocol/13-replicated-kv";
import { anomalies } from "../rules.ts";
import { ModelClients } from "./clients.ts";
import { ExpiryContract, maxLateMs } from "./expiries.ts";
import { drawOperation } from "./kv-state.ts";
import { ModelLog } from "./log.ts";
import { leaseMarginMs } from "./reads.ts";
import { RequestContract } from "./requests.ts";
import { type ServerDriver, self } from "./server-view.ts";
import { WatchContract } from "./watches.ts";

/** The parts of the contract that a test exercises. */
export interface ServerFeatures {
  /** The ways to serve gets, from which each run picks one. By default, they go through the log. */
  readonly reads?: readonly ServerConfig["reads"][];
  /** Fixes some of the settings that each run would otherwise draw. */
  readonly config?: Partial<ServerConfig>;
  readonly elections?: true;
  /** Whether the run ends with late news of several earlier terms. */
  readonly staleTerms?: true;
  /** Snapshots, and the crashes that make them necessary. */
  readonly snapshots?: true;
  readonly duplicates?: true;
  /** Pauses that outlast a lease. */
  readonly pauses?: true;
  readonly watches?: true;
  readonly ttls?: true;
  /** Whether gets must bypass the log and use a valid lease, which is the cost that 13.4 and 13.9 teach. */
  readonly gradesFastReads?: true;
  readonly gradesMinorRules?: true;
}

/** Everything that a server must cope with by the end of 13.3. */
export const allFaults = { elections: true, snapshots: true, duplicates: true } as const;

export function checkServer(work: Exercise, features: ServerFeatures, runs: number, steps = 80): void {
  const options = { ...features, runs, steps };
  checkNode<ServerMessage>((random, node) => new ServerModel(work, random, node, features), options);
}

/** One server between its log and its clients. This class generates the events, and the contracts judge them. */
export class ServerModel
  extends ModelBase<Exercise, ServerMessage, ServerFeatures>
  implements NodeModel<ServerMessage>
{
  readonly self = self;
  readonly peers: readonly NodeId[];
  readonly timeScaleMs = 50;
  readonly events: NodeModel<ServerMessage>["events"];
  readonly faultWeights;
  readonly config: ServerConfig;
  readonly #keys: readonly string[];
  readonly log: ModelLog;
  readonly clients: ModelClients;
  #requests!: RequestContract;
  #watches!: WatchContract;
  #expiries!: ExpiryContract;

  constructor(work: Exercise, random: Choices, node: ServerDriver, features: ServerFeatures) {
    super(work, random, node, features);
    const reads = random.pick(features.reads ?? (["log"] as const));
    this.config = {
      reads,
      leaseMs: random.pick([200, 75, 2000]),
      driftPerMille: random.pick([50, 0, 130]),
      ...features.config,
    };
    this.#keys = drawKeys(random, random.between(1, 4), { allowUnusual: true });
    this.log = new ModelLog(random, node, features.duplicates === true);
    this.clients = new ModelClients(random, this.log, this.config);
    this.peers = ["n2", "n3", ...this.clients.ids];
    const crashWeight = features.snapshots ? 1 : 0;
    this.faultWeights = {
      crash: crashWeight,
      crashInHandler: crashWeight,
      duplicate: 4,
      wait: 6,
      healthyPeriod: 2,
      outage: 0.5,
      clockJump: 3,
    };
    this.events = { ...this.#createClientEvents(), ...this.#createLogEvents() };
  }

  #createClientEvents(): NodeModel<ServerMessage>["events"] {
    const random = this.random;
    const clients = this.clients;
    const { reads } = this.config;
    const hasRival = () => this.log.leader !== self;
    const retry = () => {
      const request = clients.pickRetry();
      this.node.deliver(request.client, request);
    };
    return {
      request: { weight: 8, run: () => this.#send(this.#drawOperation()) },
      get: {
        weight: reads === "log" ? 0 : 5,
        run: () => this.#send({ op: "get", key: random.pick(this.#keys) }),
      },
      retry: { weight: 3, isEnabled: () => clients.latest.size > 0, run: retry },
      requestToRival: { weight: 6, isEnabled: hasRival, run: () => this.#sendToRival() },
      newLeaderWithBacklog: {
        weight: this.options.elections ? 0.7 : 0,
        run: () => this.#takeOverWithBacklog(),
      },
      getAtLeaseEnd: { weight: reads === "lease" ? 3 : 0, run: () => this.#getAtLeaseEnd() },
      ...(this.options.pauses && { getAfterPause: { weight: 2, run: () => this.#getAfterPause() } }),
      watch: { weight: this.options.watches ? 3 : 0, run: () => this.#watch(random.int(3)) },
      awaitExpiry: {
        weight: 2,
        isEnabled: () => this.#expiries.countdowns.size > 0,
        run: () => this.#awaitExpiry(),
      },
    };
  }

  /** The length of the leases that the log grants, and waits out before an election. */
  get grantedLeaseMs(): number {
    return this.config.reads === "lease" ? this.config.leaseMs : 0;
  }

  #createLogEvents(): NodeModel<ServerMessage>["events"] {
    const random = this.random;
    const log = this.log;
    const { elections, snapshots } = this.options;
    const isBehind = () => log.nextRecord !== undefined;
    const confirm = () => log.confirm(random.int(log.confirmable.length), this.grantedLeaseMs);
    return {
      commit: {
        weight: 6,
        isEnabled: () => log.uncommitted.length > 0,
        run: () => log.commit(random.between(1, 3)),
      },
      apply: { weight: 5, isEnabled: isBehind, run: () => log.applyNext() },
      confirm: { weight: 5, isEnabled: () => log.confirmable.length > 0, run: confirm },
      catchUp: { weight: 2.5, run: () => this.#catchUp() },
      refuse: { weight: 4, isEnabled: () => log.refusals.length > 0, run: () => log.refuse() },
      elect: {
        weight: elections ? 2 : 0,
        run: () => this.#elect(random.pick([self, self, self, "n2", "n3"])),
      },
      announce: { weight: 10, isEnabled: () => !log.isAnnounced, run: () => log.announce() },
      staleTerm: { weight: 1.5, isEnabled: () => log.terms.length > 1, run: () => log.announceStaleTerm() },
      snapshot: { weight: snapshots ? 1.5 : 0, run: () => this.node.deliver(app, { type: "TakeSnapshot" }) },
      restore: {
        weight: snapshots ? 3 : 0,
        isEnabled: isBehind,
        run: () => log.restore(() => this.createNode()),
      },
    };
  }

  createNode() {
    return new this.work.Server(this.config);
  }

  #drawOperation(key = this.random.pick(this.#keys)): Operation {
    return drawOperation(this.random, key, this.log.state.read(key), this.options.ttls);
  }

  #send(operation: Operation, position?: number): void {
    const request = this.clients.createRequest(operation, position);
    if (request) this.node.deliver(request.client, request);
  }

  #sendToRival(): void {
    const request = this.clients.createRequest(this.#drawOperation());
    if (request) this.clients.serveElsewhere(request);
    const expiring = this.log.state.findChange(this.random.pick(this.#keys));
    // A rival would expire values too. It doesn't matter to this server whether enough time has passed.
    if (expiring?.ttlMs !== undefined && this.random.chance(0.3))
      this.log.append({ type: "Expire", key: expiring.key, revision: expiring.revision });
  }

  /** Makes the server the leader before it has applied a rival's entries, and sends it a get. */
  #takeOverWithBacklog(): void {
    if (this.log.leader === self) this.#elect("n2");
    this.random.list(1, 3, () => this.#sendToRival());
    this.#elect(self);
    this.log.announce();
    this.node.settle();
    this.#send({ op: "get", key: this.random.pick(this.#keys) });
    if (this.random.chance(0.5)) this.#catchUp();
  }

  /** Tells a leader about earlier terms, oldest first, so that each looks new next to the one before it. */
  #announceStaleTerms(): void {
    for (const leader of ["n2", "n3", self]) this.log.elect(leader, 0);
    this.#catchUp();
    for (const stale of this.log.terms.slice(1).reverse()) {
      this.node.deliver(app, { type: "LeaderChanged", ...stale });
      this.node.settle();
      this.#send(this.#drawOperation());
      this.#catchUp();
    }
  }

  #makeStableLeader(): void {
    if (this.log.leader !== self) this.#elect(self);
    this.#catchUp();
  }

  /** Sends a get just before or just after the end of the latest lease, possibly after the clock has jumped. */
  #getAtLeaseEnd(): void {
    const random = this.random;
    const node = this.node;
    if (random.chance(0.5)) this.log.confirm(0, this.grantedLeaseMs);
    const lease = this.log.reads.findLast(({ confirmedMs }) => confirmedMs !== undefined);
    if (!lease) return;
    const atMs = lease.sentMs + this.#requests.reads.usableMs + random.pick([1, 1, -leaseMarginMs]);
    node.advance(Math.max(0, atMs - node.nowMs));
    this.#send({ op: "get", key: random.pick(this.#keys) });
  }

  /** Pauses the server until its latest lease has ended, and sends it a get before its overdue timers can fire. */
  #getAfterPause(): void {
    const random = this.random;
    const node = this.node;
    const { leaseMs } = this.config;
    const get = () => this.#send({ op: "get", key: random.pick(this.#keys) });
    this.#makeStableLeader();
    get();
    node.settle();
    const isConfirmationLate = random.chance(0.3);
    if (!isConfirmationLate) this.#catchUp();
    const pauseMs = leaseMs + random.pick([100, 1, 10_000]);
    this.pause(pauseMs);
    // This hides the pause from a server that backs up its timer with the wall clock.
    if (random.chance(0.3)) node.jumpClock(-pauseMs);
    if (isConfirmationLate && this.log.confirmable.length > 0) this.log.confirm(0, this.grantedLeaseMs);
    get();
    node.settle();
  }

  pause(pauseMs: number): void {
    this.node.pause(pauseMs);
    this.#requests.reads.onResume(pauseMs);
  }

  #watch(position: number): void {
    const random = this.random;
    const key = random.pick(this.#keys);
    const prefix = random.pick(["", key, key.slice(0, -1), key.slice(-1), `${key}/`]);
    const fromRevision = random.chance(0.4)
      ? 1
      : Math.max(1, this.log.state.changes.length + 2 - random.int(5));
    this.node.deliver(this.clients.ids[position]!, { type: "Watch", prefix, fromRevision });
  }

  /** Waits for most of a value's TTL. It may then send stale news, which must not restart it, and wait for the rest. */
  #awaitExpiry(): void {
    const random = this.random;
    const node = this.node;
    const { ttlMs, startMs } = random.pick([...this.#expiries.countdowns.values()]);
    node.advance(Math.max(0, startMs + Math.floor(ttlMs * 0.8) - node.nowMs));
    if (random.chance(0.3)) return;
    this.log.announceStaleTerm();
    node.advance(Math.max(0, startMs + ttlMs + maxLateMs + maxBatchMs - node.nowMs));
  }

  #elect(leader: NodeId): void {
    this.log.elect(leader, this.grantedLeaseMs);
    // An Expire that is proposed before the news arrives is lost or refused.
    if (this.#expiries.countdowns.size > 0 && this.random.chance(0.4)) this.#awaitExpiry();
    if (this.log.refusals.length > 0 && this.random.chance(0.5)) this.log.refuse();
    if (this.random.chance(0.5)) this.log.announce();
  }

  /** Has the log do everything that it owes the server. */
  #catchUp(): void {
    const log = this.log;
    log.announce();
    this.node.settle();
    log.commit();
    const confirmAll = () => {
      for (let count = log.confirmable.length; count > 0; count--) log.confirm(0, this.grantedLeaseMs);
    };
    if (this.random.chance(0.5)) confirmAll();
    if (this.options.snapshots && log.nextRecord && this.random.chance(0.2))
      log.restore(() => this.createNode(), log.records.at(-1));
    while (log.nextRecord) log.applyNext();
    confirmAll();
    this.node.settle();
  }

  onStart(): void {
    this.log.onServerStart();
    this.#requests = new RequestContract(
      this.log,
      this.clients,
      this.config,
      this.options.gradesFastReads === true,
    );
    this.#watches = new WatchContract(this.log);
    this.#expiries = new ExpiryContract(this.log);
  }

  onDeliver(from: NodeId, message: ServerMessage): void {
    const { view } = this.log;
    const previous = view.current;
    this.log.onDeliver(message);
    this.#requests.reads.observeClock();
    if (message.type === "Request") this.#requests.onRequest(message);
    if (message.type === "Watch") this.#watches.onWatch(from, message);
    if (message.type === "Refused" && message.entry.type === "Command")
      this.#requests.onRefused(message.entry);
    if (message.type === "Apply" && message.entry.type === "Command") this.#requests.onApply(message.entry);
    if (message.type === "Restore" || view.current !== previous) this.#expiries.restartAll();
    if (message.type === "ReadState") this.#requests.reads.expectProgress();
    if (message.type !== "Apply" && message.type !== "Restore") return;
    this.#requests.reads.expectProgress();
    this.#watches.onProgress();
    this.#expiries.onProgress();
  }

  onSend(to: NodeId, message: ServerMessage): void {
    const isForLog = ["Propose", "ReadIndex", "Snapshot"].includes(message.type);
    if (isForLog !== (to === app))
      fail(
        anomalies.misdirectedMessage.of(to),
        `n1 sent ${message.type} to ${to}. Expected only Propose, ReadIndex and Snapshot to go to the log, and only to the log`,
      );
    if (message.type === "Reply" || message.type === "NotLeader") this.#requests.checkResponse(to, message);
    if (message.type === "Reply") this.clients.onReply(to, message.seq);
    if (message.type === "Changes") this.#watches.checkChanges(to, message.changes);
    this.log.onSend(message);
    if (message.type !== "Propose") return;
    if (message.entry.type === "Command") this.#requests.checkProposal(message.entry);
    else this.#expiries.checkProposal(message.entry);
  }

  /** Makes the server a stable leader, reads every key, and waits for the TTLs. */
  finish(): void {
    if (this.options.staleTerms) this.#announceStaleTerms();
    if (this.options.pauses) this.#getAfterPause();
    this.#makeStableLeader();
    for (const key of this.#keys) this.#send({ op: "get", key });
    // A get may have to wait for one ReadIndex before the server sends its own.
    for (let round = 0; round < 2; round++) this.#catchUp();
    const ttls = [...this.#expiries.countdowns.values()].map(({ ttlMs }) => ttlMs + maxLateMs);
    this.node.advance(Math.max(0, ...ttls));
  }
}
