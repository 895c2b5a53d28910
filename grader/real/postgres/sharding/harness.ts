import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { type Cell, type Query, type Row, toSql } from "#lib/query";
import { Stream } from "#lib/random";
import { type AnyNode, app, type NodeId } from "#lib/sim";
import { pluralize } from "#lib/trace";
import type * as protocol from "#protocol/06-cross-shard-queries";
import { DiskFile } from "../../file-disk.ts";
import { type Doing, NodeRuntime } from "../../node-runtime.ts";
import { EventLog } from "../../suite/event-log.ts";
import { Broken } from "../../suite/result.ts";
import { type Servers, shardNames } from "../servers.ts";

type Answer = protocol.Answer | protocol.Failed;

const deadlineMs = 5_000;

export interface ShopOptions {
  readonly servers: Servers;
  /** The learner's work. */
  readonly work: protocol.Exercise;
  /** What the chapter gives. A course without this chapter has no such file, so no import can name it. */
  readonly given: typeof protocol;
  /** Hears which of the learner's functions is called. */
  readonly doing: Doing;
}

/** A shop with its orders on four databases. s0 also has one table with all of them, to compare. */
export class ShardingHarness {
  readonly story = new EventLog();
  /** How many rows the shards have sent to the router. */
  sentCount = 0;
  readonly #options: ShopOptions;
  readonly #router: NodeRuntime;
  readonly #clients = new Map<NodeId, pg.Client>();
  #hear: (answer: Answer | Error) => void = () => {};
  #seq = 0;

  constructor(options: ShopOptions) {
    this.#options = options;
    const { servers, work, doing } = options;
    const config = { table: { name: "orders", shardKey: "customer" }, retryMs: deadlineMs, deadlineMs };
    this.#router = new NodeRuntime({
      self: "r1",
      peers: shardNames,
      newLife: async () => () => new work.Router(config) as AnyNode,
      disk: new DiskFile(join(mkdtempSync(join(servers.folder, "r1-")), "disk")),
      send: (to, message) => this.#deliver(to, message as protocol.RouterMessage),
      crashesBefore: () => false,
      onCrash: () => {},
      doing,
      onFault: ({ message, error }) =>
        this.#hear(Broken.by(error instanceof Error ? error : { name: "AssertionFailure", message })),
    });
  }

  /** Gives all servers their tables anew. */
  async open(): Promise<void> {
    await Promise.all(shardNames.map((shard) => this.connect(shard)));
    const [orders, items] = [ordersOf(4_000), itemsOf(40)];
    const columns = {
      orders: "id int, customer text, city text, item text, amount float8",
      items: "label text, price float8",
    };
    for (const schema of ["public", "whole"]) {
      for (const shard of schema === "whole" ? ["s0"] : shardNames) {
        const here = (key: Cell | undefined) => schema === "whole" || this.placeOf(key) === shard;
        await this.ask(shard, `drop schema if exists ${schema} cascade`);
        await this.ask(shard, `create schema ${schema}`);
        for (const [table, rows, key] of [
          ["orders", orders, "customer"],
          ["items", items, "label"],
        ] as const) {
          const name = `${schema}.${table}`;
          await this.ask(shard, `create table ${name} (${columns[table]})`);
          const own = JSON.stringify(rows.filter((row) => here(row[key])));
          await this.ask(
            shard,
            `insert into ${name} select * from json_populate_recordset(null::${name}, $1)`,
            [own],
          );
        }
      }
    }
    await this.#router.start();
  }

  async close(): Promise<void> {
    this.#router.crash();
    for (const client of this.#clients.values()) await client.end().catch(() => {});
  }

  async connect(shard: NodeId): Promise<void> {
    const client = new pg.Client({
      connectionString: this.#options.servers.urlOf(shard),
      // A count is a bigint, which pg would give as a text.
      types: { getTypeParser: (id, format) => (id === 20 ? Number : pg.types.getTypeParser(id, format)) },
    });
    // Servers are killed here.
    client.on("error", () => {});
    await client.connect();
    this.#clients.set(shard, client);
  }

  async ask(server: NodeId, statement: string, values: unknown[] = []): Promise<Row[]> {
    return (await this.#clients.get(server)!.query(statement, values)).rows;
  }

  /** The server of a key. */
  placeOf(key: Cell = null): NodeId {
    return this.#options.given.shardOf(key, shardNames);
  }

  /** Asks the learner's router. */
  async query(query: Query): Promise<Answer> {
    const table = { name: "orders", shardKey: "customer" };
    const shards = this.decide("shardsFor", () => this.#options.work.shardsFor(query, table, shardNames));
    this.story.add(`app → r1   ${toSql(query)}`);
    const told = new Promise<Answer | Error>((done) => {
      this.#hear = done;
    });
    this.#router.receive(app, { type: "Ask", seq: ++this.#seq, query, shards });
    const late = setTimeout(
      () => this.#hear(new Broken("The router has given neither Answer nor Failed (invariant 4).", "late")),
      2 * deadlineMs,
    );
    const answer = await told;
    clearTimeout(late);
    if (answer instanceof Error) throw answer;
    return answer;
  }

  /** What one table with all the orders gives. */
  async whole(query: Query): Promise<Row[]> {
    return await this.ask("s0", toSql({ ...query, from: "whole.orders" }));
  }

  /** Calls one of the learner's functions. */
  decide<Result>(name: string, call: () => Result): Result {
    this.#options.doing(name);
    try {
      return call();
    } catch (error) {
      throw Broken.by(error as Error);
    } finally {
      this.#options.doing(undefined);
    }
  }

  #deliver(to: NodeId, message: protocol.RouterMessage): void {
    if (message.type === "Answer" || message.type === "Failed") this.#hear(message);
    if (message.type !== "Select") return;
    const { seq, query } = message;
    const line = this.story.add(`r1 → ${to}   ${toSql(query)}`);
    this.ask(to, toSql(query)).then(
      (rows) => {
        this.sentCount += rows.length;
        line.text += `   ${pluralize(rows.length, "row")}`;
        this.#router.receive(to, { type: "Rows", seq, rows });
      },
      (error: Error & { readonly code?: string }) => {
        // A database that is down is silent. One that refuses a query says why.
        if (/^42/.test(error.code ?? ""))
          this.#hear(new Broken(`${to} refuses ${toSql(query)}: ${error.message}.`));
        else this.story.settle(line, true);
      },
    );
  }
}

function ordersOf(count: number): Row[] {
  const random = new Stream(1, "shop");
  return Array.from({ length: count }, (_, id) => ({
    id,
    customer: `c${random.int(300)}`,
    city: random.pick(["Bern", "bern", "Oslo", "Åre", "Z'rich", null]),
    item: `item${random.int(40)}`,
    amount: random.int(9) === 0 ? null : random.int(500),
  }));
}

function itemsOf(count: number): Row[] {
  return Array.from({ length: count }, (_, i) => ({ label: `item${i}`, price: i + 1 }));
}
