import type { Anomaly, MessageCitation } from "#lib/sim";

/** Something that a node must do by a certain time. */
export interface Deadline {
  readonly atMs: number;
  isMet(): boolean;
  /** A function is called when the deadline is missed, and can then name whatever is still outstanding. */
  readonly anomaly: Anomaly | (() => Anomaly);
  /** The event that started the wait. */
  readonly citations: readonly MessageCitation[];
  /** Says what happened, if the deadline is missed. */
  describe(): string;
}

/** The deadlines that a node hasn't met yet. */
export class Deadlines {
  #pending: Deadline[] = [];

  add(deadline: Deadline): void {
    this.#pending.push(deadline);
  }

  clear(): void {
    this.#pending = [];
  }

  postpone(ms: number): void {
    this.#pending = this.#pending.map((deadline) => ({ ...deadline, atMs: deadline.atMs + ms }));
  }

  removeMet(): void {
    if (this.#pending.length > 0) this.#pending = this.#pending.filter((deadline) => !deadline.isMet());
  }

  /**
   * Returns the earliest deadline that is missed if nothing happens before `ms`.
   *
   * @param isIdleAtMs Whether nothing happens at `ms` either, so that a deadline at exactly that time is missed too.
   */
  findMissed(ms: number, isIdleAtMs: boolean): Deadline | undefined {
    let earliest: Deadline | undefined;
    for (const deadline of this.#pending) {
      const isDue = deadline.atMs < ms || (isIdleAtMs && deadline.atMs === ms);
      if (isDue && !deadline.isMet() && !(earliest && earliest.atMs <= deadline.atMs)) earliest = deadline;
    }
    return earliest;
  }
}
