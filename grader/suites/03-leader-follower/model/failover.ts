import {
  type Choices,
  drawNodeIds,
  fail,
  ModelBase,
  type NodeDriver,
  type NodeModel,
} from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import type { Exercise, FailoverConfig, FailoverMessage, LogSummary } from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { FailoverContract } from "./failover-contract.ts";
import { coordinationService, FailoverPeers } from "./failover-peers.ts";
import { drawCrash, drawSurvivors, type FaultWeights, longOutageRetries, uncertainMs } from "./shared.ts";

export interface FailoverModelOptions {
  readonly faultWeights: FaultWeights;
  readonly allowLoss: boolean;
  readonly hasRival: boolean;
  /** Keeps `syncFollowers` above 0, so that without `allowLoss`, the manager never owes a warning. */
  readonly isSynchronous?: true;
  /** The servers' logs, which are otherwise random. */
  readonly logs?: LogSummary[];
  /** Overrides the random number of servers. */
  readonly serverCount?: number;
  /** Overrides the random setting. */
  readonly syncFollowers?: number;
}

/** Surrounds a failover manager with an operator, failing servers and a rival, and holds it to its contract. */
export class FailoverModel
  extends ModelBase<Exercise, FailoverMessage, FailoverModelOptions>
  implements NodeModel<FailoverMessage>
{
  readonly self = "m";
  readonly peers: readonly NodeId[];
  readonly timeScaleMs: number;
  readonly faultWeights: FaultWeights;
  readonly events = {
    startFailover: { weight: 1, run: () => this.#startFailover() },
    interruptFailover: { weight: 6, run: () => this.#interruptFailover() },
    recover: { weight: 1, run: () => this.#cluster.recover() },
    waitOutPhase: { weight: 0.5, run: () => this.node.advance(this.#config.phaseTimeoutMs) },
    repeatReplies: { weight: 0.5, run: () => this.#repeatReplies() },
  };

  readonly #config: FailoverConfig;
  readonly #cluster: FailoverPeers;
  readonly #contract: FailoverContract;
  readonly #sentTypes = new Set<string>();
  #mayCrash: boolean;

  constructor(
    work: Exercise,
    random: Choices,
    node: NodeDriver<FailoverMessage>,
    options: FailoverModelOptions,
  ) {
    super(work, random, node, options);
    this.#mayCrash = options.faultWeights.crash !== 0;
    const serverCount = random.chance(0.05) ? 12 : random.pick([3, 3, 3, 2, 4, 4, 5]);
    const servers = drawNodeIds(random, options.serverCount ?? serverCount);
    const syncFollowers = random.chance(0.3)
      ? random.int(servers.length)
      : random.between(1, Math.max(1, servers.length - 2));
    const retryMs = random.pick([100, 40, 700]);
    const phaseTimeoutMs = retryMs * random.pick([2.5, 2, 4]);
    this.#config = {
      coordinationService,
      servers,
      syncFollowers: options.syncFollowers ?? Math.max(options.isSynchronous ? 1 : 0, syncFollowers),
      allowLoss: options.allowLoss,
      phaseTimeoutMs,
      retryMs,
    };
    this.peers = [coordinationService, ...servers];
    this.timeScaleMs = retryMs;
    this.faultWeights = { deliver: 150, outage: 1, ...options.faultWeights };
    this.#cluster = new FailoverPeers(this.#config, random, node, options.logs);
    this.#contract = new FailoverContract(this.#config, node);
  }

  createNode() {
    return new this.work.FailoverManager(this.#config);
  }

  #startFailover(): void {
    this.node.deliver(app, { type: "StartFailover" });
  }

  /** Runs a failover until the manager sends a certain message, and then disturbs it. */
  #interruptFailover(): void {
    const random = this.random;
    const node = this.node;
    const type = random.pick(["FailoverDone", "FailoverDone", "Promote", "Promote", "Fence", "RequestEpoch"]);
    this.#sentTypes.clear();
    this.#startFailover();
    // A request that is too recent would excuse a needless failover.
    node.advance(uncertainMs + 1);
    if (!node.runHealthy(2.5 * this.#config.phaseTimeoutMs, () => this.#sentTypes.has(type)))
      this.#cluster.recover();
    if (this.#mayCrash && random.chance(0.3)) node.crash(drawSurvivors(random));
    if (this.options.hasRival && random.chance(0.25)) {
      const rejection = this.#cluster.startRivalFailover();
      if (rejection && random.chance(0.5)) {
        node.deliver(rejection.server, { type: "StaleEpoch", epoch: rejection.epoch });
        node.advance(1.5 * this.timeScaleMs);
      }
    }
    if (random.chance(0.3)) this.#repeatReplies();
    if (random.chance(0.3)) node.runHealthy(1.5 * this.timeScaleMs);
  }

  /** Redelivers the latest replies, which often belong to an earlier phase or epoch. */
  #repeatReplies(): void {
    const replies = this.node.network.delivered.filter(({ to }) => to === this.self);
    for (const envelope of replies.slice(-12)) this.node.transmit(envelope);
  }

  /** Promotes without a quorum twice. The first Promote is lost, so that its warning is still owed in a later epoch. */
  runLossyFailovers(): void {
    const { servers, phaseTimeoutMs } = this.#config;
    for (const Promote of [servers, []]) {
      this.#cluster.heal({ Fence: servers.slice(1), Promote });
      this.#sentTypes.clear();
      this.#startFailover();
      this.node.runHealthy(1.5 * phaseTimeoutMs, () => this.#sentTypes.has("FailoverDone"));
      this.completeFailover();
    }
  }

  /** Delivers a duplicate of every reply so far, while the manager is in each phase of one more failover. */
  repeatRepliesInEachPhase(): void {
    const { node } = this;
    const { inFlight, delivered } = node.network;
    const replies = delivered.filter(({ to }) => to === this.self);
    this.#startFailover();
    for (let phase = 0; phase < 4; phase++) {
      node.advance(uncertainMs + 1);
      const requests = inFlight.splice(0);
      for (const reply of replies) node.transmit(reply);
      node.advance(uncertainMs + 1);
      for (const request of requests) node.transmit(request);
      for (const reply of inFlight.splice(0)) node.transmit(reply);
    }
  }

  /** Runs one more failover whose Follows are lost, so that only the duplicates of earlier epochs' replies arrive. */
  repeatOldFollowings(): void {
    const { node } = this;
    node.runHealthy(this.timeScaleMs);
    const replies = node.network.delivered.filter(({ message }) => message.type === "Following");
    this.#cluster.heal({ Follow: this.#config.servers });
    this.#runUntil("FailoverDone");
    for (const reply of replies) node.transmit(reply);
    node.runHealthy(2 * this.#config.phaseTimeoutMs);
  }

  /** Lets duplicates of the latest replies reach the manager, and then has the operator ask for a failover. */
  probe(): void {
    this.#repeatReplies();
    this.completeFailover();
  }

  onStart(): void {
    this.#contract.onStart();
  }

  onDeliver(from: NodeId, message: FailoverMessage): void {
    this.#contract.onDeliver(from, message);
    // Few handlers write to the disk, and the one for Promoted has the most steps to get in order.
    const probability = this.#config.allowLoss ? 0.75 : 0.4;
    if (this.#mayCrash && message.type === "Promoted" && this.random.chance(probability))
      this.node.plannedCrash = drawCrash(this.random);
  }

  onSend(to: NodeId, message: FailoverMessage): void {
    this.#contract.onSend(to, message);
    this.#sentTypes.add(message.type);
  }

  onPeerReceive(peer: NodeId, message: FailoverMessage): void {
    this.#cluster.receive(peer, message);
  }

  onCrash(): void {
    this.#contract.onCrash();
  }

  finish(): void {
    this.#mayCrash = false;
    if (this.random.chance(this.#sentTypes.has("Follow") ? 0.25 : 0.08))
      this.node.runOutage(longOutageRetries * this.timeScaleMs);
    this.completeFailover();
  }

  /** Runs one more failover, which also delivers any warning that is still owed. Only Fences to `unfenced` are lost. */
  completeFailover(unfenced: readonly NodeId[] = []): void {
    this.#cluster.heal({ Fence: unfenced });
    this.#runUntil("FailoverDone");
  }

  /** Runs a failover whose Fences are all lost, and then repeats the operator's request and grants another epoch. */
  disturbFencing(): void {
    this.#cluster.heal({ Fence: this.#config.servers });
    this.#runUntil("Fence");
    this.node.advance(uncertainMs + 1);
    this.#startFailover();
    this.node.advance(uncertainMs + 1);
    this.#cluster.receive(coordinationService, { type: "RequestEpoch" });
    this.node.runHealthy(2 * this.#config.phaseTimeoutMs);
    // An impatient operator must not postpone the retransmissions for good.
    this.node.runBusy(() => this.#startFailover());
  }

  /** Runs a failover until the manager has chosen a leader, which never gets the Promote. */
  runUntilPromote(unfenced: readonly NodeId[]): void {
    this.#cluster.heal({ Fence: unfenced, Promote: this.#config.servers });
    this.#runUntil("Promote");
  }

  /** Lets the Fence that a server has missed reach it after all, and gives the manager time to react to its reply. */
  deliverLateFence(server: NodeId): void {
    const { node } = this;
    node.runHealthy(uncertainMs + 1);
    const fence = node.network.delivered.findLast(
      ({ to, message }) => to === server && message.type === "Fence",
    );
    this.#cluster.heal({ Promote: this.#config.servers });
    if (fence) node.transmit(fence);
    node.runHealthy(this.timeScaleMs + uncertainMs);
  }

  /** Leaves the manager one server short of a quorum, through duplicates and timeouts, and then lets one more reply. */
  delayQuorum(): void {
    const { syncFollowers, servers } = this.#config;
    this.#cluster.heal({ Fence: servers.slice(0, syncFollowers + 1) });
    this.#runUntil("Fence");
    this.repeatAndWait("Fenced");
    this.runUntilPromote(servers.slice(0, syncFollowers));
  }

  /** Delivers every reply of one type a second time, and then lets two phase timeouts pass. */
  repeatAndWait(type: "Fenced" | "Promoted"): void {
    const { node } = this;
    node.runHealthy(this.timeScaleMs);
    for (const reply of node.network.delivered.filter(({ message }) => message.type === type))
      node.transmit(reply);
    node.runHealthy(2 * this.#config.phaseTimeoutMs);
  }

  #runUntil(type: "Fence" | "Promote" | "FailoverDone"): void {
    const roundMs = 2 * this.#config.phaseTimeoutMs;
    this.#sentTypes.clear();
    for (let round = 0; round < 5; round++) {
      this.#startFailover();
      if (this.node.runHealthy(roundMs, () => this.#sentTypes.has(type))) return;
    }
    fail(
      anomalies.stalledFailover,
      `the faults stopped, and the operator sent StartFailover five times in ${5 * roundMs} ms. Expected ${type}, got none`,
    );
  }
}
