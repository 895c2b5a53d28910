import type { NodeId } from "#lib/sim";
import type { Command, Key, Reply } from "#protocol/14-distributed-sql";
import { newShard } from "#work/14-distributed-sql";

export interface GroupSnapshot {
  readonly members: readonly NodeId[];
  readonly removed: readonly NodeId[];
  /** For each key, the commands that rebuild it. */
  readonly histories: readonly (readonly Command[])[];
}

const successfulReply = { Prewrite: "Prewritten", Commit: "Committed", Rollback: "Aborted" };

/** A group's replicated state. The oracle needs none, because timestamps come from log indexes. */
export class GroupState {
  members: readonly NodeId[];
  removed: readonly NodeId[];
  readonly #shard = newShard();
  readonly #histories = new Map<Key, Map<string, Command>>();

  constructor({ members, removed, histories }: GroupSnapshot) {
    this.members = members;
    this.removed = removed;
    for (const command of histories.flat()) this.apply(command);
  }

  apply(command: Command): Reply {
    const reply = this.#shard.apply(command);
    const { type, key, startTs } = command;
    if (type === "Get" || reply.type !== successfulReply[type]) return reply;
    const history = this.#histories.get(key) ?? new Map<string, Command>();
    this.#histories.set(key, history);
    if (!history.has(`${type} ${startTs}`)) history.set(`${type} ${startTs}`, command);
    if (type === "Rollback") history.delete(`Prewrite ${startTs}`);
    return reply;
  }

  reconfigure(members: readonly NodeId[]): void {
    this.removed = [...this.removed, ...this.members.filter((node) => !members.includes(node))];
    this.members = members;
  }

  takeSnapshot(): GroupSnapshot {
    const histories = [...this.#histories.values()].map((history) => [...history.values()]);
    return { members: this.members, removed: this.removed, histories };
  }
}
