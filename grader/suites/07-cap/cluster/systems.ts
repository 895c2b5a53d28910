import type { Context, Node, NodeId } from "#lib/sim";
import type { System } from "#protocol/07-cap";

/** What a client asks, and what machines tell each other. */
export type SystemMessage =
  | { readonly type: "Put"; readonly id: number; readonly key: string; readonly value: string }
  | { readonly type: "Get"; readonly id: number; readonly key: string }
  | { readonly type: "Done"; readonly id: number; readonly value: string | null }
  | { readonly type: "Beat"; readonly epoch: number; readonly log: readonly Entry[] }
  | { readonly type: "BeatReply"; readonly epoch: number; readonly length: number }
  | { readonly type: "Rows"; readonly rows: readonly Row[] };

type Request = Extract<SystemMessage, { type: "Put" | "Get" }>;
type MachineContext = Context<SystemMessage, "Tick">;

interface Entry {
  readonly key: string;
  readonly value: string;
}

interface Row extends Entry {
  readonly writtenMs: number;
}

export const machines: readonly NodeId[] = ["n1", "n2", "n3"];
const tickMs = 100;
/** A leader with a lease stops when it has heard no other machine for so long. A new leader waits longer than that. */
const leaseMs = 1_000;
const failoverMs = 2_000;

/** Writes a line into the story that explains a forecast. */
export type Say = (ctx: MachineContext, text: string) => void;

export function machineOf(system: System, say: Say): Node<SystemMessage, "Tick"> {
  if (system === "cassandra-one") return new Equal(1);
  if (system === "cassandra-quorum") return new Equal(2);
  return new Leading(system, say);
}

/** n1 leads at first. Followers copy its log; when it is silent, n2 takes over, if n3 can hear n2. */
class Leading implements Node<SystemMessage, "Tick"> {
  readonly #system: System;
  readonly #say: Say;
  #leader = "n1";
  #epoch = 1;
  #log: readonly Entry[] = [];
  #heardMs = new Map<NodeId, number>();
  #open: { from: NodeId; id: number; length: number }[] = [];

  constructor(system: System, say: Say) {
    this.#system = system;
    this.#say = say;
  }

  onStart(ctx: MachineContext): void {
    for (const id of machines) this.#heardMs.set(id, ctx.now);
    ctx.setTimer("Tick", tickMs);
  }

  onTimer(ctx: MachineContext): void {
    ctx.setTimer("Tick", tickMs);
    const isCopied = this.#system !== "postgres";
    if (isCopied && ctx.self === "n2" && this.#silentMs(ctx, this.#leader) > failoverMs) {
      this.#leader = ctx.self;
      this.#epoch++;
      this.#say(ctx, "n2 has heard nothing from n1, and becomes the leader");
    }
    for (const to of machines) {
      if (isCopied && to !== ctx.self) ctx.send(to, { type: "Beat", epoch: this.#epoch, log: this.#log });
    }
  }

  onMessage(ctx: MachineContext, from: NodeId, message: SystemMessage): void {
    switch (message.type) {
      case "Put":
      case "Get":
        return this.#serve(ctx, from, message);
      case "Beat":
        return this.#follow(ctx, from, message.epoch, message.log);
      case "BeatReply":
        if (message.epoch === this.#epoch) this.#confirm(ctx, message.length);
    }
  }

  #silentMs(ctx: MachineContext, machine: NodeId): number {
    return machine === ctx.self ? 0 : ctx.now - this.#heardMs.get(machine)!;
  }

  #serve(ctx: MachineContext, from: NodeId, request: Request): void {
    if (this.#leader !== ctx.self) return;
    const isAlone = machines.every((id) => id === ctx.self || this.#silentMs(ctx, id) > leaseMs);
    if (this.#system === "cockroachdb" && isAlone) {
      return this.#say(
        ctx,
        `${ctx.self} has heard no other machine for ${leaseMs} ms, and no longer answers`,
      );
    }
    if (request.type === "Get") {
      const entry = this.#log.findLast(({ key }) => key === request.key);
      return ctx.send(from, { type: "Done", id: request.id, value: entry?.value ?? null });
    }
    if (this.#open.some((it) => it.from === from && it.id === request.id)) return;
    this.#log = [...this.#log, { key: request.key, value: request.value }];
    this.#open.push({ from, id: request.id, length: this.#log.length });
    const waits = this.#system === "postgres-sync" || this.#system === "cockroachdb";
    if (!waits) this.#confirm(ctx, this.#log.length);
  }

  #confirm(ctx: MachineContext, length: number): void {
    for (const { from, id } of this.#open.filter((it) => it.length <= length)) {
      ctx.send(from, { type: "Done", id, value: null });
    }
    this.#open = this.#open.filter((it) => it.length > length);
  }

  #follow(ctx: MachineContext, from: NodeId, epoch: number, log: readonly Entry[]): void {
    this.#heardMs.set(from, ctx.now);
    if (epoch < this.#epoch || from === "n3") return; // n3 only says that it is there: it never leads.
    if (epoch > this.#epoch && this.#leader === ctx.self) {
      const dropped = this.#log.filter(({ key }) => !log.some((entry) => entry.key === key));
      const what = dropped.map(({ key, value }) => `${key} = ${value}`).join(", ");
      this.#say(
        ctx,
        `${ctx.self} follows ${from}${what && `, and drops what only ${ctx.self} has: ${what}`}`,
      );
      this.#open = [];
    }
    if (epoch > this.#epoch) this.#leader = from;
    this.#epoch = epoch;
    if (this.#leader !== from) return;
    this.#log = log;
    ctx.send(from, { type: "BeatReply", epoch, length: log.length });
  }
}

/** Every machine takes reads and writes, and asks the others. Of two values the later one wins. */
class Equal implements Node<SystemMessage, "Tick"> {
  readonly #needed: number;
  #rows: readonly Row[] = [];
  #open: { from: NodeId; request: Request; heard: Set<NodeId> }[] = [];

  constructor(needed: number) {
    this.#needed = needed;
  }

  onStart(ctx: MachineContext): void {
    ctx.setTimer("Tick", tickMs);
  }

  /** Machines tell each other everything, again and again: a request is answered when enough have spoken after it came. */
  onTimer(ctx: MachineContext): void {
    ctx.setTimer("Tick", tickMs);
    for (const to of machines) if (to !== ctx.self) ctx.send(to, { type: "Rows", rows: this.#rows });
  }

  onMessage(ctx: MachineContext, from: NodeId, message: SystemMessage): void {
    if (message.type === "Rows") {
      for (const row of message.rows) this.#keep(row);
      for (const { request, heard } of this.#open) {
        const { key } = request;
        const written = this.#rows.find((row) => row.key === key)?.writtenMs ?? 0;
        const has = message.rows.some((row) => row.key === key && row.writtenMs >= written);
        if (request.type === "Get" || has) heard.add(from);
      }
    }
    if (message.type === "Put" || message.type === "Get") {
      if (this.#open.some((it) => it.from === from && it.request.id === message.id)) return;
      if (message.type === "Put") this.#keep({ key: message.key, value: message.value, writtenMs: ctx.now });
      this.#open.push({ from, request: message, heard: new Set([ctx.self]) });
    }
    this.#answer(ctx);
  }

  #keep(row: Row): void {
    const mine = this.#rows.find(({ key }) => key === row.key);
    if (mine && mine.writtenMs >= row.writtenMs) return;
    this.#rows = [...this.#rows.filter(({ key }) => key !== row.key), row];
  }

  #answer(ctx: MachineContext): void {
    for (const { from, request, heard } of this.#open) {
      if (heard.size < this.#needed) continue;
      const row = request.type === "Get" && this.#rows.find(({ key }) => key === request.key);
      ctx.send(from, { type: "Done", id: request.id, value: row ? row.value : null });
    }
    this.#open = this.#open.filter(({ heard }) => heard.size < this.#needed);
  }
}
