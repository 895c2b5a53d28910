import type { Json } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Command, Exercise, Operation, Store } from "#protocol/13-replicated-kv";
import { assertEqual, assertThat } from "../../../testkit/index.ts";

export function command(operation: Operation, seq: number, client = "c1"): Command {
  return { type: "Command", client, seq, operation };
}

/** Carries out operations of one client, one after another. Gives their results. */
export function results(store: Store, operations: readonly Operation[], client = "c1", firstSeq = 1): Json[] {
  return operations.map((operation, i) => store.apply(command(operation, firstSeq + i, client)));
}

const put = (key: string, value: Json): Operation => ({ op: "put", key, value });
const get = (key: string): Operation => ({ op: "get", key });
const cas = (key: string, from: Json, to: Json): Operation => ({ op: "cas", key, from, to });

export function readsWhatWasWritten({ newStore }: Exercise): void {
  const store = newStore();
  assertEqual(
    results(store, [get("x"), put("x", "a"), get("x")]),
    [null, null, "a"],
    "get x, put x = a, get x on an empty store. The results",
  );
  const values: readonly (readonly [string, Json])[] = [
    ["", 0],
    ["constructor", ""],
    ["__proto__", false],
    ["x", { a: [1] }],
  ];
  results(
    store,
    values.map(([key, value]) => put(key, value)),
    "c2",
  );
  for (const [key, value] of values)
    assertEqual(
      store.get(key),
      value,
      `${JSON.stringify(key)} was put to ${JSON.stringify(value)}, among others. What get gives`,
    );
  for (const [i, [key, value]] of values.entries())
    assertEqual(
      results(store, [{ op: "delete", key }, get(key)], "c3", 2 * i + 1),
      [null, null],
      `The value of ${JSON.stringify(key)} was ${JSON.stringify(value)}. The results of a delete and of a get after it`,
    );
  assertEqual(
    results(store, [{ op: "delete", key: "never there" }], "c4"),
    [null],
    "A key that was never there was deleted. The result",
  );
}

export function swapsIfEqual({ newStore }: Exercise): void {
  const store = newStore();
  const steps: readonly (readonly [from: Json, to: Json, result: boolean])[] = [
    [null, [1, 2], true],
    [null, "again", false],
    [[2, 1], "wrong order", false],
    [[1, 2], 0, true],
    [false, "not false", false],
    [null, "not nothing", false],
    [0, { a: 1, b: 2 }, true],
    [{ b: 2, a: 1 }, "done", true],
    ["done", { list: [{ a: 1, b: 2 }] }, true],
    [{ list: [{ a: 1, b: 2, c: 3 }] }, "a field more", false],
    [{ list: [{ a: 1 }] }, "a field less", false],
    [{ list: [{ b: 2, a: 1 }] }, [], true],
    [{}, "not a list", false],
  ];
  let value: Json = null;
  for (const [i, [from, to, result]] of steps.entries()) {
    const before = value === null ? "x has no value" : `x is ${formatValue(value)}`;
    if (result) value = to;
    assertEqual(
      [store.apply(command(cas("x", from, to), i + 1)), store.get("x")],
      [result, value],
      `${before}, and a cas arrives: from = ${formatValue(from)}, to = ${formatValue(to)}. Its result, and the value of x after it`,
    );
  }
}

/** Saves after each entry, goes on with the old store, and lets a new one catch up from there. */
export function beginsAgainFromAState({ newStore }: Exercise): void {
  const entries: Operation[] = [
    put("x", { a: 1 }),
    cas("x", { a: 1 }, "b"),
    put("y", 0),
    { op: "delete", key: "x" },
    put("z", ""),
    cas("x", null, "c"),
  ];
  const all = newStore();
  const states = entries.map((operation, i) => {
    all.apply(command(operation, i + 1));
    return JSON.stringify(all.save());
  });
  for (const [i, state] of states.entries()) {
    const other = newStore();
    results(other, [put("old", "state"), put("x", "old")], "c9");
    other.restore(JSON.parse(state));
    results(other, entries.slice(i + 1), "c1", i + 2);
    const text = `A store saved its state after ${i + 1} of ${entries.length} entries. Another one, which had entries of its own, restored it and applied the rest`;
    for (const key of ["x", "y", "z", "old"])
      assertEqual(
        other.get(key),
        all.get(key),
        `${text}. Its value of ${key}, compared with the first store (invariant 3)`,
      );
  }
  const kept = newStore();
  kept.apply(command(put("x", "a"), 1));
  const state = kept.save();
  const before = JSON.stringify(state);
  results(kept, [put("x", "b"), put("y", "c")], "c1", 2);
  assertThat(
    JSON.stringify(state) === before,
    "A store gave its state with save, and then applied two more entries. That changed the state that it had given away (invariant 3)",
  );
  const third = newStore();
  third.restore(state);
  results(third, [put("x", "d"), { op: "delete", key: "x" }], "c2");
  assertThat(
    JSON.stringify(state) === before,
    "A store restored a state, and then applied two more entries. That changed the state that restore was given, and other servers may restore the same one (invariant 3)",
  );
}

export function doesEachOnce({ newStore }: Exercise): void {
  const store = newStore();
  const first = command(cas("x", null, "a"), 1);
  assertEqual(
    [store.apply(first), store.apply(first)],
    [true, true],
    "c1's cas x from nothing to a arrived twice. The results (invariant 2)",
  );
  results(store, [put("x", "b")], "c2");
  store.apply(first);
  assertEqual(
    store.get("x"),
    "b",
    "Then c2 put x = b, and c1's cas arrived once more. The value of x (invariant 2)",
  );
  const refused = command(cas("x", "nobody wrote this", "c"), 2);
  assertEqual(store.apply(refused), false, "c1 wants to replace a value that x doesn't have. The result");
  results(store, [put("x", "nobody wrote this")], "c2", 2);
  assertEqual(
    [store.apply(refused), store.get("x")],
    [false, "nobody wrote this"],
    "A cas of c1 was refused, and then c2 put just the value that it had asked for. The cas arrived again. Its result, and the value of x (invariant 2)",
  );
  store.apply(command(get("x"), 3));
  store.apply(command(put("x", "late"), 2));
  assertEqual(
    store.get("x"),
    "nobody wrote this",
    "A late copy of c1's request 2 came after its request 3. The value of x (invariant 2)",
  );
  const last = command(put("y", "first"), 4);
  store.apply(last);
  results(store, [put("y", "second")], "c2", 3);
  store.apply(first);
  store.apply(last);
  assertEqual(
    store.get("y"),
    "second",
    "c1 put y = first as request 4, and c2 put y = second. Then came late copies of c1's requests 1 and 4. The value of y (invariant 2)",
  );
  const idle = command({ op: "delete", key: "z" }, 5);
  store.apply(idle);
  results(store, [put("z", "new")], "c2", 4);
  store.apply(idle);
  assertEqual(
    store.get("z"),
    "new",
    "c1 deleted z, which had no value. Then c2 put z = new, and c1's delete arrived again. The value of z (invariant 2)",
  );
}

/** c1 and c11, and eleven requests: c1's request 11 isn't c11's request 1, and 11 comes after 9. */
export function tellsClientsApart({ newStore }: Exercise): void {
  const store = newStore();
  for (const client of ["c1", "c11", "constructor", "__proto__"])
    for (let seq = 1; seq <= 11; seq++) {
      store.apply(command(put("x", `${client}: ${seq}`), seq, client));
      assertEqual(
        store.get("x"),
        `${client}: ${seq}`,
        `Each of several clients puts x eleven times. The value of x after request ${seq} of the client ${client} (invariant 2)`,
      );
    }
}

/** A session may be old, and its client may still send its last request once more. */
export function remembersRequestsInAState({ newStore }: Exercise): void {
  const clients = ["c1", "__proto__", "constructor", "7", ""];
  const store = newStore();
  const keyOf = (client: string) => `k${clients.indexOf(client)}`;
  const first = (client: string) => command(cas(keyOf(client), null, "a"), 1, client);
  for (const client of clients) store.apply(first(client));
  for (let i = 0; i < 300; i++) store.apply(command(put("x", i), 1, `other ${i}`));
  const other = newStore();
  other.restore(JSON.parse(JSON.stringify(store.save())));
  for (const [place, it] of [
    ["300 other clients had a request. At the same server", store],
    ["The state was given to another server. There", other],
  ] as const)
    for (const [i, client] of clients.entries()) {
      const key = keyOf(client);
      results(it, [{ op: "delete", key }], "c2", i + 1);
      assertEqual(
        [it.apply(first(client)), it.get(key)],
        [true, null],
        `A cas of the client ${JSON.stringify(client)} put ${key} = a. ${place}, ${key} was deleted, and then the cas arrived again. Its result, and the value of ${key} (invariant 2)`,
      );
    }
  const next = command(cas("y", null, "a"), 2);
  store.apply(next);
  other.restore(store.save());
  assertEqual(
    other.apply(next),
    true,
    "A store knew c1's request 1, and restored a newer state, in which request 2, a cas, had succeeded. Then this cas arrived again. Its result (invariants 2 and 3)",
  );
  const unsaved = command(put("z", "a"), 1, "c3");
  other.apply(unsaved);
  other.restore(store.save());
  other.apply(unsaved);
  assertEqual(
    other.get("z"),
    "a",
    "A store applied c3's put of z = a. Then it restored a state from before c3's first request, so it should have forgotten this put. The put arrived again. The value of z (invariant 3)",
  );
}
