import type { Operation } from "#lib/history";
import {
  type CrashAim,
  type FaultAim,
  type FaultKind,
  type RunResult,
  run,
  type Scenario,
} from "#lib/nemesis";
import { type Invariant, MisuseError, type NodeId, type Simulation, simulatorAnomalies } from "#lib/sim";
import { SearchCoverage } from "./coverage.ts";
import { OverlapCounter } from "./overlaps.ts";
import { RecoveryCheck, type RecoveryOutcome } from "./recovery.ts";
import type { ResolvedSpec } from "./resolve-spec.ts";
import { TimerUsage } from "./timer-usage.ts";
import { buildOwnScenario, type RunTiming } from "./timing.ts";
import { assumedTimeoutMs, type TimingGroup, TimingSchedule } from "./timing-schedule.ts";
import { TearCounter } from "./torn-writes.ts";

/** A cluster counts as stuck once this many of its longest timeouts have passed. */
const patienceInTimeouts = 20;

/** Makes the runs of `fuzzCluster`, one at a time, and keeps their statistics. */
export class FuzzSearch {
  readonly spec: ResolvedSpec;
  readonly coverage: SearchCoverage;
  readonly timers = new TimerUsage();
  readonly overlaps = new OverlapCounter();
  readonly tears: TearCounter;
  readonly schedule: TimingSchedule;
  runs = 0;
  eventCount = 0;
  /** The number of operations that completed or, without a workload, of messages that were delivered. */
  completed = 0;
  /** The number of operations that were issued. */
  issuedCount = 0;
  /** The number of runs whose history was too hard to check. */
  undecidedCount = 0;
  /** Whether the description's `aim` has ever chosen a fault. */
  hasAimed = false;
  readonly faultCounts = new Map<FaultKind, number>();
  /** The clients that have never had a reply. */
  readonly unservedClients: Set<NodeId>;
  /** The longer wait for `eventually` that some run has needed, in seconds, or 0 if none has. */
  patienceSeconds = 0;
  /** The number of runs in which the new requests at the end were answered. */
  answeredRuns = 0;
  /** The first run with each other outcome of those requests. It is `"failed"` if they led to a violation. */
  readonly unrecovered = new Map<RecoveryOutcome | "failed", { seed: number; timing: RunTiming }>();
  #latest: { sim: Simulation; recovery: RecoveryCheck } | undefined;

  constructor(spec: ResolvedSpec) {
    this.spec = spec;
    this.coverage = new SearchCoverage(spec);
    this.tears = new TearCounter(spec);
    this.schedule = new TimingSchedule(spec, this.timers, this.tears);
    this.unservedClients = new Set(spec.clients);
  }

  /** Makes the next run. `group` includes it. */
  runNext(seed: number): { result: RunResult; timing: RunTiming; group: TimingGroup } {
    const group = this.schedule.next();
    const { scale, isRushed, isTearing } = group;
    const isConcurrent = this.spec.workload !== undefined && group.runs % 2 === 1;
    let timing = { scale, isRushed, isTearing, isConcurrent, patienceSeconds: this.patienceSeconds };
    const earlierTears = this.tears.count;
    let result = run(this.#buildObservedScenario(timing), undefined, { seed });
    if (this.isOnlySlow(result, timing)) {
      timing = this.addPatience(timing);
      this.patienceSeconds = timing.patienceSeconds;
      result = run(this.#buildObservedScenario(timing), undefined, { seed });
    }
    this.#record(result, group);
    group.tearCount += this.tears.count - earlierTears;
    if (this.spec.workload && !result.failure) this.#checkRecovery(seed, timing);
    return { result, timing, group };
  }

  /** Continues the latest run with new requests. Waiting for a stuck cluster is expensive, so one example is enough. */
  #checkRecovery(seed: number, timing: RunTiming): void {
    const { unrecovered, coverage } = this;
    if (!this.#latest || unrecovered.has("unanswered") || unrecovered.has("failed")) return;
    const { sim, recovery } = this.#latest;
    const recoverySeconds = this.addPatience(timing).patienceSeconds;
    coverage.isPaused = true;
    const outcome = recovery.sendRequests(sim, recoverySeconds, [...unrecovered.keys()]);
    coverage.isPaused = false;
    const kind = sim.failure ? "failed" : outcome;
    if (kind === "answered") this.answeredRuns++;
    else if (!unrecovered.has(kind)) unrecovered.set(kind, { seed, timing: { ...timing, recoverySeconds } });
  }

  /** Returns a timing that waits long enough for the nodes' timeouts. It isn't the default, as it makes a stuck run expensive. */
  addPatience(timing: RunTiming): RunTiming {
    const timeoutMs = Math.max(assumedTimeoutMs, this.timers.maxDelayMs);
    return { ...timing, patienceSeconds: Math.ceil(timeoutMs / 1000) * patienceInTimeouts };
  }

  /** Returns whether a run failed only because it didn't wait long enough for `eventually`. */
  isOnlySlow(result: RunResult, timing: RunTiming): boolean {
    if (result.failure?.kind !== "eventually") return false;
    const { failure } = run(buildOwnScenario(this.spec, this.addPatience(timing)), undefined, result);
    // A cluster that is stuck but busy may reach the limit on events first.
    return failure?.kind !== "eventually" && failure?.kind !== "flood";
  }

  #buildObservedScenario(timing: RunTiming): Scenario<unknown> {
    const scenario = buildOwnScenario(this.coverage.spec, timing);
    const observer: Invariant = {
      anomaly: simulatorAnomalies.misuse,
      onEvent: (event, sim) => {
        const node = event.kind === "timer" && !event.inApp ? sim.node(event.node) : undefined;
        if (node && !node.onTimer)
          throw new MisuseError(
            `${event.node} set a timer, but has no method onTimer to handle it. Add one, or check its spelling.`,
          );
        if (this.coverage.isPaused) return undefined;
        this.timers.observe(event);
        this.overlaps.observe(event);
        this.tears.observe(event, sim);
        return undefined;
      },
    };
    const onClockRead = () => {
      this.timers.hasReadClock ||= !this.coverage.isPaused;
    };
    return {
      ...scenario,
      build: (context) => {
        this.overlaps.startRun();
        const recovery = new RecoveryCheck(this.spec, scenario, context);
        const { cluster } = recovery;
        const onEnd = (sim: Simulation) => {
          this.#latest = { sim, recovery };
          return undefined;
        };
        const aim = cluster.aim && this.#observeAim(cluster.aim);
        return {
          ...cluster,
          aim,
          aimCrash: this.#observeHandlers(cluster.aimCrash),
          onClockRead,
          invariants: [{ ...observer, onEnd }, ...(cluster.invariants ?? [])],
        };
      },
    };
  }

  #observeAim(aim: FaultAim): FaultAim {
    return (send) => {
      const fault = aim(send);
      this.hasAimed ||= fault !== undefined;
      return fault;
    };
  }

  #observeHandlers(aimCrash: CrashAim | undefined): CrashAim {
    return (effects, unsyncedCount) => {
      this.tears.observeHandler(effects, unsyncedCount);
      return aimCrash?.(effects, unsyncedCount);
    };
  }

  #record({ eventCount, completed, faultCounts, history, failure }: RunResult, group: TimingGroup): void {
    for (const totals of [this, group]) {
      totals.runs++;
      totals.eventCount += eventCount;
      totals.completed += completed;
    }
    group.maxRunEvents = Math.max(group.maxRunEvents, eventCount);
    for (const [kind, count] of faultCounts)
      this.faultCounts.set(kind, (this.faultCounts.get(kind) ?? 0) + count);
    this.issuedCount += history?.operations.length ?? 0;
    if (failure?.kind === "undecided") this.undecidedCount++;
    else if (!failure) this.#recordHistory(history?.operations ?? []);
  }

  #recordHistory(operations: readonly Operation<unknown, unknown>[]): void {
    this.coverage.addHistory(operations);
    this.overlaps.addRun(operations);
    for (const { process, outcome } of operations) if (outcome === "ok") this.unservedClients.delete(process);
  }
}
