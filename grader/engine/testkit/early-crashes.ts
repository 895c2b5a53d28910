/* Crashes a node in its first few milliseconds, when one with group commit may not have synced its count of restarts yet. */

import { type Anomaly, canonical, type NodeId } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import { fail } from "./assert.ts";
import { checkDirectedRuns } from "./directed-runs.ts";
import { maxBatchMs } from "./node-model.ts";
import type { RestartableHarness } from "./restartable-harness.ts";

/** A node that makes up IDs, which must never repeat. */
export interface IdIssuer<Message> {
  /** Creates the node and starts it, without letting time pass. */
  start(): RestartableHarness<Message>;
  /** Returns a few requests that each need an ID, with their sender. Those of round 2 must differ from those of round 1. */
  listRequests(round: 1 | 2): readonly (readonly [from: NodeId, request: Message])[];
  /** Returns the ID that a message of the node's carries, if it has one. */
  readId(message: Message): string | number | undefined;
  /** Returns the anomaly of reusing an ID. */
  createAnomaly(id: string | number): Anomaly;
}

/**
 * Sends a node requests in the instant of its start, and crashes it at each millisecond of its first batch. It then checks that
 * new requests don't get an ID that left before the crash.
 *
 * @throws AssertionFailure if two different messages have the same ID, one from each side of the crash.
 */
export function checkIdsAfterEarlyCrash<Message>(issuer: IdIssuer<Message>): void {
  checkDirectedRuns(
    Array.from({ length: maxBatchMs }, (_, delayMs) => (run) => {
      const harness = issuer.start();
      const { node } = harness;
      const runRound = (round: 1 | 2, ms: number) => {
        node.clearSent();
        for (const [from, request] of issuer.listRequests(round)) node.receive(from, request);
        node.advance(ms);
        return node.sent
          .map(({ message }) => message)
          .filter((message) => issuer.readId(message) !== undefined);
      };
      run.step(`${node.self} got requests as soon as it had started, and crashed after ${delayMs} ms`);
      const before = runRound(1, delayMs);
      harness.crashAndRestart();
      for (const later of runRound(2, 2 * maxBatchMs)) {
        const id = issuer.readId(later) as string | number;
        const earlier = before.filter((message) => issuer.readId(message) === id);
        // A node may persist its pending requests, and send them again.
        if (earlier.length === 0 || earlier.some((message) => canonical(message) === canonical(later)))
          continue;
        fail(
          issuer.createAnomaly(id),
          `${node.self} sent ${formatMessage(earlier[0])} before a crash, and ${formatMessage(later)} after it. Expected a new ID`,
        );
      }
    }),
  );
}
