import { formatValue } from "#lib/trace";
import type { Exercise } from "#protocol/08-clocks";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import { relation } from "../cluster/timestamp-checks.ts";
import { valuesOf } from "./3-sibling-model.ts";
import { state, version } from "./3-siblings.ts";
import { peers, StoreHarness, shareMs } from "./store-harness.ts";

/* One server of 08.3 on its harness, one function a test. */

type Class = Exercise["Store"];

const list = (values: readonly string[]) => values.join(" and ") || "nothing";

export function answers(Store: Class): void {
  const n1 = new StoreHarness(Store);
  const empty = n1.get("k");
  assertEqual(empty.values, [], "The values of a key that no client has written");
  assertThat(
    relation(empty.context, {}) === "equal",
    `The context of a key that no client has written is ${formatValue(empty.context)}: it should be {}`,
  );
  n1.put("k", "a");
  assertEqual(n1.values("k"), ["a"], "The values of k after a Put of a");
  assertEqual(n1.values("other"), [], "The values of another key after a Put of k");
  const keys = ["k10", "k1", "Ann", "ann", "a/b", "a", "constructor", "seen", ""];
  for (const key of keys) {
    assertEqual(
      n1.values(key),
      [],
      `The values of the key ${formatValue(key)}, after Puts of other keys only`,
    );
    n1.put(key, `of ${key}`);
  }
  for (const key of keys)
    assertEqual(
      n1.values(key),
      [`of ${key}`],
      `The values of the key ${formatValue(key)}, after one Put of it`,
    );
  n1.put("none", "");
  assertEqual(n1.values("none"), [""], 'The values of a key after a Put of ""');
}

export function makesSiblings(Store: Class): void {
  const n1 = new StoreHarness(Store);
  n1.put("k", "a");
  n1.put("k", "b");
  assertThat(
    list(n1.values("k")) === "a and b",
    `Two clients put a and b at n1, neither of which had seen the other's, and n1 answers with ${list(n1.values("k"))}: both should be there (invariant 4)`,
  );
  n1.put("k", "c", n1.get("k").context);
  assertThat(
    list(n1.values("k")) === "c",
    `A client that had read a and b put c with that context, and n1 answers with ${list(n1.values("k"))}: c replaces both (invariant 5)`,
  );
}

export function replacesLess(Store: Class): void {
  const n1 = new StoreHarness(Store);
  n1.put("k", "a");
  const { context } = n1.get("k");
  n1.put("k", "b", context);
  n1.put("k", "c", context);
  assertThat(
    list(n1.values("k")) === "b and c",
    `Two clients had read a and put b and c, and n1 answers with ${list(n1.values("k"))}: both replace a, and neither had seen the other (invariants 4 and 5)`,
  );
}

export function takesEqualValues(Store: Class): void {
  const n1 = new StoreHarness(Store);
  n1.put("k", "a");
  n1.put("k", "b");
  n1.put("k", "a", n1.get("k").context);
  assertThat(
    list(n1.values("k")) === "a",
    `n1 had a and b; a client that had read both chose a, and put a again with that context, and n1 answers with ${list(n1.values("k"))}: this Put replaces both (invariant 5)`,
  );
  const other = new StoreHarness(Store);
  other.put("k", "a");
  const { context } = other.get("k");
  other.put("k", "a");
  other.put("k", "c", context);
  assertThat(
    list(other.values("k")) === "a and c",
    `n1 had a, and a client read it. Another client, which had read nothing, put a as well. The first client put c with its context, and n1 answers with ${list(other.values("k"))}: no client that had seen the second a has replaced it (invariant 4)`,
  );
}

export function givesWhatItHasSeen(Store: Class): void {
  const n1 = new StoreHarness(Store);
  const seen = { n2: 5, n3: 2 };
  n1.share("n3", "k", state(seen, version("n3", 2, "y")));
  const { context } = n1.get("k");
  assertThat(
    relation(context, seen) === "equal",
    `n3 told n1 that the seen of k is ${formatValue(seen)} and its only version is y, with the dot (n3, 2), and n1 gives the context ${formatValue(context)}: the context of a GetReply is seen, with the writes that have been replaced (invariant 5)`,
  );
}

export function keepsAcknowledged(Store: Class): void {
  const untouched = new StoreHarness(Store);
  for (const crash of untouched.listPutCrashPoints("k", "a", {})) {
    const n1 = new StoreHarness(Store);
    const { isAnswered } = n1.putAndCrash("k", "a", {}, crash);
    const values = list(n1.values("k"));
    assertThat(
      !isAnswered || values === "a",
      `n1 answered a Put of k = a with PutReply; ${crash.text}; after its restart it has ${values} (invariant 4)`,
    );
  }
  const n1 = new StoreHarness(Store);
  n1.put("k", "a");
  n1.crashAndRestart();
  assertThat(
    list(n1.values("k")) === "a",
    `n1 answered a Put of k = a, crashed, and has ${list(n1.values("k"))} (invariant 4)`,
  );
}

export function tellsEverything(Store: Class): void {
  const n1 = new StoreHarness(Store);
  n1.put("k", "a");
  n1.put("a/b", "c");
  n1.put("", "e");
  n1.share("n3", "j", state({ n3: 2 }, version("n3", 2, "x")));
  for (let round = 1; round <= 3; round++) {
    const shares = n1.sharesWithin(shareMs + 1);
    for (const peer of peers) {
      for (const [key, values] of [
        ["k", "a"],
        ["a/b", "c"],
        ["", "e"],
        ["j", "x"],
      ] as const) {
        const last = shares.findLast(({ to, message }) => to === peer && message.key === key);
        const got = last && list(valuesOf(last.message.siblings));
        const when = `n1 has ${formatValue(key)} = ${values}. In period ${round} of ${shareMs} ms`;
        assertThat(
          got !== undefined,
          `${when} it sent ${peer} no Share of ${formatValue(key)}, so ${peer} may never hear of it (invariant 6)`,
        );
        assertThat(
          got === values,
          `${when} the last Share of ${formatValue(key)} that it sent ${peer} had the values ${got}: it should have ${values}, once (invariant 6)`,
        );
      }
    }
    if (round === 2) n1.crashAndRestart();
    if (round === 2) n1.share("n3", "j", state({ n3: 2 }, version("n3", 2, "x")));
  }
  const told = new Set<string>();
  for (let i = 1; i <= 10; i++) {
    n1.put("busy", `${i}`);
    for (const { to, message } of n1.sharesWithin(shareMs - 10)) if (message.key === "k") told.add(to);
  }
  assertEqual(
    [...told].sort(),
    [...peers].sort(),
    `Which peers n1 sent a Share of k, while for ${10 * (shareMs - 10)} ms a Put of another key came every ${shareMs - 10} ms (invariant 6)`,
  );
}

export function takesIn(Store: Class): void {
  const n1 = new StoreHarness(Store);
  n1.put("k", "a");
  n1.share("n2", "k", state({ n2: 1 }, version("n2", 1, "x")));
  assertEqual(
    n1.values("k"),
    ["a", "x"],
    "The values of k after a Put of a, and a Share of n2 with x (invariant 4)",
  );
  const { context } = n1.get("k");
  n1.put("k", "c", context);
  n1.share("n2", "k", state({ n2: 1 }, version("n2", 1, "x")));
  assertEqual(
    n1.values("k"),
    ["c"],
    "The values of k after c, whose client had read a and x, and the same Share again (invariant 5)",
  );
}

export function reusesNoDot(Store: Class): void {
  const before = new StoreHarness(Store);
  before.put("k", "a");
  for (const crash of before.listPutCrashPoints("k", "b", {})) {
    const n1 = new StoreHarness(Store);
    n1.put("k", "a");
    const { shares } = n1.putAndCrash("k", "b", {}, crash);
    const heard = shares.flatMap(({ message }) => message.siblings.versions);
    n1.put("k", "c");
    const known = n1.told("k").versions;
    for (const [i, { dot, value }] of known.entries()) {
      const twin = known.slice(0, i).find((it) => it.dot.node === dot.node && it.dot.counter === dot.counter);
      assertThat(
        twin === undefined,
        `n1 took a; b came, and ${crash.text}; then it took c, and now both ${twin?.value} and ${value} have the dot ${formatValue(dot)}: a dot names one write (invariant 4)`,
      );
      const other = heard.find((it) => it.dot.node === dot.node && it.dot.counter === dot.counter);
      assertThat(
        other === undefined || other.value === value,
        `n1 told its peers of ${other?.value}, with the dot ${formatValue(dot)}; ${crash.text}; then it gave the same dot to ${value}: who knows the one will never take the other (invariant 4)`,
      );
    }
    const values = n1.values("k");
    assertThat(
      values.includes("a") && values.includes("c"),
      `n1 took a; b came, and ${crash.text}; then it took c, whose client had seen nothing, and has ${list(values)} (invariant 4)`,
    );
  }
}

export function staysReplaced(Store: Class): void {
  const n1 = new StoreHarness(Store);
  n1.put("k", "a");
  n1.put("k", "b", n1.get("k").context);
  n1.crashAndRestart();
  assertEqual(
    n1.values("k"),
    ["b"],
    "The values of k after a, and b whose client had read a, and a crash (invariants 4 and 5)",
  );
  const dots = n1.told("k").versions.map(({ dot }) => dot.counter);
  n1.put("k", "c");
  const after = n1.told("k").versions.find(({ value }) => value === "c")?.dot.counter ?? 0;
  assertThat(
    after > Math.max(...dots),
    `Before the crash n1 gave the counters up to ${Math.max(...dots)}; after it, c got ${after} (invariant 4)`,
  );
}

export function agrees(Store: Class): void {
  const [n1, other] = [new StoreHarness(Store), new StoreHarness(Store)];
  n1.put("k", "a");
  // The second harness plays n1 as well, so its own writes come from outside, as those of n2.
  const fromOther = state({ n1: 1, n2: 2 }, version("n2", 1, "x"), version("n2", 2, "y"));
  other.share("n2", "k", fromOther);
  const mine = n1.told("k");
  n1.share("n2", "k", fromOther);
  other.share("n3", "k", mine);
  assertEqual(
    other.values("k"),
    n1.values("k"),
    "What one server has after it heard from the other, and what the other has after it heard from the first (invariant 6)",
  );
}
