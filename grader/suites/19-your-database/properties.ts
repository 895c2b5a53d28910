import { agreement, example, type PropertyList } from "#lib/check";
import { type AnyApplication, Simulation } from "#lib/sim";
import type { Command, Reply } from "#protocol/14-distributed-sql";
import type { DatabaseReply, Exercise } from "#protocol/19-your-database";

/** Runs commands on one node, with a snapshot and a restart after each, and returns the last reply. */
function callWithRestarts(Database: Exercise["Database"], commands: Command[]): Reply | undefined {
  const raft = { electionMinMs: 150, electionMaxMs: 300, heartbeatMs: 50, maxEntries: 20, preVote: false };
  const settings = { raft, retryMs: 100, lockTtlMs: 600, snapshotEntries: 1 };
  const layout = { nodes: ["n1"], groups: { s1: ["n1"] }, shards: [["", "s1"]], oracle: "s1" } as const;
  const replies: Reply[] = [];
  let current = 0;
  const client: AnyApplication = {
    onStart: (ctx) => ctx.setTimer("retry", 100),
    onTimer(ctx) {
      ctx.send("n1", { type: "Call", requestId: `r${current}`, command: commands[current] });
      ctx.setTimer("retry", 100);
    },
    onMessage(_ctx, _from, message) {
      const result = message as DatabaseReply;
      if (result.type === "CallResult" && result.requestId === `r${current}`)
        replies[current] ??= result.reply;
    },
  };
  const nodes = { n1: () => new Database({ ...settings, ...layout }) };
  const sim = new Simulation({ seed: 1, nodes, applications: { n1: client } });
  for (; current < commands.length; current++) {
    sim.runUntil(sim.now + 3_000, () => replies[current] !== undefined);
    sim.crash("n1");
    sim.restart("n1");
  }
  return replies[commands.length - 1];
}

const lock: Command = {
  type: "Prewrite",
  key: "A",
  startTs: 5,
  priorityTs: 5,
  primary: "A",
  row: { balance: 1 },
};
const read: Command = { type: "Get", key: "A", startTs: 7 };

export const properties = ({ Database, placeGroups }: Exercise): PropertyList => [
  example("a lock survives snapshots and restarts", () => {
    return callWithRestarts(Database, [lock, read, read])?.type === "Locked";
  }),

  example("a rollback that came before its Prewrite survives them too", () => {
    return callWithRestarts(Database, [{ type: "Rollback", key: "A", startTs: 5 }, lock])?.type === "Aborted";
  }),

  example("replicas move only to a node that joins", () => {
    const groups = Array.from({ length: 20 }, (_, i) => `s${i}`);
    const before = placeGroups(groups, ["n1", "n2", "n3", "n4"], 3);
    const after = placeGroups(groups, ["n1", "n2", "n3", "n4", "n5"], 3);
    return groups.every((group) =>
      after[group]!.every((node) => node === "n5" || before[group]!.includes(node)),
    );
  }),

  agreement<DatabaseReply>("no two requests get the same timestamp", (action) => {
    if (action.kind !== "notify" || action.message.type !== "TimestampReply") return undefined;
    const { ts, requestId } = action.message;
    return { key: ts, value: requestId, text: `${action.node} gives ${ts} to ${requestId}` };
  }),

  agreement<DatabaseReply>("a transaction has only one set of results", (action) => {
    if (action.kind !== "notify" || action.message.type !== "Transacted") return undefined;
    const { client, seq, results } = action.message;
    if (results === null) return undefined;
    const key = `${client}'s transaction ${seq}`;
    return {
      key,
      value: results,
      text: () => `${action.node} answers ${key} with ${JSON.stringify(results)}`,
    };
  }),
];
