import type { Stream } from "#lib/random";
import type { Adversary, Effect, MessageFate, NodeId, Simulation } from "#lib/sim";
import { type CrashAim, type FaultAim, HandlerFaults } from "./aim.ts";
import { FaultDecisions } from "./decisions.ts";
import { drawSwarm, type FaultKind, type FaultTuning, type Swarm, windowMs } from "./swarm.ts";
import { noteFault, TimedFaults } from "./timed-faults.ts";

/**
 * Returns which of the allowed kinds of faults a seed enables, without running anything. An enabled fault may still
 * not occur in the run.
 *
 * @example
 * listEnabledFaults(41, ["loss", "crash"]); // A subset, such as ["crash"].
 */
export function listEnabledFaults(seed: number, faults: readonly FaultKind[]): FaultKind[] {
  return [...drawRunSwarm(new FaultDecisions(seed), faults).enabled];
}

function drawRunSwarm(decisions: FaultDecisions, faults: readonly FaultKind[], tuning?: FaultTuning): Swarm {
  return drawSwarm(decisions.stream("swarm", "all"), faults, tuning);
}

/** The downtime after an aimed crash, and after one for which a replay string gives none. */
const defaultDownMs = 200;

interface LinkStreams {
  readonly name: string;
  readonly loss: Stream;
  readonly delay: Stream;
  readonly late: Stream;
  readonly duplicate: Stream;
}

/**
 * The adversary for one run, which injects faults until a deadline. {@link run} creates one for you; to use
 * it directly, pass it to a simulation as `adversary` and then call {@link attach}.
 */
export class Nemesis implements Adversary {
  /** The number of times that each kind of fault has occurred so far. */
  readonly faultCounts = new Map<FaultKind, number>();
  readonly #decisions: FaultDecisions;
  readonly #swarm: Swarm;
  #untilMs: number;
  #isStopped = false;
  readonly #delayMs: number;
  readonly #timeScale: number;
  readonly #windowMs: number;
  readonly #completesHandlers: boolean;
  /** The virtual time at which each node's latest stretched pause ends, in ms. */
  readonly #pauseEnds = new Map<NodeId, number>();
  readonly #immuneNodes: ReadonlySet<NodeId>;
  readonly #links = new Map<NodeId, Map<NodeId, LinkStreams>>();
  readonly #crashes = new Map<NodeId, Stream>();
  readonly #fate: MessageFate = { lost: false, extraMs: 0, duplicateMs: -1 };
  readonly #undo: (() => void)[] = [];
  readonly #aim: FaultAim | undefined;
  readonly #aimCrash: CrashAim | undefined;
  /** The faults that were aimed at the latest handler. */
  #aimed: HandlerFaults | undefined;
  #timedFaults: TimedFaults | undefined;

  /** Creates a nemesis and draws the run's fault rates from the seed. */
  constructor(options: {
    /** The source and record of fault decisions. */
    readonly decisions: FaultDecisions;
    /** The kinds of random faults that may occur. */
    readonly faults: readonly FaultKind[];
    /** The rates and durations that aren't drawn from the seed. */
    readonly tuning?: FaultTuning | undefined;
    /** Chooses faults for particular messages, in addition to the random ones. */
    readonly aim?: FaultAim | undefined;
    /** Chooses crashes for particular handlers, in addition to the random ones. */
    readonly aimCrash?: CrashAim | undefined;
    /** The virtual time after which no new faults are injected, in ms. */
    readonly untilMs: number;
    /** The normal network latency in ms, which determines the size of reordering delays. */
    readonly delayMs: number;
    /** The nodes that are never crashed or paused at random. */
    readonly immuneNodes: readonly NodeId[];
  }) {
    this.#decisions = options.decisions;
    this.#untilMs = options.untilMs;
    this.#delayMs = options.delayMs;
    this.#timeScale = options.tuning?.timeScale ?? 1;
    this.#windowMs = windowMs * this.#timeScale;
    this.#completesHandlers = options.tuning?.completesHandlers ?? false;
    this.#immuneNodes = new Set(options.immuneNodes);
    // A replay needs no random faults, so skip drawing them.
    const faults = options.decisions.isReplay ? [] : options.faults;
    this.#aim = options.decisions.isReplay ? undefined : options.aim;
    this.#aimCrash = options.decisions.isReplay ? undefined : options.aimCrash;
    this.#swarm = drawRunSwarm(options.decisions, faults, options.tuning);
  }

  decideFate(
    from: NodeId,
    to: NodeId,
    n: number,
    ms: number,
    message?: unknown,
  ): Readonly<MessageFate> | undefined {
    if (ms >= this.#untilMs) return undefined;
    const { name, loss, delay, late, duplicate } = this.#getLinkStreams(from, to);
    const swarm = this.#swarm;
    const decisions = this.#decisions;
    const fate = this.#fate;
    const aimed = this.#aimed?.take(from, to, message);
    const lost = aimed?.isLost || (swarm.loss > 0 && loss.at(n) < swarm.loss) ? 1 : 0;
    fate.lost = decisions.decide("drop", name, n, 0, lost) !== 0;
    if (fate.lost) {
      this.#countFault("loss");
      return fate;
    }
    const delayMs = aimed?.delayMs ?? draw(delay, n, swarm.delay, 1, swarm.delayMs, 0);
    fate.extraMs = decisions.decide("delay", name, n, 0, delayMs);
    if (fate.extraMs > 0) this.#countFault("delay");
    const lateMs = decisions.decide(
      "late",
      name,
      n,
      0,
      draw(late, n, swarm.reorder, 1, 3 * this.#delayMs, 0),
    );
    fate.extraMs += lateMs;
    if (lateMs > 0) this.#countFault("reorder");
    fate.duplicateMs = decisions.decide(
      "dup",
      name,
      n,
      -1,
      aimed?.duplicateMs ?? draw(duplicate, n, swarm.duplication, 0, swarm.delayMs, -1),
    );
    if (fate.duplicateMs >= 0) this.#countFault("duplication");
    return fate;
  }

  decideCrash(
    node: NodeId,
    n: number,
    effectCount: number,
    ms: number,
    effects: readonly Effect[] = [],
    unsyncedCount = 0,
  ): number | undefined {
    if (ms >= this.#untilMs) return undefined;
    this.#aimed = this.#aim && new HandlerFaults(this.#aim, node, effects);
    if (this.#immuneNodes.has(node)) return undefined;
    const aimedAtHandler = this.#aimCrash?.(effects, unsyncedCount);
    const aimed = this.#aimed?.crashAfter ?? aimedAtHandler;
    const { crash } = this.#swarm;
    if (crash === 0 && aimed === undefined && !this.#decisions.isReplay) return undefined;
    let stream = this.#crashes.get(node);
    if (!stream) {
      stream = this.#decisions.stream("crash", node);
      this.#crashes.set(node, stream);
    }
    const min = this.#completesHandlers ? effectCount : 0;
    const proposed = aimed ?? draw(stream, n, crash, min, effectCount + 1 - min, -1);
    const effectsBeforeCrash = this.#decisions.decide("crash", node, n, -1, proposed);
    if (effectsBeforeCrash < 0) return undefined;
    this.#countFault("crash");
    return Math.min(effectsBeforeCrash, effectCount);
  }

  decideDownMs(node: NodeId, n: number): number {
    if (this.#aimed?.crashAfter !== undefined) return defaultDownMs;
    const proposed = draw(this.#decisions.stream("down", node), n, 1, 1, this.#swarm.downMs, 0);
    return this.#decisions.decide("down", node, n, defaultDownMs, proposed);
  }

  decideSurvivingWrites(node: NodeId, n: number, unsyncedCount: number): number {
    if (this.#isStopped) return 0;
    const rate = this.#swarm.disk;
    const proposed = draw(
      this.#decisions.stream("survive", node),
      n,
      rate,
      0,
      2 ** Math.min(30, unsyncedCount),
      0,
    );
    const mask = this.#decisions.decide("survive", node, n, 0, proposed);
    if (mask !== 0) this.#countFault("disk");
    return mask;
  }

  /**
   * Schedules the faults that aren't tied to a message or handler: clock faults, partitions, pauses,
   * slowdowns and timed faults. Call it once, before the simulation starts.
   */
  attach(sim: Simulation): void {
    for (const id of sim.nodeIds) this.#injectClockFaults(sim, id);
    if (sim.recorder && this.#timeScale > 1) sim.recorder.windowMs = this.#windowMs;
    for (let n = 0; n * this.#windowMs < this.#untilMs; n++)
      sim.at(n * this.#windowMs, () => this.#startWindow(sim, n));
    this.#timedFaults = new TimedFaults(sim, this.#decisions, this.#untilMs, (kind) =>
      this.#countFault(kind),
    );
  }

  /** Injects no more faults, and leaves those that are in force as they are, until {@link heal}. */
  stop(sim: Simulation): void {
    this.#isStopped = true;
    this.#untilMs = Math.min(this.#untilMs, sim.now);
    this.#timedFaults?.stop();
  }

  /** Ends all ongoing faults: heals partitions, resumes and restarts nodes, and resets latencies and clocks. */
  heal(sim: Simulation): void {
    for (const undo of this.#undo.splice(0)) undo();
    this.#timedFaults?.endAll();
    for (const id of sim.nodeIds) {
      sim.resume(id);
      sim.slowDown(id, 0);
      sim.clock(id).correct(sim.now);
      sim.restart(id);
    }
    const nodes = sim.nodeIds.some((id) => sim.isDestroyed(id)) ? "surviving nodes" : "nodes";
    if (this.#untilMs > 0 || this.#isStopped)
      noteFault(sim, "", "faultsEnd", `the faults end: all ${nodes} are up and reachable`);
    else
      noteFault(
        sim,
        "",
        "noFaults",
        "no random faults: all partitions and crashes are scripted by the scenario",
      );
  }

  #injectClockFaults(sim: Simulation, id: NodeId): void {
    const decisions = this.#decisions;
    const skewMs = decisions.decide(
      "skew",
      id,
      0,
      0,
      draw(decisions.stream("skew", id), 0, this.#swarm.skew, -200, 401, 0),
    );
    if (skewMs !== 0) {
      this.#countFault("skew");
      sim.clock(id).jump(0, skewMs);
      noteFault(sim, id, "skew", `the clock of ${id} is ${skewMs} ms off`);
    }
    // Drift is in parts per thousand. That is far more than in real clocks, because runs last only seconds.
    const drift = decisions.decide(
      "drift",
      id,
      0,
      0,
      draw(decisions.stream("drift", id), 0, this.#swarm.drift, -50, 101, 0),
    );
    if (drift !== 0) {
      this.#countFault("drift");
      sim.clock(id).drift(0, 1 + drift / 1000);
      noteFault(
        sim,
        id,
        "drift",
        `the clock of ${id} runs ${Math.abs(drift)} ‰ too ${drift > 0 ? "fast" : "slow"}`,
      );
    }
  }

  #startWindow(sim: Simulation, n: number): void {
    if (this.#isStopped) return;
    for (const undo of this.#undo.splice(0)) undo();
    const { ids } = sim;
    const sideMask = this.#decidePartition("partition", n, 2 ** (ids.length - 1) - 1);
    if (sideMask !== 0) this.#partition(sim, sideMask);
    for (const kind of ["one-way", "partial"] as const) {
      const pair = this.#decidePartition(kind, n, ids.length * (ids.length - 1));
      if (pair !== 0) this.#blockPair(sim, kind, pair - 1);
    }
    for (const kind of ["pause", "slow", "jump"] as const) {
      if (this.#swarm.windowRates[kind] === 0 && !this.#decisions.isReplay) continue;
      for (const id of sim.nodeIds) {
        if (kind === "pause" && (this.#immuneNodes.has(id) || sim.now <= (this.#pauseEnds.get(id) ?? -1)))
          continue;
        const [min, span] = getValueRange(kind, this.#swarm, this.#timeScale);
        const stream = this.#decisions.stream(kind, id);
        const value = this.#decisions.decide(
          kind,
          id,
          n,
          0,
          draw(stream, n, this.#swarm.windowRates[kind], min, span, 0),
        );
        if (value !== 0) this.#injectNodeFault(sim, kind, id, value);
      }
    }
  }

  /**
   * Returns which of `choices` partitions is active in window `n`, counting from 1, or 0 for none.
   * Consecutive windows share a random draw, so that a partition can outlast one window.
   */
  #decidePartition(kind: "partition" | "one-way" | "partial", n: number, choices: number): number {
    const slot = Math.floor(n / this.#swarm.windowsPerPartition);
    const rate = choices > 0 ? this.#swarm.windowRates[kind] : 0;
    const proposed = draw(this.#decisions.stream(kind, "all"), slot, rate, 1, choices, 0);
    return this.#decisions.decide(kind, "all", n, 0, proposed);
  }

  /** Splits the network in two. Bit i of `sideMask` says which side `sim.ids[i]` is on. */
  #partition(sim: Simulation, sideMask: number): void {
    const inside = sim.ids.filter((_, i) => (sideMask & (1 << i)) !== 0);
    const outside = sim.ids.filter((_, i) => (sideMask & (1 << i)) === 0);
    this.#countFault("partition");
    for (const a of inside) {
      for (const b of outside) this.#blockLinks(sim, [a, b], [b, a]);
    }
    const sides = `${inside.join(", ")} | ${outside.join(", ")}`;
    noteFault(
      sim,
      "",
      "partition",
      `a partition: ${sides}, for ${this.#windowMs} ms`,
      `${sides} cannot reach each other`,
    );
  }

  /** Blocks the link with index `pair` among all ordered pairs of IDs, in one direction or both. */
  #blockPair(sim: Simulation, kind: "one-way" | "partial", pair: number): void {
    const { ids } = sim;
    const first = Math.floor(pair / (ids.length - 1));
    const second = pair % (ids.length - 1);
    const from = ids[first] as NodeId;
    const to = ids[second < first ? second : second + 1] as NodeId;
    this.#countFault(kind);
    this.#blockLinks(sim, [from, to]);
    if (kind === "partial") this.#blockLinks(sim, [to, from]);
    const description =
      kind === "partial" ? `${from} and ${to} cannot reach each other` : `${from} cannot reach ${to}`;
    noteFault(sim, "", kind, `${description}, for ${this.#windowMs} ms`, description);
  }

  #blockLinks(sim: Simulation, ...links: readonly (readonly [NodeId, NodeId])[]): void {
    for (const [from, to] of links) {
      sim.blockLink(from, to);
      this.#undo.push(() => sim.unblockLink(from, to));
    }
  }

  #injectNodeFault(sim: Simulation, kind: "pause" | "slow" | "jump", id: NodeId, value: number): void {
    this.#countFault(kind);
    if (kind === "jump") {
      sim.clock(id).jump(sim.now, value);
      noteFault(sim, id, kind, `the clock of ${id} jumps by ${value} ms`);
    } else if (kind === "slow") {
      sim.slowDown(id, value);
      this.#undo.push(() => sim.slowDown(id, 0));
      const summary = `messages to ${id} take ${value} ms longer`;
      noteFault(sim, id, kind, `${summary}, for ${this.#windowMs} ms`, summary);
    } else {
      sim.pause(id);
      if (this.#timeScale > 1) this.#pauseEnds.set(id, sim.now + value);
      sim.at(sim.now + value, () => this.#isStopped || sim.resume(id));
      noteFault(sim, id, kind, `${id} is paused for ${value} ms`);
    }
  }

  #getLinkStreams(from: NodeId, to: NodeId): LinkStreams {
    let links = this.#links.get(from);
    if (!links) {
      links = new Map();
      this.#links.set(from, links);
    }
    let link = links.get(to);
    if (!link) {
      const name = `${from}>${to}`;
      const stream = (kind: string) => this.#decisions.stream(kind, name);
      link = {
        name,
        loss: stream("drop"),
        delay: stream("delay"),
        late: stream("late"),
        duplicate: stream("dup"),
      };
      links.set(to, link);
    }
    return link;
  }

  #countFault(kind: FaultKind): void {
    this.faultCounts.set(kind, (this.faultCounts.get(kind) ?? 0) + 1);
  }
}

/** Returns the least duration of a fault in ms, and the number of durations to choose from. */
function getValueRange(
  kind: "pause" | "slow" | "jump",
  { slowMs }: Swarm,
  timeScale: number,
): [min: number, span: number] {
  if (kind === "jump") return [-500, 1001];
  if (kind === "slow") return [1, slowMs];
  return [1, timeScale === 1 ? windowMs - 1 : 4 * windowMs * timeScale];
}

/**
 * Makes the n-th draw from a stream: an integer in [min, min + span) with probability `rate`, or else
 * `faultFree`.
 */
function draw(stream: Stream, n: number, rate: number, min: number, span: number, faultFree: number): number {
  return rate > 0 && stream.at(2 * n) < rate ? min + Math.floor(stream.at(2 * n + 1) * span) : faultFree;
}
