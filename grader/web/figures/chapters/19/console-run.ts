import { type AnyApplication, Simulation } from "#lib/sim";
import { parse, type Statement } from "#lib/sql";
import type { DatabaseConfig, Exercise } from "#protocol/19-your-database";
import type { SceneData } from "../../../../stage/scene.ts";
import { labelTail, nameGroup, readLogTails } from "../../../../stage/scenes/layers.ts";
import { threeNodes } from "../../../../suites/19-your-database/cluster/layouts.ts";
import {
  type ConsoleAction,
  type ConsoleLog,
  type ConsoleOutcome,
  type ConsoleRun,
  type ConsoleStep,
  groupIds,
  nodeIds,
  setupSql,
  timeoutMs,
  toLinkId,
} from "./console-data.ts";
import { ConsoleNarrator } from "./console-narrator.ts";

const config: DatabaseConfig = {
  ...threeNodes,
  nodes: nodeIds,
  groups: Object.fromEntries(groupIds.map((group) => [group, nodeIds])),
  shards: [
    ["", "s1"],
    ["accounts/B", "s2"],
  ],
  oracle: "tso",
  snapshotEntries: 50,
};

/** A step lasts one network delay, so whatever is sent during one is in flight at its end, and arrives in the next. */
const stepMs = 10;
/** A cluster that has been quiet for this long has no election coming. */
const quietMs = config.raft.electionMaxMs + 5 * stepMs;
const maxSteps = 100;
const maxSeed = 100;

class ConsoleCluster {
  readonly narrator = new ConsoleNarrator((from, to) => this.#canReach(from, to));
  readonly sim: Simulation;
  /** The first is that of `setupSql`. */
  readonly outcomes: ConsoleOutcome[] = [];
  readonly #broken = new Set<string>();

  constructor(work: Exercise, seed: number) {
    this.sim = new Simulation({
      seed,
      delayMs: stepMs,
      nodes: Object.fromEntries(nodeIds.map((id) => [id, () => new work.Database(config)])),
      applications: Object.fromEntries(nodeIds.map((id) => [id, this.#createClient(id)])),
      script: (_sim, event) => this.narrator.observe(event),
    });
    this.sim.runUntil(quietMs);
  }

  /** Performs an action, and yields a function that draws each step, until the cluster is quiet or time is up. */
  *play(action: ConsoleAction): Generator<() => ConsoleStep> {
    const { sim, narrator } = this;
    const opening = this.#perform(action);
    yield () => this.#takeSnapshot(opening);
    const deadlineMs = sim.now + timeoutMs;
    let [activeMs, stepCount] = [sim.now, 1];
    while (!sim.failure && sim.now < deadlineMs && (sim.now < activeMs + quietMs || this.#isBusy())) {
      narrator.beginStep();
      sim.runUntil(sim.now + stepMs);
      const caption = narrator.describe();
      if (!caption) continue;
      activeMs = sim.now;
      if (++stepCount < maxSteps) yield () => this.#takeSnapshot(caption);
    }
    narrator.beginStep();
    for (const [i, outcome] of this.outcomes.entries()) {
      if (!isOpen(outcome)) continue;
      const status = sim.failure ? "disconnected" : "timedOut";
      this.outcomes[i] = { ...outcome, status, obstacle: this.#findObstacle(outcome.node) };
    }
    yield () => this.#takeSnapshot(this.#summarize());
  }

  #createClient(id: string): AnyApplication {
    return {
      onTimer: (ctx, requestId) => {
        const outcome = this.outcomes.at(-1)!;
        if (isOpen(outcome)) ctx.send(id, { type: "Execute", requestId, sql: outcome.statements });
      },
      onMessage: (_ctx, _from, message) => {
        const { type, requestId, results } = (message ?? {}) as SceneData;
        const index = this.outcomes.findIndex((_, i) => requestId === `q${i}`);
        const outcome = this.outcomes[index];
        if (!outcome || !isOpen(outcome) || (type !== "Executed" && type !== "SerializationFailure")) return;
        const status = type === "Executed" ? "done" : "aborted";
        this.outcomes[index] = { ...outcome, status, results: Array.isArray(results) ? results : [] };
        this.narrator.news.push(
          `The transaction has ${status === "done" ? "committed" : "aborted"}, and ${id}’s gateway answers you.`,
        );
      },
    };
  }

  /** Returns the action's caption. */
  #perform({ type, target, statements = [] }: ConsoleAction): string {
    if (type === "run") return this.#submit(target, statements);
    if (type === "crash" || type === "cut") this.#broken.add(target);
    else this.#broken.delete(target);
    if (type === "crash") return this.#crash(target);
    if (type === "restart") {
      this.sim.restart(target);
      this.sim.runUntil(this.sim.now);
      return `${target} restarts with nothing but its disk.`;
    }
    const [a = "", b = ""] = target.split("–");
    const method = type === "cut" ? "blockLink" : "unblockLink";
    this.sim[method](a, b);
    this.sim[method](b, a);
    // What was sent into a cut link is already lost.
    if (type === "repair")
      this.narrator.sends = this.narrator.sends.filter(({ from, to }) => toLinkId(from, to) !== target);
    return `The link between ${a} and ${b} is ${type === "cut" ? "{fault:cut}" : "repaired"}.`;
  }

  #submit(node: string, statements: readonly Statement[]): string {
    const requestId = `q${this.outcomes.length}`;
    const isDown = this.#broken.has(node);
    this.outcomes.push({ node, statements, status: isDown ? "refused" : "running" });
    if (isDown) return `${node} is {fault:down}, so it refuses the connection.`;
    this.narrator.beginTransaction();
    // The current instant belongs to the step that has just ended.
    this.sim.at(this.sim.now + 1, () => this.sim.wakeApplication(node, requestId));
    return `You send the transaction to the gateway on ${node}.`;
  }

  #crash(node: string): string {
    const groups = this.narrator.listLedGroups(node).map(nameGroup).join(" and ");
    this.sim.crash(node);
    for (const [i, outcome] of this.outcomes.entries())
      if (outcome.node === node && isOpen(outcome)) this.outcomes[i] = { ...outcome, status: "disconnected" };
    return `${node}${groups && `, the leader of ${groups},`} {fault:crashes}. Only its disk survives.`;
  }

  #canReach(from: string, to: string): boolean {
    return !this.#broken.has(to) && !this.#broken.has(toLinkId(from, to));
  }

  #hasMajority(node: string): boolean {
    return !this.#broken.has(node) && isMajority(nodeIds.filter((other) => this.#canReach(node, other)));
  }

  #isBusy(): boolean {
    const { leaders } = this.narrator;
    return (
      this.outcomes.some(isOpen) ||
      groupIds.some((group) => !leaders[group] || !this.#hasMajority(leaders[group]))
    );
  }

  #findObstacle(node: string): string | undefined {
    if (!nodeIds.some((id) => this.#hasMajority(id))) return "No group has a majority.";
    if (!this.#hasMajority(node)) return `${node} can’t reach a majority.`;
    const [group] = Object.entries(this.narrator.leaders).find(([, id]) => !this.#canReach(node, id)) ?? [];
    return group && `${node} can’t reach the leader of ${group}.`;
  }

  #summarize(): string {
    if (this.sim.failure) return "The cluster has stopped on {fault:an error}.";
    if (!nodeIds.some((id) => this.#hasMajority(id)))
      return "{fault:No group has a majority}, so nothing can commit until two nodes can talk again.";
    const { status, obstacle = "", node } = this.outcomes.at(-1)!;
    if (status === "timedOut") return `There is {fault:no reply} after ${timeoutMs / 1000} s. ${obstacle}`;
    if (status === "refused") return `Your statement never reached ${node}. Run it on a node that is up.`;
    if (status === "disconnected")
      return "Your gateway crashed before it answered. Query a node that is up to see what happened.";
    return this.#broken.size > 0
      ? "Every group still has a majority. Run a query, and check the total."
      : "The cluster is idle. Run a statement, and break something on its way.";
  }

  #readLogs(node: string): ConsoleLog[] {
    const tails = [...readLogTails(this.sim.disk(node).records)];
    return groupIds.flatMap((group) => {
      const [name = "", tail] = tails.find(([component]) => component.includes(group)) ?? [];
      if (!tail) return [];
      const holders = nodeIds.filter((id) => {
        const { records } = this.sim.disk(id);
        const entry = records.get(`${name}/log/${tail.index}`) as SceneData | undefined;
        const own = readLogTails(records).get(name);
        if (!own || own.index < tail.index) return false;
        return own.commitIndex >= tail.index || (entry?.term ?? own.term) === tail.term;
      });
      return {
        group,
        index: tail.index,
        text: labelTail(tail),
        isOnMajority: !tail.entry || isMajority(holders),
      };
    });
  }

  #takeSnapshot(caption: string): ConsoleStep {
    const { leaders, sends, request } = this.narrator;
    return {
      ms: this.sim.now,
      caption,
      broken: [...this.#broken],
      leaders: { ...leaders },
      logs: Object.fromEntries(nodeIds.map((id) => [id, this.#readLogs(id)])),
      flights: sends
        .filter(({ from, to }) => from !== to)
        .map(({ from, to, chip }) => ({ from, to, chip, isLost: !this.#canReach(from, to) })),
      outcomes: this.outcomes.slice(1),
      request,
    };
  }
}

const isOpen = ({ status }: ConsoleOutcome) => status === "running" || status === "timedOut";
const isMajority = (nodes: readonly string[]) => 2 * nodes.length > nodeIds.length;

const seeds = new WeakMap<Exercise, number>();

/** Looks for a seed under which each node leads one group, so that a transfer has to cross the whole cluster. */
function findSeed(work: Exercise): number {
  for (let seed = 1; seed < maxSeed; seed++) {
    const { sim, narrator } = new ConsoleCluster(work, seed);
    if (sim.failure || groupIds.every((group, i) => narrator.leaders[group] === nodeIds[i])) return seed;
  }
  return maxSeed;
}

/** Runs a session on a new cluster with two accounts, and returns the steps of its last action, or of one that fails. */
export function runConsole(work: Exercise, actions: readonly ConsoleAction[]): ConsoleRun {
  if (!seeds.has(work)) seeds.set(work, findSeed(work));
  const cluster = new ConsoleCluster(work, seeds.get(work)!);
  const setup: ConsoleAction = { type: "run", target: "n1", statements: parse(setupSql) };
  const steps: ConsoleStep[] = [];
  for (const [i, action] of [setup, ...actions].entries()) {
    const next = actions[i];
    let index = 0;
    for (const draw of cluster.play(action)) {
      if (!next || cluster.sim.failure) steps.push(draw());
      else if (index++ === next.step) break;
    }
    if (cluster.sim.failure) break;
    if (cluster.outcomes[0]?.status !== "done")
      throw new Error(
        `The console couldn't create its table: n1 didn't answer Execute with Executed within ${timeoutMs / 1000} s, although there were no faults. Grade part 19.4 to find out why.`,
      );
  }
  return { steps, failure: cluster.sim.failure?.message };
}
