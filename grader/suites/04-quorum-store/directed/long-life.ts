import { checkLongLife, type LongOutage } from "#engine/testkit/index.ts";
import type { Exercise, Message } from "#protocol/04-quorum-store";
import { baseConfig, makeRow } from "../scenarios/rows.ts";

const config = { ...baseConfig, retryMs: 100, timeoutMs: 250 };

export function checkQuorumLife({ Replica }: Exercise): void {
  const ok = { outcome: "ok" } as const;
  // A delay that has drifted must be ten times too long before it does any harm here.
  const patient = { ...config, timeoutMs: 10 * config.retryMs };
  const withoutReplica = (id: string): LongOutage<Message> => ({
    description: `${id} was down`,
    crashed: [id],
    isSurvivable: true,
  });
  checkLongLife<Message>(() => ({
    server: "n1",
    nodes: Object.fromEntries(config.replicas.map((id) => [id, () => new Replica(patient)])),
    operations: {
      Put: (id) => [
        {
          request: { type: "Put", id, key: `k${id % 25}`, value: `v${id}` },
          reply: { type: "WriteReply", id },
          ok,
        },
      ],
      Get: (id) => [
        { request: { type: "Get", id, key: `k${id % 25}` }, reply: { type: "ReadReply", id }, ok },
      ],
    },
    outages: [
      { description: "n1 couldn't reach n2 or n3", drops: () => true },
      { description: "every ReplicaWriteAck was lost", drops: ({ type }) => type === "ReplicaWriteAck" },
      withoutReplica("n2"),
      withoutReplica("n3"),
    ],
    losses: [
      { operation: "Get", message: { type: "ReplicaRead" } },
      { operation: "Put", message: { type: "ReplicaWrite" } },
    ],
    timeoutMs: patient.timeoutMs + 50,
  }));
}

/** In each operation, the coordinator n3 writes a row to n1 alone. A read at n1 must then pass it on to n2. */
export function checkRepairLife({ Replica }: Exercise): void {
  checkLongLife<Message>(() => ({
    server: "n1",
    nodes: { n1: () => new Replica({ ...config, replicas: ["n1", "n2"], w: 1, readRepair: true }) },
    peers: ["n2", "n3"],
    respond(message) {
      if (message.type === "ReplicaRead")
        return { type: "ReplicaReadReply", opId: message.opId, key: message.key, row: null };
      if (message.type !== "ReplicaWrite") return undefined;
      return { type: "ReplicaWriteAck", key: message.key, version: message.version };
    },
    operations: {
      *"read repair"(id) {
        const key = `k${id}`;
        const row = makeRow(key, id, "n3", "v1");
        yield {
          from: ["n3"],
          request: { type: "ReplicaWrite", ...row },
          reply: { type: "ReplicaWriteAck", key },
        };
        yield { request: { type: "Get", id, key }, reply: { type: "ReplicaWrite", key } };
      },
    },
    outages: [
      { description: "n2 was unreachable", drops: (_message, _from, to) => to === "n2" },
      {
        description: "every repair was lost",
        drops: ({ type }, from) => type === "ReplicaWrite" && from === "n1",
      },
    ],
    timeoutMs: 350,
  }));
}
