import type { Close } from "#protocol/18-from-one-node-to-many";
import { assertEqual, assertThat, crashPoints } from "../../../testkit/index.ts";
import { config, GatewayBench, type GatewayClass, retryMs, sameQuestions } from "./gateway-harness.ts";

const x = { key: "x", version: 9, value: "a" };

/** A gateway in the phase new, with x in both stores. The pause is step 3, and the new store is alone from step 4 on. */
function gatewayInNew(Gateway: GatewayClass): GatewayBench {
  const bench = new GatewayBench(Gateway, [x]);
  bench.stores.new.install(x);
  bench.go("bridge", "new");
  return bench;
}

function pause(bench: GatewayBench): void {
  bench.close(3, "pause");
  bench.settle();
  bench.close(3, "pause");
  confirms(bench, 3, "No Put was under way, and the operator sent Close with the stage pause twice");
}

function confirms(bench: GatewayBench, step: number, when: string): void {
  assertThat(
    bench.confirmed().includes(step),
    `${when}. g1 didn't send Entered for step ${step} (invariant 8)`,
  );
}

export function writesNothingInThePause(Gateway: GatewayClass): void {
  const bench = gatewayInNew(Gateway);
  pause(bench);
  const puts = [bench.put("x", "b"), bench.put("y", "c")];
  bench.solo.advance(3 * retryMs);
  sameQuestions(
    bench.asked(),
    [],
    "In the pause, the application sent two Puts. The questions of g1 (invariant 11)",
  );
  assertThat(
    puts.every((seq) => bench.done(seq) === undefined),
    "In the pause, the application sent two Puts, and g1 sent Done although no store has the value (invariant 5)",
  );
  bench.stores.old.install({ ...x, version: 10, value: "old" });
  const seq = bench.get("x");
  const asked = bench.asked();
  sameQuestions(
    asked,
    [{ to: "new", type: "Read", key: "x" }],
    "In the pause, the application sent Get. The questions of g1, which should be those of the phase new (invariant 11)",
  );
  bench.answer(asked);
  assertEqual(
    bench.done(seq),
    "a",
    "In the pause, the application sent Get. The value in Done (invariant 5)",
  );
}

export function finishesEarlierWrites(Gateway: GatewayClass): void {
  const bench = gatewayInNew(Gateway);
  const seqs = [bench.put("x", "b"), bench.put("y", "c")];
  const [first, second] = bench.asked();
  for (const [answered, text] of [
    [[], "Two Puts of the phase new are under way"],
    [[first!], "Of two Puts of the phase new, one is under way"],
  ] as const) {
    bench.answer(answered);
    bench.answer(bench.asked().filter(({ question }) => question.type === "Install"));
    bench.close(3, "pause");
    assertThat(!bench.confirmed().includes(3), `${text}, but g1 confirmed the pause (invariant 11)`);
  }
  bench.answer([second!]);
  bench.close(3, "pause");
  assertThat(
    !bench.confirmed().includes(3) || bench.stores.new.rows.some(({ value }) => value === "c"),
    "A Put of the phase new has a version of the old store, and the new store hasn't got the row yet. But g1 confirmed the pause (invariant 11)",
  );
  bench.settle();
  bench.close(3, "pause");
  confirms(bench, 3, "Two Puts began before the pause, and both are done. The operator sent Close again");
  assertEqual(
    seqs.map((seq) => bench.done(seq)),
    [null, null],
    "Two Puts began before the pause. The values in their Done (invariant 8)",
  );
  assertEqual(
    bench.stores.new.rows.map(({ value }) => value).sort(),
    ["b", "c"],
    "Two Puts began before the pause. The values in the new store (invariant 5)",
  );
  confirmsWhileBusy(Gateway);
}

/** In a busy shop, some request is always open. */
function confirmsWhileBusy(Gateway: GatewayClass): void {
  const bench = gatewayInNew(Gateway);
  bench.put("x", "b");
  const earlier = bench.asked();
  bench.close(3, "pause");
  bench.put("y", "c");
  bench.get("y");
  // The Read gets no reply.
  bench.asked();
  bench.answer(earlier);
  bench.answer(bench.asked());
  bench.close(3, "pause");
  confirms(
    bench,
    3,
    "The only open requests are a Put and a Get that came during the pause. The operator sent Close again",
  );
}

export function usesOnlyTheNewStore(Gateway: GatewayClass): void {
  const bench = gatewayInNew(Gateway);
  pause(bench);
  const waiting = [bench.put("x", "b"), bench.put("x", null), bench.put("y", "")];
  bench.close(4, "alone");
  const asked = bench.settle();
  bench.close(4, "alone");
  confirms(bench, 4, "After the pause, the operator sent Close with the stage alone twice");
  // The Puts are open at the same time, so any order is right.
  const placeOf = ({ question }: (typeof asked)[number]) =>
    question.type === "Write" ? ["b", null, ""].indexOf(question.value) : waiting.length;
  sameQuestions(
    [...asked, ...bench.settle()].sort((a, b) => placeOf(a) - placeOf(b)),
    [
      { to: "new", type: "Write", key: "x", value: "b" },
      { to: "new", type: "Write", key: "x", value: null },
      { to: "new", type: "Write", key: "y", value: "" },
    ],
    "Three Puts have waited during the pause, and then the new store is alone. The questions of g1 (invariant 11)",
  );
  const later = [bench.put("z", "d"), bench.get("z"), bench.get("never written")];
  sameQuestions(
    bench.settle(),
    [
      { to: "new", type: "Write", key: "z", value: "d" },
      { to: "new", type: "Read", key: "z" },
      { to: "new", type: "Read", key: "never written" },
    ],
    "The new store is alone, and the application sent a Put and two Gets. The questions of g1 (invariant 11)",
  );
  assertEqual(
    [...waiting, ...later].map((seq) => bench.done(seq)),
    [null, null, null, null, "d", null],
    "Three Puts have waited. Then came a Put and two Gets. The values in their Done (invariant 8)",
  );
}

/** Where the next Put goes. */
function stageOf(bench: GatewayBench): Close["stage"] | "before the pause" {
  bench.put("stage", "x");
  const [first] = bench.asked();
  if (!first) return "pause";
  return first.store === "new" ? "alone" : "before the pause";
}

export function remembersItsStage(Gateway: GatewayClass): void {
  for (const stage of ["pause", "alone"] as const) {
    const step = stage === "pause" ? 3 : 4;
    const start = () => {
      const bench = gatewayInNew(Gateway);
      if (stage === "alone") pause(bench);
      return bench;
    };
    const calm = start();
    calm.close(step, stage);
    for (const { count, kept, text } of crashPoints("g1", calm.solo.effects)) {
      const bench = start();
      bench.solo.receiveAndCrash(config.operator, { type: "Close", step, stage }, count, kept);
      bench.restart();
      // The operator hasn't heard of it, or has lost the confirmation.
      if (!bench.confirmed().includes(step)) bench.close(step, stage);
      confirms(
        bench,
        step,
        `The operator sent Close with the stage ${stage}. Then ${text}, and the Close came again`,
      );
      assertEqual(
        stageOf(bench),
        stage,
        `g1 confirmed the stage ${stage}, and before or after that, ${text}. The stage of g1, as its next Put shows it (invariant 11)`,
      );
    }
  }
}

export function ignoresLateOrders(Gateway: GatewayClass): void {
  for (const crashes of [false, true]) {
    const bench = gatewayInNew(Gateway);
    pause(bench);
    bench.enter(2, "new");
    bench.enter(1, "bridge");
    assertEqual(
      stageOf(bench),
      "pause",
      "In the pause came late Enters with the steps 1 and 2. The stage of g1 (invariant 11)",
    );
    bench.close(4, "alone");
    bench.settle();
    if (crashes) bench.crash();
    bench.close(3, "pause");
    bench.enter(1, "bridge");
    assertEqual(
      stageOf(bench),
      "alone",
      `The new store is alone${crashes ? ", and g1 has crashed since" : ""}. Then came a late Close with step 3, and a late Enter with step 1. The stage of g1 (invariant 11)`,
    );
  }
}
