/* The workloads whose costs a passing part shows. */
import type { CostWorkload } from "#lib/nemesis";
import { Stream } from "#lib/random";
import type { Exercise, RaftMessage } from "#protocol/12-raft";
import { config, numberedIds } from "./config.ts";
import { createLoadInvariants } from "./load-invariants.ts";

const members = numberedIds(3);

/** Random letters, which can't be compressed. */
const padding = Array.from({ length: 4000 }, (_, i) => new Stream(i, "padding").int(36).toString(36)).join(
  "",
);

const createLargeCommand = (id: number) => `x=${id}.`.padEnd(2000, padding.slice(id % 2000));

const commit: CostWorkload<Exercise, RaftMessage> = {
  operation: "command on three servers",
  replicas: members,
  createCluster: () => ({
    nodes: Object.fromEntries(
      members.map((id) => [id, ({ Raft }: Exercise) => new Raft({ ...config, members })]),
    ),
  }),
  createRequest: ({ id }) => ({ type: "Propose", command: `x=${id}` }),
  readReply: (reply, { id }) => (reply.type === "Apply" && reply.command === `x=${id}` ? "ok" : undefined),
  isElection: ({ type }) => type === "BecameLeader",
};

export const workloads = {
  replicate: { ...commit, ignoresSyncs: true, note: "Syncs are free until 12.3." },
  commit: {
    ...commit,
    createCluster: () => ({ ...commit.createCluster(), invariants: createLoadInvariants(members) }),
    openProblem: {
      heading: "Open problem: Large commands",
      file: "replication.ts",
      bestPerSecond: 1125,
      changes: {
        createRequest: ({ id }) => ({ type: "Propose", command: createLargeCommand(id) }),
        readReply: (reply, { id }) =>
          reply.type === "Apply" &&
          String(reply.command).startsWith(`x=${id}.`) &&
          reply.command === createLargeCommand(id)
            ? "ok"
            : undefined,
      },
    },
    busy: { perSecond: 2400, measure: "p99Ms" },
    targets: [
      {
        heading: "Target 1: A faster lone command",
        file: "replication.ts",
        limits: { "alone.latencyMs": 6 },
      },
      {
        heading: "Target 2: 800 commands a second",
        file: "replication.ts",
        limits: { "capacity.perSecond": 800 },
      },
      {
        heading: "Target 3: A short tail under heavy load",
        file: "replication.ts",
        limits: { "busy.p99Ms": 20 },
      },
    ],
  },
} satisfies { [key: string]: CostWorkload<Exercise, RaftMessage> };
