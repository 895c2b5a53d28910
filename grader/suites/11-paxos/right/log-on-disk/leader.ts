import { app, type Context, type Json, type Node, type NodeId } from "#lib/sim";
import {
  type Ballot,
  type LeaderConfig,
  type LeaderMessage,
  nothing,
  type Promised,
} from "#protocol/11-paxos";
import { isSame, valueFor } from "./ballots.ts";

type Timer = "Prepare" | "Ask" | { readonly slot: number };
type LeaderContext = Context<LeaderMessage, Timer>;

/** What is proposed for a slot, and the acceptors that haven't accepted it yet. */
interface Open {
  readonly value: Json;
  readonly missing: Set<NodeId>;
}

/**
 * Keeps what is chosen in its disk's log, entry n for slot n + 1, and applies it from there after a crash. Each
 * slot has its own timer.
 */
export class Leader implements Node<LeaderMessage, Timer> {
  readonly #config: LeaderConfig;
  #ballot: Ballot | undefined;
  #promises: Map<NodeId, Promised> | undefined;
  readonly #open = new Map<number, Open>();
  /** Chosen, but not yet in the log, because an earlier slot is missing. */
  readonly #early = new Map<number, Json>();
  #nextSlot = 1;

  constructor(config: LeaderConfig) {
    this.#config = config;
  }

  onStart(ctx: LeaderContext): void {
    for (let index = 0; index < ctx.disk.log.end; index++) this.#apply(ctx, index + 1);
    ctx.setTimer("Ask", this.#config.retryMs);
  }

  onMessage(ctx: LeaderContext, from: NodeId, message: LeaderMessage): void {
    switch (message.type) {
      case "Lead":
        if (!this.#ballot || this.#promises) this.#begin(ctx);
        return;
      case "Propose":
        if (this.#ballot && !this.#promises) return this.#propose(ctx, this.#nextSlot++, message.value);
        return ctx.send(app, { type: "NotLeading", value: message.value });
      case "Promised":
        if (!isSame(message.ballot, this.#ballot) || !this.#promises) return;
        this.#promises.set(from, message);
        if (this.#promises.size >= this.#config.phase1Count)
          this.#takeOver(ctx, [...this.#promises.values()]);
        return;
      case "Refused":
        if (!isSame(message.ballot, this.#ballot)) return;
        ctx.disk.set("round", Math.max(ctx.disk.get<number>("round")!, message.promised.round));
        this.#ballot = undefined;
        this.#promises = undefined;
        return this.#open.clear();
      case "Accepted": {
        const open = this.#open.get(message.slot);
        if (!open || !isSame(message.ballot, this.#ballot)) return;
        open.missing.delete(from);
        if (this.#config.acceptors.length - open.missing.size < this.#config.phase2Count) return;
        for (const to of this.#config.leaders) {
          if (to !== ctx.self) ctx.send(to, { type: "Chosen", slot: message.slot, value: open.value });
        }
        return this.#learn(ctx, message.slot, open.value);
      }
      case "Chosen":
        return this.#learn(ctx, message.slot, message.value);
      case "Ask":
        for (let slot = message.from; slot <= ctx.disk.log.end; slot++) {
          ctx.send(from, { type: "Chosen", slot, value: ctx.disk.log.get(slot - 1)! });
        }
        for (const [slot, value] of this.#early) {
          if (slot >= message.from) ctx.send(from, { type: "Chosen", slot, value });
        }
    }
  }

  onTimer(ctx: LeaderContext, timer: Timer): void {
    if (timer === "Prepare") return this.#prepare(ctx);
    if (timer !== "Ask") return this.#ask(ctx, timer.slot);
    for (const to of this.#config.leaders) {
      if (to !== ctx.self) ctx.send(to, { type: "Ask", from: ctx.disk.log.end + 1 });
    }
    ctx.setTimer("Ask", this.#config.retryMs);
  }

  #begin(ctx: LeaderContext): void {
    const round = (ctx.disk.get<number>("round") ?? 0) + 1;
    ctx.disk.set("round", round);
    ctx.disk.sync();
    this.#ballot = { round, proposer: ctx.self };
    this.#promises = new Map();
    this.#prepare(ctx);
  }

  #prepare(ctx: LeaderContext): void {
    if (!this.#ballot || !this.#promises) return;
    for (const to of this.#config.acceptors) {
      if (this.#promises.has(to)) continue;
      ctx.send(to, { type: "Prepare", ballot: this.#ballot, from: ctx.disk.log.end + 1 });
    }
    ctx.setTimer("Prepare", this.#config.retryMs);
  }

  #takeOver(ctx: LeaderContext, promises: readonly Promised[]): void {
    this.#promises = undefined;
    const named = promises.flatMap(({ accepted }) => accepted.map(({ slot }) => slot));
    this.#nextSlot = Math.max(ctx.disk.log.end, ...this.#early.keys(), ...named) + 1;
    for (let slot = this.#nextSlot - 1; slot > ctx.disk.log.end; slot--) {
      if (!this.#early.has(slot)) this.#propose(ctx, slot, valueFor(slot, promises, nothing));
    }
  }

  #propose(ctx: LeaderContext, slot: number, value: Json): void {
    this.#open.set(slot, { value, missing: new Set(this.#config.acceptors) });
    this.#ask(ctx, slot);
  }

  #ask(ctx: LeaderContext, slot: number): void {
    const open = this.#open.get(slot);
    if (!open || !this.#ballot) return;
    for (const to of open.missing) {
      ctx.send(to, { type: "Accept", slot, ballot: this.#ballot, value: open.value });
    }
    ctx.setTimer({ slot }, this.#config.retryMs);
  }

  #learn(ctx: LeaderContext, slot: number, value: Json): void {
    this.#open.delete(slot);
    if (slot <= ctx.disk.log.end) return;
    this.#early.set(slot, value);
    for (let next = ctx.disk.log.end + 1; this.#early.has(next); next++) {
      ctx.disk.log.append(this.#early.get(next)!);
      this.#early.delete(next);
      this.#apply(ctx, next);
    }
  }

  #apply(ctx: LeaderContext, slot: number): void {
    const value = ctx.disk.log.get(slot - 1)!;
    if (value !== nothing) ctx.send(app, { type: "Apply", slot, value });
  }
}
