import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type { MemberConfig, MemberMessage, News, Rumors } from "#protocol/17-failures-and-rebalancing";
import { createRumors } from "./rumors.ts";

type Timer =
  | { readonly type: "Tick" }
  | { readonly type: "Look" }
  | { readonly type: "Bury"; readonly node: NodeId };
type Ctx = Context<MemberMessage, Timer>;

/** Has one timer for each suspect, and stops the timer when the suspect contradicts. */
export class Member implements Node<MemberMessage, Timer> {
  readonly #config: MemberConfig;
  #rumors: Rumors | undefined;
  #order: NodeId[] = [];
  #next = 0;
  #question = { seq: 0, node: "", isAnswered: true, wantsHelp: false, isHeard: false };

  constructor(config: MemberConfig) {
    this.#config = config;
  }

  onStart(ctx: Ctx): void {
    if (this.#config.newsLimit > 0) this.#rumors = createRumors(ctx.self, this.#config);
    this.#order = ctx.random.shuffle(this.#config.members.filter((it) => it !== ctx.self));
    // Each life counts from another number, so that it doesn't repeat the numbers of the life before.
    this.#question.seq = ctx.random.int(1e12);
    ctx.setTimer({ type: "Tick" }, ctx.random.between(1, this.#config.periodMs));
  }

  onTimer(ctx: Ctx, timer: Timer): void {
    if (timer.type === "Bury") return this.#bury(ctx, timer.node);
    if (timer.type === "Look") {
      const { isAnswered, wantsHelp } = this.#question;
      if (!isAnswered && !wantsHelp) this.#getHelp(ctx);
      return;
    }
    ctx.setTimer(timer, this.#config.periodMs);
    const { isAnswered, node } = this.#question;
    if (!isAnswered && this.#trustsItself()) {
      ctx.send(app, { type: "Silent", node });
      if (this.#rumors) this.#learn(ctx, { ...this.#rumors.of(node), status: "suspect" });
    }
    this.#ask(ctx);
  }

  onMessage(ctx: Ctx, from: NodeId, message: MemberMessage): void {
    if (message.type !== "Ping" && message.type !== "Ack" && message.type !== "PingReq") return;
    for (const news of message.news) this.#learn(ctx, news);
    const { seq } = message;
    if (message.type === "PingReq") {
      ctx.send(message.target, { type: "Ping", seq, asker: from, news: this.#gossip(message.target) });
    } else if (message.type === "Ping") {
      ctx.send(from, { type: "Ack", seq, asker: message.asker, news: this.#gossip(from) });
    } else if (message.asker !== ctx.self) {
      ctx.send(message.asker, { type: "Ack", seq, asker: message.asker, news: this.#gossip(message.asker) });
    } else if (seq === this.#question.seq) {
      this.#question.isAnswered = true;
    } else if (seq === this.#question.seq + 1) {
      this.#question.isHeard = true;
    }
  }

  #trustsItself(): boolean {
    return !this.#config.checksItself || this.#question.isHeard || this.#order.length === 1;
  }

  #ask(ctx: Ctx): void {
    const node = this.#order[this.#next];
    if (node === undefined) return;
    this.#next += 1;
    if (this.#next === this.#order.length) {
      this.#order = ctx.random.shuffle(this.#order);
      this.#next = 0;
    }
    // The number in between is for tests.
    const seq = this.#question.seq + 2;
    this.#question = { seq, node, isAnswered: false, wantsHelp: false, isHeard: false };
    ctx.setTimer({ type: "Look" }, this.#config.ackMs);
    ctx.send(node, { type: "Ping", seq, asker: ctx.self, news: this.#gossip(node) });
  }

  #getHelp(ctx: Ctx): void {
    this.#question.wantsHelp = true;
    const { seq, node } = this.#question;
    const able = this.#order.filter((it) => it !== node);
    for (let left = this.#config.helperCount; left > 0 && able.length > 0; left -= 1) {
      const [helper] = able.splice(ctx.random.int(able.length), 1);
      ctx.send(helper!, { type: "PingReq", seq, target: node, news: this.#gossip(helper!) });
      // A helper that answers for itself has heard the request, too.
      if (this.#config.checksItself)
        ctx.send(helper!, { type: "Ping", seq: seq + 1, asker: ctx.self, news: this.#gossip(helper!) });
    }
  }

  #gossip(to: NodeId): News[] {
    return this.#rumors ? this.#rumors.tell(to) : [];
  }

  #bury(ctx: Ctx, node: NodeId): void {
    if (this.#rumors) this.#learn(ctx, { ...this.#rumors.of(node), status: "dead" });
  }

  #learn(ctx: Ctx, news: News): void {
    if (!this.#rumors) return;
    const wasDead = this.#rumors.of(news.node).status === "dead";
    const now = this.#rumors.hear(news);
    if (!now || now.node === ctx.self) return;
    const bury = { type: "Bury", node: now.node } as const;
    if (now.status === "suspect") ctx.setTimer(bury, this.#config.suspectMs);
    else ctx.cancelTimer(bury);
    const isDead = now.status === "dead";
    if (isDead && !wasDead) ctx.send(app, { type: "Down", node: now.node });
    if (!isDead && wasDead) ctx.send(app, { type: "Up", node: now.node });
  }
}
