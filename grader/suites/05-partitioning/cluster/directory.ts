import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { Application, Context, NodeId } from "#lib/sim";
import {
  type DirectoryMessage,
  type Execute,
  type Exercise,
  type Request,
  type RouterMessage,
  type ShardId,
  shardOf,
} from "#protocol/05-partitioning";
import { assignIsAtomic, LookupBudget, map1 } from "./directory-invariants.ts";
import { monotonicMapVersions } from "./move-invariants.ts";

type Message = DirectoryMessage | RouterMessage;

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
  const users = ["r1", "r2"].map((id) => new User(id, plan, setting));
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
    eventually: {
      "every operation completes (invariant 11)": () =>
        users.map((user) => user.missing()).find((status) => status !== true) ?? true,
      "every reassignment completes (invariant 11)": () =>
        admins.map((admin) => admin.missing()).find((status) => status !== true) ?? true,
    },
    completed: () => users.reduce((sum, user) => sum + user.doneCount, 0),
  };
}

/** A router's application, which keeps a few commands pending at a time. */
class User implements Application<Message, { readonly wake: number }> {
  doneCount = 0;
  readonly #id: NodeId;
  readonly #plan: DirectoryPlan;
  readonly #random: Random;
  readonly #shouldIssue: ScenarioContext["shouldIssue"];
  readonly #pending = new Map<Execute["seq"], Execute>();
  #seq = 0;
  #skippedCount = 0;

  constructor(id: NodeId, plan: DirectoryPlan, { random, shouldIssue }: ScenarioContext) {
    this.#id = id;
    this.#plan = plan;
    this.#random = random(id);
    this.#shouldIssue = shouldIssue;
  }

  missing(): true | string {
    const [open] = this.#pending.values();
    if (open)
      return `${this.#id}'s application never got a reply to ${open.op} ${open.key} (seq ${open.seq}).`;
    return (
      this.doneCount + this.#skippedCount >= this.#plan.operations ||
      `${this.#id}'s application completed only ${this.doneCount} of its ${this.#plan.operations} operations.`
    );
  }

  onStart(ctx: Context<Message, { readonly wake: number }>): void {
    for (let i = 0; i < this.#plan.concurrency; i++) ctx.setTimer({ wake: i }, 1 + i);
  }

  onTimer(ctx: Context<Message, { readonly wake: number }>): void {
    if (this.#seq >= this.#plan.operations) return;
    const seq = ++this.#seq;
    const op = this.#random.pick(["get", "put", "delete"] as const);
    const value = op === "put" ? `${this.#id}.${seq}` : null;
    const command: Execute = { type: "Execute", seq, op, key: `k${this.#random.int(40)}`, value };
    if (this.#shouldIssue(this.#id, seq - 1)) {
      this.#pending.set(seq, command);
      ctx.send(this.#id, command);
    } else {
      this.#skippedCount++;
      this.#scheduleNext(ctx, seq);
    }
  }

  onMessage(ctx: Context<Message, { readonly wake: number }>, _from: NodeId, message: Message): void {
    if (message.type !== "Done" || !this.#pending.delete(message.seq)) return;
    this.doneCount++;
    this.#scheduleNext(ctx, message.seq);
  }

  #scheduleNext(ctx: Context<Message, { readonly wake: number }>, seq: number): void {
    ctx.setTimer({ wake: seq }, 1 + this.#random.int(this.#plan.thinkMs));
  }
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

  missing(): true | string {
    if (this.#index >= this.#count) return true;
    return this.#assignment
      ? `An administrator tried to assign ${this.#assignment.shard} to ${this.#assignment.to}, but never learned that it had succeeded.`
      : "An administrator didn't finish its reassignments.";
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
