import type { Failure, Invariant, SimEvent } from "#lib/sim";
import type { Cluster } from "./scenario.ts";

/** The smallest pile of undelivered messages that explains a flood, and the shortest time over which it must have built up. */
const minBacklog = { messages: 1_000, ms: 1_000 };

/** The run that a referee watches, at the moment of its takeover. */
interface RefereedRun {
  readonly cluster: Pick<Cluster<unknown>, "expectations" | "timingAssumption">;
  /** The events so far. The run keeps appending to this array. */
  readonly events: readonly SimEvent[];
  readonly isScripted: boolean;
  readonly faultsMs: number;
  readonly takeoverMs: number;
}

/** Decides which failures of a run that was taken over are the fault of the code, and which are the player's doing. */
export class TakeoverReferee {
  readonly #run: RefereedRun;
  readonly #firstEvent: number;
  #handedBack: { readonly ms: number; readonly eventCount: number } | undefined;

  constructor(run: RefereedRun) {
    this.#run = run;
    this.#firstEvent = run.events.length;
  }

  /** Records that the player has made their last move. */
  handBack(ms: number): void {
    this.#handedBack = { ms, eventCount: this.#run.events.length };
  }

  /** Returns whether liveness and progress are checked, which count on there being no faults after the fault phase. */
  checksProgress(nowMs: number): boolean {
    return !this.#run.isScripted && (this.#handedBack?.ms ?? nowMs) < this.#run.faultsMs;
  }

  /** Returns the failure itself, the broken assumption that explains it, or undefined if its check doesn't apply. */
  review(failure: Failure, source: Invariant | undefined): Failure | undefined {
    if (!this.#isChecked(failure, source)) return undefined;
    const { cluster, events } = this.#run;
    const message =
      failure.kind === "flood" ? this.#explainFlood(failure) : cluster.timingAssumption?.(failure, events);
    return message === undefined
      ? failure
      : { ...failure, kind: "assumption", message, description: message };
  }

  #isChecked({ kind, anomaly: { rule }, ms }: Failure, source: Invariant | undefined): boolean {
    if (kind !== "invariant" && kind !== "eventually") return kind !== "undecided";
    if (kind === "eventually" || rule.class === "progress") return this.checksProgress(ms);
    if (rule.class !== "safety") return false;
    const { cluster, events, isScripted } = this.#run;
    // A script that reports a failure itself has only been tried on other schedules if its scenario has random faults.
    if (!source) return !isScripted;
    return cluster.expectations?.find((each) => each === source)?.applies(events) ?? true;
  }

  /** Blames a flood on the messages that piled up while the player had the controls, if there were enough of them. */
  #explainFlood(failure: Failure): string | undefined {
    const heldMs = (this.#handedBack?.ms ?? failure.ms) - this.#run.takeoverMs;
    let backlog = 0;
    for (const { kind, ms, effects } of this.#run.events.slice(
      this.#firstEvent,
      this.#handedBack?.eventCount,
    )) {
      // A loop that floods within one instant must not be its own excuse.
      if (ms === failure.ms) break;
      backlog += effects.filter(({ effect }) => effect === "send").length;
      if (kind === "message") backlog--;
    }
    if (heldMs < minBacklog.ms || backlog < minBacklog.messages) return undefined;
    return (
      `During your ${heldMs} ms at the controls, ${backlog} messages went undelivered, and the traffic that followed ` +
      "exceeded the simulator's limit. That limit assumes that outages are short, because retries pile up during a long one. " +
      "Real systems contain such a retry storm with backoff and bounded queues."
    );
  }
}
