/* The one way for a script to wait until a node has done something. It works out how long that may take. */
import type { NodeHarness } from "#lib/sim";
import { getGraceMs } from "./deadlines.ts";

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
