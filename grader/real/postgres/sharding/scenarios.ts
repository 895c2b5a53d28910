import { type Query, type Row, toSql } from "#lib/query";
import { type Random, Stream } from "#lib/random";
import { canonical } from "#lib/sim";
import { formatValue, pluralize } from "#lib/trace";
import type * as protocol from "#protocol/06-cross-shard-queries";
import type { Doing } from "../../node-runtime.ts";
import { Broken, type SceneResult } from "../../suite/result.ts";
import { type Servers, shardNames } from "../servers.ts";
import { ShardingHarness } from "./harness.ts";

interface Scene {
  /** What should be so. */
  readonly title: string;
  /** Gives a sentence about what was found; throws `Broken` if that is not what should be. */
  play(shop: ShardingHarness, work: protocol.Exercise, servers: Servers): Promise<string>;
}

const countAll: Query = { from: "orders", columns: [], aggregates: [{ take: "count", of: null, as: "n" }] };
const queryCount = 100;

/** What the office wants to know. */
function anyQuery(random: Random): Query {
  const amount = { of: "amount", as: "result" } as const;
  const best = [{ column: "result", descending: true }];
  const from = "orders";
  const query = random.pick<Omit<Query, "from">>([
    {
      columns: ["id", "amount"],
      orderBy: [{ column: "amount", descending: true }, { column: "id" }],
      limit: 10,
    },
    { columns: ["id"], orderBy: [{ column: "city" }, { column: "id" }], limit: 5, offset: random.int(20) },
    { columns: [], aggregates: [{ take: "count", of: null, as: "n" }] },
    { columns: ["city"], aggregates: [{ take: "avg", ...amount }], orderBy: [{ column: "city" }] },
    {
      columns: ["item"],
      aggregates: [{ take: "sum", ...amount }],
      orderBy: [...best, { column: "item" }],
      limit: 3,
    },
    {
      columns: ["customer"],
      aggregates: [{ take: "max", ...amount }],
      orderBy: [...best, { column: "customer" }],
      limit: 3,
    },
    { columns: [], aggregates: [{ take: "count distinct", of: "item", as: "items" }] },
    { columns: ["city"], aggregates: [{ take: "median", ...amount }], orderBy: [{ column: "city" }] },
  ]);
  const customers = [random.int(300), random.int(300)].map((number) => `c${number}`);
  const where = random.pick<Required<Query>["where"]>([
    [],
    [{ column: "amount", is: ">=", to: random.int(500) }],
    [{ column: "customer", is: "in", to: customers }],
  ]);
  return { from, where, ...query };
}

async function expectWhole(shop: ShardingHarness, query: Query): Promise<Row[]> {
  const [answer, expected] = [await shop.query(query), await shop.whole(query)];
  if (answer.type === "Failed") {
    throw new Broken(
      `${toSql(query)} has failed, because ${answer.missing.join(", ")} didn't reply in time.`,
      "late",
    );
  }
  if (canonical(answer.rows) === canonical(expected)) return expected;
  throw new Broken(
    `${toSql(query)} was answered ${formatValue(answer.rows, 200)}, but one table with all the orders gives ${formatValue(expected, 200)} (invariant 2).`,
  );
}

const likeOne: Scene = {
  title: "four databases answer like one",
  async play(shop) {
    const random = new Stream(2, "queries");
    for (let i = 0; i < queryCount; i++) await expectWhole(shop, anyQuery(random));
    return `${queryCount} queries had the answers of a single table with all 4,000 orders. For each of them, the databases sent ${Math.round(shop.sentCount / queryCount)} rows on average.`;
  },
};

const oneDown: Scene = {
  title: "if a database is down, its orders aren't left out silently",
  async play(shop, _work, servers) {
    await servers.killer?.kill("s2");
    shop.story.add("s2 ✗ is killed");
    const here = await withoutS2(shop).finally(() => servers.killer?.start("s2"));
    await shop.connect("s2");
    shop.story.add("s2 has recovered");
    const [all] = await expectWhole(shop, countAll);
    return `While s2 was down, COUNT(*) failed, and the ${here} orders of customer c4 could be counted on ${shop.placeOf("c4")}. When s2 was back, there were ${pluralize(Number(all?.n), "order")} again.`;
  },
};

/** The number of orders of one customer, who is on another server. */
async function withoutS2(shop: ShardingHarness): Promise<unknown> {
  const told = await shop.query(countAll);
  if (told.type === "Answer" || told.missing.join() !== "s2") {
    throw new Broken(`s2 is down, and the router has answered ${formatValue(told, 200)} (invariant 2).`);
  }
  const [row] = await expectWhole(shop, {
    ...countAll,
    where: [{ column: "customer", is: "=", to: "c4" }],
  });
  return row?.n;
}

const left: protocol.Side = { shardKey: "customer", joinOn: "item", rowCount: 4_000 };
const right: protocol.Side = { shardKey: "label", joinOn: "label", rowCount: 40 };

const join: Scene = {
  title: "a join finds what a single database finds",
  async play(shop, work) {
    const plan = shop.decide("planJoin", () => work.planJoin(left, right, shardNames.length));
    const here = new Map<string, { readonly orders: Row[]; readonly items: Row[] }>();
    for (const shard of shardNames) here.set(shard, { orders: [], items: [] });
    let movedCount = 0;
    for (const from of shardNames) {
      for (const [table, { joinOn }, move] of [
        ["orders", left, plan.left],
        ["items", right, plan.right],
      ] as const) {
        for (const row of await shop.ask(from, `select * from ${table}`)) {
          const home = move === "stay" ? from : shop.placeOf(row[joinOn]);
          for (const to of move === "to all" ? shardNames : [home]) {
            here.get(to)?.[table].push(row);
            if (to !== from) movedCount++;
          }
        }
      }
    }
    const joined = [...here.values()].flatMap(({ orders, items }) =>
      shop.decide("joinRows", () => work.joinRows(orders, items, ["item", "label"])),
    );
    const price = joined.reduce((sum, row) => sum + Number(row.amount) * Number(row.price), 0);
    const statement =
      "select count(*) as n, sum(amount * price) as price from whole.orders join whole.items on item = label";
    const [expected] = await shop.ask("s0", statement);
    if (joined.length !== expected?.n || price !== expected.price) {
      throw new Broken(
        `The shards have joined ${joined.length} pairs, worth ${price}. PostgreSQL finds ${expected?.n}, worth ${expected?.price} (invariant 9).`,
      );
    }
    return `Each of ${pluralize(joined.length, "order")} has met the price of its item, and ${movedCount} rows went from one database to another.`;
  },
};

export const shardScenes: readonly Scene[] = [likeOne, oneDown, join];

/** Plays the scenes one after another. What is not written yet is told once. */
export async function* playShards(
  servers: Servers,
  work: protocol.Exercise,
  given: typeof protocol,
  doing: Doing = () => {},
  scenes = shardScenes,
): AsyncGenerator<SceneResult> {
  for (const { title, play } of scenes) {
    const shop = new ShardingHarness({ servers, work, given, doing });
    const result = (status: SceneResult["status"], sentence: string, isLate = false): SceneResult => {
      return { title, status, sentence, isLate, story: shop.story.lines };
    };
    try {
      await shop.open();
      yield result("passed", await play(shop, work, servers));
    } catch (error) {
      if (!(error instanceof Broken)) throw error;
      yield result(error.kind === "todo" ? "not-started" : "failed", error.message, error.kind === "late");
      if (error.kind === "todo") return;
    } finally {
      await shop.close();
    }
  }
}
