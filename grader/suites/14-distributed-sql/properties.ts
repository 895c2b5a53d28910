import { agreement, example, jsonEquals, type PropertyList } from "#lib/check";
import { parse } from "#lib/sql";
import type { Exercise, GatewayMessage, Prewrite } from "#protocol/14-distributed-sql";

const key = "accounts/A";
const lock = (startTs: number, balance: number): Prewrite => {
  return { type: "Prewrite", startTs, priorityTs: startTs, primary: key, key, row: { id: "A", balance } };
};

export const properties = ({ keysOf, execute, newShard }: Exercise): PropertyList => [
  example("a transfer changes only the balance", () => {
    const [update] = parse("UPDATE accounts SET balance = balance - 100 WHERE id = 'A'");
    const { result, writes } = execute(update!, { [key]: { id: "A", owner: "ann", balance: 500 } });
    return (
      jsonEquals(keysOf(update!, {}), [key]) &&
      result === 1 &&
      jsonEquals(writes[key], { id: "A", owner: "ann", balance: 400 })
    );
  }),

  example("a snapshot never changes", () => {
    const shard = newShard();
    shard.apply(lock(1, 500));
    shard.apply({ type: "Commit", startTs: 1, key, commitTs: 2 });
    const get = { type: "Get", startTs: 3, key } as const;
    const before = shard.apply(get);
    shard.apply(lock(4, 400));
    shard.apply({ type: "Commit", startTs: 4, key, commitTs: 10 });
    return before.type === "Value" && before.row?.balance === 500 && jsonEquals(shard.apply(get), before);
  }),

  example("the first committer wins", () => {
    const shard = newShard();
    shard.apply(lock(5, 500));
    const isLocked = shard.apply(lock(6, 400)).type === "Locked";
    shard.apply({ type: "Commit", startTs: 5, key, commitTs: 7 });
    return (
      isLocked &&
      shard.apply(lock(6, 400)).type === "WriteConflict" &&
      shard.apply(lock(8, 400)).type === "Prewritten"
    );
  }),

  example("an abort is final, even if the Prewrite arrives after it", () => {
    const shard = newShard();
    const first = shard.apply({ type: "Rollback", startTs: 5, key });
    return first.type === "Aborted" && shard.apply(lock(5, 500)).type === "Aborted";
  }),

  agreement<GatewayMessage>("a transaction commits at the same timestamp on every key", (action) => {
    if (action.kind !== "send" || action.message.type !== "Commit") return undefined;
    const { startTs, commitTs, key } = action.message;
    return {
      key: startTs,
      value: commitTs,
      text: () => `${action.node} commits ${startTs} at ${commitTs} in ${key}`,
    };
  }),
];
