/* Gives the same statements to our cluster and to PostgreSQL, and compares rows, column types, tags and SQLSTATEs. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type pg from "pg";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { explainMissingPostgres } from "#labs/postgres/binaries.ts";
import { createManagedServers, type LabServers } from "#labs/postgres/servers.ts";
import { Stream } from "#lib/random";
import { store as sqlStore } from "#suites/14-distributed-sql/store/index.ts";
import type { Supervisor } from "../supervisor.ts";
import { connect, startCluster } from "../test-cluster.ts";

const missing = explainMissingPostgres();
if (missing !== undefined) console.log(`Skipping the comparison with PostgreSQL: ${missing}`);

async function observe(client: pg.Client, text: string): Promise<object> {
  try {
    const results = [await client.query({ text, rowMode: "array" })].flat();
    return results.map(({ command, rowCount, fields, rows }) => {
      const lines = rows.map((row) => JSON.stringify(row));
      const columns = fields.map(({ name, dataTypeID }) => `${name}:${dataTypeID}`);
      return {
        command,
        rowCount,
        columns,
        rows: /ORDER BY \w+ DESC LIMIT/.test(text) ? lines : lines.sort(),
      };
    });
  } catch (error) {
    return { code: (error as pg.DatabaseError).code ?? String(error) };
  }
}

/** Generates statements over five small tables, so that keys collide often. Table s has no primary key, and t refers to p and r. */
function createGenerator(seed: number): () => string {
  const random = new Stream(seed, "sql");
  const int = (bound: number) => random.int(bound);
  const pick = (...choices: (() => string)[]) => choices[int(choices.length)]!();
  const pickTable = () => "pqrst"[int(5)]!;
  const where = (t: string): string =>
    pick(
      () => `${t}.id = ${int(9) - 1}`,
      () => `${t}.id = '${int(8)}'`,
      () => `${t}.id IN (${int(8)}, ${int(8) - 2})`,
      () => `${t}.id < ${int(8)}`,
      () => `${t}.v = ${int(5)}`,
      () => `(${where(t)} ${int(2) ? "OR" : "AND"} ${where(t)})`,
      () => `NOT ${where(t)}`,
      () => `${t}.id = (SELECT max(v) FROM q z WHERE z.id = ${int(8)})`,
    );
  const row = () => `(${int(8)}, ${int(5)})`;
  const changeSchema = (t: string) =>
    pick(
      () => `ALTER TABLE ${t} ADD IF NOT EXISTS w INT DEFAULT ${int(5)}`,
      () => `ALTER TABLE ${t} DROP IF EXISTS w`,
      () =>
        `ALTER TABLE ${t} RENAME v TO u; UPDATE ${t} SET u = u WHERE id = ${int(8)}; ALTER TABLE ${t} RENAME u TO v`,
      () => `ALTER TABLE ${t} ADD CONSTRAINT c CHECK (v <> ${int(9)}); ALTER TABLE ${t} DROP CONSTRAINT c`,
      () => `TRUNCATE ${t}`,
      () => `CREATE INDEX IF NOT EXISTS ${t}_v ON ${t} (v)`,
      () => `DROP INDEX IF EXISTS ${t}_v`,
    );
  const controls = [
    "BEGIN ISOLATION LEVEL REPEATABLE READ",
    "BEGIN",
    "COMMIT",
    "COMMIT",
    "COMMIT",
    "COMMIT",
    "COMMIT",
    "ROLLBACK",
    "SAVEPOINT s",
    "ROLLBACK TO s",
  ];
  return (t = pickTable()) =>
    pick(
      () => `SELECT * FROM ${t} WHERE ${where(t)}`,
      () => `SELECT count(*), sum(v) FROM ${t}`,
      () =>
        `SELECT * FROM ${t} x ${int(2) ? "LEFT" : ""} JOIN ${pickTable()} y ON y.id = x.${int(2) ? "v" : "id"} WHERE ${where("x")}`,
      () => `INSERT INTO ${t} VALUES ${row()}`,
      () => `INSERT INTO ${t} VALUES ${row()}, ${row()} ON CONFLICT DO NOTHING RETURNING *`,
      () =>
        `INSERT INTO ${t} VALUES ${row()} ON CONFLICT (id) DO UPDATE SET v = (${t}.v + 1) % 5 RETURNING *`,
      // Whether updating several rows of a UNIQUE column succeeds depends on their physical order, even in PostgreSQL.
      () => `UPDATE ${t} SET v = (v + 1) % 5 WHERE ${t === "r" ? `id = ${int(8)}` : where(t)} RETURNING *`,
      () => `UPDATE ${t} SET id = ${int(8)} WHERE id = ${int(8)}`,
      () => `DELETE FROM ${t} WHERE ${where(t)} AND v <> ${int(5)}`,
      () => `INSERT INTO ${t} VALUES ${row()}, ${row()} ON CONFLICT DO NOTHING RETURNING 12 / v`,
      () => `SELECT current_setting('transaction_isolation'), current_setting('transaction_read_only')`,
      () => changeSchema(t),
      () => controls[int(controls.length)]!,
    );
}

describe.skipIf(missing !== undefined && !process.env.CI)("compared with PostgreSQL", () => {
  let cluster: Supervisor;
  let server: LabServers;
  let ours: pg.Client;
  let theirs: pg.Client;
  beforeAll(async () => {
    server = createManagedServers(undefined, ["db"]);
    [cluster] = await Promise.all([startCluster(sqlStore), server.open()]);
    [ours, theirs] = await Promise.all([
      connect(cluster.clientPorts.n1, cluster.password),
      connect(server.getUrl("db")),
    ]);
    await theirs.query("SET default_transaction_isolation = serializable");
  });
  afterAll(() => Promise.all([cluster?.close(), server?.close()]));

  /** Returns whether the statement succeeded. */
  async function expectSameResult(sql: string): Promise<boolean> {
    const [actual, expected] = await Promise.all([observe(ours, sql), observe(theirs, sql)]);
    expect.soft(actual, sql).toEqual(expected);
    return Array.isArray(expected);
  }

  test("every statement of the corpus gives the same result", async () => {
    const corpus = readFileSync(join(import.meta.dirname, "corpus.sql"), "utf8");
    for (const sql of corpus.trim().split(/\r?\n/)) await expectSameResult(sql);
  });

  test("random statements give the same results", async () => {
    await expectSameResult(`CREATE TABLE p (id INT PRIMARY KEY, v INT); CREATE TABLE q (id BIGINT PRIMARY KEY, v INT);
      CREATE TABLE r (id INT PRIMARY KEY, v INT UNIQUE); CREATE TABLE s (id INT, v INT);
      CREATE TABLE t (id INT PRIMARY KEY REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE, v INT REFERENCES r (v) ON DELETE SET NULL)`);
    const generate = createGenerator(7);
    const count = 800;
    let successCount = 0;
    for (let i = 0; i < count; i++) if (await expectSameResult(generate())) successCount++;
    expect(successCount).toBeGreaterThan(count / 2);
  });
});
