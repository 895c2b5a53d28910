import { assertEqual, assertThat, checkProperty, LargeRun, vary } from "#engine/testkit/index.ts";
import { app } from "#lib/sim";
import type { Command, Exercise, GatewayMessage, Timestamp } from "#protocol/14-distributed-sql";
import { checkGateway } from "../model/gateway.ts";
import { drawLayout, GatewayPeers } from "../model/gateway-peers.ts";
import { anomalies } from "../rules.ts";
import { checkGatewayRuns, wholeRequest } from "./directed-gateway.ts";
import { listReadRestartRuns } from "./gateway.ts";
import { inTwoSteps } from "./step.ts";

/** Checks a gateway against shards that may answer a Get with WriteConflict, as only those with read restarts (14.8) do. */
export function checkReadRestarts(exercise: Exercise): void {
  checkLateConflict(exercise, false);
  checkLateConflict(exercise, true);
  checkGatewayRuns(exercise, [wholeRequest, inTwoSteps("serializable")].flatMap(listReadRestartRuns));
  checkGateway(exercise, { conflicts: true, faults: true, readRestarts: true }, 30, 80);
}

/** Checks that a WriteConflict which overtakes Committed is ignored, in a whole transaction or in the last step of an interactive one. */
function checkLateConflict(exercise: Exercise, isStep: boolean): void {
  checkProperty(
    (random) => {
      const world = new GatewayPeers(random, drawLayout(random, 2));
      const { config, sql } = world;
      const commits = new Set<Timestamp>();
      const g1: LargeRun<GatewayMessage> = new LargeRun<GatewayMessage>({
        self: "g1",
        peers: [config.oracle, ...config.shards.map(([, shard]) => shard)],
        createNode: () => new exercise.Gateway(config),
        respond(peer, message) {
          if (message.type === "GetTimestamp")
            return { ...message, type: "TimestampReply", ts: world.issueTimestamp() };
          const command = message as Command;
          const { startTs, key } = command;
          const reply = world.store.apply(command);
          if (reply.type === "Committed") commits.add(startTs);
          if (reply.type === "Committed" && commits.size === 1)
            g1.enqueue(peer, { type: "WriteConflict", conflictTs: reply.commitTs, startTs, key });
          return { ...reply, startTs, key };
        },
      });
      const snapshotTs = isStep ? world.issueTimestamp() : undefined;
      g1.deliver(app, {
        type: "Execute",
        requestId: vary("t1"),
        sql: sql.ids.map((id) => sql.drawUpdate(id)).join("; "),
        ...(snapshotTs !== undefined && {
          interactive: { isolation: "serializable", startTs: snapshotTs, priorityTs: snapshotTs },
        }),
      });
      g1.runHealthy(3 * config.lockTtlMs);
      const situation =
        "a duplicate Get reached each shard just after the Commit, and its WriteConflict overtook Committed";
      const proof = [
        { type: "Commit" },
        { type: "Get", isLast: true },
        { type: "WriteConflict" },
        { type: "Committed" },
      ] as const;
      assertThat(
        commits.size <= 1,
        anomalies.duplicateExecution.citing(...proof).of(...commits),
        `${situation}. Expected the transaction to commit once, but it committed with the start timestamps ${[...commits].join(" and ")}`,
      );
      assertThat(
        commits.size === 0 || g1.results.every(({ type }) => type === "Executed"),
        anomalies.falseFailure.citing(...proof).of(...commits),
        `${situation}. The transaction has committed. Expected Executed, got SerializationFailure`,
      );
      assertEqual(
        g1.results.length,
        1,
        anomalies.unfinishedTransaction.citing(...proof),
        `${situation}. The number of Executed messages`,
      );
    },
    { runs: 2 },
  );
}
