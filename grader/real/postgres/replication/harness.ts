import { setTimeout as pause } from "node:timers/promises";
import pg from "pg";
import type { NodeId } from "#lib/sim";
import type { EpochEnd, Exercise, Log, Position, Progress, Rule } from "#protocol/03-leader-follower";
import { EventLog } from "../../lab/event-log.ts";
import { ScenarioFailure } from "../../lab/result.ts";
import type { ActivityListener } from "../../node-runtime.ts";
import type { LabServers } from "../servers.ts";

/** Long beside what a server takes: only what never comes meets it. */
const timeoutMs = 60_000;

/** The learner's functions that real servers can use. */
export type ReplicationPolicy = Pick<Exercise, "isSafe" | "promiseOf" | "furthest">;

export interface ReplicationHarnessOptions {
  readonly servers: LabServers;
  readonly policy: ReplicationPolicy;
  /** Hears which of the learner's functions is called. */
  readonly onActivity: ActivityListener;
  /** When n1 acknowledges an order. */
  readonly rule: Rule;
}

/** A shop that writes its orders to n1, while n2 and n3 copy them. What goes wrong, a scene decides. */
export class ReplicationHarness {
  readonly events = new EventLog();
  /** The orders that n1 has acknowledged. */
  readonly acknowledged: number[] = [];
  readonly #options: ReplicationHarnessOptions;

  constructor(options: ReplicationHarnessOptions) {
    this.#options = options;
  }

  /** Gives new servers their table and their rule. */
  async open(): Promise<void> {
    const { rule } = this.#options;
    await this.#query("n1", "create table orders (id int primary key)");
    const names = rule.wait === "none" ? "" : `${rule.wait} ${rule.count} (${rule.of.join(", ")})`;
    await this.#query("n1", `alter system set synchronous_standby_names = '${names}'`);
    await this.#query("n1", "select pg_reload_conf()");
    await this.#waitUntil("n1 follows its new settings", async () => {
      const [row] = await this.#query<{ now: string }>(
        "n1",
        "select current_setting('synchronous_standby_names') as now",
      );
      return row?.now === names;
    });
    await this.#waitUntil(
      "n2 and n3 copy n1's log",
      async () => Object.keys(await this.#progress()).length === 2,
    );
    this.events.add(`n1 leads with synchronous_standby_names = '${names}'; n2 and n3 follow`);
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
    this.events.add(`n1 acknowledges ${count} more orders`);
    await this.#waitUntil("isSafe says yes to an order that PostgreSQL has acknowledged", () =>
      this.#isSafe(),
    );
  }

  /** Writes an order that n1 must not acknowledge, and looks that it does not. */
  async writeUnacknowledged(): Promise<void> {
    const client = this.#client("n1");
    await client.connect();
    const id = this.acknowledged.length + 1;
    // It ends with n1, and that is no acknowledgement.
    client.query("insert into orders values ($1)", [id]).then(
      () => this.acknowledged.push(id),
      () => {},
    );
    await this.#waitUntil("n1 waits for a follower", async () => {
      const waiting = await this.#query("n1", "select 1 from pg_stat_activity where wait_event = 'SyncRep'");
      return waiting.length > 0;
    });
    this.events.add("n1 has one more order on its disk, and waits for a follower");
    if (await this.#isSafe()) {
      throw new ScenarioFailure(
        "No follower is connected, and PostgreSQL waits. Your isSafe says that n1 may acknowledge the order (03.2, invariant 4).",
      );
    }
  }

  /** When both followers have all that n1 has. */
  async waitForCatchUp(): Promise<void> {
    await this.#waitUntil("n2 and n3 have every order", async () => {
      const end = await this.#logEnd();
      return Object.values(await this.#progress()).every(({ flushed }) => flushed >= end);
    });
    this.events.add("n2 and n3 have every order");
  }

  async disconnect(follower: NodeId): Promise<void> {
    await this.#query(follower, "alter system set primary_conninfo = ''");
    await this.#query(follower, "select pg_reload_conf()");
    await this.#waitUntil(`${follower} is disconnected`, async () => !(follower in (await this.#progress())));
    this.events.add(`${follower} ✗ can no longer reach n1`);
  }

  /** Kills n1, promotes the server that the learner's `furthest` names, and gives its name, and the orders that it lacks. */
  async failOver(): Promise<{ readonly leader: NodeId; readonly lost: readonly number[] }> {
    const { servers, policy } = this.#options;
    await servers.controller?.kill("n1");
    this.events.add("n1 ✗ is killed");
    const logs = { n2: await this.#readLog("n2"), n3: await this.#readLog("n3") };
    const leader = await this.#callSubmission("furthest", () => policy.furthest(logs));
    if (leader !== "n2" && leader !== "n3") {
      throw new ScenarioFailure(
        `furthest was given the logs of n2 and n3, and says ${JSON.stringify(leader)} (03.6).`,
      );
    }
    await this.#query(leader, "select pg_promote(true, 60)");
    const orders = await this.#query<{ id: number }>(leader, "select id from orders");
    const present = new Set(orders.map(({ id }) => id));
    const lost = this.acknowledged.filter((id) => !present.has(id));
    this.events.add(`${leader} leads, and has ${this.acknowledged.length - lost.length} acknowledged orders`);
    return { leader, lost };
  }

  /** Whether the rule promises that each acknowledged order outlives n1. */
  async guaranteesDurability(): Promise<boolean> {
    const { policy, rule } = this.#options;
    return (await this.#callSubmission("promiseOf", () => policy.promiseOf(rule))).leaderLost;
  }

  async #isSafe(): Promise<boolean> {
    const { policy, rule } = this.#options;
    const [at, progress] = [await this.#logEnd(), await this.#progress()];
    return await this.#callSubmission("isSafe", () => policy.isSafe(rule, at, progress));
  }

  async #callSubmission<Result>(name: string, call: () => Result): Promise<Result> {
    const { onActivity } = this.#options;
    onActivity(name);
    try {
      return call();
    } catch (error) {
      throw ScenarioFailure.fromThrown(error as Error);
    } finally {
      onActivity(undefined);
    }
  }

  /** Where n1's log ends, in bytes. */
  async #logEnd(): Promise<Position> {
    const [row] = await this.#query<{ at: Position }>(
      "n1",
      `select ${lsnToBytes("pg_current_wal_lsn()")} as at`,
    );
    return row?.at ?? 0;
  }

  /** How far the connected followers are, as n1 knows it. */
  async #progress(): Promise<{ readonly [follower: NodeId]: Progress }> {
    const rows = await this.#query<Progress & { name: NodeId }>(
      "n1",
      `select application_name as name, ${lsnToBytes("write_lsn")} as written, ${lsnToBytes("flush_lsn")} as flushed,
        ${lsnToBytes("replay_lsn")} as applied from pg_stat_replication where state = 'streaming'`,
    );
    return Object.fromEntries(rows.map(({ name, ...progress }) => [name, progress]));
  }

  /** PostgreSQL calls an epoch *timeline*. */
  async #readLog(follower: NodeId): Promise<Log> {
    const received = "greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())";
    const log = await this.#query<EpochEnd>(
      follower,
      `select timeline_id as epoch, ${lsnToBytes(received)} as end from pg_control_checkpoint()`,
    );
    this.events.add(`${follower} has n1's log up to byte ${log[0]?.end.toLocaleString("en-US")}`);
    return log;
  }

  async #waitUntil(description: string, probe: () => Promise<boolean>): Promise<void> {
    const deadline = performance.now() + timeoutMs;
    while (!(await probe())) {
      if (performance.now() > deadline)
        throw new ScenarioFailure(
          `After ${timeoutMs / 1000} s it has not come to this: ${description}.`,
          "timeout",
        );
      await pause(25);
    }
  }

  async #query<Row extends pg.QueryResultRow>(server: NodeId, statement: string): Promise<Row[]> {
    const client = this.#client(server);
    await client.connect();
    try {
      return (await client.query<Row>(statement)).rows;
    } finally {
      await client.end();
    }
  }

  #client(server: NodeId): pg.Client {
    const client = new pg.Client({ connectionString: this.#options.servers.getUrl(server) });
    // Servers are killed here.
    client.on("error", () => {});
    return client;
  }
}

/** A place in PostgreSQL's log as a number. */
const lsnToBytes = (lsn: string) => `pg_wal_lsn_diff(${lsn}, '0/0')::float8`;
