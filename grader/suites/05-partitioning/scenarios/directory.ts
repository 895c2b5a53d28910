import { ConcurrentClient } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { Application, Context, Invariant, NodeId, SimEvent, Violation } from "#lib/sim";
import {
  type DirectoryMessage,
  type Execute,
  type Exercise,
  type Request,
  type RouterMessage,
  type ShardId,
  type ShardMap,
  shardOf,
} from "#protocol/05-partitioning";
import { anomalies } from "../rules.ts";
import { monotonicMapVersions } from "./move-invariants.ts";

type Message = DirectoryMessage | RouterMessage;

const map1: ShardMap = { version: 1, owners: { s0: "n1", s1: "n1", s2: "n2", s3: "n3" } };
const serverIds = ["n1", "n2", "n3"];

export interface DirectoryPlan {
  /** The number of commands that each router's application issues. */
  readonly operations: number;
  /** The number of commands that an application has pending at a time. */
  readonly concurrency: number;
  readonly thinkMs: number;
  /** The number of reassignments that each of the two administrators makes. */
  readonly assigns: number;
  /** The maximum number of GetMaps per 1,000 operations. Unlimited if absent. */
  readonly maxLookups?: number;
}

/** The true owners and contents of the shards. The grader's servers consult this instead of the map. */
class GroundTruth {
  readonly owners = new Map<ShardId, NodeId>(Object.entries(map1.owners));
  readonly #versionByShard = new Map<ShardId, number>();
  readonly values = new Map<string, string>();
  readonly repliesByRequest = new Map<string, string | null>();

  /** Ignores outdated assignments, since the two administrators may report theirs out of order. */
  assign(shard: ShardId, to: NodeId, version: number): void {
    if (version < (this.#versionByShard.get(shard) ?? 1)) return;
    this.#versionByShard.set(shard, version);
    this.owners.set(shard, to);
  }

  apply({ client, seq, op, key, value }: Request): string | null {
    const name = `${client} ${seq}`;
    const known = this.repliesByRequest.get(name);
    if (known !== undefined) return known;
    const before = this.values.get(key) ?? null;
    if (op === "put") this.values.set(key, value as string);
    if (op === "delete") this.values.delete(key);
    this.repliesByRequest.set(name, before);
    return before;
  }
}

/** Builds a cluster from the submission's directory and routers, and the grader's servers and clients. */
export function directoryCluster(setting: ScenarioContext, plan: DirectoryPlan): Cluster<Exercise> {
  const truth = new GroundTruth();
  const users = ["r1", "r2"].map((self) => {
    const createRequest = (seq: number, _: number, random: Random): Execute => {
      const op = random.pick(["get", "put", "delete"] as const);
      return {
        type: "Execute",
        seq,
        op,
        key: `k${random.int(40)}`,
        value: op === "put" ? `${self}.${seq}` : null,
      };
    };
    return new ConcurrentClient<Execute>(
      { ...plan, self, count: plan.operations, isStaggered: true, createRequest },
      setting,
    );
  });
  const admins = ["a1", "a2"].map((id) => new Administrator(id, plan.assigns, truth, setting));
  const router = (work: Exercise) => new work.Router({ directory: "d", retryMs: 100 });
  const server = (id: NodeId): Application<Message> => ({
    onMessage(ctx, from, message) {
      if (message.type !== "Request") return;
      const { seq, version } = message;
      const isOwner = truth.owners.get(shardOf(message.key)) === id;
      const done = () => ({ type: "Done", seq, value: truth.apply(message) }) as const;
      ctx.send(from, isOwner ? done() : { type: "WrongShard", seq, version });
    },
  });
  const applications = {
    ...Object.fromEntries(serverIds.map((id) => [id, server(id)])),
    r1: users[0],
    r2: users[1],
    a1: admins[0],
    a2: admins[1],
  };
  return {
    nodes: { d: (work) => new work.Directory({ map: map1 }), r1: router, r2: router },
    applications: applications as never,
    // A router has no durable state, so crashing it would only interrupt its application.
    immuneNodes: ["r1", "r2"],
    invariants: [
      monotonicMapVersions("d"),
      assignIsAtomic(),
      ...(plan.maxLookups === undefined ? [] : [new LookupBudget(users, plan.maxLookups)]),
    ],
    eventually: [...users, ...admins].map((client) => ({
      anomaly: anomalies.stuckOperation,
      check: () => client.missing(),
    })),
    completed: () => users.reduce((sum, user) => sum + user.answeredCount, 0),
  };
}

/** Reassigns shards. It updates the directory first, and the servers once the directory has accepted. */
class Administrator implements Application<Message, { readonly wake: string }> {
  readonly #id: NodeId;
  readonly #truth: GroundTruth;
  readonly #random: Random;
  readonly #shouldIssue: ScenarioContext["shouldIssue"];
  readonly #count: number;
  #index = 0;
  #knownVersion = 1;
  #assignment: { shard: ShardId; to: NodeId } | undefined;

  constructor(id: NodeId, count: number, truth: GroundTruth, { random, shouldIssue }: ScenarioContext) {
    this.#id = id;
    this.#count = count;
    this.#truth = truth;
    this.#random = random(id);
    this.#shouldIssue = shouldIssue;
  }

  missing(): true | Violation {
    if (this.#index >= this.#count) return true;
    if (!this.#assignment) return "an administrator didn't finish its reassignments.";
    const { shard, to } = this.#assignment;
    return {
      text: `an administrator tried to assign ${shard} to ${to}, but never learned that it had succeeded.`,
      about: [shard],
    };
  }

  onStart(ctx: Context<Message, { readonly wake: string }>): void {
    if (this.#index < this.#count) this.#scheduleNext(ctx);
  }

  onTimer(ctx: Context<Message, { readonly wake: string }>): void {
    const [shard, owner] = this.#random.pick([...this.#truth.owners]);
    this.#assignment ??= { shard, to: this.#random.pick(serverIds.filter((id) => id !== owner)) };
    if (!this.#shouldIssue(this.#id, this.#index)) return this.#next(ctx);
    ctx.send("d", { type: "Assign", ...this.#assignment, expectedVersion: this.#knownVersion });
    ctx.setTimer({ wake: "again" }, 120);
  }

  onMessage(ctx: Context<Message, { readonly wake: string }>, _from: NodeId, message: Message): void {
    const assignment = this.#assignment;
    if (!assignment) return;
    if (message.type === "AssignReply") {
      if (message.version <= this.#knownVersion) return;
      // A rejection may mean that our own Assign succeeded and its reply was lost, so check the map.
      if (message.done) this.#onAssigned(ctx, message.version);
      else ctx.send("d", { type: "GetMap" });
    }
    if (message.type !== "MapReply" || message.map.version <= this.#knownVersion) return;
    if (message.map.owners[assignment.shard] === assignment.to) this.#onAssigned(ctx, message.map.version);
    else this.#knownVersion = message.map.version;
  }

  #onAssigned(ctx: Context<Message, { readonly wake: string }>, version: number): void {
    const { shard, to } = this.#assignment as { shard: ShardId; to: NodeId };
    this.#truth.assign(shard, to, version);
    this.#knownVersion = version;
    this.#next(ctx);
  }

  #next(ctx: Context<Message, { readonly wake: string }>): void {
    this.#assignment = undefined;
    ctx.cancelTimer({ wake: "again" });
    if (++this.#index < this.#count) this.#scheduleNext(ctx);
  }

  #scheduleNext(ctx: Context<Message, { readonly wake: string }>): void {
    ctx.setTimer({ wake: "again" }, 60 + this.#random.int(200));
  }
}

/** Checks that Assign is a compare-and-swap: of two that expect the same version, only one succeeds. */
function assignIsAtomic(): Invariant {
  const issued = new Map<number, string>();
  /** Whether the directory has ever deferred a reply. If so, a reply can't be attributed to the current Assign. */
  let isBatching = false;
  return {
    anomaly: anomalies.staleAssign,
    onEvent(event) {
      const assign = event.message as Message | undefined;
      if (event.node !== "d" || assign?.type !== "Assign") return undefined;
      isBatching ||= !listSent(event).some(({ type }) => type === "AssignReply");
      for (const message of isBatching ? [] : listSent(event)) {
        if (message.type !== "AssignReply" || !message.done) continue;
        // If such an Assign changed the map, monotonicMapVersions reports it.
        if (message.version === assign.expectedVersion) continue;
        const what = `${assign.shard} to ${assign.to}`;
        const before = issued.get(message.version);
        if (before !== undefined && before !== what) {
          const text = `d issued version ${message.version} twice: for assigning ${before}, and for assigning ${what}.`;
          return {
            anomaly: anomalies.reusedVersion.citing({ ...message }).of(assign.shard),
            text,
            about: ["Assign", "AssignReply"],
          };
        }
        issued.set(message.version, what);
        if (message.version === assign.expectedVersion + 1) continue;
        const text = `d assigned ${what} in version ${message.version}, although the Assign expected version ${assign.expectedVersion}.`;
        return { anomaly: anomalies.staleAssign.of(assign.shard), text, about: ["Assign", "AssignReply"] };
      }
      return undefined;
    },
  };
}

/** Limits the load that the routers put on the directory. */
class LookupBudget implements Invariant {
  readonly anomaly = anomalies.needlessLookup;
  readonly #users: readonly ConcurrentClient<Execute>[];
  readonly #maxPerThousand: number;
  #count = 0;

  constructor(users: readonly ConcurrentClient<Execute>[], maxPerThousand: number) {
    this.#users = users;
    this.#maxPerThousand = maxPerThousand;
  }

  onEvent(event: SimEvent): undefined {
    if (event.inApp || !event.node.startsWith("r")) return;
    for (const message of listSent(event)) if (message.type === "GetMap") this.#count++;
  }

  onEnd(): Violation | undefined {
    // A stuck router polls forever, and the liveness check describes that failure better.
    if (this.#users.some((user) => user.missing() !== true)) return undefined;
    const done = this.#users.reduce((sum, user) => sum + user.answeredCount, 0);
    if (this.#count * 1_000 <= this.#maxPerThousand * done) return undefined;
    const text = `the routers sent ${this.#count} GetMaps in ${done} operations. Expected at most ${this.#maxPerThousand} per 1,000.`;
    return { text, about: ["GetMap", "MapReply", "WrongShard"] };
  }
}

function listSent(event: SimEvent): Message[] {
  return event.effects.flatMap((effect) => (effect.effect === "send" ? [effect.message as Message] : []));
}
