/*
 * A deadline is either a guarantee or a *pace*, which says how often a node retries, inquires or sends a heartbeat. A node
 * that backs off misses its pace and harms no client, so the pace is a convention. It guarantees only to act in the end.
 */
import type { Anomaly, MessageCitation, NodeHarness } from "#lib/sim";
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

type Timers = Pick<NodeHarness<unknown, unknown>, "nowMs" | "nextTimerMs">;

/** A `NodeHarness`, or something that runs one, as a `NodeDriver` does. */
type WaitingNode = (Timers | { readonly harness: Timers }) & { advance(ms: number): unknown };

/** A node whose test can deliver its messages. */
type ConnectedNode = WaitingNode & { runHealthy(ms: number, isDone: () => boolean): boolean };

/** What {@link waitFor} waits for, and what the contract says about its time. */
export interface NodeWait {
  until(): boolean;
  /** The time that is guaranteed to be enough, in ms, apart from any pace. @default 0 */
  readonly withinMs?: number;
  /** The pace of a retry that it needs, in ms. The node then also gets a grace period. */
  readonly paceMs?: number | undefined;
  /** The number of such retries, one after another. @default 1 */
  readonly retryCount?: number;
  /** Marks an operation that began with the run and has {@link patientTimeoutMs}. Its delay may keep doubling until then. */
  readonly isPatient?: boolean;
  /** Runs twice per `paceMs`, or less often as a patient operation ages, and sends traffic that must not postpone the retry. */
  readonly disturb?: (() => void) | undefined;
}

/** An operation's timeout that leaves time for many retries, however far the node backs off. It is 20 minutes. */
export const patientTimeoutMs = 1_200_000;

/**
 * Lets time pass until a condition holds, or until the node has had all the time that the contract gives it. No message
 * arrives, unless the network `isHealthy`.
 *
 * @returns Whether the condition holds.
 * @example
 * const isResent = waitFor(node, { until: () => countCommits() > 1, paceMs: retryMs });
 * assertThat(isResent, anomalies.abandonedCommit, "c never resent its Commit");
 */
export function waitFor(node: WaitingNode, wait: NodeWait): boolean;
export function waitFor(node: ConnectedNode, wait: NodeWait & { readonly isHealthy: boolean }): boolean;
export function waitFor(node: WaitingNode, wait: NodeWait & { readonly isHealthy?: boolean }): boolean {
  const { until, withinMs = 0, paceMs, retryCount = 1, isPatient, isHealthy, disturb } = wait;
  const timers = getTimers(node);
  const ageMs = isPatient ? timers.nowMs : 0;
  const waitMs = withinMs + (paceMs === undefined ? 0 : retryCount * (paceMs + getGraceMs(paceMs, ageMs)));
  if (isHealthy) return (node as ConnectedNode).runHealthy(waitMs, until);
  const untilMs = timers.nowMs + waitMs;
  const disturbMs = Math.ceil(Math.max((paceMs ?? withinMs) / 2, ageMs / 100));
  while (!until() && timers.nowMs < untilMs) {
    const nextMs = disturb ? timers.nowMs + disturbMs : timers.nextTimerMs;
    disturb?.();
    node.advance(Math.max(0, Math.min(nextMs, untilMs) - timers.nowMs));
  }
  return until();
}

/** Returns whether a patient operation's next retry is sure to come before its timeout. If not, don't wait for it. */
export function hasTimeToRetry(node: WaitingNode, paceMs: number): boolean {
  const { nowMs } = getTimers(node);
  return nowMs + paceMs + getGraceMs(paceMs, nowMs) < patientTimeoutMs;
}

function getTimers(node: WaitingNode): Timers {
  return "harness" in node ? node.harness : node;
}
