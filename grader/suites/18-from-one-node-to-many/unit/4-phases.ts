import type { Phase, Row } from "#protocol/18-from-one-node-to-many";
import { assertEqual, assertThat, crashPoints } from "../../../testkit/index.ts";
import {
  config,
  type Expected,
  GatewayBench,
  type GatewayClass,
  retryMs,
  sameQuestions,
} from "./gateway-harness.ts";

const x = { key: "x", version: 9, value: "a" };
const gone = { key: "gone", version: 11, value: null };

const read = (key: string, to: "old" | "new" = "old"): Expected => ({ to, type: "Read", key });
const install = (row: Row): Expected => ({ to: "new", type: "Install", row });

/** Answers one question after another, and looks each time whether the application was told. */
function oneByOne(bench: GatewayBench, seq: number, expected: readonly Expected[], when: string): void {
  for (const [i, question] of expected.entries()) {
    const asked = bench.asked();
    sameQuestions(asked, [question], `${when}. Question ${i + 1} of ${expected.length} of g1 (invariant 5)`);
    assertThat(
      bench.done(seq) === undefined,
      `${when}. g1 sent Done before this question had a reply: ${question.type} to the ${question.to} store (invariant 5)`,
    );
    bench.answer(asked);
  }
  sameQuestions(bench.asked(), [], `${when}. What g1 asked although it didn't have to (invariant 10)`);
  assertThat(
    bench.done(seq) !== undefined,
    `${when}. All questions have a reply, but g1 didn't send Done (invariant 8)`,
  );
}

export function writesToBoth(Gateway: GatewayClass): void {
  for (const [phases, name] of [
    [["bridge"], "bridge"],
    [["bridge", "new"], "new"],
  ] as const) {
    const bench = new GatewayBench(Gateway, [x]);
    bench.go(...phases);
    for (const [version, value] of [
      [10, "b"],
      [11, null],
      [12, ""],
    ] as const) {
      const row = { key: "x", version, value };
      const when = `In the phase ${name}, the application sent Put with x = ${JSON.stringify(value)}`;
      const seq = bench.put("x", value);
      oneByOne(bench, seq, [{ to: "old", type: "Write", key: "x", value }, install(row)], when);
      assertEqual(bench.done(seq), null, `${when}. The value in the Done for a Put (invariant 5)`);
    }
  }
}

export function readsWhatBothHave(Gateway: GatewayClass): void {
  const bench = new GatewayBench(Gateway, [x, gone]);
  bench.go("bridge");
  const when = (key: string) => `In the bridge, the application sent Get for ${key}`;
  const first = bench.get("x");
  oneByOne(bench, first, [read("x"), install(x)], when("x"));
  assertEqual(bench.done(first), "a", "The value that a Get found in the bridge (invariant 5)");
  const deleted = bench.get("gone");
  oneByOne(bench, deleted, [read("gone"), install(gone)], when("a deleted key"));
  assertEqual(bench.done(deleted), null, "The value of a deleted key");
  oneByOne(bench, bench.get("y"), [read("y")], when("a key that was never written"));
  const seqs = [bench.put("x", "b"), bench.get("x"), bench.get("x")];
  bench.answer(bench.asked());
  assertThat(
    seqs.every((seq) => bench.done(seq) === undefined),
    "In the bridge, a Put and two Gets for x were open. The old store has replied, but the new store hasn't got the row yet: each Install is still on its way. But g1 sent Done (invariant 5)",
  );
  bench.settle();
  assertThat(
    seqs.every((seq) => bench.done(seq) !== undefined),
    "In the bridge, a Put and two Gets for x were open. Both stores have replied, but g1 didn't send Done for each of them (invariant 8)",
  );
}

export function readsFromTheNew(Gateway: GatewayClass): void {
  const bench = new GatewayBench(Gateway, [x]);
  bench.go("bridge", "new");
  bench.stores.new.install({ ...x, version: 10, value: "b" });
  const seq = bench.get("x");
  oneByOne(bench, seq, [read("x", "new")], "In the phase new, the application sent Get (invariant 10)");
  assertEqual(
    bench.done(seq),
    "b",
    "The new store has x = b. The value that a Get found in the phase new (invariant 5)",
  );
  const when = "In the phase new, the application sent Get for a key that was never written (invariant 10)";
  oneByOne(bench, bench.get("y"), [read("y", "new")], when);
}

export function finishesByTheOldRules(Gateway: GatewayClass): void {
  for (const kinds of [["Get"], ["Put"], ["Get", "Put"]] as const) {
    finishes(Gateway, kinds, "old", "bridge");
    finishes(Gateway, kinds, "bridge", "new");
  }
  waitsForTheLastOne(Gateway);
  confirmsWhileNewRequestsAreOpen(Gateway);
}

/** In a busy shop, there is always an open request. */
function confirmsWhileNewRequestsAreOpen(Gateway: GatewayClass): void {
  const bench = new GatewayBench(Gateway, [x]);
  bench.get("x");
  const earlier = bench.asked();
  bench.enter(1, "bridge");
  bench.get("x");
  bench.asked();
  bench.answer(earlier);
  bench.enter(1, "bridge");
  assertThat(
    bench.confirmed().includes(1),
    "g1 entered the bridge, and all requests of the phase old are done. The operator sent Enter again, but g1 didn't confirm. Only a request that began after the first Enter is still open, and in a busy shop there is always one (invariant 8)",
  );
}

/** Three requests for the same key are under way, and one of them takes longer than the others. */
function waitsForTheLastOne(Gateway: GatewayClass): void {
  for (const slow of [0, 1, 2]) {
    const bench = new GatewayBench(Gateway, [x]);
    const seqs = [bench.get("x"), bench.put("x", "b"), bench.get("x")];
    const asked = bench.asked();
    const held = asked.slice(slow, slow + 1);
    bench.answer(asked.filter((it) => !held.includes(it)));
    for (const next of ["", ", and a new one has begun"]) {
      bench.enter(1, "bridge");
      assertThat(
        !bench.confirmed().includes(1) || seqs.every((seq) => bench.done(seq) !== undefined),
        `Three requests for x began in the phase old. Two of them are done${next}. g1 confirmed the bridge, although the third request is still under way (invariant 7)`,
      );
      bench.get("x");
    }
    bench.answer(held);
    bench.settle();
    bench.enter(1, "bridge");
    assertThat(
      bench.confirmed().includes(1),
      "Three requests for x began in the phase old, and all are done. The operator sent Enter again, but g1 didn't confirm (invariant 8)",
    );
  }
}

/** Some requests begin in one phase, and then comes the next one. */
function finishes(
  Gateway: GatewayClass,
  kinds: readonly ("Get" | "Put")[],
  before: "old" | "bridge",
  next: "bridge" | "new",
): void {
  const bench = new GatewayBench(Gateway, [x]);
  if (before === "bridge") bench.go("bridge");
  const step = before === "bridge" ? 2 : 1;
  const seqs = kinds.map((kind) => (kind === "Get" ? bench.get("x") : bench.put("y", "c")));
  const asked = bench.asked();
  for (let i = 0; i < 3; i++) {
    bench.enter(step, next);
    bench.solo.advance(2 * retryMs);
    assertThat(
      !bench.confirmed().includes(step),
      `A ${kinds[0]} of the phase ${before} is under way, but g1 confirmed the phase ${next} (invariant 7)`,
    );
  }
  bench.enter(1, "bridge");
  assertThat(
    before === "old" || !bench.confirmed().includes(step),
    `A ${kinds[0]} of the phase bridge is under way, and g1 hasn't confirmed the phase new. Then a late Enter with step 1 came, and g1 confirmed step 2 (invariant 7)`,
  );
  // Each question was sent several times by now.
  bench.asked();
  const later = bench.get("x");
  const isEarly = () => seqs.some((seq) => bench.done(seq) !== undefined);
  bench.answer(asked);
  assertThat(
    before === "old" || !isEarly(),
    "A request began in the bridge, and then came Enter for the phase new. Before Done, the new store has to have the row, as in the bridge (invariant 5)",
  );
  bench.settle();
  bench.enter(step, next);
  bench.settle();
  assertThat(
    bench.confirmed().includes(step),
    `No request of the phase ${before} is under way any more. The operator sent Enter again, but g1 didn't confirm (invariant 8)`,
  );
  for (const seq of [...seqs, later]) {
    assertThat(
      bench.done(seq) !== undefined,
      `The application sent a request while g1 went from the phase ${before} to the phase ${next}, and the request never got Done (invariant 8)`,
    );
  }
}

/** The phase, as far as a get shows it. The row is new each time, because a gateway may know which rows the new store has. */
function phaseOf(bench: GatewayBench): Phase {
  const { version } = bench.stores.old.rows.find(({ key }) => key === x.key)!;
  bench.stores.old.install({ ...x, version: version + 1 });
  bench.get("x");
  const asked = bench.settle();
  if (asked[0]?.store === "new") return "new";
  return asked.length > 1 ? "bridge" : "old";
}

export function remembersItsPhase(Gateway: GatewayClass): void {
  for (const phases of [["bridge"], ["bridge", "new"], ["bridge", "new", "bridge"]] as const) {
    const [phase, step] = [phases.at(-1)!, phases.length];
    const earlier = phases.slice(0, -1);
    const start = () => {
      const bench = new GatewayBench(Gateway, [x]);
      bench.go(...earlier);
      return bench;
    };
    const calm = start();
    calm.enter(step, phase);
    for (const { count, kept, text } of crashPoints("g1", calm.solo.effects)) {
      const bench = start();
      bench.solo.receiveAndCrash(config.operator, { type: "Enter", step, phase }, count, kept);
      bench.restart();
      if (!bench.confirmed().includes(step)) continue;
      assertEqual(
        phaseOf(bench),
        phase,
        `g1 confirmed the phase ${phase}. Then ${text}. The phase after the restart (invariant 7)`,
      );
    }
  }
}

export function ignoresLateEnters(Gateway: GatewayClass): void {
  const phases: Phase[] = [
    "bridge",
    "new",
    "bridge",
    "old",
    "bridge",
    "new",
    "bridge",
    "old",
    "bridge",
    "new",
    "bridge",
  ];
  for (const count of [2, 10, 11]) {
    const bench = new GatewayBench(Gateway, [x]);
    bench.go(...phases.slice(0, count));
    const phase = phases[count - 1]!;
    for (const crashes of [false, true]) {
      if (crashes) bench.crash();
      for (const late of [count - 1, 1, 9].filter((it) => it < count)) {
        bench.enter(late, phases[late - 1]!);
        const after = crashes ? ", and after a crash" : "";
        assertEqual(
          phaseOf(bench),
          phase,
          `g1 is at step ${count}${after}. Then came a late Enter with step ${late}. The phase of g1 (invariant 7)`,
        );
      }
    }
  }
}
