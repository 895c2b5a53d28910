/* A learner's own tests run without a type check, so no entry point of lib/ may pass in silence. */

import { describe, expect, test } from "vitest";
import { agreement, never } from "#lib/check";
import { Component } from "#lib/component";
import { explore, exploreModel } from "#lib/explore";
import { ClusterHarness } from "#lib/harness";
import { run } from "#lib/nemesis";
import { type AnyNode, type Context, Simulation, violationOf } from "#lib/sim";

type Ctx = Context<unknown, unknown>;
type System = { nodes: { [id: string]: () => AnyNode } };

class Greeter {
  onStart(ctx: Ctx): void {
    if (ctx.self === "n2") ctx.send("n1", "hello");
  }
  onMessage(): void {}
}

const toScenario = (system: System) => ({
  name: "00/greet",
  faultsMs: 100,
  healMs: 100,
  build: () => ({ ...system, completed: () => 1 }),
});

/** Each one throws its failure, or returns it as the result of the call. */
const entryPoints: { [name: string]: (system: System) => { message: string } | undefined } = {
  Simulation: (system) => void new Simulation({ seed: 1, ...system }).runUntil(100),
  ClusterHarness: (system) => void new ClusterHarness(system).runToEnd(),
  takeOver: (system) =>
    void ClusterHarness.takeOver(toScenario(system), {}, { replay: "00/greet:1", eventCount: 0 }).finish(),
  run: (system) => run(toScenario(system), {}, { seed: 1 }).failure,
  explore: (system) => explore(system).violation,
  "explore with a prefix": (system) =>
    explore({ ...system, prefix: { choose: () => undefined, dropMessages: true } }).violation,
};

const silence = never("nobody may speak", ({ node }) => `${node} spoke.`);

function crash(): never {
  throw new Error("a bug");
}

describe.each(Object.entries(entryPoints))("%s", (_, enter) => {
  const attempt =
    (options: object, n1: () => AnyNode = () => new Greeter()) =>
    () => {
      const failure = enter({ nodes: { n1, n2: () => new Greeter() }, ...options });
      if (failure) throw new Error(failure.message);
    };
  const createHost = (onStart: () => unknown) => () => ({
    onStart: (ctx: Ctx) => new Component("log", { onStart, onMessage() {} }, () => {}).start(ctx),
    onMessage() {},
  });

  test("checks a property from lib/check", () => {
    expect(attempt({ invariants: [silence] })).toThrow("n2 spoke.");
    expect(attempt({ invariants: [never("anything goes", () => undefined)] })).not.toThrow();
  });

  test("rejects an invariant of the wrong shape", () => {
    const anomaly = violationOf("x");
    const guesses = [
      () => false,
      crash,
      { name: "x", check: () => "no" },
      null,
      [silence],
      { anomaly },
      { onEvent() {} },
    ];
    for (const guess of guesses)
      expect(attempt({ invariants: [guess] })).toThrow("invariants[0] can't be checked");
  });

  test("rejects an invariant in the wrong place", () => {
    for (const invariants of [silence, [silence].values()])
      expect(attempt({ invariants })).toThrow("must be an array");
    expect(attempt({ invariant: silence })).toThrow("would never be checked");
    expect(attempt({ stateInvariants: [silence] })).toThrow("stateInvariants");
  });

  test("rejects an invariant that returns a boolean or a promise", () => {
    for (const create of [never, agreement])
      for (const result of [true, false, Promise.resolve()])
        expect(attempt({ invariants: [create("x", () => result as never)] })).toThrow("invalid result");
    expect(attempt({ invariants: [{ ...silence, check: () => false }] })).toThrow("returned false");
  });

  test("reports an exception in a constructor, a handler or a component", () => {
    expect(attempt({}, crash)).toThrow("a bug");
    expect(attempt({}, () => ({ onStart: crash, onMessage() {} }))).toThrow("a bug");
    expect(attempt({}, () => ({ onMessage: crash }))).toThrow("a bug");
    expect(attempt({}, createHost(crash))).toThrow("a bug");
    expect(
      attempt(
        {},
        createHost(async () => {}),
      ),
    ).toThrow("can't be async");
  });
});

test("exploreModel rejects a malformed invariant", () => {
  const attempt = (options: object) => () =>
    exploreModel({ initial: [0], next: () => [], key: String, ...options });
  expect(attempt({ invariants: [() => "no"] })).toThrow("would never be checked");
  expect(attempt({ invariant: silence })).toThrow("must be a function");
  expect(attempt({ invariant: () => true })).toThrow("returned true");
});
