import { describe, expect, test } from "vitest";
import { never } from "#lib/check";
import { explore } from "#lib/explore";
import { type AnyNode, app, type Context, inspectState, privateFields } from "#lib/sim";
import { inspectFields } from "#lib/trace";

type Ctx = Context<unknown, unknown>;

class Voter {
  onStart(ctx: Ctx): void {
    ctx.send("n1", "vote");
  }
  onMessage(): void {}
}

/** Counts duplicates as votes, and reveals nothing until the third. */
abstract class Candidate {
  abstract count(): number;
  onMessage(ctx: Ctx): void {
    if (this.count() === 3) ctx.send(app, "elected");
  }
}

class PrivateTally extends Candidate {
  #votes = 0;
  count(): number {
    return ++this.#votes;
  }
}
class InheritedTally extends PrivateTally {}
class NestedTally extends Candidate {
  tallies = new Map<number, PrivateTally>();
  count(): number {
    const tally = this.tallies.get(1) ?? new PrivateTally();
    this.tallies.set(1, tally);
    return tally.count();
  }
}

const tallies = new WeakMap<object, number>();
const increment = (owner: object) => tallies.set(owner, (tallies.get(owner) ?? 0) + 1).get(owner) as number;
/** This is how TypeScript compiles a private field for targets before ES2022. */
class TranspiledTally extends Candidate {
  constructor() {
    super();
    tallies.set(this, 0);
  }
  count(): number {
    return increment(this);
  }
}
class IndirectTally extends Candidate {
  count(): number {
    return increment(this);
  }
}

const votesKey = Symbol("votes");
class SymbolTally extends Candidate {
  [votesKey] = 0;
  count(): number {
    return ++this[votesKey];
  }
}
class IteratorTally extends Candidate {
  numbers = [1, 2, 3].values();
  count(): number {
    return this.numbers.next().value ?? 0;
  }
}

function createClosureTally(): AnyNode {
  let votes = 0;
  class ClosureTally extends Candidate {
    count(): number {
      return ++votes;
    }
  }
  return new ClosureTally();
}

const needsQuorum = never("one voter must not be a quorum", ({ kind }) =>
  kind === "notify" ? "n1 won." : undefined,
);
const check = (n1: () => AnyNode, invariants = [needsQuorum]) =>
  explore({ nodes: { n1, n2: () => new Voter() }, invariants, maxStates: 50 });

describe.each([
  ["a private field", () => new PrivateTally()],
  ["an inherited private field", () => new InheritedTally()],
  ["a helper that is created later", () => new NestedTally()],
  ["a transpiled private field", () => new TranspiledTally()],
  ["a WeakMap that the class doesn't mention", () => new IndirectTally()],
  ["a symbol's property", () => new SymbolTally()],
  ["an iterator", () => new IteratorTally()],
  ["a closure", createClosureTally],
])("with state in %s", (_, create) => {
  test("the search finds a bug that takes two duplicates", () => {
    expect(check(create).violation?.steps).toHaveLength(3);
  });

  test("a search that finds nothing refuses to give a verdict", () => {
    expect(() => check(create, [])).toThrow(/can't rule one out.*npx vitest/);
  });
});

test.each([0, -40])("a variable that all objects share is refused, if it starts at %i", (start) => {
  let votes = start;
  class SharedTally extends Candidate {
    count(): number {
      return ++votes;
    }
  }
  expect(() => check(() => new SharedTally())).toThrow("module variable");
});

test("a trace marks the private state that it can't read, but not private methods or constants", () => {
  class Stateless {
    static #step = 1;
    #get(): number {
      return Stateless.#step;
    }
    count(): number {
      return this.#get();
    }
  }
  expect(inspectFields(new InheritedTally())).toEqual([["#private", "(not visible)"]]);
  expect(inspectFields({ tally: new TranspiledTally() })).toEqual([
    ["tally", { TranspiledTally: { "#private": "(not visible)" } }],
  ]);
  expect(inspectFields(new Stateless())).toEqual([]);
});

test("a private field doesn't hide a superclass's field of the same name", () => {
  class Base {
    [privateFields]() {
      return { "#votes": 1 };
    }
  }
  class Derived extends Base {
    override [privateFields]() {
      return { "#votes": 2 };
    }
  }
  expect(inspectState(new Derived()).fields).toEqual({ "#votes": 2, "#votes (inherited)": 1 });
});
