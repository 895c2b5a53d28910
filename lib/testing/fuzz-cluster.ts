import {
  formatReplay,
  groupRelatedFaults,
  isSkip,
  parseReplay,
  type RunResult,
  run,
  type Scenario,
  shrink,
} from "#lib/nemesis";
import { type Failure, MisuseError } from "#lib/sim";
import { Trace } from "#lib/trace";
import { rejectAsyncWork } from "./async-work.ts";
import { ClusterFailure } from "./cluster-failure.ts";
import { FuzzSearch } from "./fuzz-search.ts";
import { type FuzzSummary, findWeakness, summarize, undecidedAdvice } from "./fuzz-summary.ts";
import { type ResolvedSpec, resolveSpec } from "./resolve-spec.ts";
import type { ClusterSpec, NodeFactories } from "./spec.ts";
import { buildOwnScenario, parseTiming, type RunTiming } from "./timing.ts";
import { checkInteger, checkKeys, rejectValue } from "./validation.ts";

/** The options of {@link fuzzCluster}. */
export interface FuzzClusterOptions {
  /**
   * The maximum number of runs.
   *
   * @default 500, or no limit if there is a `maxEvents`.
   */
  readonly runs?: number;
  /** The number of events, in all runs together, after which no further run starts. */
  readonly maxEvents?: number;
  /**
   * The seed of the first run. The others have the seeds that follow it.
   *
   * @default 1
   */
  readonly seed?: number;
  /**
   * The replay string of a failure, to run once in place of the search. The test fails even if that run now passes, so that
   * the option can't be left in by accident.
   */
  readonly replay?: string;
}

/**
 * Runs a cluster many times under random faults, and checks each run against its description. The result is the same every time.
 * If the nodes use timers or clocks, some runs stretch the faults and the workload to outlast their timeouts. In about half of the
 * runs, each node in `clients` has several callers at once, and some runs crash nodes between their writes. A pass prints and
 * returns a summary of what it exercised, which also says whether new requests were answered after the faults.
 *
 * @throws {@link ClusterFailure} with the shrunk run, its trace and its replay string, if a run fails.
 * @throws `MisuseError` if the description is malformed, if a run isn't deterministic, or if a pass would prove nothing.
 * @example
 * fuzzCluster({
 *   nodes: replicas(3, (ids) => new Replica(ids)),
 *   workload: ({ random, unique }): RegisterInput => (random.chance(0.5) ? { type: "read" } : { type: "write", value: unique }),
 *   model: register,
 * });
 */
export function fuzzCluster<Input, Output, State, Nodes extends NodeFactories>(
  spec: ClusterSpec<Input, Output, State, Nodes>,
  options: FuzzClusterOptions = {},
): FuzzSummary {
  checkKeys(options, "the options", ["runs", "maxEvents", "seed", "replay"]);
  const resolved = resolveSpec(spec);
  const summary = rejectAsyncWork(() => {
    if (options.replay !== undefined) throw replayRun(resolved, options.replay);
    return searchRuns(new FuzzSearch(resolved), options);
  });
  // A class's sandbox has no console, and a submission must get the same result there.
  globalThis.console?.log(summary.text);
  return summary;
}

function searchRuns(search: FuzzSearch, options: FuzzClusterOptions): FuzzSummary {
  const { seed = 1, maxEvents = Number.MAX_SAFE_INTEGER, runs = options.maxEvents ?? 500 } = options;
  checkInteger(seed, "seed", 0);
  checkInteger(maxEvents, "maxEvents");
  checkInteger(runs, "runs");
  let hardCount = 0;
  while (search.runs < runs && search.eventCount < maxEvents) {
    const { result, timing, group } = search.runNext((seed + search.runs) % 2 ** 53);
    const { failure } = result;
    if (failure && failure.kind !== "undecided") throw explainFailure(search, result, timing);
    // A few such runs are only a gap, which the summary mentions. So are those with several callers, whose check gives up early.
    if (failure && !timing.isConcurrent && ++hardCount > Math.min(runs / 20, 25))
      throw new MisuseError(`A history was too hard to check: ${failure.message}. ${undecidedAdvice}`);
    // Some nondeterminism shows only under certain faults, so one repetition isn't enough. An odd interval reaches runs with
    // one caller and with several.
    if (group.runs % 11 === 0 || (group.runs <= 5 && group.scale === 1))
      repeatRun(buildOwnScenario(search.spec, timing), result);
  }
  const failed = search.unrecovered.get("failed");
  if (failed)
    throw explainFailure(
      search,
      repeatRecovery(buildOwnScenario(search.spec, failed.timing), failed.seed),
      failed.timing,
    );
  const weakness = findWeakness(search);
  if (weakness) throw new MisuseError(`This test proves nothing. ${weakness}`);
  const hang = describeUnrecovered(search, "unanswered") ?? describeUnrecovered(search, "refused");
  return summarize(search, hang, hang ? undefined : describeUnrecovered(search, "limited"));
}

/** The test passes despite a hang, so shrinking one gets a small budget. */
const maxHangShrinkEvents = 10_000;

const recoveryAdvice = {
  unanswered:
    "Look for a wait without a timeout, or a lock that isn't released. A node that ignores requests on purpose should send a Refusal.",
  refused: "Unless that is intended, look for a leader that isn't replaced, or a lock that isn't released.",
  limited:
    "Unless that is intended, look for a read-only mode that never ends, or a leader that isn't replaced.",
};

/** Describes a run after which the cluster didn't serve new requests, if there was one. */
function describeUnrecovered(
  { spec, unrecovered }: FuzzSearch,
  outcome: keyof typeof recoveryAdvice,
): string | undefined {
  const stuck = unrecovered.get(outcome);
  if (!stuck) return undefined;
  const scenario = buildOwnScenario(spec, stuck.timing);
  const first = repeatRecovery(scenario, stuck.seed);
  const { result } = shrink(scenario, undefined, first, { maxEvents: maxHangShrinkEvents });
  return [
    result.failure?.message,
    recoveryAdvice[outcome],
    `To see that run, pass fuzzCluster { replay: "${formatReplay(result)}" }.`,
  ].join("\n  ");
}

/** Records a run that went wrong during the new requests at its end. */
function repeatRecovery(scenario: Scenario<unknown>, seed: number): RunResult {
  const result = run(scenario, undefined, { seed, recorder: new Trace() });
  return result.failure ? result : rejectNondeterminism(result);
}

function explainFailure(search: FuzzSearch, failed: RunResult, timing: RunTiming): ClusterFailure {
  const scenario = buildOwnScenario(search.spec, timing);
  const shrunk = minimize(scenario, failed);
  // Shrinking may have turned a cluster that is stuck into one that is merely slow.
  if (search.isOnlySlow(shrunk, timing)) {
    const patient = search.addPatience(timing);
    return explainFailure(search, run(buildOwnScenario(search.spec, patient), undefined, failed), patient);
  }
  const trace = new Trace({ states: true });
  return explainRun(trace, repeatRun(scenario, shrunk, trace));
}

/** Executes a run again, and requires the same result. */
function repeatRun(scenario: Scenario<unknown>, first: RunResult, recorder?: Trace): RunResult {
  const second = run(scenario, undefined, { ...first, ...(recorder && { recorder }) });
  if (second.hash === first.hash && second.failure?.kind === first.failure?.kind) return second;
  return rejectNondeterminism(first);
}

function rejectNondeterminism(first: RunResult): never {
  const outcome = first.failure ? `\nOne of the two runs failed: ${first.failure.message}` : "";
  throw new MisuseError(
    `The test isn't deterministic: seed ${first.seed} gave two different runs. ` +
      "Take randomness only from ctx.random or the workload's random, including any IDs that a library generates, " +
      `and keep no state in module variables, static fields or invariants.${outcome}`,
  );
}

const readableFaultCount = 6;
/** The limits of the search for a failure that shrinks better than the first. */
const maxExtraEvents = 500_000;
const maxExtraFailures = 10;
const maxExtraShrinks = 3;

/** Shrinks a failure. If it stays large, tries other seeds that violate the same rule, since some runs shrink much better. */
function minimize(scenario: Scenario<unknown>, failed: RunResult): RunResult {
  const shrinkRun = (result: RunResult) => {
    // A stretched run is long, and needs as many attempts as a short one.
    const maxEvents = Math.min(Math.max(150_000, 100 * result.eventCount), 2_000_000);
    return shrink(scenario, undefined, repeatRun(scenario, result, new Trace()), { maxEvents }).result;
  };
  let best = shrinkRun(failed);
  if (countFaults(best) <= readableFaultCount) return best;
  for (const other of findSimilarFailures(scenario, failed).slice(0, maxExtraShrinks)) {
    const shrunk = shrinkRun(other);
    if (countFaults(shrunk) < countFaults(best)) best = shrunk;
    if (countFaults(best) <= readableFaultCount) break;
  }
  return best;
}

/** Returns runs with the following seeds that violate the same rule, shortest first. */
function findSimilarFailures(scenario: Scenario<unknown>, failed: RunResult): RunResult[] {
  const failures: RunResult[] = [];
  let eventCount = 0;
  for (let i = 1; eventCount < maxExtraEvents && failures.length < maxExtraFailures; i++) {
    const other = run(scenario, undefined, { seed: (failed.seed + i) % 2 ** 53 });
    eventCount += other.eventCount + 1;
    if (other.failure?.kind === "undecided") break;
    if (other.failure?.anomaly.rule.id === failed.failure?.anomaly.rule.id) failures.push(other);
  }
  return failures.sort((a, b) => a.eventCount - b.eventCount);
}

function countFaults({ injectedFaults = [] }: RunResult): number {
  return groupRelatedFaults(injectedFaults.filter((fault) => !isSkip(fault))).length;
}

function replayRun(spec: ResolvedSpec, replay: string): Error {
  if (typeof replay !== "string") rejectValue(replay, "replay", "the string that a failure printed");
  const { scenario: name, ...options } = parseReplay(replay);
  const advice = "Remove the replay option, and fuzz again.";
  const timing = parseTiming(spec, name);
  if (!timing)
    return new MisuseError(
      `The replay string is stale: it was printed for other nodes, clients, limits or faults. ${advice}`,
    );
  const recorder = new Trace({ states: true });
  const result = run(buildOwnScenario(spec, timing), undefined, { ...options, recorder });
  if (result.failure) return explainRun(recorder, result);
  return new MisuseError(
    `The replay string is stale: its run now passes. Either the bug is fixed, or the faults now hit other messages. ${advice}`,
  );
}

function explainRun(trace: Trace, result: RunResult): ClusterFailure {
  return new ClusterFailure(trace, {
    ...result,
    failure: result.failure as Failure,
    replay: formatReplay(result),
  });
}
