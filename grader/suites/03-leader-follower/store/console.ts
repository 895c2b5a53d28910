import {
  askNode,
  type ConsoleExtension,
  type ConsoleHost,
  explainSilence,
} from "#cluster/prompt/extension.ts";
import type { NodeId } from "#lib/sim";
import type { ReadReply } from "#protocol/03-leader-follower";
import { UsageError } from "#support/usage-error.ts";
import { type DatabaseCall, databases, leader } from "./index.ts";

/** Adds `set`, which goes to the leader, and `get`, which shows what each node has. */
export function extendConsole({ supervisor, print, waitForEffects }: ConsoleHost): ConsoleExtension {
  let lastId = 0;
  const call = <Reply>(id: NodeId, request: DatabaseCall) => askNode<Reply>(supervisor, id, request);
  const read = (id: NodeId, database: string, key: string) =>
    call<ReadReply>(id, { database, message: { type: "Read", id: ++lastId, key, minLsn: 0 } });
  const isRunning = (id: NodeId) => supervisor.listRunning().includes(id);
  const isReplicated = async (database: string) => {
    const replies = await Promise.all(supervisor.listRunning().map((id) => read(id, database, "x")));
    return new Set(replies.map(({ lsn }) => lsn)).size === 1;
  };
  return {
    commands: [
      {
        help: [
          ["set async x 7", "write a key, without waiting for a follower"],
          ["set sync x 7", "write it in the database that waits for one"],
        ],
        pattern: /^(a?sync)\s+(\S+)\s+(\S+)$/,
        async run(database, key, value) {
          if (!isRunning(leader))
            throw new UsageError(`Only the leader takes writes, and ${explainSilence(supervisor, leader)}`);
          await call(leader, { database, message: { type: "Write", id: ++lastId, key, value } });
          print(`${leader}: acknowledged`);
          await waitForEffects();
        },
      },
      {
        help: [
          ["get async x", "read a key from every node"],
          ["get sync x", "do so in the other database"],
        ],
        pattern: /^(a?sync)\s+(\S+)$/,
        async run(database, key) {
          for (const id of supervisor.ids) {
            const reply = isRunning(id) && (await read(id, database, key));
            if (!reply) print(`${id}: ${supervisor.nodes.get(id)!.state}`);
            else
              print(
                `${id}: ${key} ${reply.value === null ? "has no value" : `= ${reply.value}`}, at LSN ${reply.lsn}`,
              );
          }
        },
      },
    ],
    // On a faulty network, the lag is what the user has come to see.
    hasCaughtUp: async () =>
      supervisor.hasLinkFaults ||
      !isRunning(leader) ||
      (await Promise.all(databases.map(isReplicated))).every(Boolean),
  };
}
