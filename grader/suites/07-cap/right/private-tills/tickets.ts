import { app, type Context, type Json, type Node, type NodeId } from "#lib/sim";
import type { TicketConfig, TicketMessage } from "#protocol/07-cap";

type Timer = "Again" | { readonly tooLate: number };
type OfficeContext = Context<TicketMessage, Timer>;

/** An office keeps what it has given to each office, and what each office has given to it. No office needs to know what others gave to others. */
interface Till {
  readonly sold: number;
  readonly given: readonly (readonly [NodeId, number])[];
  readonly received: readonly (readonly [NodeId, number])[];
}

/** A Want says how many tickets are missing, and how many have ever come. So a giver knows whether its last gift has arrived. */
interface Wish {
  readonly missing: number;
  readonly received: number;
}

export class TicketOffice implements Node<TicketMessage, Timer> {
  readonly #config: TicketConfig;
  readonly #customers = new Map<number, number>();
  #customerCount = 0;

  constructor(config: TicketConfig) {
    this.#config = config;
  }

  onMessage(ctx: OfficeContext, from: NodeId, message: TicketMessage): void {
    const till = tillOf(ctx);
    if (message.type === "Sell") {
      if (this.#stock(ctx, till) > 0) {
        put(ctx, { ...till, sold: till.sold + 1 });
        return ctx.send(app, { type: "Sold", id: message.id, ok: true });
      }
      const number = ++this.#customerCount;
      this.#customers.set(number, message.id);
      ctx.setTimer({ tooLate: number }, this.#config.deadlineMs);
      if (this.#customers.size === 1) this.#ask(ctx);
    }
    if (message.type === "Want") {
      const { missing, received } = message.state as unknown as Wish;
      const before = countOf(till.given, from);
      const gift = before > received ? 0 : Math.min(missing, this.#stock(ctx, till));
      if (gift > 0) put(ctx, { ...till, given: withCount(till.given, from, before + gift) });
      if (before + gift > 0) ctx.send(from, { type: "Share", state: before + gift });
    }
    if (message.type === "Share") {
      const count = message.state as number;
      if (count <= countOf(till.received, from)) return;
      let now: Till = { ...till, received: withCount(till.received, from, count) };
      const happy: number[] = [];
      for (const [number, id] of this.#customers) {
        if (this.#stock(ctx, now) === 0) break;
        now = { ...now, sold: now.sold + 1 };
        this.#customers.delete(number);
        happy.push(id);
      }
      put(ctx, now);
      for (const id of happy) ctx.send(app, { type: "Sold", id, ok: true });
    }
  }

  onTimer(ctx: OfficeContext, timer: Timer): void {
    if (timer === "Again") {
      if (this.#customers.size > 0) this.#ask(ctx);
      return;
    }
    const id = this.#customers.get(timer.tooLate);
    if (id === undefined) return;
    this.#customers.delete(timer.tooLate);
    ctx.send(app, { type: "Sold", id, ok: false });
  }

  #ask(ctx: OfficeContext): void {
    const { received } = tillOf(ctx);
    for (const to of this.#config.nodes) {
      if (to === ctx.self) continue;
      const wish: Wish = { missing: this.#customers.size, received: countOf(received, to) };
      ctx.send(to, { type: "Want", state: wish as unknown as Json });
    }
    ctx.setTimer("Again", this.#config.retryMs);
  }

  #stock(ctx: OfficeContext, { sold, given, received }: Till): number {
    const sum = (list: Till["given"]) => list.reduce((total, [, count]) => total + count, 0);
    return (this.#config.tickets[ctx.self] ?? 0) + sum(received) - sum(given) - sold;
  }
}

function countOf(list: Till["given"], node: NodeId): number {
  return list.find(([it]) => it === node)?.[1] ?? 0;
}

function withCount(list: Till["given"], node: NodeId, count: number): Till["given"] {
  return [...list.filter(([it]) => it !== node), [node, count]];
}

function tillOf(ctx: OfficeContext): Till {
  return ctx.disk.get<Till>("till") ?? { sold: 0, given: [], received: [] };
}

function put(ctx: OfficeContext, till: Till): void {
  ctx.disk.set("till", till as unknown as Json);
  ctx.disk.sync();
}
