/*
 * A gateway with group commit. It adopts a step and writes it to the disk at
 * once, but acknowledges it only after the batch's sync. Requests don't wait
 * for that sync: a crash can only take the gateway back to the adjacent step,
 * which the operator must still allow for.
 */
import { app, type Node, type NodeId } from "#lib/sim";
import type {
  Backfill,
  Cutover,
  GatewayConfig,
  GatewayMessage,
  Get,
  Phase,
  Put,
  Row,
} from "#protocol/18-from-one-node-to-many";
import { flushTimer, GroupCommit } from "./group-commit.ts";
import { type GatewayContext, RpcClient } from "./rpc.ts";

type Mode = Phase | Cutover["stage"];

/** The latest command. It is one record, so a crash can't split it. */
type Position = { readonly step: number; readonly mode: Mode };

/** The progress of one backfill. */
interface Copy {
  readonly step: number;
  isDone: boolean;
}

const pageSize = 10;

/** A proxy between one application and the two stores. */
export class Gateway implements Node<GatewayMessage, string> {
  readonly #config: GatewayConfig;
  readonly #commit = new GroupCommit();
  readonly #rpc: RpcClient;
  #position: Position = { step: 0, mode: "old" };
  /** Whether the operator is waiting to hear about the current step. */
  #owesAck = false;
  /** The step in which each unfinished request started, by `seq`. */
  readonly #inFlight = new Map<number, number>();
  /** The Puts that arrived during the freeze. */
  #frozen: Put[] = [];
  #copy: Copy | undefined;

  constructor(config: GatewayConfig) {
    this.#config = config;
    this.#rpc = new RpcClient(config.retryMs, this.#commit);
  }

  onStart(ctx: GatewayContext): void {
    this.#position = ctx.disk.get<Position>("position") ?? this.#position;
    this.#rpc.start(ctx);
  }

  onMessage(ctx: GatewayContext, _from: NodeId, message: GatewayMessage): void {
    switch (message.type) {
      case "Get":
        return this.#get(ctx, message);
      case "Put":
        return this.#put(ctx, message);
      case "Reply":
        return this.#rpc.onReply(ctx, message);
      case "SetPhase":
        return this.#command(ctx, { step: message.step, mode: message.phase });
      case "Cutover":
        return this.#command(ctx, { step: message.step, mode: message.stage });
      case "Backfill":
        return this.#backfill(ctx, message);
    }
  }

  onTimer(ctx: GatewayContext, timer: string): void {
    if (timer === flushTimer) this.#commit.flush(ctx);
    else this.#rpc.transmit(ctx, timer);
  }

  #get(ctx: GatewayContext, { seq, key }: Get): void {
    const { step, mode } = this.#position;
    this.#inFlight.set(seq, step);
    const readsOld = mode === "old" || mode === "dualWrite";
    const store = readsOld ? this.#config.old : this.#config.new;
    this.#rpc.call(ctx, store, { type: "Read", key }, (ctx, [row]) => {
      const finish = (ctx: GatewayContext) => this.#finish(ctx, seq, row?.value ?? null);
      // A gateway that is one phase ahead must find this row too.
      if (row && mode === "dualWrite") this.#forward(ctx, row, finish);
      else finish(ctx);
    });
  }

  #put(ctx: GatewayContext, put: Put): void {
    const { step, mode } = this.#position;
    if (mode === "freeze") {
      this.#frozen.push(put);
      return;
    }
    const { seq, key, value } = put;
    this.#inFlight.set(seq, step);
    const store = mode === "newOnly" ? this.#config.new : this.#config.old;
    this.#rpc.call(ctx, store, { type: "Write", key, value }, (ctx, [row]) => {
      const finish = (ctx: GatewayContext) => this.#finish(ctx, seq, null);
      const writesBoth = mode === "dualWrite" || mode === "new";
      if (row && writesBoth) this.#forward(ctx, row, finish);
      else finish(ctx);
    });
  }

  /** Sends a row to the new store, and continues once it is acknowledged. */
  #forward(ctx: GatewayContext, row: Row, then: (ctx: GatewayContext) => void): void {
    this.#rpc.call(ctx, this.#config.new, { type: "PutIfNewer", row }, then);
  }

  /** Completes a request, which may be the last one that a step waits for. */
  #finish(ctx: GatewayContext, seq: number, value: string | null): void {
    this.#inFlight.delete(seq);
    ctx.send(app, { type: "Done", seq, value });
    if (this.#owesAck) this.#acknowledgeWhenDurable(ctx);
  }

  /** Handles a SetPhase or a Cutover. */
  #command(ctx: GatewayContext, position: Position): void {
    if (position.step < this.#position.step) return;
    if (position.step > this.#position.step) this.#adopt(ctx, position);
    // A duplicate waits too, since the first copy may not be synced yet.
    this.#owesAck = true;
    this.#acknowledgeWhenDurable(ctx);
  }

  #adopt(ctx: GatewayContext, position: Position): void {
    this.#position = position;
    this.#commit.write(ctx, "position", position);
    const frozen = this.#frozen;
    this.#frozen = [];
    for (const put of frozen) this.#put(ctx, put);
  }

  #acknowledgeWhenDurable(ctx: GatewayContext): void {
    this.#commit.whenDurable(ctx, "position", (ctx) => this.#acknowledgeIfDrained(ctx));
  }

  #acknowledgeIfDrained(ctx: GatewayContext): void {
    const { step } = this.#position;
    const isDraining = [...this.#inFlight.values()].some((each) => each < step);
    if (!this.#owesAck || isDraining) return;
    this.#owesAck = false;
    ctx.send(this.#config.operator, { type: "SetPhaseOk", step });
  }

  /** Keeps nothing on the disk: after a crash, the copy starts over. */
  #backfill(ctx: GatewayContext, { step }: Backfill): void {
    if (!this.#copy || step > this.#copy.step) {
      this.#copy = { step, isDone: false };
      this.#copyPage(ctx, this.#copy, null);
    } else if (step === this.#copy.step && this.#copy.isDone) {
      this.#finishCopy(ctx, this.#copy);
    }
  }

  /** Copies the page that follows the key `after`, and then the rest. */
  #copyPage(ctx: GatewayContext, copy: Copy, after: string | null): void {
    const scan = { type: "Scan", after } as const;
    this.#rpc.call(ctx, this.#config.old, scan, (ctx, rows) => {
      if (copy !== this.#copy) return;
      const last = rows.at(-1);
      if (!last) return this.#finishCopy(ctx, copy);
      let remaining = rows.length;
      const onCopied = (ctx: GatewayContext) => {
        if (--remaining > 0 || copy !== this.#copy) return;
        if (rows.length < pageSize) this.#finishCopy(ctx, copy);
        else this.#copyPage(ctx, copy, last.key);
      };
      for (const row of rows) this.#forward(ctx, row, onCopied);
    });
  }

  #finishCopy(ctx: GatewayContext, copy: Copy): void {
    copy.isDone = true;
    ctx.send(this.#config.operator, { type: "BackfillDone", step: copy.step });
  }
}
