import { expect, test } from "vitest";
import { exploreModel, type StateModel } from "#lib/explore";

/** The water jug puzzle: jugs of 3 and 5 liters can be filled, emptied, or poured into each other. */
const jugs: StateModel<readonly [number, number]> = {
  initial: [[0, 0]],
  key: ([small, big]) => 10 * small + big,
  *next([small, big]) {
    const toBig = Math.min(small, 5 - big);
    const toSmall = Math.min(big, 3 - small);
    yield* [
      [3, big],
      [small, 5],
      [0, big],
      [small, 0],
    ] as const;
    yield [small - toBig, big + toBig];
    yield [small + toSmall, big - toSmall];
  },
};

test("every state is visited once", () => {
  expect(exploreModel(jugs)).toEqual({ states: 16, transitions: 96, depth: 7, stopped: "complete" });
});

test("finds a shortest path to a violation", () => {
  const invariant = ([, big]: readonly [number, number]) => (big === 4 ? "4 liters" : undefined);
  const { violation, depth } = exploreModel({ ...jugs, invariant });
  expect(violation?.message).toBe("4 liters");
  expect(depth).toBe(6);
  expect(violation?.path.length).toBe(7);
  expect(violation?.path.at(-1)).toEqual([3, 4]);
});

test("stops at maxStates when the model is unbounded", () => {
  const count: StateModel<number> = { initial: [0], key: (n) => n, next: (n) => [n + 1], maxStates: 100 };
  expect(exploreModel(count)).toMatchObject({ states: 100, stopped: "state budget" });
});
