import { test } from "vitest";
import type { Exercise } from "#protocol/02-why-distribute";
import * as work from "#work/02-why-distribute";
import { assertThat } from "../../testkit/index.ts";
import { admitsDefeat, findsTheCheapest } from "./unit/3-clusters.ts";
import { carried, demandFit, laws, lawText, peakOf } from "./unit/3-law.ts";
import { near } from "./unit/numbers.ts";

const exercise: Exercise = work;

test("the throughput of a cluster follows the law", () => {
  for (const law of laws) {
    for (const nodes of [1, 2, 3, 10, 64]) {
      const [got, right] = [exercise.throughput(law, nodes), carried(law, nodes)];
      assertThat(
        near(got, right),
        `throughput(${lawText(law)}, ${nodes}) is ${got}, and by the law it is ${right} (invariant 5)`,
      );
    }
  }
});

test("if the measurements follow a law, the fit finds it", () => demandFit(exercise, 0, 0.01));

test("if the measurements are a little off, the fit is close to the law", () =>
  demandFit(exercise, 0.01, 0.05));

test("no other number of nodes carries more than the most useful one", () => {
  const others = [0.3, 0.12, 0.05, 0.03, 0.007, 0.002, 0.0001, 0.00001].flatMap((crosstalk) =>
    [0, 0.1, 0.35, 0.7, 0.95].map((contention) => ({ perS: 500, contention, crosstalk })),
  );
  for (const law of [...laws, ...others]) {
    const got = exercise.mostUseful(law);
    const most = peakOf(law);
    assertThat(
      Number.isInteger(got) && got >= 1,
      `mostUseful(${lawText(law)}) is ${got}: it should be ${most}, a whole number of nodes (invariant 5)`,
    );
    const [found, best] = [carried(law, got), carried(law, most)];
    assertThat(
      near(found, best),
      `mostUseful(${lawText(law)}) is ${got}, which carries ${found.toFixed(2)} requests a second. ${most} ${most === 1 ? "node carries" : "nodes carry"} ${best.toFixed(2)} (invariant 5)`,
    );
  }
});

test("the cheapest cluster carries the load, and no other that does costs less", () =>
  findsTheCheapest(exercise));

test("if no cluster carries the load, the result is null", () => admitsDefeat(exercise));
