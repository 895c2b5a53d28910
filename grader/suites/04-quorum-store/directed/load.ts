import { type ClientStep, checkUnderLoad } from "#engine/testkit/index.ts";
import type { Exercise, Message } from "#protocol/04-quorum-store";
import { checkQuorumClaims } from "../scenarios/claims.ts";
import { ReplyMonitor } from "../scenarios/reply-monitor.ts";
import { baseConfig, makeRow } from "../scenarios/rows.ts";

/** A backlog must not make every operation retry. */
const config = { ...baseConfig, retryMs: 400, timeoutMs: 2000 };

/** n1 and n2 both coordinate. Every node runs the same code, so only n1 is audited. */
export function checkQuorumLoad({ Replica }: Exercise): void {
  const pickKey = (id: number) => (id % 5 === 0 ? "hot" : `k${id % 307}`);
  const call = (request: Extract<Message, { type: "Put" | "Get" }>): ClientStep<Message>[] => [
    { from: [request.id % 7 < 2 ? "n1" : "n2"], request, reply: { id: request.id }, ok: { outcome: "ok" } },
  ];
  checkUnderLoad<Message>(() => ({
    server: "n1",
    nodes: Object.fromEntries(config.replicas.map((id) => [id, () => new Replica(config)])),
    peers: ["n6"],
    operations: {
      Put: (id) => call({ type: "Put", id, key: pickKey(id), value: `v${id}` }),
      Get: (id) => call({ type: "Get", id, key: pickKey(id - (id % 3)) }),
      // Its counter is far ahead, which uses up any range that a coordinator has reserved.
      "write from n6": (id) => {
        const row = makeRow("hot", 700 * id, "n6", `w${id}`);
        return [
          { from: ["n6"], request: { type: "ReplicaWrite", ...row }, reply: { type: "ReplicaWriteAck" } },
        ];
      },
    },
    invariants: [checkQuorumClaims(config, ["n1"], ["n6"]), new ReplyMonitor(config)],
    timeoutMs: config.timeoutMs + 100,
  }));
}
