import type { KvInput } from "#lib/check";
import type { History, Operation } from "#lib/history";
import type { Random } from "#lib/random";
import type { Application, Context, Json, NodeId, SimEvent } from "#lib/sim";
import type { GatewayMessage } from "#protocol/18-from-one-node-to-many";

export type Wish = Extract<KvInput, { type: "get" | "put" | "delete" }>;
export type ClientHistory = History<KvInput, Json>;
type ClientsContext = Context<GatewayMessage, NodeId>;

export interface ClientPlan {
  /** The `index`-th operation, or undefined if the client wants no more. */
  next(index: number): Wish | undefined;
  asks(index: number): boolean;
  /** The `index`-th operation isn't sent before this time. Any time will do unless told. */
  atMs?(index: number): number;
  readonly random: Random;
  readonly thinkMs: number;
}

interface Client extends ClientPlan {
  index: number;
  isDone: boolean;
  open: Operation<KvInput, Json> | undefined;
}

/** The clients of one application, beside its gateway. Each has one request open at a time. */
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

  /** What still has no answer, or undefined if all clients are through. */
  get missing(): string | undefined {
    for (const [id, { open, isDone }] of this.#clients) {
      if (open)
        return `${id} has waited since ${open.invokedMs} ms for its ${open.input.type} of ${open.input.key}.`;
      if (!isDone) return `${id} still has requests to send.`;
    }
    return undefined;
  }

  /** While the gateway is down, there is no use in asking. */
  onEvent({ kind }: SimEvent): void {
    if (kind === "crash" || kind === "restart") this.#isUp = kind === "restart";
  }

  onStart(ctx: ClientsContext): void {
    for (const [id, client] of this.#clients) this.#think(ctx, id, client);
  }

  /** What was open may have been done, or not. */
  onCrash(ctx: ClientsContext): void {
    for (const [id, client] of this.#clients) {
      if (!client.open) continue;
      this.#history.complete(client.open, "info", ctx.now);
      client.open = undefined;
      this.#think(ctx, id, client);
    }
  }

  onTimer(ctx: ClientsContext, id: NodeId): void {
    const client = this.#clients.get(id)!;
    if (!this.#isUp) return ctx.setTimer(id, 50);
    const index = client.index++;
    const wish = client.next(index);
    client.isDone = wish === undefined;
    if (!wish) return;
    if (!client.asks(index)) return this.#think(ctx, id, client);
    client.open = this.#history.invoke(id, wish, ctx.now);
    const { id: seq } = client.open;
    const { type, key } = wish;
    if (type === "get") ctx.send(ctx.self, { type: "Get", seq, key });
    else ctx.send(ctx.self, { type: "Put", seq, key, value: type === "put" ? String(wish.value) : null });
  }

  onMessage(ctx: ClientsContext, _from: NodeId, message: GatewayMessage): void {
    if (message.type !== "Done") return;
    for (const [id, client] of this.#clients) {
      if (client.open?.id !== message.seq) continue;
      const isGet = client.open.input.type === "get";
      this.#history.complete(client.open, "ok", ctx.now, isGet ? message.value : undefined);
      client.open = undefined;
      return this.#think(ctx, id, client);
    }
  }

  #think(ctx: ClientsContext, id: NodeId, { random, thinkMs, atMs, index }: Client): void {
    ctx.setTimer(id, Math.max(1 + random.int(thinkMs), (atMs?.(index) ?? 0) - ctx.now));
  }
}
