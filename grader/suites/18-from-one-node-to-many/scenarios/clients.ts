import type { KvInput } from "#lib/check";
import type { History, Operation } from "#lib/history";
import type { Random } from "#lib/random";
import type { Application, Context, Json, NodeId, SimEvent, Violation } from "#lib/sim";
import type { GatewayMessage } from "#protocol/18-from-one-node-to-many";

export type ClientInput = Extract<KvInput, { type: "get" | "put" | "delete" }>;
export type ClientHistory = History<KvInput, Json>;
type ClientsContext = Context<GatewayMessage, NodeId>;

export interface ClientPlan {
  /** Returns the operation with this index, or undefined if the client has finished. */
  next(index: number): ClientInput | undefined;
  shouldIssue(index: number): boolean;
  /** Returns the earliest time at which the operation may be sent. By default, there is no such limit. */
  atMs?(index: number): number;
  readonly random: Random;
  readonly thinkMs: number;
}

interface Client extends ClientPlan {
  index: number;
  isDone: boolean;
  open: Operation<KvInput, Json> | undefined;
}

/** The clients of one application, colocated with its gateway. Each has at most one request in flight. */
export class Clients implements Application<GatewayMessage, NodeId> {
  readonly #history: ClientHistory;
  readonly #clients: ReadonlyMap<NodeId, Client>;
  #isUp = true;

  constructor(history: ClientHistory, plans: { readonly [client: NodeId]: ClientPlan }) {
    this.#history = history;
    this.#clients = new Map(
      Object.entries(plans).map(([id, plan]) => [id, { ...plan, index: 0, isDone: false, open: undefined }]),
    );
  }

  /** Describes a client that hasn't finished, or is undefined if all have. */
  get unfinished(): Violation | undefined {
    for (const [id, { open, isDone }] of this.#clients) {
      if (open)
        return {
          text: `${id} has had no response to its ${open.input.type} of ${open.input.key}, sent at ${open.invokedMs} ms.`,
          operations: [open.id],
        };
      if (!isDone) return `${id} still has requests to send.`;
    }
    return undefined;
  }

  /** Tracks whether the gateway is up, since clients hold their requests while it is down. */
  onEvent({ kind }: SimEvent): void {
    if (kind === "crash" || kind === "restart") this.#isUp = kind === "restart";
  }

  onStart(ctx: ClientsContext): void {
    for (const [id, client] of this.#clients) this.#scheduleNext(ctx, id, client);
  }

  /** Records the outcome of every in-flight request as unknown. */
  onCrash(ctx: ClientsContext): void {
    for (const [id, client] of this.#clients) {
      if (!client.open) continue;
      this.#history.complete(client.open, "info", ctx.now);
      client.open = undefined;
      this.#scheduleNext(ctx, id, client);
    }
  }

  onTimer(ctx: ClientsContext, id: NodeId): void {
    const client = this.#clients.get(id)!;
    if (!this.#isUp) return ctx.setTimer(id, 50);
    const index = client.index++;
    const input = client.next(index);
    client.isDone = input === undefined;
    if (!input) return;
    if (!client.shouldIssue(index)) return this.#scheduleNext(ctx, id, client);
    client.open = this.#history.invoke(id, input, ctx.now);
    const { id: seq } = client.open;
    const { type, key } = input;
    if (type === "get") ctx.send(ctx.self, { type: "Get", seq, key });
    else ctx.send(ctx.self, { type: "Put", seq, key, value: type === "put" ? String(input.value) : null });
  }

  onMessage(ctx: ClientsContext, _from: NodeId, message: GatewayMessage): void {
    if (message.type !== "Done") return;
    for (const [id, client] of this.#clients) {
      if (client.open?.id !== message.seq) continue;
      const isGet = client.open.input.type === "get";
      this.#history.complete(client.open, "ok", ctx.now, isGet ? message.value : undefined);
      client.open = undefined;
      return this.#scheduleNext(ctx, id, client);
    }
  }

  #scheduleNext(ctx: ClientsContext, id: NodeId, { random, thinkMs, atMs, index }: Client): void {
    ctx.setTimer(id, Math.max(1 + random.int(thinkMs), (atMs?.(index) ?? 0) - ctx.now));
  }
}
