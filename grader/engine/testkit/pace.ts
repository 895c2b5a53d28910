/*
 * A stub's *pace* says how often a node retries, inquires or sends a heartbeat. A node that backs off misses the pace and
 * harms no client, so the pace is a convention. What the node guarantees is only that it acts in the end.
 */
import type { Anomaly, NodeHarness } from "#lib/sim";
import { commonAnomalies } from "../course/rules.ts";
import { fail } from "./assert.ts";

/** Returns how late a node may be with something that is due every `paceMs`, before it counts as having given up. */
export function getGraceMs(paceMs: number): number {
  return Math.max(60_000, 100 * paceMs);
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
type PacedNode = (Timers | { readonly harness: Timers }) & { advance(ms: number): unknown };

/**
 * Fires a node's timers until it has done something that is due within `paceMs`, or until the grace period is over. A model
 * uses `NodeDriver.expectAtPace` instead.
 *
 * @returns Whether `isMet` holds.
 * @example
 * assertThat(awaitPace(node, retryMs, () => countCommits() > 1), anomalies.abandonedCommit, "c never resent its Commit");
 */
export function awaitPace(node: PacedNode, paceMs: number, isMet: () => boolean): boolean {
  const harness = "harness" in node ? node.harness : node;
  const untilMs = harness.nowMs + paceMs + getGraceMs(paceMs);
  while (!isMet() && harness.nowMs < untilMs)
    node.advance(Math.max(0, Math.min(harness.nextTimerMs, untilMs) - harness.nowMs));
  return isMet();
}
