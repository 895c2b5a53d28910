import type { Command, Reply } from "#protocol/14-distributed-sql";
import { newShard } from "#work/14-distributed-sql";

/** The reply which shows that a command has taken effect. */
const successReplies = { Prewrite: "Prewritten", Commit: "Committed", Rollback: "Aborted" } as const;

/** Chapter 14's shard, with snapshots. The shard is deterministic, so the commands that changed it can rebuild it. */
export class ShardState {
  readonly #shard = newShard();
  /** In the order in which they were applied. A repeated command gets the same reply, but only the first one counts. */
  readonly #changes = new Map<string, Command>();

  constructor(snapshot: readonly Command[] = []) {
    for (const command of snapshot) this.apply(command);
  }

  apply(command: Command): Reply {
    const reply = this.#shard.apply(command);
    const { startTs, type, key } = command;
    if (type !== "Get" && reply.type === successReplies[type]) {
      const changeId = `${type} ${startTs} ${key}`;
      if (!this.#changes.has(changeId)) this.#changes.set(changeId, command);
    }
    return reply;
  }

  takeSnapshot(): readonly Command[] {
    return [...this.#changes.values()];
  }
}
