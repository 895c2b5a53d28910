import type { ExploreOptions } from "#lib/explore";
import { Stream } from "#lib/random";
import { app, type Context, type Node, type NodeId } from "#lib/sim";

type Letter = "a" | "b";
type Ctx = Context<Letter, "t">;
type Action = (ctx: Ctx, machine: RandomMachine) => void;
type Table = readonly (readonly Action[])[];

/** A node that looks up its actions by event and state in a random table, to cover cases that no sane protocol would. */
class RandomMachine implements Node<Letter, "t"> {
  state = 0;
  readonly #tables: { readonly [event: string]: Table };

  constructor(tables: { readonly [event: string]: Table }) {
    this.#tables = tables;
  }

  onStart(ctx: Ctx): void {
    this.state = ctx.disk.get<number>("state") ?? 0;
    this.#act(ctx, "start");
  }
  onMessage(ctx: Ctx, _from: NodeId, message: Letter): void {
    this.#act(ctx, message);
  }
  onTimer(ctx: Ctx): void {
    this.#act(ctx, "t");
  }

  #act(ctx: Ctx, event: string): void {
    for (const action of this.#tables[event]?.[this.state] ?? []) action(ctx, this);
  }
}

/** Returns a model of two or three random nodes, with two requests, at most one crash, and one or two timeouts. */
export function createRandomModel(seed: number): ExploreOptions {
  const random = new Stream(seed, "machine");
  const ids = random.chance(0.7) ? ["n1", "n2"] : ["n1", "n2", "n3"];
  const createTables = () => {
    const createTable = (maxActions: number): Table =>
      Array.from({ length: 3 }, () =>
        Array.from({ length: random.int(maxActions + 1) }, () => pickAction(random, ids)),
      );
    return { start: createTable(2), a: createTable(4), b: createTable(4), t: createTable(4) };
  };
  const nodes = ids.map((id) => {
    const nodeTables = createTables();
    return [id, () => new RandomMachine(nodeTables)] as const;
  });
  return {
    nodes: Object.fromEntries(nodes),
    requests: { n1: ["a"], n2: [random.pick(["a", "b"])] },
    budgets: [{ crashes: random.int(2) }, { timers: random.between(1, 2) }],
  };
}

function pickAction(random: Stream, ids: readonly NodeId[]): Action {
  const value = random.int(3);
  const letter = random.pick<Letter>(["a", "b"]);
  const to = random.pick([...ids, app]);
  const actions: Action[] = [
    (_, machine) => {
      machine.state = value;
    },
    (ctx) => ctx.self !== to && ctx.send(to, letter),
    (ctx) => ctx.send(app, letter),
    (ctx) => ctx.setTimer("t", 10),
    (ctx) => ctx.cancelTimer("t"),
    (ctx) => ctx.disk.set("state", value),
    (ctx) => ctx.disk.sync(),
  ];
  return random.pick(actions);
}
