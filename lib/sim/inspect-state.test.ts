import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { inspectState } from "./inspect-state.ts";
import { privateFields } from "./private-state.ts";

test("copies fields that hold sets, maps, class instances and non-JSON values", () => {
  class Entry {
    term = 1;
    readonly value: string;
    constructor(value: string) {
      this.value = value;
    }
  }
  class Replica {
    votes = new Set(["n1", "n2"]);
    byKey = new Map<string, unknown>([["k", { at: [1, 2] }]]);
    log = [new Entry("a")];
    leader = undefined;
    late = Number.POSITIVE_INFINITY;
  }
  const node = new Replica();
  const { fields, isOpaque } = inspectState(node);
  expect(fields).toEqual({
    votes: { Set: ["n1", "n2"] },
    byKey: { Map: [["k", { at: [1, 2] }]] },
    log: [{ Entry: { term: 1, value: "a" } }],
    leader: "(undefined)",
    late: "(Infinity)",
  });
  expect(isOpaque).toBe(false);
  node.byKey.clear();
  expect(fields.byKey).toEqual({ Map: [["k", { at: [1, 2] }]] });
});

test("marks repeated references as aliases, unless the object is frozen", () => {
  const shared = { count: 1 };
  const frozen = Object.freeze({ type: "Put" });
  const cyclic: { self?: unknown } = {};
  cyclic.self = cyclic;
  expect(inspectState({ a: shared, b: shared }).fields).toEqual({ a: { count: 1 }, b: { alias: 0 } });
  expect(inspectState({ a: frozen, b: frozen }).fields).toEqual({ a: frozen, b: frozen });
  expect(inspectState({ cyclic }).fields).toEqual({ cyclic: { self: { alias: 0 } } });
});

test("flags values that can't be inspected as opaque", () => {
  expect(inspectState({ next: () => 1 })).toEqual({ fields: { next: "(a function)" }, isOpaque: true });
  expect(inspectState({ of: new WeakMap() }).isOpaque).toBe(true);
});

test("includes the private fields that each class in the hierarchy exposes", () => {
  class Base {
    #votes = 1;
    [privateFields](): object {
      return { "#votes": this.#votes };
    }
  }
  class Replica extends Base {
    #term = 2;
    open = true;
    override [privateFields](): object {
      return { "#term": this.#term };
    }
  }
  expect(inspectState(new Replica()).fields).toEqual({ open: true, "#term": 2, "#votes": 1 });
});

test("tells another realm's collections from a class that only has the same name", () => {
  const OwnSet = class {
    static readonly name = "Set";
    items = [1];
    *[Symbol.iterator]() {
      yield* this.items;
    }
  };
  const foreign = runInNewContext("({ set: new Set([1]), map: new Map([[1, 2]]) })");
  expect(inspectState({ own: new OwnSet(), ...foreign }).fields).toEqual({
    own: { Set: { items: [1] } },
    set: { Set: [1] },
    map: { Map: [[1, 2]] },
  });
});
