import { app } from "#lib/sim";
import { pluralize } from "#lib/trace";
import type { StoreMessage } from "#protocol/16-nosql-models";
import { assertEqual, assertThat, crashPoints } from "../../../testkit/index.ts";
import { mark, type StoreClass, StoreHarness, timesIn, valuePattern } from "./store-harness.ts";

/** Nothing is merged. */
export const manySegments = { memtableSize: 4, mostSegments: 1_000 };

function expectValue(n1: StoreHarness, key: string, expected: string | null, text: string): void {
  const { value } = n1.get(key);
  assertEqual(value ?? null, expected, `${text}. The value of ${JSON.stringify(key)} (invariant 9)`);
}

export function findsWhatIsStored(Store: StoreClass): void {
  const n1 = new StoreHarness(Store, manySegments);
  const keys = ["", "constructor", "__proto__", "k1", "k11", "K1", "k"];
  expectValue(n1, "k1", null, "The store is new");
  for (let round = 1; round <= 3; round++)
    for (const [i, key] of keys.entries()) {
      const value = round === 2 && i % 2 === 0 ? "" : `${key} ${round}`;
      assertThat(n1.put(key, value), `${JSON.stringify(key)} was put, but the store didn't answer Stored`);
      expectValue(n1, key, value, `${JSON.stringify(key)} was put to ${JSON.stringify(value)}`);
    }
  for (const key of keys)
    expectValue(n1, key, `${key} 3`, "Each of seven keys was put three times, and the memtable holds four");
  expectValue(n1, "k111", null, "k1 and k11 were put, and k111 wasn't");
  for (const key of keys) {
    n1.put(key, "");
    // The disk loses nothing here. A missing sync is the matter of other rules.
    n1.crashAndRestart("all");
    const text = `${JSON.stringify(key)} was put to "", which is no tombstone, and the machine started again`;
    expectValue(n1, key, "", text);
  }
}

/** The tombstone is in memory, or in a newer segment than the value. */
export function deletedStaysDeleted(Store: StoreClass, mostSegments = manySegments.mostSegments): void {
  for (let others = 0; others <= 12; others++) {
    const n1 = new StoreHarness(Store, { memtableSize: 2, mostSegments });
    n1.put("phone", "555");
    for (let i = 0; i < others; i++) n1.put(`a${i}`, "x");
    n1.put("phone", null);
    const text = `phone = "555" was put, then ${pluralize(others, "other key")}, and then phone was deleted`;
    expectValue(n1, "phone", null, text);
    for (let i = 1; i <= 12; i++) {
      n1.put(`b${i}`, "x");
      expectValue(n1, "phone", null, `${text}. ${i} other keys followed`);
    }
    n1.put("phone", "556");
    expectValue(n1, "phone", "556", `${text}. Later, phone = 556 was put`);
  }
}

/** There are more than ten segments, and one key is in most of them. */
export function startsWithoutSegments(Store: StoreClass): void {
  const n1 = new StoreHarness(Store, manySegments);
  for (let i = 0; i < 50; i++) n1.put(i % 3 === 0 && i < 45 ? "often" : `k${i}`, mark(i));
  n1.crashAndRestart();
  const read = timesIn([JSON.stringify(n1.reads)], valuePattern);
  const text = "50 pairs were put, 15 of them with the key often, and the machine crashed";
  for (const [key, last] of [
    ["k1", 1],
    ["k17", 17],
    ["k46", 46],
    ["k49", 49],
    ["often", 42],
  ] as const)
    expectValue(n1, key, mark(last), `${text}. After the restart`);
  assertThat(
    read.size <= manySegments.memtableSize,
    `${text}. At its start, the store read ${read.size} values from the cells of its disk, but it should read no segment (invariant 11)`,
  );
}

type Pairs = readonly (readonly [key: string, value: string | null])[];

/** Crashes at each moment of the last put, and asks for every key after the restart. */
export function survivesCrashes(Store: StoreClass, mostSegments: number, puts: Pairs): void {
  const config = { memtableSize: 2, mostSegments };
  const begin = () => {
    const n1 = new StoreHarness(Store, config);
    for (const [key, value] of puts.slice(0, -1)) n1.put(key, value);
    return n1;
  };
  const [key, value] = puts.at(-1)!;
  const message: StoreMessage = { type: "Put", seq: 1_000, key, value };
  const calm = begin();
  calm.node.receive(app, message);
  for (const { count, kept, text } of crashPoints("n1", calm.node.effects)) {
    const n1 = begin();
    const sent = n1.receiveCrashAndRestart(app, message, { count, kept }).before;
    const isStored = sent.some((it) => it.message.type === "Stored");
    const told = `${puts.map(([name, it]) => (it === null ? `delete ${name}` : `put ${name} = ${it}`)).join(", ")}. During the last of these, ${text}. After the restart`;
    const before = new Map(puts.slice(0, -1));
    const after = new Map(puts);
    for (const again of ["", ", and three more puts"]) {
      for (const name of after.keys()) {
        const found = n1.get(name).value;
        const isOld = !isStored && found === (before.get(name) ?? null);
        if (!isOld)
          assertEqual(found, after.get(name), `${told}${again}, the value of ${name} (invariant 9)`);
      }
      for (let i = 0; i < 3; i++) n1.put(`later${i}`, "x");
    }
    const logLength = n1.node.bufferedDisk.entries.length;
    assertThat(
      logLength <= config.memtableSize,
      `${told}, six more pairs were put, and the log has ${logLength} pairs. With ${config.memtableSize} keys or more in the memtable, the store should write a segment and empty the log (invariant 10)`,
    );
  }
}
