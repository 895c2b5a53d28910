import { setTimeout as pause } from "node:timers/promises";
import pg from "pg";
import type { NodeId } from "#lib/sim";
import type { EpochEnd, Exercise, Log, Position, Progress, Rule } from "#protocol/03-leader-follower";
import type { Doing } from "../../node-runtime.ts";
import { EventLog } from "../../suite/event-log.ts";
import { Broken } from "../../suite/result.ts";
import type { Servers } from "../servers.ts";

/** Long beside what a server takes: only what never comes meets it. */
const patienceMs = 60_000;

/** The learner's functions that real servers can use. */
export type Decisions = Pick<Exercise, "isSafe" | "promiseOf" | "furthest">;

export interface ReplicasOptions {
  readonly servers: Servers;
  readonly decisions: Decisions;
  /** Hears which of the learner's functions is called. */
  readonly doing: Doing;
  /** When n1 acknowledges an order. */
  readonly rule: Rule;
}

/** A shop that writes its orders to n1, while n2 and n3 copy them. What goes wrong, a scene decides. */
export class Replicas {
  readonly story = new EventLog();
  /** The orders that n1 has acknowledged. */
  readonly acknowledged: number[] = [];
  readonly #options: ReplicasOptions;

  constructor(options: ReplicasOptions) {
    this.#options = options;
  }

  /** Gives new servers their table and their rule. */
  async open(): Promise<void> {
    const { rule } = this.#options;
    await this.#ask("n1", "create table orders (id int primary key)");
    const names = rule.wait === "none" ? "" : `${rule.wait} ${rule.count} (${rule.of.join(", ")})`;
    await this.#ask("n1", `alter system set synchronous_standby_names = '${names}'`);
    await this.#ask("n1", "select pg_reload_conf()");
    await this.#until("n1 follows its new settings", async () => {
      const [row] = await this.#ask<{ now: string }>(
        "n1",
        "select current_setting('synchronous_standby_names') as now",
      );
      return row?.now === names;
    });
    await this.#until(
      "n2 and n3 copy n1's log",
      async () => Object.keys(await this.#progress()).length === 2,
    );
    this.story.add(`n1 leads with synchronous_standby_names = '${names}'; n2 and n3 follow`);
  }

  /** Writes orders, one after another, each when n1 has acknowledged the one before. */
  async write(count: number): Promise<void> {
    const client = this.#client("n1");
    await client.connect();
    for (let i = 0; i < count; i++) {
      const id = this.acknowledged.length + 1;
      await client.query("insert into orders values ($1)", [id]);
      this.acknowledged.push(id);
    }
    await client.end();
    this.story.add(`n1 acknowledges ${count} more orders`);
    await this.#until("isSafe says yes to an order that PostgreSQL has acknowledged", () => this.#isSafe());
  }

  /** Writes an order that n1 must not acknowledge, and looks that it does not. */
  async writeInVain(): Promise<void> {
    const client = this.#client("n1");
    await client.connect();
    const id = this.acknowledged.length + 1;
    // It ends with n1, and that is no acknowledgement.
    client.query("insert into orders values ($1)", [id]).then(
      () => this.acknowledged.push(id),
      () => {},
    );
    await this.#until("n1 waits for a follower", async () => {
      const waiting = await this.#ask("n1", "select 1 from pg_stat_activity where wait_event = 'SyncRep'");
      return waiting.length > 0;
    });
    this.story.add("n1 has one more order on its disk, and waits for a follower");
    if (await this.#isSafe()) {
      throw new Broken(
        "No follower is connected, and PostgreSQL waits. Your isSafe says that n1 may acknowledge the order (03.2, invariant 4).",
      );
    }
  }

  /** When both followers have all that n1 has. */
  async caughtUp(): Promise<void> {
    await this.#until("n2 and n3 have every order", async () => {
      const end = await this.#end();
      return Object.values(await this.#progress()).every(({ flushed }) => flushed >= end);
    });
    this.story.add("n2 and n3 have every order");
  }

  async disconnect(follower: NodeId): Promise<void> {
    await this.#ask(follower, "alter system set primary_conninfo = ''");
    await this.#ask(follower, "select pg_reload_conf()");
    await this.#until(`${follower} is disconnected`, async () => !(follower in (await this.#progress())));
    this.story.add(`${follower} ✗ can no longer reach n1`);
  }

  /** Kills n1, promotes the server that the learner's `furthest` names, and gives its name, and the orders that it lacks. */
  async failOver(): Promise<{ readonly leader: NodeId; readonly lost: readonly number[] }> {
    const { servers, decisions } = this.#options;
    await servers.killer?.kill("n1");
    this.story.add("n1 ✗ is killed");
    const logs = { n2: await this.#logOf("n2"), n3: await this.#logOf("n3") };
    const leader = await this.#decide("furthest", () => decisions.furthest(logs));
    if (leader !== "n2" && leader !== "n3") {
      throw new Broken(
        `furthest was given the logs of n2 and n3, and says ${JSON.stringify(leader)} (03.6).`,
      );
    }
    await this.#ask(leader, "select pg_promote(true, 60)");
    const orders = await this.#ask<{ id: number }>(leader, "select id from orders");
    const has = new Set(orders.map(({ id }) => id));
    const lost = this.acknowledged.filter((id) => !has.has(id));
    this.story.add(`${leader} leads, and has ${this.acknowledged.length - lost.length} acknowledged orders`);
    return { leader, lost };
  }

  /** Whether the rule promises that each acknowledged order outlives n1. */
  async promises(): Promise<boolean> {
    const { decisions, rule } = this.#options;
    return (await this.#decide("promiseOf", () => decisions.promiseOf(rule))).leaderLost;
  }

  async #isSafe(): Promise<boolean> {
    const { decisions, rule } = this.#options;
    const [at, progress] = [await this.#end(), await this.#progress()];
    return await this.#decide("isSafe", () => decisions.isSafe(rule, at, progress));
  }

  async #decide<Answer>(name: string, ask: () => Answer): Promise<Answer> {
    const { doing } = this.#options;
    doing(name);
    try {
      return ask();
    } catch (error) {
      throw Broken.by(error as Error);
    } finally {
      doing(undefined);
    }
  }

  /** Where n1's log ends, in bytes. */
  async #end(): Promise<Position> {
    const [row] = await this.#ask<{ at: Position }>("n1", `select ${bytes("pg_current_wal_lsn()")} as at`);
    return row?.at ?? 0;
  }

  /** How far the connected followers are, as n1 knows it. */
  async #progress(): Promise<{ readonly [follower: NodeId]: Progress }> {
    const rows = await this.#ask<Progress & { name: NodeId }>(
      "n1",
      `select application_name as name, ${bytes("write_lsn")} as written, ${bytes("flush_lsn")} as flushed,
        ${bytes("replay_lsn")} as applied from pg_stat_replication where state = 'streaming'`,
    );
    return Object.fromEntries(rows.map(({ name, ...progress }) => [name, progress]));
  }

  /** PostgreSQL calls an epoch *timeline*. */
  async #logOf(follower: NodeId): Promise<Log> {
    const received = "greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())";
    const log = await this.#ask<EpochEnd>(
      follower,
      `select timeline_id as epoch, ${bytes(received)} as end from pg_control_checkpoint()`,
    );
    this.story.add(`${follower} has n1's log up to byte ${log[0]?.end.toLocaleString("en-US")}`);
    return log;
  }

  async #until(what: string, probe: () => Promise<boolean>): Promise<void> {
    const deadline = performance.now() + patienceMs;
    while (!(await probe())) {
      if (performance.now() > deadline)
        throw new Broken(`After ${patienceMs / 1000} s it has not come to this: ${what}.`, "late");
      await pause(25);
    }
  }

  async #ask<Row extends pg.QueryResultRow>(server: NodeId, statement: string): Promise<Row[]> {
    const client = this.#client(server);
    await client.connect();
    try {
      return (await client.query<Row>(statement)).rows;
    } finally {
      await client.end();
    }
  }

  #client(server: NodeId): pg.Client {
    const client = new pg.Client({ connectionString: this.#options.servers.urlOf(server) });
    // Servers are killed here.
    client.on("error", () => {});
    return client;
  }
}

/** A place in PostgreSQL's log as a number. */
const bytes = (lsn: string) => `pg_wal_lsn_diff(${lsn}, '0/0')::float8`;
