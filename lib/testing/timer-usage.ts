import { type SimEvent, timerKey } from "#lib/sim";

/** What became of the timers of one name. */
export interface TimerRecord {
  /** A noun phrase, such as `The timer "election"`. */
  readonly label: string;
  /** The longest delay with which one was set, in ms. */
  maxSetMs: number;
  /** The longest delay of one that fired, in ms, or -1 if none did. */
  maxFiredMs: number;
  /** The longest delay of one that was canceled or set again, in ms. Such a timer is a timeout, as opposed to a chore. */
  maxPostponedMs: number;
}

type PendingTimers = Map<string, { readonly record: TimerRecord; readonly delayMs: number }>;

/** Tracks how the nodes use time, over all the runs of a search. */
export class TimerUsage {
  /** Whether a node has read a clock. */
  hasReadClock = false;
  readonly #records = new Map<string, TimerRecord>();
  /** The pending timers of the current run, by node and key. */
  readonly #pending = new Map<string, PendingTimers>();

  get records(): TimerRecord[] {
    return [...this.#records.values()];
  }

  /** Whether the passing of time can make any difference to the nodes. */
  get isTimeUsed(): boolean {
    return this.hasReadClock || this.#records.size > 0;
  }

  /** The longest delay of any timer, in ms. */
  get maxDelayMs(): number {
    return Math.max(0, ...this.records.map(({ maxSetMs }) => maxSetMs));
  }

  /** Lists the timers that never fired. Random delays vary, so a timer counts as fired if one half as long did. */
  listUnfired(): TimerRecord[] {
    return this.records.filter(({ maxSetMs, maxFiredMs }) => maxSetMs > 2 * maxFiredMs);
  }

  /** Must be called for every event of every run. */
  observe({ kind, node, inApp, timer, effects }: SimEvent): void {
    if (inApp) return;
    if (kind === "start" || kind === "restart") this.#pending.set(node, new Map());
    const pending = this.#pending.get(node);
    if (!pending) return;
    if (kind === "timer") endTimer(pending, timerKey(timer), "maxFiredMs");
    for (const effect of effects) {
      if (effect.effect !== "setTimer" && effect.effect !== "cancelTimer") continue;
      endTimer(pending, effect.key, "maxPostponedMs");
      if (effect.effect === "cancelTimer") continue;
      const record = this.#getRecord(effect.timer);
      record.maxSetMs = Math.max(record.maxSetMs, effect.delayMs);
      pending.set(effect.key, { record, delayMs: effect.delayMs });
    }
  }

  #getRecord(timer: unknown): TimerRecord {
    const type = typeof timer === "string" ? timer : Object(timer).type;
    // A name such as "retry-17" stands for a whole family.
    const name = typeof type === "string" ? type.replace(/\d+/g, "#") : "";
    let record = this.#records.get(name);
    if (!record) {
      const label = name === "" ? "A timer" : `The timer "${type}"`;
      record = { label, maxSetMs: 0, maxFiredMs: -1, maxPostponedMs: 0 };
      this.#records.set(name, record);
    }
    return record;
  }
}

function endTimer(pending: PendingTimers, key: string, field: "maxFiredMs" | "maxPostponedMs"): void {
  const entry = pending.get(key);
  if (entry) entry.record[field] = Math.max(entry.record[field], entry.delayMs);
  pending.delete(key);
}
