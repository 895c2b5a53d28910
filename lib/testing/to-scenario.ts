import { History, SequentialClient } from "#lib/history";
import type { Cluster, FaultAim, Scenario, ScenarioContext } from "#lib/nemesis";
import type { Random } from "#lib/random";
import { type Anomaly, copyAndFreeze, MisuseError, type NodeId, type Simulation } from "#lib/sim";
import { ChainMonitor } from "./chain-monitor.ts";
import {
  checkLiveness,
  createInvariants,
  createModelInvariant,
  notLive,
  parseAnswer,
  settleMs,
} from "./checks.ts";
import { type ClientPlan, ConcurrentCallers } from "./concurrent-callers.ts";
import { type ResolvedSpec, resolveSpec } from "./resolve-spec.ts";
import type { ClusterSpec, NodeFactories } from "./spec.ts";
import { checkFunction, checkKeys, rejectValue } from "./validation.ts";

/** The anomalies that a chapter reports, in place of the generic ones. */
export interface SpecAnomalies {
  /** The anomaly of a history that isn't linearizable. */
  readonly model?: Anomaly;
  /** The anomaly of a liveness condition that never becomes true. */
  readonly eventually?: Anomaly;
}

/**
 * Turns a description into a scenario, for a chapter's suite or for `#lib/nemesis`. Unlike `fuzzCluster`, it never stretches time,
 * gives a node several callers, or aims crashes at writes.
 *
 * @param name The chapter number and a name, such as "05/move".
 * @throws `MisuseError` if the description is malformed or checks nothing.
 * @example
 * const crashes = toScenario<Exercise>("05/crashes", { nodes: { n1: (ids, impl) => new impl.Server() }, workload, model });
 */
export function toScenario<Impl = undefined>(
  name: string,
  spec: ClusterSpec<unknown, unknown, unknown, NodeFactories<Impl>>,
  anomalies: SpecAnomalies = {},
): Scenario<Impl> {
  checkKeys(anomalies, "the anomalies", ["model", "eventually"]);
  const resolved = resolveSpec(spec);
  if (resolved.situations.length > 0)
    throw new MisuseError(
      "A scenario is judged one run at a time, so it can't check sometimes. Remove that invariant.",
    );
  return buildScenario(name, resolved, { anomalies });
}

/** Each run picks one of these as its clients' longest pause, in ms. Short pauses cause races, and long ones let timers fire. */
const thinkTimesMs = [20, 60, 300];
/** Each run picks one of these shares of `maxOperations`. Short runs shrink better, and long ones reach deeper. */
const workloadShares = [0.2, 0.5, 1];
/**
 * The steps that the checker gets for a history with several callers on a node. Most need few. Those of a queue can need
 * exponentially many, so the time is better spent on other runs.
 */
const concurrentBudget = 20_000;

/** What distinguishes the scenarios of one description. */
export interface ScenarioVariation {
  readonly anomalies?: SpecAnomalies;
  /** The time that the cluster has to settle once the faults and the workload have ended, in ms. */
  readonly settleMs?: number;
  /** `"bursts"` spreads the workload over a long fault phase, and `"rush"` gives every run all its operations, with short pauses. */
  readonly pace?: "bursts" | "rush" | undefined;
  /** Whether each node in `clients` has several callers, instead of one. Such a run has all its operations. */
  readonly isConcurrent?: boolean;
}

/** Does the work of {@link toScenario}, for a description that has been validated. */
export function buildScenario(
  name: string,
  spec: ResolvedSpec,
  variation: ScenarioVariation,
): Scenario<unknown> {
  const { faults, tuning, faultsMs, maxOperations, timeoutMs } = spec;
  const healMs =
    (variation.settleMs ?? settleMs) +
    (variation.pace === "bursts" ? Math.ceil(faultsMs / 10) : 0) +
    (maxOperations + 1) * (Math.max(...thinkTimesMs) + timeoutMs);
  const build = (context: ScenarioContext) => buildCluster(spec, context, variation, faultsMs + healMs);
  return { name, faults, tuning, faultsMs, healMs, build };
}

function buildCluster(
  spec: ResolvedSpec,
  context: ScenarioContext,
  variation: ScenarioVariation,
  endMs: number,
): Cluster<unknown> {
  const { ids, nodes, model, immuneNodes } = spec;
  const { anomalies = {}, isConcurrent } = variation;
  const history = new History<unknown, unknown>();
  const clients = new Map(
    spec.clients.map((id) => [id, createClient(id, spec, context, history, variation)]),
  );
  const chains = new ChainMonitor(spec.tuning.timeScale);
  const invariants = [chains, ...createInvariants(spec)];
  const limits = isConcurrent ? { budget: concurrentBudget } : {};
  if (model) invariants.push(createModelInvariant(model, history, anomalies.model, limits));
  const aim = spec.aim?.(context.random("the aim")) as FaultAim | undefined;
  if (spec.aim) checkFunction(aim, "the result of aim", "({ message }) => …");
  let sim: Simulation;
  let deliveredCount = 0;
  // The time by which the messages of the fault phase have arrived, and have had as long as a request to do harm.
  let drainedMs = 0;
  const check = () => {
    if (drainedMs > endMs)
      throw new MisuseError(
        `A message is so late that the run would end without it. Keep delayMs, duplicateMs and maxDelayMs within ${settleMs} ms.`,
      );
    if (sim.now < drainedMs) return "a late message hasn't taken effect.";
    if ([...clients.values()].some(({ isDone }) => !isDone)) return "the workload hasn't ended.";
    if (ids.some((id) => !sim.isUp(id))) return "a node hasn't restarted.";
    if (sim.now < endMs && chains.isBusy(sim.now)) return "a chain of messages hasn't ended.";
    return checkLiveness(spec, sim, sim.now >= endMs) ?? true;
  };
  return {
    nodes,
    applications: Object.fromEntries(ids.map((id) => [id, clients.get(id) ?? { onMessage() {} }])),
    immuneNodes,
    aim,
    history,
    invariants,
    eventually: [{ anomaly: anomalies.eventually ?? notLive, check }],
    script(simulation, { kind }) {
      sim = simulation;
      if (sim.now <= spec.faultsMs) drainedMs = sim.lastDeliveryMs + spec.timeoutMs;
      if (kind === "message") deliveredCount++;
    },
    completed: () => (spec.workload ? history.count("ok") : deliveredCount),
  };
}

function createClient(
  node: NodeId,
  spec: ResolvedSpec,
  context: ScenarioContext,
  history: History<unknown, unknown>,
  { pace, isConcurrent }: ScenarioVariation,
) {
  const { clients, maxOperations, timeoutMs, faultsMs } = spec;
  // All clients of a run draw the same values from this stream.
  const shared = context.random("the pace");
  const operationCount = Math.ceil(
    maxOperations * (pace === "rush" || isConcurrent ? 1 : shared.pick(workloadShares)),
  );
  const thinkMs = shared.pick(pace === "rush" ? thinkTimesMs.slice(0, 1) : thinkTimesMs);
  const startTimesMs = pace === "bursts" ? drawBursts(shared, operationCount, faultsMs) : undefined;
  // The leading digits of a value tell which client wrote it.
  const firstValue = Number(`${clients.indexOf(node) + 1}e${String(maxOperations).length}`);
  const plan: ClientPlan = {
    process: node,
    history,
    random: context.random(node),
    thinkMs,
    getStartMs: (index) => startTimesMs?.[index] ?? 0,
    timeoutMs,
    shouldIssue: (index) => context.shouldIssue(node, index),
    next(index, random, nowMs) {
      // A client whose requests all time out would make a long run several times longer, and all of that without faults.
      if (index >= operationCount || (startTimesMs && nowMs > 1.5 * faultsMs)) return undefined;
      const input = spec.workload?.({ random, unique: firstValue + index, node, index });
      if (input === undefined)
        rejectValue(input, "the result of workload", 'an input, as in () => ({ type: "read" })');
      return copyAndFreeze(input, "The workload returned", () => `for ${node}`);
    },
  };
  if (isConcurrent) return new ConcurrentCallers(plan, context);
  return new SequentialClient<unknown, unknown, unknown>({
    ...plan,
    request: ({ id, input }) => ({ to: node, message: { type: "Request", id, input } }),
    response(message, { id }) {
      const answer = parseAnswer(message);
      return answer?.id === id ? answer : undefined;
    },
  });
}

/**
 * Returns the time at which each operation is due, from the start until just after the faults. Long random pauses would keep
 * operations from ever overlapping, so all clients use the same times, and about half of the operations follow another at once.
 */
function drawBursts(random: Random, count: number, faultsMs: number): number[] {
  const timesMs: number[] = [];
  for (let i = 0; i < count; i++)
    timesMs.push(random.chance(0.5) ? (timesMs.at(-1) ?? 0) : random.int(Math.ceil(1.1 * faultsMs)));
  return timesMs.sort((a, b) => a - b);
}
