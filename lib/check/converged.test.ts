import { expect, test } from "vitest";
import { converged } from "#lib/check";

test("replicas with equal values have converged, regardless of property order", () => {
  const replicas = new Map([
    ["n1", { x: 1, y: { a: 1, b: 2 } }],
    ["n2", { y: { b: 2, a: 1 }, x: 1 }],
  ]);
  expect(converged(replicas)).toEqual({ ok: true });
});

test("the witness names the first key that differs, with both values", () => {
  const replicas = new Map<string, { [key: string]: number | null }>([
    ["n1", { a: 1, x: 7, z: 1 }],
    ["n2", { a: 1, x: 7, z: 2 }],
    ["n3", { a: 1, z: 1 }],
  ]);
  expect(converged(replicas)).toMatchObject({
    ok: false,
    witness: {
      text: "Replicas diverged: n1 has x = 7, but n3 has no value for x.",
      key: "x",
      nodes: ["n1", "n3"],
    },
  });
  expect(
    converged(
      new Map([
        ["n1", { x: null }],
        ["n2", {}],
      ]),
    ),
  ).toMatchObject({ ok: false });
});

test("throws if there are no replicas", () => {
  expect(() => converged(new Map())).toThrow("converged() needs at least one replica. Pass a Map");
});
