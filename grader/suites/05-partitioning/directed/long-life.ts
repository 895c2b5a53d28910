import { type ClientStep, checkLongLife } from "#engine/testkit/index.ts";
import {
  type DirectoryMessage,
  type Exercise,
  type MapReply,
  type RouterMessage,
  type ShardMap,
  shardOf,
} from "#protocol/05-partitioning";

const firstMap: ShardMap = { version: 1, owners: { s0: "n1", s1: "n2", s2: "n1", s3: "n2" } };

export function checkDirectoryLife({ Directory }: Exercise): void {
  const assign = (expectedVersion: number, done: boolean): ClientStep<DirectoryMessage> => ({
    request: { type: "Assign", shard: "s0", to: "n2", expectedVersion },
    reply: { type: "AssignReply", done },
  });
  checkLongLife<DirectoryMessage>(() => ({
    server: "d",
    nodes: { d: () => new Directory({ map: firstMap }) },
    peers: ["admin"],
    client: "admin",
    operations: {
      *update() {
        const { map } = (yield { request: { type: "GetMap" }, reply: { type: "MapReply" } }) as MapReply;
        yield assign(map.version, true);
      },
      "outdated update": () => [assign(0, false)],
    },
    outages: [{ description: "every AssignReply was lost", drops: ({ type }) => type === "AssignReply" }],
    timeoutMs: 100,
    batchSize: 1,
  }));
}

export function checkRouterLife({ Router }: Exercise): void {
  const execute = (seq: number): ClientStep<RouterMessage> => ({
    request: { type: "Execute", seq, op: "put", key: `k${seq}`, value: "v1" },
    reply: { type: "Done", seq },
  });
  checkLongLife<RouterMessage>(() => {
    let map = firstMap;
    return {
      server: "r1",
      nodes: { r1: () => new Router({ directory: "d", retryMs: 100 }) },
      peers: ["d", "n1", "n2"],
      respond(message, receiver) {
        if (message.type === "GetMap") return { type: "MapReply", map };
        if (message.type !== "Request") return undefined;
        const { key, seq, version } = message;
        const isOwner = map.owners[shardOf(key)] === receiver;
        return isOwner ? { type: "Done", seq, value: null } : { type: "WrongShard", seq, version };
      },
      operations: {
        command: (seq) => [execute(seq)],
        "command for a shard that has moved"(seq) {
          const shard = shardOf(`k${seq}`);
          const owners = { ...map.owners, [shard]: map.owners[shard] === "n1" ? "n2" : "n1" };
          map = { owners, version: 1 + map.version };
          return [execute(seq)];
        },
      },
      outages: [
        { description: "the servers were unreachable", drops: (_message, _from, to) => to.startsWith("n") },
        { description: "the directory was unreachable", drops: (_message, _from, to) => to === "d" },
      ],
      losses: [{ operation: "command", message: { type: "Request" } }],
      timeoutMs: 200,
      batchSize: 4,
      outageSize: 100,
    };
  });
}
