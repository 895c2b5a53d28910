import { historyInvariant, kv, linearizable, toInvariants } from "#lib/check";
import { History } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Invariant, NodeId, SimEvent, Simulation } from "#lib/sim";
import type { Exercise, RaftConfig, RaftMessage } from "#protocol/12-raft";
import { config } from "./config.ts";
import { explorable } from "./invariants.ts";
import { ClusterWatch } from "./observer.ts";
import type { ServerMirror } from "./server-mirror.ts";
import { type Change, Store, type StoreHistory, type Workload } from "./store.ts";

export const progress =
  "when a majority can talk and no more faults come, the servers elect a leader, commit its commands and apply them (invariant 10)";

export interface ClusterPlan {
  readonly members: readonly NodeId[];
  /** Servers that wait to be added. */
  readonly joining?: readonly NodeId[];
  readonly config?: Partial<RaftConfig>;
  readonly workload?: Workload;
  /** When the faults end. From then on, the applications propose commands until the end of the run. */
  readonly faultsMs?: number;
  /** False until 12.3, because servers save nothing before that part. */
  readonly isDurable: boolean;
  /** The smallest number of members. Unless told, it is the number at the start. */
  readonly fewest?: number;
}

/** Only the operations that a story asks for. */
const idle: Workload = { thinkMs: 0, atOnce: 1, keyCount: 1, compactEvery: 0, changeEvery: 0 };

/** The servers of a run, with their applications. */
export class RaftCluster {
  readonly ids: readonly NodeId[];
  readonly stores: ReadonlyMap<NodeId, Store>;
  readonly watch: ClusterWatch;
  readonly history: StoreHistory = new History();
  /** The latest configuration that was committed, and the index of its entry. */
  members: readonly NodeId[];
  configuredAt = 0;
  /** Servers whose removal is committed. The grader switches them off. */
  readonly gone = new Set<NodeId>();
  readonly #plan: ClusterPlan;
  /** The index of each command that a server has applied. */
  readonly #indexes = new Map<string, number>();
  #isHealed = false;
  /** All members must apply this index, because it belongs to a command from the time after the faults. */
  #goal = Number.POSITIVE_INFINITY;

  constructor(setting: ScenarioContext, plan: ClusterPlan) {
    this.#plan = plan;
    this.members = plan.members;
    this.ids = [...plan.members, ...(plan.joining ?? [])];
    const { isDurable } = plan;
    this.watch = new ClusterWatch({
      servers: Object.fromEntries(this.ids.map((id) => [id, this.#firstMembers(id)])),
      isDurable,
    });
    const store = (id: NodeId) =>
      new Store(id, {
        workload: plan.workload ?? idle,
        history: this.history,
        random: setting.random(id),
        asks: (index) => setting.shouldIssue(id, index),
        insistsFromMs: plan.faultsMs ?? 0,
        change: (random) => this.#change(random),
        applied: (index, command) => this.#indexes.set(command, index),
        configured: (index, members) => this.#configured(index, members),
      });
    this.stores = new Map(this.ids.map((id) => [id, store(id)]));
  }

  /** The nodes of the run, the applications, and the promises to check. */
  cluster(): Cluster<Exercise> & { readonly invariants: readonly Invariant[] } {
    const settings = { ...config, ...this.#plan.config };
    const nodes = this.ids.map((id) => {
      const own = { ...settings, members: this.#firstMembers(id) };
      return [id, (work: Exercise) => new work.Raft(own)] as const;
    });
    return {
      nodes: Object.fromEntries(nodes) as Cluster<Exercise>["nodes"],
      applications: Object.fromEntries(this.stores) as never,
      history: this.history as History<unknown, unknown>,
      invariants: [
        ...toInvariants(explorable(), "messages"),
        this.watch.invariant(),
        historyInvariant("clients see a single state machine (invariant 9)", () =>
          linearizable(this.history.operations, kv),
        ),
      ],
      eventually: { [progress]: () => this.missing() ?? true },
      completed: () => this.completed,
      script: (sim, event) => {
        this.#isHealed ||= sim.now >= (this.#plan.faultsMs ?? 0);
        this.stopRemoved(sim, event);
      },
      shouldDrop: (from, _, message) => this.#isHealed && this.#onlyDisturbs(from, message as RaftMessage),
    };
  }

  get completed(): number {
    let sum = 0;
    for (const store of this.stores.values()) sum += store.completed;
    return sum;
  }

  /** Whether a server's application has this command: it has applied it, or got it with a snapshot. */
  isIncluded(id: NodeId, command: string): boolean {
    return (this.#indexes.get(command) ?? Number.POSITIVE_INFINITY) <= this.store(id).lastApplied;
  }

  store(id: NodeId): Store {
    return this.stores.get(id) as Store;
  }

  /** The member that hasn't applied the commands from the time after the faults, in a sentence. */
  missing(): string | undefined {
    const { faultsMs = 0 } = this.#plan;
    if (this.#goal === Number.POSITIVE_INFINITY) {
      for (const { outcome, invokedMs, returnedMs } of this.history.operations) {
        // The application that got this answer has applied the command, and all before it.
        if (outcome === "ok" && invokedMs >= faultsMs && returnedMs !== undefined) {
          this.#goal = Math.max(...[...this.stores.values()].map((store) => store.lastApplied));
          break;
        }
      }
    }
    if (this.#goal === Number.POSITIVE_INFINITY) {
      return "After the faults, the applications went on proposing commands, but no command was committed and applied.";
    }
    const late = this.members.find((id) => this.store(id).lastApplied < this.#goal);
    if (late === undefined) return undefined;
    return `After the faults, the servers committed entry ${this.#goal}. But ${late}, which is a member, has applied only the entries up to ${this.store(late).lastApplied}.`;
  }

  /** Switches off each server whose removal is committed, and keeps it off. */
  stopRemoved(sim: Simulation, event: SimEvent): void {
    if (this.gone.size === 0) return;
    if (event.inApp) for (const id of this.gone) sim.crash(id);
    else if (event.kind === "restart" && this.gone.has(event.node)) sim.crash(event.node);
  }

  /**
   * A server that is being removed gets no heartbeats, becomes a candidate again and again, and deposes the leader each time. Only PreVote
   * prevents that (thesis §4.2.3; 12.7). So after the faults, its RequestVote arrives only if no other log is more up to date.
   */
  #onlyDisturbs(id: NodeId, { type }: RaftMessage): boolean {
    if (type !== "RequestVote") return false;
    const own = this.watch.servers.get(id) as ServerMirror;
    if (own.latestMembers().members.includes(id)) return false;
    return [...this.watch.servers.values()].some((other) => isLater(other, own));
  }

  #firstMembers(id: NodeId): readonly NodeId[] {
    return this.#plan.members.includes(id) ? this.#plan.members : [];
  }

  #configured(index: number, members: readonly NodeId[]): void {
    if (index <= this.configuredAt) return;
    for (const id of this.members) if (!members.includes(id)) this.gone.add(id);
    this.members = members;
    this.configuredAt = index;
  }

  /** A random change: it adds a server that never was a member, or removes one. */
  #change(random: number): Change | undefined {
    const { fewest = this.#plan.members.length } = this.#plan;
    const fresh = this.ids.filter((id) => !this.gone.has(id) && !this.members.includes(id));
    const choices: Change[] = fresh.map((server) => ({ type: "AddServer", server }));
    if (this.members.length > fewest) {
      for (const server of this.members) choices.push({ type: "RemoveServer", server });
    }
    return choices[Math.floor(random * choices.length)];
  }
}

/** Whether a's log is more up to date than b's (§5.4.1). */
function isLater(a: ServerMirror, b: ServerMirror): boolean {
  const [terms, before] = [a.termAt(a.end - 1) ?? 0, b.termAt(b.end - 1) ?? 0];
  return terms > before || (terms === before && a.end > b.end);
}

/** The random workload of a run. */
export function drawWorkload(
  setting: ScenarioContext,
  some: { readonly snapshots?: boolean; readonly changes?: boolean } = {},
): Workload {
  const random = setting.random("mixture");
  const pick = (index: number, levels: readonly number[]) =>
    levels[Math.floor(random.at(index) * levels.length)] as number;
  return {
    thinkMs: pick(0, [10, 25, 60, 150]),
    atOnce: pick(1, [1, 2, 5]),
    keyCount: pick(2, [1, 2, 3]),
    compactEvery: some.snapshots ? pick(3, [0, 2, 5, 12]) : 0,
    changeEvery: some.changes ? pick(4, [0, 3, 8]) : 0,
  };
}
