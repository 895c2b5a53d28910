import type { NodeHarness } from "#lib/sim";
import { maxBatchMs } from "./node-model.ts";

/** How long a test waits before it checks that a node still remembers what it must remember forever. It is a week. */
export const longWaitMs = 7 * 86_400_000;

/** The number of times that a node wakes up during a long wait before it is paused for the rest. */
const maxWakeUps = 200;

/** What {@link waitLong} needs in order to run a node. A `NodeDriver` has all of it. */
interface WaitingNode {
  readonly harness: Pick<NodeHarness<unknown, unknown>, "nowMs" | "nextTimerMs">;
  advance(ms: number): unknown;
  /** Without this, a pause just moves the harness's time. */
  pause?(ms: number): void;
}

/**
 * Lets {@link longWaitMs} pass, so that whatever the node would forget after a while is gone. A node with a periodic timer
 * would take too long to simulate, so it is paused for most of that time. Its timers then fire late.
 */
export function waitLong(node: WaitingNode): void {
  const { harness } = node;
  const untilMs = harness.nowMs + longWaitMs;
  for (let count = 0; count < maxWakeUps && harness.nowMs < untilMs; count++)
    node.advance(Math.max(0, Math.min(harness.nextTimerMs, untilMs) - harness.nowMs));
  if (harness.nowMs < untilMs) node.pause?.(untilMs - harness.nowMs);
  harness.nowMs = Math.max(harness.nowMs, untilMs);
  node.advance(maxBatchMs);
}
