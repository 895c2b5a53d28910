import { checkLongLife } from "#engine/testkit/index.ts";
import type { Exercise, GatewayMessage, Phase, Row, RpcRequest } from "#protocol/18-from-one-node-to-many";

const phases: readonly Phase[] = ["old", "dualWrite", "new", "dualWrite"];

/** Returns a function that serves a store's requests. */
export function createStore(): (request: RpcRequest) => readonly Row[] {
  const stored = new Map<string, Row>();
  const written = new Map<string, Row>();
  const getVersion = (key: string) => stored.get(key)?.version ?? 0;
  const putIfNewer = (row: Row) => row.version > getVersion(row.key) && stored.set(row.key, row);
  return (rpc) => {
    if (rpc.type === "Scan") return [];
    if (rpc.type === "Write") {
      const { id, key, value } = rpc;
      const row = written.get(id) ?? { key, value, version: getVersion(key) + 1 };
      written.set(id, row);
      putIfNewer(row);
      return [row];
    }
    if (rpc.type === "PutIfNewer") putIfNewer(rpc.row);
    const row = stored.get(rpc.type === "Read" ? rpc.key : rpc.row.key);
    return row ? [row] : [];
  };
}

/** The operator keeps moving the gateway back and forth between the phases. */
export function checkGatewayLife({ Gateway }: Exercise): void {
  checkLongLife<GatewayMessage>(() => {
    const stores = new Map(["old", "new"].map((id) => [id, createStore()]));
    let step = 1;
    return {
      server: "g1",
      nodes: { g1: () => new Gateway({ old: "old", new: "new", operator: "operator", retryMs: 100 }) },
      peers: [...stores.keys(), "operator"],
      respond(message, receiver) {
        if (message.type === "SetPhaseOk" && message.step === step) step++;
        const rows = stores.get(receiver)?.(message as RpcRequest);
        return rows && { type: "Reply", id: (message as RpcRequest).id, rows };
      },
      operations: {
        Put: (seq) => [
          {
            request: { type: "Put", seq, key: `k${seq % 10}`, value: `v${seq}` },
            reply: { type: "Done", seq },
          },
        ],
        Get: (seq) => [{ request: { type: "Get", seq, key: `k${seq % 10}` }, reply: { type: "Done", seq } }],
        "change of phase": () => [
          {
            from: ["operator"],
            request: { type: "SetPhase", step, phase: phases[step % phases.length] as Phase },
            reply: { type: "SetPhaseOk", step },
            retryMs: 500,
          },
        ],
      },
      outages: [...stores.keys()].map((store) => ({
        description: `the ${store} store was unreachable`,
        drops: (_message, _from, to) => to === store,
      })),
      losses: [{ operation: "Get", message: { type: "Read" } }],
      timeoutMs: 300,
    };
  });
}
