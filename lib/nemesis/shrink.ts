import { Stream } from "#lib/random";
import { type Failure, MisuseError } from "#lib/sim";
import { confirmMiss } from "./confirm-miss.ts";
import { type InjectedFault, isSkip } from "./decisions.ts";
import { bisect, clearBits, removeChunks } from "./delta-debugging.ts";
import { getFaultFreeValue, groupByFamily, groupRelatedFaults, removeFaults } from "./fault-groups.ts";
import { formatReplay } from "./replay.ts";
import { type RunOptions, type RunResult, run } from "./run.ts";
import type { Scenario } from "./scenario.ts";
import { buildSkips, type IssuedOperation, listIssuedOperations, retargetFaults } from "./skip-operations.ts";

/** The options of {@link shrink}. */
export interface ShrinkOptions {
  /**
   * The search budget, as a total number of simulated events. No new run starts once it is spent. The default
   * takes a second or two.
   *
   * @default 250_000
   */
  readonly maxEvents?: number;
  /** Is asked after each run whether to end the search, which suits a budget that isn't a number of events. */
  shouldStop?(): boolean;
}

/** The result of {@link shrink}. */
export interface ShrinkResult {
  /** The smallest failing run found. Its `injectedFaults` reproduce it. */
  readonly result: RunResult;
  /** The number of runs that the search executed. */
  readonly runCount: number;
  /** The total number of events in those runs. */
  readonly eventCount: number;
}

const defaultMaxEvents = 250_000;

/**
 * Searches for a smaller run that fails in the same way as `failed`, with fewer, milder and earlier faults
 * and fewer client operations. The search is deterministic, but its result isn't guaranteed to be minimal.
 *
 * It applies delta debugging (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input",
 * 2002) to the run's fault decisions, much as Hypothesis shrinks its sequence of choices.
 *
 * @param failed - A failing run that lists its injected faults.
 * @throws `MisuseError` if the run did not fail or does not list its faults.
 *
 * @example
 * ```ts
 * const failed = run(moveScenario, impl, { seed: 41, recorder: new Trace() });
 * if (failed.failure) console.log(formatReplay(shrink(moveScenario, impl, failed).result));
 * ```
 */
export function shrink<Impl>(
  scenario: Scenario<Impl>,
  impl: Impl,
  failed: RunResult,
  options: ShrinkOptions = {},
): ShrinkResult {
  const { failure, injectedFaults } = failed;
  if (!failure)
    throw new MisuseError(`The run ${formatReplay(failed)} did not fail: there is nothing to shrink`);
  if (!injectedFaults) {
    throw new MisuseError(
      `The run ${formatReplay(failed)} was not recorded: run it with a recorder, so that its injected faults are known`,
    );
  }
  const shrinker = new Shrinker(scenario, impl, failed, options);
  // Every attempt to reproduce a runaway loop would take ten million steps, so don't search.
  const isSlow = (failure.error as { name?: unknown } | undefined)?.name === "RunawayLoop";
  if (shrinker.tryFaults(injectedFaults) && !isSlow) shrinker.run();
  // Among hundreds of tries, one may miss the same deadline by bad luck, and its trace wouldn't show the bug.
  const isBadLuck = (result: RunResult) => !confirmMiss(scenario, impl, result).failure;
  const hasLostBug = shrinker.best.hash !== failed.hash && isBadLuck(shrinker.best) && !isBadLuck(failed);
  return {
    result: hasLostBug ? failed : shrinker.best,
    runCount: shrinker.runCount,
    eventCount: shrinker.eventCount,
  };
}

/**
 * Returns a string that is equal for failures that look like the same bug: same kind, anomaly and throw
 * site.
 */
function getFailureSignature({ kind, anomaly, error }: Failure): string {
  const stack = String((error as { stack?: unknown } | undefined)?.stack ?? "");
  // Frames look like "at f (path:1:2)", or "f@path:1:2" in Firefox, and may follow a multi-line message.
  const [topFrame = ""] = stack.split("\n").filter((line) => /^\s+at |^\S*@.*:\d+:\d+$/.test(line));
  return `${kind}/${anomaly.rule.id}/${anomaly.name}/${topFrame.trim()}`;
}

/**
 * Ends the search from inside any pass. Merely refusing further runs isn't enough: a flood can have thousands of faults,
 * and going through the remaining candidates would then take minutes.
 */
class BudgetSpent extends Error {}

class Shrinker<Impl> {
  best: RunResult;
  runCount = 0;
  eventCount = 0;
  readonly #scenario: Scenario<Impl>;
  readonly #impl: Impl;
  readonly #signature: string;
  readonly #maxEvents: number;
  readonly #shouldStop: ShrinkOptions["shouldStop"];
  #isStopped = false;
  readonly #tried = new Set<string>();
  #nextSampleIndex = 0;

  constructor(scenario: Scenario<Impl>, impl: Impl, failed: RunResult, options: ShrinkOptions) {
    this.best = failed;
    this.#scenario = scenario;
    this.#impl = impl;
    this.#signature = getFailureSignature(failed.failure as Failure);
    this.#maxEvents = options.maxEvents ?? defaultMaxEvents;
    this.#shouldStop = options.shouldStop;
  }

  /** Searches until there is no more progress, or until the budget is spent. */
  run(): void {
    try {
      this.#runPasses();
    } catch (error) {
      if (!(error instanceof BudgetSpent)) throw error;
    }
  }

  /** Starts with the most effective passes, and then repeats the rest until they make no more progress. */
  #runPasses(): void {
    this.#tryFamilies();
    this.#trySamples(initialSampleCount);
    for (let previous = ""; previous !== formatReplay(this.best);) {
      previous = formatReplay(this.best);
      this.#removeGroups(() => groupRelatedFaults(this.#faults));
      this.#removeGroups(() => this.#faults.map((fault) => [fault]));
      this.#trySamples(maxSampleCount);
      this.#removeGroups(() => groupRelatedFaults(this.#faults));
      for (const group of groupRelatedFaults(this.#faults)) this.#reduceValues(group);
      for (const group of groupRelatedFaults(this.#faults)) this.#moveEarlier(group);
      this.#removeOperations();
    }
  }

  /**
   * Runs with exactly these faults, unless they have been tried before. If the run fails in the same way and
   * satisfies `isBetter`, makes it the new best run and returns true.
   */
  tryFaults(
    injectedFaults: readonly InjectedFault[],
    isBetter: (result: RunResult) => boolean = () => true,
  ): boolean {
    const { scenario, seed } = this.best;
    const replay = formatReplay({ scenario, seed, injectedFaults });
    if (this.#tried.has(replay)) return false;
    this.#tried.add(replay);
    return this.#tryRun({ injectedFaults }, isBetter);
  }

  #tryRun(
    options: Pick<RunOptions, "injectedFaults" | "sampling">,
    isBetter: (result: RunResult) => boolean,
  ): boolean {
    if (this.#isStopped) throw new BudgetSpent();
    const { seed, failure } = this.best;
    const { kind, ms } = failure as Failure;
    // Give up after twice the original time to failure, except that liveness failures need the full run.
    const limit = kind === "eventually" ? {} : { untilMs: 2 * ms + 100 };
    const result = run(this.#scenario, this.#impl, { seed, ...options, ...limit });
    this.runCount++;
    this.eventCount += result.eventCount;
    this.#isStopped = this.eventCount >= this.#maxEvents || this.#shouldStop?.() === true;
    if (!result.failure || getFailureSignature(result.failure) !== this.#signature || !isBetter(result))
      return false;
    this.best = result;
    return true;
  }

  get #faults(): InjectedFault[] {
    return (this.best.injectedFaults ?? []).filter((fault) => !isSkip(fault));
  }

  get #skips(): InjectedFault[] {
    return (this.best.injectedFaults ?? []).filter(isSkip);
  }

  /** Tries no faults at all, then each family of faults alone, and then removing one family at a time. */
  #tryFamilies(): void {
    if (this.tryFaults([])) return;
    const families = groupByFamily(this.#faults);
    if (families.some((family) => this.tryFaults(family))) return;
    for (const kinds of families.map((family) => new Set(family.map(({ kind }) => kind)))) {
      this.tryFaults(this.#faults.filter(({ kind }) => !kinds.has(kind)));
    }
  }

  /**
   * Tries to remove ever smaller chunks of fault groups. For a large chunk, also tries keeping only that
   * chunk.
   */
  #removeGroups(getGroups: () => InjectedFault[][]): void {
    const tryRemove = (chunk: readonly InjectedFault[][]) => {
      const rest = removeFaults(this.#faults, new Set(chunk.flat()));
      return this.tryFaults([...rest, ...this.#skips]);
    };
    const tryKeepOnly = (chunk: readonly InjectedFault[][]) => {
      const all = getGroups();
      if (chunk.length * 4 < all.length || chunk.length === all.length) return false;
      const rest = new Set(all.filter((group) => !chunk.includes(group)).flat());
      return this.tryFaults([...removeFaults(this.#faults, rest), ...this.#skips]);
    };
    removeChunks(getGroups, (chunk) => tryRemove(chunk) || tryKeepOnly(chunk));
  }

  /**
   * Tries random subsets of faults. A timing-dependent bug may reappear under a different, smaller set even
   * when no single fault can be removed. Alternates between sampling the seed's faults and thinning out the
   * best run's.
   */
  #trySamples(sampleCount: number): void {
    const hasFewerFaults = ({ injectedFaults = [] }: RunResult) =>
      injectedFaults.length < (this.best.injectedFaults ?? []).length;
    for (let n = 0; n < sampleCount && this.#shouldKeepSampling; n++) {
      const fraction = sampleFractions[n % sampleFractions.length] as number;
      const sampleIndex = this.#nextSampleIndex++;
      if (n % 2 === 0 && this.#skips.length === 0)
        this.#tryRun({ sampling: { fraction, sampleIndex } }, hasFewerFaults);
      else {
        const random = new Stream(this.best.seed, "shrink", sampleIndex);
        const removed = groupRelatedFaults(this.#faults).filter(() => random.chance(fraction));
        this.tryFaults(
          [...removeFaults(this.#faults, new Set(removed.flat())), ...this.#skips],
          hasFewerFaults,
        );
      }
    }
  }

  /** Whether more sampling is worthwhile. Half of the budget is reserved for the other passes. */
  get #shouldKeepSampling(): boolean {
    const isHalfSpent = this.eventCount > this.#maxEvents / 2;
    return !isHalfSpent && this.#faults.length > readableFaultCount;
  }

  /** Reduces the magnitudes of a group's faults as far as possible while the run still fails. */
  #reduceValues(group: readonly InjectedFault[]): void {
    const isPartition = group.length > 1 && group[0]?.kind !== "crash";
    for (const selected of isPartition ? [group] : group.map((fault) => [fault])) {
      const [{ kind, value }] = selected as [InjectedFault];
      const tryValue = (to: number) => this.#tryChange(selected, (fault) => ({ ...fault, value: to }));
      const faultFree = getFaultFreeValue(kind);
      if (faultFree !== undefined) bisect(faultFree, value, tryValue);
      else if (kind === "survive" || kind === "partition") clearBits(value, tryValue);
    }
  }

  /** Moves a group of faults to the earliest position tried that still fails and shortens the run. */
  #moveEarlier(group: readonly InjectedFault[]): void {
    const moving = group.filter(({ kind }) => kind !== "down" && kind !== "survive");
    const start = Math.min(...moving.map(({ count }) => count));
    const step = Math.ceil(start / maxMoveAttempts);
    for (let count = 0; count < start; count += step) {
      const offset = start - count;
      const isShorter = (result: RunResult) => result.eventCount < this.best.eventCount;
      if (this.#tryChange(moving, (fault) => ({ ...fault, count: fault.count - offset }), isShorter)) return;
    }
  }

  /**
   * Tries the best run with `change` applied to the selected faults, unless two faults would then collide.
   */
  #tryChange(
    selected: readonly InjectedFault[],
    change: (fault: InjectedFault) => InjectedFault,
    isBetter?: (result: RunResult) => boolean,
  ): boolean {
    const keys = new Set(selected.map(faultKey));
    const changed = (this.best.injectedFaults ?? []).map((fault) =>
      keys.has(faultKey(fault)) ? change(fault) : fault,
    );
    if (new Set(changed.map(faultKey)).size < changed.length) return false;
    return this.tryFaults(changed, isBetter);
  }

  /**
   * Tries to remove all operations of each client, and then ever smaller chunks of the remaining operations.
   */
  #removeOperations(): void {
    const tryRemove = (chunk: readonly IssuedOperation[]) => {
      const skips = buildSkips(this.best, chunk);
      const isBetter = (result: RunResult) =>
        listIssuedOperations(result).length < listIssuedOperations(this.best).length;
      return retargetFaults(this.#faults, chunk).some((faults) =>
        this.tryFaults([...faults, ...skips], isBetter),
      );
    };
    for (const process of this.best.issued.keys()) {
      tryRemove(listIssuedOperations(this.best).filter((operation) => operation.process === process));
    }
    removeChunks(() => listIssuedOperations(this.best), tryRemove);
  }
}

/** The number of faults up to which a trace is easy enough to read that further sampling isn't worthwhile. */
const readableFaultCount = 4;
/** The number of random subsets to try before removing faults systematically. */
const initialSampleCount = 24;
/** The maximum number of random subsets to try each time systematic removal gets stuck. */
const maxSampleCount = 600;
/** The fractions, used in rotation, of the seed's faults to keep or of the best run's faults to remove. */
const sampleFractions = [0.03, 0.1, 0.1, 0.2, 0.2, 0.4, 0.4];
/** The maximum number of earlier positions to try for one group of faults. */
const maxMoveAttempts = 40;

function faultKey({ kind, entity, count }: InjectedFault): string {
  return `${kind} ${entity} ${count}`;
}
