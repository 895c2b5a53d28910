import {
  app,
  type DiskImage,
  type Effect,
  type NodeId,
  type ObservedHarness,
  type RowDetail,
} from "#lib/sim";
import type { Trace } from "#lib/trace";

/** Writes the events of a single node to a trace, in the same form as a simulation does. */
export class NodeRecorder {
  readonly #trace: Trace;
  readonly #self: NodeId;
  readonly #getNowMs: () => number;
  /** The row of the event whose handler is running. */
  #eventRow = -1;

  constructor(trace: Trace, self: NodeId, getNowMs: () => number) {
    this.#trace = trace;
    this.#self = self;
    this.#getNowMs = getNowMs;
  }

  /** Records an event that involves no other node. */
  addEvent(kind: "start" | "restart" | "timer" | "crash", payload?: unknown, note?: string): void {
    this.#eventRow = this.#trace.add(kind, this.#getNowMs(), this.#self, -1, undefined, payload, note);
  }

  /** Records a fault that affects the node. */
  addFault(note: string, detail?: RowDetail): void {
    this.#eventRow = this.#trace.add(
      "fault",
      this.#getNowMs(),
      this.#self,
      -1,
      undefined,
      undefined,
      note,
      detail,
    );
  }

  /** Records something that happened out of the node's sight. */
  addNote(actor: NodeId, text: string): void {
    this.#trace.add("log", this.#getNowMs(), actor, -1, undefined, undefined, text);
  }

  /** Records a delivery, and returns the row of its send. Pass that as `sendRow` to mark a later one as a duplicate. */
  addDelivery(from: NodeId, message: unknown, sendRow?: number): number {
    const [ms, sender] = [this.#getNowMs(), this.#formatName(from)];
    const cause = sendRow ?? this.#trace.add("send", ms, sender, -1, this.#self, message);
    this.#eventRow = this.#trace.add("message", ms, this.#self, cause, sender, message);
    return cause;
  }

  /** Announces the effects of the current handler, before `addEffect` records those that were applied. */
  beginEffects({ effects, skippedEffects }: ObservedHarness): void {
    this.#trace.effects(this.#eventRow, [...effects, ...skippedEffects], effects.length);
  }

  /** Records an effect of the current handler. The contract is about what a node sends, so a message appears at once. */
  addEffect(effect: Effect, isOutage: boolean): void {
    const [trace, ms, self, cause] = [this.#trace, this.#getNowMs(), this.#self, this.#eventRow];
    if (effect.effect === "setTimer")
      trace.annotate({
        kind: "setTimer",
        ms,
        actor: self,
        cause,
        effect,
        dueMs: ms + Math.ceil(effect.delayMs),
      });
    if (effect.effect === "cancelTimer")
      trace.annotate({ kind: "cancelTimer", ms, actor: self, cause, effect });
    if (effect.effect === "write") trace.add("write", ms, self, cause, undefined, effect.change);
    if (effect.effect === "sync") trace.add("sync", ms, self, cause);
    if (effect.effect === "log") trace.add("log", ms, self, cause, undefined, undefined, effect.text);
    if (effect.effect !== "send") return;
    const to = this.#formatName(effect.to);
    const sendRow = trace.add("send", ms, self, cause, to, effect.message);
    if (isOutage && effect.to !== app)
      trace.add("lost", ms, to, sendRow, self, effect.message, "lost", { reason: "outage" });
    else trace.add("message", ms, to, sendRow, self, effect.message);
  }

  /** Records the node's fields and durable disk after the current event. `node` is undefined after a crash. */
  addState(node: object | undefined, disk: DiskImage): void {
    this.#trace.state(this.#eventRow, this.#self, node, disk);
  }

  #formatName(id: NodeId): string {
    return id === app ? `${this.#self}'s app` : id;
  }
}
