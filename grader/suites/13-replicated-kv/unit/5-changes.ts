import type { Json } from "#lib/sim";
import { pluralize } from "#lib/trace";
import type { Change, Exercise, Operation } from "#protocol/13-replicated-kv";
import { assertEqual } from "../../../testkit/index.ts";
import { command, results } from "./store.ts";

const put = (key: string, value: Json): Operation => ({ op: "put", key, value });
const get = (key: string): Operation => ({ op: "get", key });
const cas = (key: string, from: Json, to: Json): Operation => ({ op: "cas", key, from, to });

export function numbersChanges({ newStore }: Exercise): void {
  const steps: readonly (readonly [text: string, operation: Operation, change?: Omit<Change, "revision">])[] =
    [
      ["put x = a", put("x", "a"), { key: "x", value: "a" }],
      ["get x", get("x")],
      ["a cas of x that was refused", cas("x", "other", "b")],
      ["a cas of x from a to b", cas("x", "a", "b"), { key: "x", value: "b" }],
      ["put x = b, which x is already", put("x", "b"), { key: "x", value: "b" }],
      ["a cas of x from b to b, which succeeds", cas("x", "b", "b"), { key: "x", value: "b" }],
      ["a delete of a key without a value", { op: "delete", key: "never there" }],
      [
        "put y = 0 with ttlMs = 100",
        { op: "put", key: "y", value: 0, ttlMs: 100 },
        { key: "y", value: 0, ttlMs: 100 },
      ],
      ["a delete of y = 0", { op: "delete", key: "y" }, { key: "y", value: null }],
      [
        "put y = 1 with ttlMs = 100",
        { op: "put", key: "y", value: 1, ttlMs: 100 },
        { key: "y", value: 1, ttlMs: 100 },
      ],
      ["a cas of y from 1 to 2, which has no ttlMs", cas("y", 1, 2), { key: "y", value: 2 }],
    ];
  const store = newStore();
  const all: Change[] = [];
  for (const [i, [text, operation, change]] of steps.entries()) {
    const entry = command(operation, i + 1);
    const news = change ? [{ revision: all.length + 1, ...change }] : [];
    for (const times of ["", ", and the same command a second time"]) {
      store.apply(entry);
      assertEqual(
        store.changesFrom(all.length + 1),
        news,
        `The store had ${pluralize(all.length, "change")}. Then came ${text}${times}. The changes from revision ${all.length + 1} on (invariant 5)`,
      );
    }
    all.push(...news);
  }
  assertEqual(store.changesFrom(1), all, "The changes from revision 1 on (invariant 5)");
  const other = newStore();
  other.restore(JSON.parse(JSON.stringify(store.save())));
  results(other, [put("z", 1)], "c2");
  assertEqual(
    other.changesFrom(all.length),
    [all.at(-1), { revision: all.length + 1, key: "z", value: 1 }],
    `A store saved its state after ${all.length} changes. Another server restored it, and then z = 1 was put. Its changes from revision ${all.length} on (invariant 5)`,
  );
}

export function endsOnlyWhatIsOver({ newStore }: Exercise): void {
  const store = newStore();
  results(store, [{ op: "put", key: "x", value: "a", ttlMs: 100 }, put("x", "b")]);
  store.apply({ type: "Expire", key: "x", revision: 1 });
  assertEqual(
    store.get("x"),
    "b",
    "x = a was put for 100 ms, and then x = b without a limit. The time of a is over. The value of x (invariant 6)",
  );
  store.apply({ type: "Expire", key: "x", revision: 2 });
  store.apply({ type: "Expire", key: "x", revision: 2 });
  assertEqual(
    [store.get("x"), store.changesFrom(1).length],
    [null, 3],
    "Then the time of b ended as well, and the log says so twice. The value of x, and the number of changes (invariants 5 and 6)",
  );
}
