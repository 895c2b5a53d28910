/*
 * Two-session schedules for each anomaly in Martin Kleppmann's Hermitage catalog (https://github.com/ept/hermitage), which
 * follows Adya's definitions. Nothing blocks in our database, so conflicts surface at COMMIT.
 */

import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { store as sqlStore } from "#suites/14-distributed-sql/store/index.ts";
import type { Supervisor } from "../supervisor.ts";
import { connect, runSql, startCluster } from "../test-cluster.ts";

type Session = (sql: string) => Promise<string>;

/** Runs a schedule in open transactions on three nodes, and returns whether its anomaly occurred. */
type Schedule = (a: Session, b: Session, c: Session) => Promise<boolean>;

const read = (id: number) => `SELECT v FROM t WHERE id = ${id}`;
const write = (id: number, value: number) => `UPDATE t SET v = ${value} WHERE id = ${id}`;
const commits = async (session: Session) => (await session("COMMIT")) === "COMMIT";

/** Runs statements in order, and returns their results. */
async function runSteps(...steps: (readonly [Session, string])[]): Promise<string[]> {
  const results: string[] = [];
  for (const [session, sql] of steps) results.push(await session(sql));
  expect(results.filter((result) => /^(\d\w|XX)\w{3}$/.test(result))).toEqual([]);
  return results;
}

/** The table starts with v = 10 in row 1, and v = 20 in row 2. They are on different shards. */
const schedules = {
  async G0(a, b, c) {
    await runSteps([a, write(1, 11)], [b, write(1, 12)], [b, write(2, 22)], [a, write(2, 21)]);
    await Promise.all([a("COMMIT"), b("COMMIT")]);
    return !["11 21", "12 22"].includes(await c("SELECT v FROM t"));
  },
  async G1a(a, b) {
    const results = await runSteps([a, write(1, 11)], [b, read(1)], [a, "ROLLBACK"], [b, "SELECT v FROM t"]);
    return results[1] !== "10" || results[3] !== "10 20";
  },
  async G1b(a, b) {
    const results = await runSteps([a, write(1, 11)], [b, read(1)], [a, write(1, 12)], [a, "COMMIT"]);
    return results[1] !== "10";
  },
  async G1c(a, b) {
    const results = await runSteps([a, write(1, 11)], [b, write(2, 22)], [a, read(2)], [b, read(1)]);
    return results[2] !== "20" || results[3] !== "10";
  },
  async OTV(a, b, c) {
    await runSteps([a, write(1, 11)], [a, write(2, 21)], [a, "COMMIT"]);
    const [first] = await runSteps([c, read(1)], [b, write(1, 12)], [b, write(2, 22)], [b, "COMMIT"]);
    return `${first} ${await c(read(2))}` !== "11 21";
  },
  async PMP(a, b) {
    await runSteps([a, read(1)], [b, "INSERT INTO t VALUES (3, 30)"], [b, "COMMIT"]);
    return (await a("SELECT count(*) FROM t WHERE v >= 30")) !== "0";
  },
  async P4(a, b) {
    await runSteps([a, read(1)], [b, read(1)], [a, write(1, 11)], [b, write(1, 12)], [a, "COMMIT"]);
    return await commits(b);
  },
  async "G-single"(a, b) {
    await runSteps([a, read(1)], [b, write(1, 15)], [b, write(2, 15)], [b, "COMMIT"]);
    return (await a(read(2))) !== "20";
  },
  async "G2-item"(a, b) {
    await runSteps([a, read(2)], [b, read(1)], [a, write(1, 0)], [b, write(2, 0)], [a, "COMMIT"]);
    return await commits(b);
  },
  async G2(a, b) {
    const count = "SELECT count(*) FROM t WHERE v >= 30";
    await runSteps(
      [a, count],
      [b, count],
      [a, "INSERT INTO t VALUES (3, 30)"],
      [b, "INSERT INTO t VALUES (4, 40)"],
      [a, "COMMIT"],
    );
    return await commits(b);
  },
} satisfies { readonly [anomaly: string]: Schedule };

async function openSessions(cluster: Supervisor): Promise<[Session, Session, Session]> {
  const clients = await Promise.all(
    Object.values(cluster.clientPorts).map((port) => connect(port, cluster.password)),
  );
  return clients.map((client) => (sql: string) => runSql(client, sql)) as [Session, Session, Session];
}

/** Runs every schedule, and returns the anomalies that occurred. */
async function findAnomalies(cluster: Supervisor, level: string): Promise<string[]> {
  const sessions = await openSessions(cluster);
  const found: string[] = [];
  for (const [anomaly, schedule] of Object.entries<Schedule>(schedules)) {
    const setup =
      "DROP TABLE IF EXISTS t; CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 10), (2, 20)";
    expect(await sessions[0](setup)).toBe("INSERT");
    for (const session of sessions) await session(`BEGIN ISOLATION LEVEL ${level}`);
    if (await schedule(...sessions)) found.push(anomaly);
    for (const session of sessions) await session("ROLLBACK");
  }
  return found;
}

describe("with the solution", () => {
  let cluster: Supervisor;
  beforeAll(async () => {
    cluster = await startCluster(sqlStore);
  });
  afterAll(() => cluster.close());

  test("SERIALIZABLE prevents every anomaly", async () => {
    expect(await findAnomalies(cluster, "SERIALIZABLE")).toEqual([]);
  });

  test("REPEATABLE READ allows only write skew", async () => {
    expect(await findAnomalies(cluster, "REPEATABLE READ")).toEqual(["G2-item", "G2"]);
  });

  test.each([
    ["an insert into a table that was dropped", "INSERT INTO o VALUES (2, 2)", "DROP TABLE o CASCADE"],
    ["an insert into a table that was truncated", "INSERT INTO o VALUES (2, 2)", "TRUNCATE o, f"],
    ["an update of a row without a key", "UPDATE k SET v = v + 1", "UPDATE k SET v = 20 WHERE v = 2"],
    ["an update that changes nothing", "UPDATE o SET v = v WHERE id = 1", "UPDATE o SET v = v WHERE id = 1"],
    ["an insert into a table that got a column", "INSERT INTO o VALUES (2, 2)", "ALTER TABLE o ADD w INT"],
    [
      "an update that violates a new constraint",
      "UPDATE o SET v = 9 WHERE id = 1",
      "ALTER TABLE o ADD CHECK (v < 5)",
    ],
    [
      "a delete under a new foreign key",
      "DELETE FROM o WHERE id = 1",
      "CREATE TABLE c (id INT PRIMARY KEY REFERENCES o)",
    ],
    ["a duplicate in a UNIQUE column", "INSERT INTO u VALUES (1, 'x')", "INSERT INTO u VALUES (2, 'x')"],
    ["a child of a deleted parent", "INSERT INTO f VALUES (1)", "DELETE FROM o WHERE id = 1"],
    ["a delete of a new child's parent", "DELETE FROM o WHERE id = 1", "INSERT INTO f VALUES (1)"],
    [
      "a new table's child of a deleted parent",
      "CREATE TABLE c (id INT REFERENCES o); INSERT INTO c VALUES (1)",
      "DELETE FROM o",
    ],
    [
      "a write after FOR UPDATE",
      "SELECT v FROM o WHERE id = 1 FOR UPDATE; INSERT INTO o VALUES (2, 2)",
      "UPDATE o SET v = 3 WHERE id = 1",
    ],
    ["FOR UPDATE alone", "SELECT v FROM o WHERE id = 1 FOR UPDATE", "UPDATE o SET v = 3 WHERE id = 1"],
    ["concurrent DDL", "CREATE TABLE c (id INT PRIMARY KEY)", "CREATE TABLE c (id TEXT PRIMARY KEY)"],
  ])("%s fails to commit, even at REPEATABLE READ", async (_name, first, concurrent) => {
    const [a, b] = await openSessions(cluster);
    await runSteps(
      [
        a,
        `DROP TABLE IF EXISTS c, f, k, o, u; CREATE TABLE k (v INT); INSERT INTO k VALUES (1), (2);
        CREATE TABLE o (id INT PRIMARY KEY, v INT); CREATE TABLE f (id INT REFERENCES o);
        CREATE TABLE u (id INT PRIMARY KEY, email TEXT UNIQUE); INSERT INTO o VALUES (1, 1)`,
      ],
      [a, `BEGIN ISOLATION LEVEL REPEATABLE READ; ${first}`],
      [b, concurrent],
    );
    expect(await a("COMMIT")).toBe("40001");
  });

  test("an old snapshot can't read a table that has been altered since", async () => {
    const [a, b] = await openSessions(cluster);
    await runSteps(
      [a, "CREATE TABLE old (id INT PRIMARY KEY)"],
      [a, "BEGIN; SELECT 1"],
      [b, "ALTER TABLE old ADD v INT"],
      [b, "SELECT * FROM old"],
    );
    expect(await a("SELECT * FROM old")).toBe("40001");
  });

  test("concurrent inserts get distinct SERIAL values, and concurrent increments all count", async () => {
    const sessions = await openSessions(cluster);
    await sessions[0]("CREATE TABLE s (id SERIAL PRIMARY KEY, v INT); INSERT INTO s (v) VALUES (0)");
    const work = async (session: Session) => {
      for (let i = 0; i < 4; i++)
        await runSteps(
          [session, "INSERT INTO s (v) VALUES (0)"],
          [session, "UPDATE s SET v = v + 1 WHERE id = 1"],
        );
    };
    await Promise.all(sessions.map(work));
    expect(await sessions[0]("SELECT count(*), sum(v) FROM s")).toBe("13,12");
  });
});

test.each([
  [
    "the shard never reports a write conflict",
    "shard.ts",
    "newest.commitTs > startTs",
    "false",
    ["P4", "G2-item", "G2"],
  ],
  [
    "the gateway retries on a new snapshot",
    "gateway.ts",
    "txn.interactive?.startTs === undefined",
    "txn",
    ["P4", "G2-item", "G2"],
  ],
  [
    "Get returns the newest version",
    "shard.ts",
    "commitTs <= startTs",
    "commitTs > 0",
    ["OTV", "PMP", "G-single"],
  ],
  [
    "rows that were only read aren't locked",
    "gateway.ts",
    'txn.interactive?.isolation === "snapshot"',
    "txn",
    ["G2-item", "G2"],
  ],
  [
    "lists of IDs that were only read aren't locked",
    "gateway.ts",
    "this.#runStatements(txn);",
    'this.#runStatements(txn); txn.keys = txn.keys.filter((key) => !key.includes("\\0") || key in txn.writes);',
    ["G2"],
  ],
])("if %s, the database has anomalies at SERIALIZABLE", async (_name, file, before, after, anomalies) => {
  await withTempFolder(async (folder) => {
    for (const slug of ["05-partitioning", "12-raft", "14-distributed-sql"])
      cpSync(join(projectRoot, "solutions", slug), join(folder, slug), { recursive: true });
    const path = join(folder, "14-distributed-sql", file);
    writeFileSync(path, readFileSync(path, "utf8").replace(before, after));
    const cluster = await startCluster(sqlStore, folder);
    try {
      expect(await findAnomalies(cluster, "SERIALIZABLE")).toEqual(anomalies);
    } finally {
      await cluster.close();
    }
  });
});
