import { type ClientStep, checkLongLife, checkUnderLoad, largeCount } from "#engine/testkit/index.ts";
import type { Exercise, Message, Row } from "#protocol/04-quorum-store";
import { checkQuorumClaims } from "../scenarios/claims.ts";
import { ReplyMonitor } from "../scenarios/reply-monitor.ts";
import { baseConfig, isOlder, makeRow, toRow } from "../scenarios/rows.ts";

/** A backlog must not make every operation retry. */
const config = { ...baseConfig, retryMs: 400, timeoutMs: 2000 };

/**
 * The replica n1 and the outsider n6 both coordinate, and are both audited. The test plays a third coordinator, n7, whose
 * writes reach n1 out of order.
 */
export function checkQuorumLoad({ Replica }: Exercise): void {
  const pickKey = (id: number) => (id % 3 === 0 ? "hot" : `k${id % 307}`);
  const call = (request: Extract<Message, { type: "Put" | "Get" }>): ClientStep<Message>[] => [
    { from: [request.id % 7 < 3 ? "n1" : "n6"], request, reply: { id: request.id }, ok: { outcome: "ok" } },
  ];
  checkUnderLoad<Message>((send) => {
    let jumpCount = 0;
    const write = (row: Row) => send("n7", { type: "ReplicaWrite", ...row });
    return {
      server: "n1",
      nodes: Object.fromEntries([...config.replicas, "n6"].map((id) => [id, () => new Replica(config)])),
      peers: ["n7"],
      operations: {
        Put: (id) => call({ type: "Put", id, key: pickKey(id), value: `v${id}` }),
        Get: (id) => call({ type: "Get", id, key: pickKey(id - (id % 4)) }),
        "series of writes from n7"(id) {
          // Counters that jump further and further use up any range that a coordinator has reserved.
          jumpCount++;
          write(makeRow("hot", 2 * jumpCount * jumpCount, "n7", `w${id}`));
          for (const key of [`a${id}`, `b${id}`, `c${id}`])
            for (const counter of [2, 1]) write(makeRow(key, counter, "n7", `${key}.${counter}`));
          return [{ reply: { type: "ReplicaWriteAck", key: `c${id}` } }];
        },
      },
      invariants: [checkQuorumClaims(config, ["n1", "n6"], ["n6", "n7"]), new ReplyMonitor(config)],
      timeoutMs: config.timeoutMs + 100,
    };
  });
}

/** Has n6 use its counters one by one, beyond the end of any range that it is likely to reserve. It has no rows to sync. */
export function checkManyCounters({ Replica }: Exercise): void {
  const lone = { ...config, replicas: ["n1"], w: 1, r: 1 };
  checkLongLife<Message>(() => {
    let stored: Row | null = null;
    return {
      server: "n6",
      nodes: { n6: () => new Replica(lone) },
      peers: ["n1"],
      respond(message) {
        if (message.type === "ReplicaRead")
          return { type: "ReplicaReadReply", opId: message.opId, key: message.key, row: stored };
        if (message.type !== "ReplicaWrite") return undefined;
        if (isOlder(stored?.version, message.version)) stored = toRow(message);
        return { type: "ReplicaWriteAck", key: message.key, version: message.version };
      },
      operations: {
        Put: (id) => [
          { request: { type: "Put", id, key: "x", value: `v${id}` }, reply: { id }, ok: { outcome: "ok" } },
        ],
      },
      invariants: [checkQuorumClaims(lone, ["n6"], ["n6"])],
      outages: [],
      outageSize: largeCount / 2,
      timeoutMs: config.timeoutMs + 100,
    };
  });
}
