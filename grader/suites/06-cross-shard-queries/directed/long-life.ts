import { type ClientOperation, checkLongLife } from "#engine/testkit/index.ts";
import type { Exercise, RouterMessage } from "#protocol/06-cross-shard-queries";

export function checkRouterLife({ Router }: Exercise): void {
  const config = { table: { name: "orders", shardKey: "id" }, retryMs: 100, deadlineMs: 350 };
  const ask =
    (shards: readonly string[]): ClientOperation<RouterMessage> =>
    (seq) => [
      {
        request: { type: "QueryRequest", seq, query: { from: "orders", columns: ["id"] }, shards },
        reply: (message, receiver) => receiver === "r1" && message.seq === seq,
        ok: { type: "QueryResult" },
      },
    ];
  checkLongLife<RouterMessage>(() => ({
    server: "r1",
    nodes: { r1: () => new Router(config) },
    peers: ["s1", "s2"],
    respond: ({ type, seq }, shard) =>
      type === "Select" ? { type: "Rows", seq, rows: [{ id: shard }] } : undefined,
    operations: {
      "query of both shards": ask(["s1", "s2"]),
      "query of one shard": ask(["s2"]),
      "query of no shard": ask([]),
    },
    outages: [{ description: "s2 was unreachable", drops: (_message, _from, to) => to === "s2" }],
    losses: [{ operation: "query of both shards", message: { type: "Select" } }],
    timeoutMs: 400,
  }));
}
