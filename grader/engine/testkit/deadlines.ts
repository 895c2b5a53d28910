/*
 * A deadline is either a guarantee or a *pace*, which says how often a node retries, inquires or sends a heartbeat. A node
 * that backs off misses its pace and harms no client, so the pace is a convention. It guarantees only to act in the end.
 */
import type { Anomaly, MessageCitation } from "#lib/sim";
import { commonAnomalies } from "../course/rules.ts";
import { fail } from "./assert.ts";

/** Something that a node must do by a certain time. */
export interface Deadline {
  atMs: number;
  /** How much later the node may be, at the cost of a convention. It is 0 for a guarantee. */
  graceMs: number;
  /** Whether the grace period has begun. */
  isLate?: boolean;
  isMet(): boolean;
  /** A function is called when the deadline is missed, and can then name whatever is still outstanding. */
  readonly anomaly: Anomaly | (() => Anomaly);
  /** The event that started the wait. */
  readonly citations: readonly MessageCitation[];
  /** Says what happened, if the deadline is missed. */
  describe: () => string;
}

/** The deadlines that a node hasn't met yet. */
export class Deadlines {
  /** The number of times that a pace has been missed. */
  lateCount = 0;
  #pending: Deadline[] = [];

  add(deadline: Deadline): void {
    this.#pending.push(deadline);
  }

  clear(): void {
    this.#pending = [];
  }

  /** Turns a missed pace into a deadline at the end of its grace period. */
  extend(deadline: Deadline): void {
    const { atMs, graceMs } = deadline;
    const text = `${deadline.describe()}. Waiting another ${Math.round(graceMs / 1000)} seconds didn't help`;
    Object.assign(deadline, { atMs: atMs + graceMs, graceMs: 0, isLate: true, describe: () => text });
    this.lateCount++;
  }

  /** Lists the deadlines that are in their grace period. */
  listLate(): Deadline[] {
    return this.#pending.filter(({ isLate }) => isLate);
  }

  /** Returns whether a deadline that was late has been met, or canceled by a crash. */
  isOver(deadline: Deadline): boolean {
    return deadline.isMet() || !this.#pending.includes(deadline);
  }

  postpone(ms: number): void {
    for (const deadline of this.#pending) deadline.atMs += ms;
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

/**
 * Returns how late a node may be with something that is due every `paceMs`, before it counts as having given up.
 *
 * @param elapsedMs The age of an operation whose timeout is the only limit on a delay that keeps doubling.
 */
export function getGraceMs(paceMs: number, elapsedMs = 0): number {
  return Math.max(60_000, 100 * paceMs, 2 * elapsedMs);
}

/**
 * Fails a test of conventions for a missed pace.
 *
 * @param anomaly What never acting would be. The failure keeps its subjects and citations.
 */
export function failPace({ subjects, citations = [] }: Anomaly, text: string): never {
  fail(commonAnomalies.slowPace.citing(...citations).of(...subjects), text);
}
