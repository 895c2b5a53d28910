import type { ReadState } from "#lib/log";
import { app, type Context, canonical, type Json, type Node, type NodeId } from "#lib/sim";
import type {
  Change,
  Command,
  Entry,
  Request,
  ServerConfig,
  ServerMessage,
  Store,
} from "#protocol/13-replicated-kv";

/** The state derived from a list of entries. It can be rebuilt at any time. */
interface View {
  readonly changes: Change[];
  readonly values: Map<string, Change>;
  readonly results: Map<NodeId, { readonly seq: number; readonly result: Json }>;
}

function change(view: View, key: string, value: Json, ttlMs?: number): void {
  const revision = view.changes.length + 1;
  view.values.set(key, { revision, key, value, ...(ttlMs === undefined ? {} : { ttlMs }) });
  view.changes.push(view.values.get(key)!);
}

function execute(view: View, { operation }: Command): Json {
  const { key } = operation;
  const before = view.values.get(key)?.value ?? null;
  if (operation.op === "get") return before;
  if (operation.op === "cas") {
    const isEqual = canonical(before) === canonical(operation.expected);
    if (isEqual) change(view, key, operation.value);
    return isEqual;
  }
  if (operation.op === "put") change(view, key, operation.value, operation.ttlMs);
  else if (before !== null) change(view, key, null);
  return null;
}

/** Updates the view, and returns whether the entry must be kept. Duplicates and stale Expires needn't be. */
function add(view: View, entry: Entry): boolean {
  if (entry.type === "Expire") {
    const isCurrent = view.values.get(entry.key)?.revision === entry.revision;
    if (isCurrent) change(view, entry.key, null);
    return isCurrent;
  }
  if (entry.seq <= (view.results.get(entry.client)?.seq ?? 0)) return false;
  view.results.set(entry.client, { seq: entry.seq, result: execute(view, entry) });
  return true;
}

const emptyView = (): View => ({ changes: [], values: new Map(), results: new Map() });

/** Creates a store whose snapshot is the list of effective entries, which `restore` replays. */
function newStore(): Store {
  let entries: Entry[] = [];
  let view = emptyView();
  return {
    apply(entry) {
      if (add(view, entry)) entries.push(entry);
      return entry.type === "Expire" ? null : view.results.get(entry.client)!.result;
    },
    get: (key) => view.values.get(key)?.value ?? null,
    changesFrom: (revision) => view.changes.filter((item) => item.revision >= revision),
    snapshot: () => [...entries] as unknown as Json,
    restore(state) {
      entries = [...(state as unknown as Entry[])];
      view = emptyView();
      for (const entry of entries) add(view, entry);
    },
  };
}

/** A key has at most one timer. */
interface Timer {
  readonly key: string;
}
type Ctx = Context<ServerMessage, Timer>;

/** Only the leader has timers, one per key, and it cancels a timer as soon as its key is overwritten. */
class Server implements Node<ServerMessage, Timer> {
  readonly #config: ServerConfig;
  readonly #store = newStore();
  #lastApplied = 0;
  #publishedRevision = 0;
  #term = 0;
  #leader: NodeId | null = null;
  #pendingReads: {
    readonly read: number;
    /** The earliest that the true time can have been when the request was sent. */
    readonly requestedMs: number;
    readonly request: Request;
    index: number;
  }[] = [];
  #read = 0;
  /** The end of the lease in true time, which `ctx.clock()` brackets even after a jump. */
  #leaseUntilMs = Number.NEGATIVE_INFINITY;
  /** The revision that each key's timer will expire. */
  readonly #timerRevisions = new Map<string, number>();
  readonly #watches: { readonly client: NodeId; readonly prefix: string; readonly from: number }[] = [];

  constructor(config: ServerConfig) {
    this.#config = config;
  }

  onTimer(ctx: Ctx, { key }: Timer): void {
    const revision = this.#timerRevisions.get(key);
    this.#timerRevisions.delete(key);
    if (revision !== undefined) ctx.send(app, { type: "Propose", entry: { type: "Expire", key, revision } });
  }

  onMessage(ctx: Ctx, sender: NodeId, message: ServerMessage): void {
    if (message.type === "Request") this.#onRequest(ctx, message);
    if (message.type === "ReadState") this.#onReadState(ctx, message);
    if (message.type === "TakeSnapshot")
      ctx.send(app, { type: "Snapshot", index: this.#lastApplied, state: this.#store.snapshot() });
    if (message.type === "Refused" && "client" in message.entry) this.#redirect(ctx, message.entry);
    if (message.type === "LeaderChanged" && message.term > this.#term) {
      this.#term = message.term;
      this.#leader = message.leader;
      this.#pendingReads = [];
      for (const key of this.#timerRevisions.keys()) ctx.cancelTimer({ key });
      this.#timerRevisions.clear();
      for (const item of this.#store.changesFrom(1)) this.#startTtlTimers(ctx, item);
    }
    if (message.type === "Restore") {
      this.#store.restore(message.state);
      this.#lastApplied = message.index;
      this.#publishChanges(ctx);
      this.#serveReads(ctx);
    }
    if (message.type === "Apply") {
      const result = this.#store.apply(message.entry);
      this.#lastApplied = message.index;
      if (message.entry.type === "Command" && this.#leader === ctx.self)
        ctx.send(message.entry.client, { type: "Reply", seq: message.entry.seq, result });
      this.#publishChanges(ctx);
      this.#serveReads(ctx);
    }
    if (message.type === "Watch") {
      const index = this.#watches.findIndex(({ client }) => client === sender);
      const watch = { client: sender, prefix: message.prefix, from: message.fromRevision };
      this.#watches.splice(index < 0 ? this.#watches.length : index, 1, watch);
      this.#send(ctx, watch, this.#store.changesFrom(message.fromRevision));
    }
  }

  #redirect(ctx: Ctx, { client, seq }: Request | Command): void {
    ctx.send(client, { type: "NotLeader", seq, leader: this.#leader === ctx.self ? null : this.#leader });
  }

  #onRequest(ctx: Ctx, request: Request): void {
    if (this.#leader !== ctx.self) return this.#redirect(ctx, request);
    if (request.operation.op !== "get" || this.#config.reads === "log")
      return ctx.send(app, { type: "Propose", entry: { ...request, type: "Command" } });
    const { earliest, latest } = ctx.clock();
    const hasLease = latest < this.#leaseUntilMs;
    if (this.#config.reads === "lease" && hasLease) return this.#get(ctx, request);
    const get = { read: ++this.#read, requestedMs: earliest, request, index: Number.POSITIVE_INFINITY };
    this.#pendingReads.push(get);
    ctx.send(app, { type: "ReadIndex", read: get.read });
  }

  #onReadState(ctx: Ctx, { read, index, leaseMs }: ReadState): void {
    const get = this.#pendingReads.find((pending) => pending.read === read);
    if (!get) return;
    get.index = index;
    const usableMs = leaseMs - (leaseMs * this.#config.driftPerMille) / 1000;
    if (index <= this.#lastApplied) this.#leaseUntilMs = get.requestedMs + usableMs;
    this.#serveReads(ctx);
  }

  #serveReads(ctx: Ctx): void {
    const isReady = ({ index }: { readonly index: number }) => index <= this.#lastApplied;
    for (const { request } of this.#pendingReads.filter(isReady)) this.#get(ctx, request);
    this.#pendingReads = this.#pendingReads.filter((get) => !isReady(get));
  }

  #get(ctx: Ctx, { client, seq, operation }: Request): void {
    ctx.send(client, { type: "Reply", seq, result: this.#store.get(operation.key) });
  }

  /** Starts timers and notifies watchers for the changes that are new since the last call. */
  #publishChanges(ctx: Ctx): void {
    const newChanges = this.#store.changesFrom(this.#publishedRevision + 1);
    this.#publishedRevision += newChanges.length;
    for (const item of newChanges) this.#startTtlTimers(ctx, item);
    for (const watch of this.#watches) this.#send(ctx, watch, newChanges);
  }

  #send(
    ctx: Ctx,
    watch: { client: NodeId; prefix: string; from: number },
    newChanges: readonly Change[],
  ): void {
    const changes = newChanges.filter(
      ({ key, revision }) => revision >= watch.from && key.startsWith(watch.prefix),
    );
    if (changes.length > 0) ctx.send(watch.client, { type: "Changes", changes });
  }

  #startTtlTimers(ctx: Ctx, { key, revision, ttlMs }: Change): void {
    if (this.#timerRevisions.delete(key)) ctx.cancelTimer({ key });
    if (ttlMs === undefined || this.#leader !== ctx.self) return;
    this.#timerRevisions.set(key, revision);
    ctx.setTimer({ key }, ttlMs);
  }
}

export { newStore, Server };
