/* Runs a workload under one load, and times its operations. */

import { commonAnomalies } from "#engine/course/rules.ts";
import { costTimes, openLoad, overloadMs, slowLoad } from "#engine/report/cost-figures.ts";
import type { ScenariosModule } from "#engine/runner/worker/chapter-modules.ts";
import type { Cluster, CostWorkload, Scenario, WorkloadCall } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { NodeId, SimEvent, Simulation } from "#lib/sim";
import { type CostLoad, getRate, listLoads, nameLoad } from "./cost-load.ts";

/** Postponed work gets at least the shorter time to show, and the longer one unless the cluster is busy with heartbeats or ticks. */
const settling = { minMs: 1200, maxMs: 60_000, maxEvents: 500 };
/** A load lasts for a second, or else for this many requests. */
const minRequestCount = 100;
const sustainedSeconds = 3;
/** A request that has no reply this long after the load has ended has been dropped. */
const maxWaitMs = 10_000;

/** A submission's chapter, and the name of a workload among that chapter's scenarios. */
export interface CostRequest {
  readonly slug: string;
  readonly workload: string;
  /** Asks for the harder load of the workload's open problem. */
  readonly isOpenProblem?: boolean;
}

export interface TimedOperation {
  readonly startMs: number;
  readonly latencyMs: number;
  readonly reply?: unknown;
}

/** What a run's clients saw. */
export interface RunTimes {
  /** The measured operations, in the order in which they ended, and then any that didn't. */
  readonly operations: TimedOperation[];
  /** Whether the run was stopped with requests that had waited too long. */
  readonly isOverloaded: boolean;
  /** The syncs of all nodes since the load began. */
  readonly syncCount: number;
  /** The time from which the cluster was left idle before a lone operation. */
  readonly idleMs: number;
  /** The times between which requests arrived. */
  readonly loadMs: readonly [start: number, end: number];
  readonly nodes: readonly NodeId[];
  /** The nodes, and the clients on the network. */
  readonly machines: readonly NodeId[];
}

function getSizedHandlingMs(message: unknown): number {
  const { bytesPerStep, stepMs } = openLoad;
  return costTimes.handlingMs + stepMs * Math.floor(JSON.stringify(message).length / bytesPerStep);
}

/** Returns the scenario in which a workload runs under a load, such as "10/transfer-at-400". */
export function createCostScenario(
  { slug, workload: key, isOpenProblem }: CostRequest,
  workload: CostWorkload<unknown>,
  load: CostLoad,
  onEnd: (times: RunTimes) => void = () => {},
): Scenario<unknown> {
  const changed = isOpenProblem ? { ...workload, ...workload.openProblem?.changes } : workload;
  return {
    name: `${slug.slice(0, 2)}/${key.replace(/[A-Z]/g, "-$&").toLowerCase()}${isOpenProblem ? "-open" : ""}-${nameLoad(load)}`,
    faultsMs: 0,
    healMs: 4 * settling.maxMs,
    ...costTimes,
    ...(isOpenProblem && { handlingMs: getSizedHandlingMs }),
    ...(workload.ignoresSyncs && { syncMs: 0 }),
    noTakeover: "This run measures costs, so it has to keep to its own timetable.",
    build: ({ random }) =>
      new CostRun(changed, load, isOpenProblem === true, random("arrivals"), onEnd).toCluster(),
  };
}

/** Returns the scenario with this name, if it is one that measures costs. */
export function findCostScenario(name: string, slug: string, { workloads = {} }: ScenariosModule) {
  const digits = /(?<=-)[1-9]\d{0,3}$/.exec(name)?.[0];
  const loads = listLoads(digits === undefined ? undefined : Number(digits));
  return Object.entries(workloads)
    .flatMap(([key, workload]) =>
      (workload.openProblem ? [false, true] : [false]).flatMap((isOpenProblem) =>
        loads.map((load) => createCostScenario({ slug, workload: key, isOpenProblem }, workload, load)),
      ),
    )
    .find((scenario) => scenario.name === name);
}

interface PendingCall extends WorkloadCall {
  /** The time of the first attempt. */
  readonly startMs: number;
}

/** Plays all the clients of one run, as the run's script. */
class CostRun {
  readonly #workload: CostWorkload<unknown>;
  readonly #load: CostLoad;
  readonly #hasOutages: boolean;
  readonly #random: Random;
  readonly #onEnd: (times: RunTimes) => void;
  readonly #pending = new Map<number, PendingCall>();
  readonly #operations: TimedOperation[] = [];
  #sim!: Simulation;
  #leader: NodeId | undefined;
  #lastId = 0;
  /** The number of operations to measure. It is 0 while the first one prepares the cluster. */
  #count = 0;
  #syncCount = 0;
  #idleMs = 0;
  #loadMs: [start: number, end: number] = [0, 0];
  #isDone = false;

  constructor(
    workload: CostWorkload<unknown>,
    load: CostLoad,
    hasOutages: boolean,
    random: Random,
    onEnd: (times: RunTimes) => void,
  ) {
    this.#workload = workload;
    this.#load = load;
    this.#hasOutages = hasOutages;
    this.#random = random;
    this.#onEnd = onEnd;
  }

  toCluster(): Cluster<unknown> {
    const { clientCount = 0, server, isElection } = this.#workload;
    const { nodes, applications, invariants = [] } = this.#workload.createCluster();
    const hosts = [...Object.keys(nodes), ...Array.from({ length: clientCount }, (_, i) => `c${i + 1}`)];
    return {
      nodes,
      invariants,
      applications: { ...Object.fromEntries(hosts.map((id) => [id, { onMessage() {} }])), ...applications },
      script: (sim, event) => {
        this.#sim = sim;
        // Nodes need a moment to start, and a replicated log to name its leader.
        if (event.index === 0 && server) sim.at(isElection ? 0 : 20, () => this.#call());
        for (const { effect } of event.effects) if (effect === "sync") this.#syncCount++;
        if (event.kind === "message" && !this.#isDone) this.#onMessage(event);
      },
      eventually: [
        { anomaly: commonAnomalies.tooFewOperations, check: () => this.#isDone || "a request got no reply." },
      ],
      completed: () => this.#operations.length,
    };
  }

  get #server(): NodeId | undefined {
    return this.#workload.server ?? this.#leader;
  }

  get #followers(): NodeId[] {
    return this.#workload.replicas?.filter((id) => id !== this.#leader) ?? [];
  }

  #onMessage({ node, inApp, message, ms }: SimEvent): void {
    const workload = this.#workload;
    if (inApp && workload.isElection?.(message)) {
      this.#leader = node;
      if (workload.server) return;
      if (this.#lastId === 0) return this.#call();
      for (const call of [...this.#pending.values()]) this.#retry(call, ms);
    } else if (workload.clientCount ? !this.#sim.nodeIds.includes(node) : inApp && node === this.#server) {
      const call = this.#pending.values().find((each) => workload.readReply(message, each));
      if (call && workload.readReply(message, call) === "ok") this.#complete(call, message);
      else if (call) this.#retry(call, ms + 1);
    }
  }

  #call(startMs = this.#sim.now): void {
    const id = ++this.#lastId;
    const [firstIncomplete = id] = this.#pending.keys();
    const call = { id, client: `c${1 + (id % (this.#workload.clientCount ?? 1))}`, firstIncomplete, startMs };
    this.#pending.set(id, call);
    this.#send(call);
  }

  #retry({ id, startMs }: PendingCall, ms: number): void {
    this.#pending.delete(id);
    this.#sim.at(ms, () => this.#call(startMs));
  }

  #send(call: PendingCall): void {
    if (!this.#server || !this.#pending.has(call.id)) return;
    const { clientCount, resendMs, createRequest } = this.#workload;
    this.#sim.sendAsClient(clientCount ? call.client : this.#server, this.#server, createRequest(call));
    if (resendMs) this.#sim.at(this.#sim.now + resendMs, () => this.#send(call));
  }

  #complete({ id, startMs }: PendingCall, reply: unknown): void {
    this.#pending.delete(id);
    if (this.#count === 0) return this.#start();
    this.#operations.push({ startMs, latencyMs: this.#sim.now - startMs, reply });
    if (this.#operations.length === this.#count) this.#settle(() => this.#end());
  }

  #start(): void {
    this.#count = 1;
    // The seed decides where the start falls between two heartbeats.
    const startSoon = () => this.#sim.at(this.#sim.now + this.#random.between(50, 99), () => this.#apply());
    if (this.#load.kind !== "alone") return startSoon();
    this.#settle(() => {
      this.#idleMs = this.#sim.now;
      this.#settle(startSoon);
    });
  }

  #apply(): void {
    this.#syncCount = 0;
    const load = this.#load;
    const slowNode = "slowed" in load && this.#followers[Number(load.slowed) - 1];
    if (slowNode) this.#sim.slowDown(slowNode, slowLoad.delayMs);
    if (load.kind === "failover" && this.#leader) {
      this.#sim.destroy(this.#leader);
      this.#leader = undefined;
    }
    const perSecond = getRate(load);
    if (perSecond) this.#scheduleArrivals(perSecond);
    else this.#call();
  }

  /** Uniformly random times are a Poisson process with a known count, so the rate is exact. */
  #scheduleArrivals(perSecond: number): void {
    const sim = this.#sim;
    const { kind } = this.#load;
    const { handlingMs } = costTimes;
    this.#count = Math.max(minRequestCount, perSecond * (kind === "sustained" ? sustainedSeconds : 1));
    const durationMs = Math.round((1000 * this.#count) / perSecond);
    const arrive = () => {
      const [late] = this.#pending.values().drop(Math.floor(this.#count / 100));
      if (kind !== "slow" && late && sim.now - late.startMs >= overloadMs) this.#end();
      if (this.#isDone) return;
      this.#loadMs[1] = sim.now;
      this.#call();
    };
    this.#loadMs = [sim.now, sim.now];
    const slotCount = durationMs / handlingMs;
    for (let i = 0; i < this.#count; i++) {
      const slot =
        kind === "steady" ? Math.floor((i * slotCount) / this.#count) : this.#random.int(slotCount);
      sim.at(sim.now + slot * handlingMs, arrive);
    }
    if (this.#hasOutages) this.#scheduleOutages(durationMs);
    sim.at(sim.now + durationMs + maxWaitMs, () => this.#end());
  }

  #scheduleOutages(durationMs: number): void {
    const sim = this.#sim;
    const followers = this.#followers;
    const { firstOutageMs, outageIntervalMs, downMs } = openLoad;
    for (let i = 0; i * outageIntervalMs < durationMs; i++) {
      const node = followers[i % followers.length] as NodeId;
      const crashMs = sim.now + firstOutageMs + i * outageIntervalMs;
      sim.at(crashMs, () => sim.crash(node));
      sim.at(crashMs + downMs, () => sim.restart(node));
    }
  }

  /** Waits for any work that follows a reply, such as the second phase of a commit. */
  #settle(then: () => void, startMs = this.#sim.now, startCount = this.#sim.eventCount): void {
    const sim = this.#sim;
    sim.at(sim.now + settling.minMs, () => {
      if (sim.now - startMs >= settling.maxMs || sim.eventCount - startCount >= settling.maxEvents) then();
      else this.#settle(then, startMs, startCount);
    });
  }

  #end(): void {
    if (this.#isDone) return;
    this.#isDone = true;
    const isOverloaded = this.#operations.length < this.#count;
    const unanswered = this.#pending
      .values()
      .map(({ startMs }) => ({ startMs, latencyMs: this.#sim.now - startMs }));
    const operations = [...this.#operations, ...unanswered];
    this.#onEnd({
      operations,
      isOverloaded,
      syncCount: this.#syncCount,
      idleMs: this.#idleMs,
      loadMs: this.#loadMs,
      nodes: this.#sim.nodeIds,
      machines: this.#sim.ids,
    });
  }
}
