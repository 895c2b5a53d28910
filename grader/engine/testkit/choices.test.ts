import { afterEach, expect, test } from "vitest";
import { violationOf } from "#lib/sim";
import { defineRules } from "../course/rules.ts";
import { assertEqual, fail } from "./assert.ts";
import { Choices } from "./choices.ts";
import { defaultRuns, setSettings } from "./context/settings.ts";
import { checkModel, checkProperty } from "./generated.ts";
import { drawJson, drawKeys, drawNodeIds, drawTime, vary, varyNumber } from "./values.ts";

afterEach(() => setSettings({ seed: 0, runs: defaultRuns }));

function drawEverything(random: Choices): unknown[] {
  return [
    random.between(3, 9),
    random.shuffle([1, 2, 3]),
    random.list(1, 4, () => random.list(0, 3, () => random.size(5, 5000))),
    random.pickLabeled([{ label: "a" }, { label: "b" }], () => 1),
    random.chance(0.5),
  ];
}

const seeds = Array.from({ length: 500 }, (_, i) => i + 1);

test("a recording replays the same values", () => {
  for (const seed of seeds) {
    const random = new Choices(seed);
    expect(drawEverything(random)).toEqual(drawEverything(new Choices(random.recorded)));
  }
});

test("an empty recording gives the simplest values, and an edited one stays within bounds", () => {
  expect(drawEverything(new Choices([]))).toEqual([3, [1, 2, 3], [[]], undefined, false]);
  expect(new Choices([99]).between(3, 9)).toBe(9);
  expect(new Choices([1]).chance(0)).toBe(false);
});

test("sizes cover every order of magnitude and both bounds", () => {
  const sizes = seeds.map((seed) => new Choices(seed).size(0, 99_999));
  expect(new Set(sizes.map((size) => String(size).length))).toEqual(new Set([1, 2, 3, 4, 5]));
  expect(new Set(seeds.map((seed) => new Choices(seed).size(2, 6)))).toEqual(new Set([2, 3, 4, 5, 6]));
});

test("the shared values include the usual edge cases", () => {
  const values = seeds.map((seed) => drawJson(new Choices(seed)));
  for (const value of [null, 0, "", false, [], {}]) expect(values).toContainEqual(value);
  expect(seeds.map((seed) => drawTime(new Choices(seed)))).toContain(0);
  const keys = drawKeys(new Choices(1), 30);
  expect(new Set(keys).size).toBe(30);
  expect(keys).not.toContain("constructor");
  for (const seed of seeds) expect(new Set(drawNodeIds(new Choices(seed), 5)).size).toBe(5);
});

test("varied values are unchanged under seed 0, and differ under every other", () => {
  expect([vary("x"), varyNumber(3, 1, 4)]).toEqual(["x", 3]);
  for (const seed of seeds) {
    setSettings({ seed, runs: defaultRuns });
    expect(vary("ab")).toBe(`${vary("a")}b`);
    expect(vary("x")).not.toBe("x");
    expect([1, 2, 4]).toContain(varyNumber(3, 1, 4));
  }
});

test("a property follows the base seed and the number of runs, and its failure carries the seed", () => {
  setSettings({ seed: 7, runs: 20 });
  let count = 0;
  checkProperty(() => count++, { runs: 50 });
  expect(count).toBe(5);
  expect(() =>
    checkProperty(() => assertEqual(++count < 8, true, violationOf("it is set"), "The flag")),
  ).toThrow(expect.objectContaining({ seeds: { base: 7, run: 7_000_003 } }));
});

test("a model is checked after every event, and never gets a disabled one", () => {
  checkModel(() => {
    let size = 0;
    let isChecked = true;
    const change = (amount: number) => {
      expect(isChecked).toBe(true);
      size = size + amount;
      isChecked = false;
    };
    return {
      events: {
        push: { weight: 1, run: () => change(1) },
        pop: { weight: 5, isEnabled: () => size > 0, run: () => change(-1) },
      },
      check() {
        isChecked = true;
        expect(size).toBeGreaterThanOrEqual(0);
      },
    };
  });
});

test("assertEqual reports a difference that truncation hides", () => {
  const rows = Array.from({ length: 50 }, (_, id) => ({ id, value: "old" }));
  expect(() =>
    assertEqual(rows, rows.with(40, { id: 40, value: "new" }), violationOf("rows match"), "The rows"),
  ).toThrow("The first difference is at [40].value: expected new, got old");
});

test("a property reports a later safety violation instead of an earlier, lesser failure", () => {
  const { anomalies } = defineRules({
    live: { class: "progress", statement: "it replies", anomalies: { stall: "Stall" } },
    durable: { class: "safety", statement: "it keeps writes", anomalies: { lostWrite: "Lost write" } },
  });
  const check = (unsafeRun: number) => () => {
    let run = 0;
    checkProperty(() => {
      run++;
      if (run === 2) throw new Error("unknown transaction");
      if (run === unsafeRun || run === 1)
        fail(run === 1 ? anomalies.stall : anomalies.lostWrite, `run ${run}`);
    });
  };
  expect(check(150)).toThrow("Lost write: run 150");
  expect(check(-1)).toThrow("Stall: run 1");
});

test("a count takes the same values from a seed as a choice between two ranges", () => {
  for (const seed of seeds) {
    const random = new Choices(seed);
    const expected = random.chance(0.2) ? random.between(10, 40) : random.between(2, 5);
    expect(new Choices(seed).count([2, 5], 0.2, [10, 40])).toBe(expected);
  }
});
