/* The workloads whose costs a passing part shows. */
import type { CostWorkload, WorkloadCall } from "#lib/nemesis";
import { Stream } from "#lib/random";
import type { Exercise, Message, ReplicaConfig } from "#protocol/04-quorum-store";
import { checkQuorumClaims } from "./claims.ts";
import { ReplyMonitor } from "./reply-monitor.ts";
import { ShortcutMonitor } from "./shortcut-monitor.ts";

const config: ReplicaConfig = {
  replicas: ["n1", "n2", "n3"],
  w: 2,
  r: 2,
  retryMs: 200,
  timeoutMs: 1000,
  readRepair: false,
  graceMs: null,
  fallbacks: [],
  sloppy: false,
  handoffMs: 1000,
  antiEntropyMs: null,
  writeBack: false,
};

function createWorkload(
  readRepair: boolean,
): Omit<CostWorkload<Exercise, Message>, "operation" | "createRequest"> {
  const createReplica = ({ Replica }: Exercise) => new Replica({ ...config, readRepair });
  return {
    note: "N is 3, W and R are 2, and the coordinator is a replica.",
    server: "n1",
    replicas: ["n2", "n3"],
    createCluster: () => ({
      nodes: { n1: createReplica, n2: createReplica, n3: createReplica },
      // A Get has no targets to guard.
      invariants: readRepair ? [] : [checkQuorumClaims(config), new ReplyMonitor(config)],
    }),
    readReply(reply, { id }) {
      if ((reply.type !== "WriteReply" && reply.type !== "ReadReply") || reply.id !== id) return undefined;
      return reply.outcome === "ok" ? "ok" : "fail";
    },
  };
}

/** Half of the requests are Gets, and nine in ten are for one of three keys. A value has a kilobyte. */
function createHotRequest({ id }: WorkloadCall): Message {
  const random = new Stream(id, "request");
  const key = random.int(10) < 9 ? `hot${random.int(3)}` : `k${random.int(100)}`;
  const isPut = id === 1 || random.int(2) === 0;
  if (!isPut) return { type: "Get", id, key };
  // Random letters can't be compressed.
  const padding = Array.from({ length: 200 }, () => random.between(1_679_616, 60_466_175).toString(36)).join(
    "",
  );
  return { type: "Put", id, key, value: `v${id}.`.padEnd(1000, padding) };
}

const put: CostWorkload<Exercise, Message> = {
  ...createWorkload(false),
  operation: "Put",
  targets: [
    { heading: "Target 1: A faster lone Put", file: "replica.ts", limits: { "alone.latencyMs": 8.5 } },
    { heading: "Target 2: 500 Puts a second", file: "replica.ts", limits: { "capacity.perSecond": 500 } },
    {
      heading: "Target 3: Fewer messages, without a long tail",
      file: "replica.ts",
      limits: { "alone.messages": 6, "slow.p99Ms": 20 },
    },
  ],
  openProblem: {
    heading: "Open problem: Hot keys",
    file: "replica.ts",
    bestPerSecond: 1800,
    changes: {
      createRequest: createHotRequest,
      createCluster() {
        const { nodes, invariants = [] } = createWorkload(false).createCluster();
        return { nodes, invariants: [...invariants, new ShortcutMonitor()] };
      },
    },
  },
  createRequest: ({ id }) => ({ type: "Put", id, key: `k${id % 100}`, value: `v${id}` }),
};

const get: CostWorkload<Exercise, Message> = {
  ...createWorkload(true),
  operation: "Get",
  createRequest: ({ id }) =>
    id === 1 ? { type: "Put", id, key: "x", value: "v" } : { type: "Get", id, key: "x" },
};

export const workloads = { put, get };
