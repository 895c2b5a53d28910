import type { KvInput } from "#lib/check";
import type { History, Operation } from "#lib/history";
import type { Stream } from "#lib/random";
import type { Application, Context, Json, NodeId } from "#lib/sim";
import type { AddServer, RaftMessage, Refused, RemoveServer, Report } from "#protocol/12-raft";

export type StoreHistory = History<KvInput, Json>;
type Op = Operation<KvInput, Json>;
type StoreContext = Context<RaftMessage, "next">;
export type Change = Pick<AddServer | RemoveServer, "type" | "server">;

/** How often the applications send requests to their servers, and which ones. */
export interface Workload {
  /** The pause between two operations at the leader. At the other servers it is longer. */
  readonly thinkMs: number;
  /** How many operations may be open at one server. */
  readonly atOnce: number;
  readonly keyCount: number;
  /** The application takes a snapshot after so many commands, or never if this is 0. */
  readonly compactEvery: number;
  /** One of so many operations at the leader changes the members, or none if this is 0. */
  readonly changeEvery: number;
}

export interface StorePlan {
  readonly workload: Workload;
  readonly history: StoreHistory;
  readonly random: Stream;
  asks(index: number): boolean;
  /** From this time on, `asks` no longer leaves out operations. */
  readonly insistsFromMs: number;
  /** A change of the members that is possible now, or undefined. */
  change(random: number): Change | undefined;
  /** Called when this application applies a command. */
  applied(index: number, command: string): void;
  /** Called when a server reports a configuration as committed. */
  configured(index: number, members: readonly NodeId[]): void;
}

/** After so long, the client gives up. */
const patienceMs = 1_000;
/** The pause is so many times longer at a server that doesn't lead. */
const rarely = 6;

/** The application beside a server: a replicated key-value store, and the client that uses it. It never repeats a command. */
export class Store implements Application<RaftMessage, "next"> {
  readonly id: NodeId;
  /** The last index that it has applied since its last start. */
  lastApplied = 0;
  isLeader = false;
  /** How many of its operations got an answer. */
  completed = 0;
  /** The longest time from a command to its answer. */
  longestMs = 0;
  /** The next requests, if a story drives the run. */
  readonly wishes: (string | Change)[] = [];
  /** How often its server has refused a request. */
  refusals = 0;
  readonly #plan: StorePlan;
  #state = new Map<string, string>();
  readonly #open = new Map<string, Op>();
  #sinceSnapshot = 0;
  #index = 0;

  constructor(id: NodeId, plan: StorePlan) {
    this.id = id;
    this.#plan = plan;
  }

  onStart(ctx: StoreContext): void {
    ctx.setTimer("next", this.#pauseMs);
  }

  onCrash({ now }: StoreContext): void {
    for (const operation of this.#open.values()) this.#plan.history.complete(operation, "info", now);
    this.#open.clear();
    this.#state = new Map();
    this.lastApplied = 0;
    this.#sinceSnapshot = 0;
    this.isLeader = false;
  }

  onTimer(ctx: StoreContext): void {
    ctx.setTimer("next", this.#pauseMs);
    this.#lose(ctx.now);
    const wish = this.wishes.shift();
    if (wish !== undefined) return typeof wish === "string" ? this.ask(ctx, wish) : ctx.send(this.id, wish);
    const { workload, random, insistsFromMs, asks } = this.#plan;
    if (workload.thinkMs === 0 || this.#open.size >= workload.atOnce) return;
    const index = this.#index++;
    if (ctx.now < insistsFromMs && !asks(index)) return;
    const draw = (n: number) => random.at(4 * index + n);
    const changes = workload.changeEvery > 0 && this.isLeader && ctx.now < insistsFromMs;
    const change = changes && draw(0) * workload.changeEvery < 1 ? this.#plan.change(draw(1)) : undefined;
    if (change) return ctx.send(this.id, change);
    const key = "xyzuvw"[Math.floor(draw(2) * workload.keyCount)];
    this.ask(ctx, `${draw(3) < 0.4 ? "get" : "put"} ${key} ${this.id}.${index}`);
  }

  onMessage(ctx: StoreContext, _from: NodeId, message: RaftMessage): void {
    const report = message as Report;
    switch (report.type) {
      case "BecameLeader":
        this.isLeader = true;
        ctx.setTimer("next", this.#pauseMs);
        return;
      case "Refused":
        this.refusals++;
        return this.#refused(ctx, report.request);
      case "Restore":
        this.#state = new Map(Object.entries(report.data as { [key: string]: string }));
        this.lastApplied = report.lastIncludedIndex;
        this.#sinceSnapshot = 0;
        return;
      case "ApplyConfiguration":
        return this.#plan.configured(report.index, report.members);
      case "Apply":
        return this.#apply(ctx, report.index, String(report.command));
    }
  }

  /** Proposes a command: "put x v" or "get x v". Each one has a different v. */
  ask(ctx: StoreContext, command: string): void {
    const [type, key = "", value = ""] = command.split(" ");
    const input: KvInput = type === "put" ? { type: "put", key, value } : { type: "get", key };
    this.#open.set(command, this.#plan.history.invoke(this.id, input, ctx.now));
    ctx.send(this.id, { type: "Propose", command });
  }

  get #pauseMs(): number {
    const { thinkMs } = this.#plan.workload;
    if (thinkMs === 0) return pollMs;
    return this.isLeader ? thinkMs : Math.max(rarely * thinkMs, 100);
  }

  #apply(ctx: StoreContext, index: number, command: string): void {
    this.lastApplied = index;
    this.#plan.applied(index, command);
    const [type, key = "", value = ""] = command.split(" ");
    const found = this.#state.get(key) ?? null;
    if (type === "put") this.#state.set(key, value);
    const operation = this.#open.get(command);
    if (operation) {
      this.#open.delete(command);
      this.completed++;
      this.longestMs = Math.max(this.longestMs, ctx.now - operation.invokedMs);
      this.#plan.history.complete(operation, "ok", ctx.now, type === "get" ? found : undefined);
    }
    const { compactEvery } = this.#plan.workload;
    if (compactEvery === 0 || ++this.#sinceSnapshot < compactEvery) return;
    this.#sinceSnapshot = 0;
    const data = Object.fromEntries([...this.#state].sort(([a], [b]) => (a < b ? -1 : 1)));
    ctx.send(this.id, { type: "Compact", lastIncludedIndex: index, data });
  }

  #refused(ctx: StoreContext, request: Refused["request"]): void {
    if (request.type !== "Propose") return;
    this.isLeader = false;
    const command = String(request.command);
    const operation = this.#open.get(command);
    if (!operation) return;
    this.#open.delete(command);
    this.#plan.history.complete(operation, "fail", ctx.now);
  }

  /** Gives up on operations that have waited too long. Their outcome is unknown. */
  #lose(now: number): void {
    for (const [command, operation] of this.#open) {
      if (now - operation.invokedMs < patienceMs) return;
      this.#open.delete(command);
      this.#plan.history.complete(operation, "info", now);
    }
  }
}

/** How often an application without a workload looks for the requests of a story. */
const pollMs = 10;
