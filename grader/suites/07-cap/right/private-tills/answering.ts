import { app, type Context, type Json, type Node, type NodeId } from "#lib/sim";
import { type AnsweringMessage, merged, type RegisterConfig, type Siblings } from "#protocol/07-cap";

type RegisterContext = Context<AnsweringMessage, "Gossip">;

/** Tells one node at a time, chosen by chance, and that node answers if it knows more. */
export class AnsweringRegister implements Node<AnsweringMessage, "Gossip"> {
  readonly #config: RegisterConfig;
  #siblings: Siblings = { known: {}, values: [] };

  constructor(config: RegisterConfig) {
    this.#config = config;
  }

  onStart(ctx: RegisterContext): void {
    this.#siblings = ctx.disk.get<Siblings>("state") ?? this.#siblings;
    ctx.setTimer("Gossip", this.#config.retryMs);
  }

  onMessage(ctx: RegisterContext, from: NodeId, message: AnsweringMessage): void {
    if (message.type === "Read") this.#answer(ctx, message.id);
    if (message.type === "Update") {
      const { known, values } = this.#siblings;
      const mine = (known[ctx.self] ?? 0) + 1;
      const gone = new Set(message.replaces);
      this.#siblings = {
        values: [
          { name: `${ctx.self}:${mine}`, value: message.value },
          ...values.filter((it) => !gone.has(it.name)),
        ],
        known: { ...known, [ctx.self]: mine },
      };
      this.#save(ctx);
      this.#answer(ctx, message.id);
    }
    if (message.type === "Share") {
      const { siblings, isAnswer } = message.state as unknown as { siblings: Siblings; isAnswer: boolean };
      const before = JSON.stringify(this.#siblings);
      this.#siblings = merged(this.#siblings, siblings);
      if (JSON.stringify(this.#siblings) !== before) this.#save(ctx);
      const knowsMore = Object.entries(this.#siblings.known).some(
        ([node, count]) => count > (siblings.known[node] ?? 0),
      );
      if (knowsMore && !isAnswer) this.#tell(ctx, from, true);
    }
  }

  onTimer(ctx: RegisterContext): void {
    const others = this.#config.nodes.filter((node) => node !== ctx.self);
    if (others.length > 0) this.#tell(ctx, ctx.random.pick(others), false);
    ctx.setTimer("Gossip", this.#config.retryMs);
  }

  #tell(ctx: RegisterContext, to: NodeId, isAnswer: boolean): void {
    ctx.send(to, { type: "Share", state: { siblings: this.#siblings, isAnswer } as unknown as Json });
  }

  #save(ctx: RegisterContext): void {
    ctx.disk.set("state", this.#siblings);
    ctx.disk.sync();
  }

  #answer(ctx: RegisterContext, id: number): void {
    ctx.send(app, { type: "Values", id, values: this.#siblings.values });
  }
}
