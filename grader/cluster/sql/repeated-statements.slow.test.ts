/* Statements that an application repeats, and those that the front end has to evaluate more than once. */

import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { connect, memory, resetDatabase } from "./test-sessions.ts";

beforeEach(resetDatabase);

const run = (sql: string) => connect()(sql);

async function countWrites(sql: string): Promise<number> {
  const before = memory.cost.writes;
  expect(await run(sql), sql).toBe("");
  return memory.cost.writes - before;
}

test("DDL writes the first time, and not once it changes nothing", async () => {
  for (const sql of [
    "CREATE TABLE IF NOT EXISTS t (id serial PRIMARY KEY, v int)",
    "INSERT INTO t VALUES (1, 1) ON CONFLICT DO NOTHING",
    "CREATE UNIQUE INDEX IF NOT EXISTS i ON t (v)",
    "ALTER INDEX IF EXISTS i RENAME TO j",
    "DROP INDEX IF EXISTS j",
    "ALTER TABLE t ADD IF NOT EXISTS w int",
    "ALTER TABLE t DROP IF EXISTS w",
    ...["SET DEFAULT 1", "SET DEFAULT 2", "DROP DEFAULT", "SET NOT NULL", "DROP NOT NULL"].map(
      (change) => `ALTER TABLE t ALTER v ${change}`,
    ),
    "ALTER TABLE t DROP CONSTRAINT IF EXISTS c, ADD CONSTRAINT c CHECK (v > 0)",
    "ALTER TABLE t DROP CONSTRAINT IF EXISTS c",
    "CREATE OR REPLACE VIEW w AS SELECT v FROM t",
    "CREATE OR REPLACE VIEW w AS SELECT v FROM t WITH CHECK OPTION",
    "DROP VIEW w; CREATE VIEW w AS SELECT id FROM t",
    "TRUNCATE t",
    "DROP TABLE IF EXISTS t CASCADE",
  ]) {
    expect(await countWrites(sql), sql).toBeGreaterThan(0);
    expect(await countWrites(sql), sql).toBe(0);
  }
  expect(await countWrites("CREATE TABLE u (); DROP TABLE u")).toBe(0);
  const names = Array.from({ length: 11 }, (_, i) => `t${i}`);
  for (const name of names) await run(`CREATE TABLE ${name} ()`);
  expect(await countWrites(`TRUNCATE ${names}`)).toBe(0);
});

test("a TRUNCATE of an empty table still removes its transaction's rows, and conflicts with another's", async () => {
  await run("CREATE TABLE t (id int PRIMARY KEY)");
  expect(await run("INSERT INTO t VALUES (1); TRUNCATE t; TABLE t")).toBe("");
  const session = connect();
  await session("BEGIN ISOLATION LEVEL REPEATABLE READ; TRUNCATE t; INSERT INTO t VALUES (2)");
  await run("TRUNCATE t; INSERT INTO t VALUES (3)");
  expect(await session("COMMIT")).toBe("40001");
});

const ledger = `CREATE TABLE requests (id int UNIQUE CHECK (id > 0));
  CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL CHECK (balance >= 0), note varchar(1));
  INSERT INTO accounts VALUES (1, 100, '')`;

test.each([
  ["balance = balance - 80", "23514"],
  ["balance = nullif(balance - 50, 0)", "23502"],
  ["note = note || 'x'", "22001"],
  ["balance = 1 / balance", "22012"],
])("a retried request skips %s, while a new one fails with %s", async (change, code) => {
  await run(ledger);
  const pay = (id: number) =>
    run(`WITH r AS (INSERT INTO requests VALUES (${id}) ON CONFLICT DO NOTHING RETURNING id)
      UPDATE accounts SET ${change} WHERE id = 1 AND EXISTS (SELECT FROM r) RETURNING id`);
  expect([await pay(7), await pay(7), await pay(8), await pay(0)]).toEqual(["1", "", code, "23514"]);
});

test("a retried upsert meets no limit on account of the rows that it skips, and locks only those", async () => {
  await run(ledger);
  const insert = (count: number) =>
    `INSERT INTO requests SELECT generate_series(1, ${count}) ON CONFLICT DO NOTHING`;
  expect([await run(insert(600)), await run(insert(1001))]).toEqual(["", ""]);
  for (const [deleted, outcome] of [
    [21, ""],
    [20, "40001"],
  ]) {
    const session = connect();
    expect(
      await session(`BEGIN; ${insert(20)} RETURNING 1 / (id - id); UPDATE accounts SET balance = 1`),
    ).toBe("");
    await run(`DELETE FROM requests WHERE id = ${deleted}`);
    expect(await session("COMMIT")).toBe(outcome);
  }
});

test("a random key that is taken isn't drawn again", async () => {
  await run("CREATE TABLE t (id int PRIMARY KEY)");
  const random = vi.spyOn(Math, "random").mockReturnValue(0.5);
  onTestFinished(() => random.mockRestore());
  const insert = () => run("INSERT INTO t VALUES (random() * 1e9)");
  expect([await insert(), await insert()]).toEqual(["", "23505"]);
  random.mockReturnValue(0.25);
  expect(await insert()).toBe("");
});

test("a unique index can't compare a column as another type", async () => {
  await run("CREATE TABLE t (v varchar UNIQUE, c cidr UNIQUE, a int[] UNIQUE)");
  expect(await run("CREATE UNIQUE INDEX ON t (v bpchar_ops)")).toBe("0A000");
  expect(await run("CREATE UNIQUE INDEX ON t (lower(v) bpchar_pattern_ops)")).toBe("0A000");
  expect(await run("CREATE UNIQUE INDEX ON t (v varchar_pattern_ops)")).toBe("");
});

test("writing a key differently triggers its referential actions", async () => {
  await run(`CREATE TABLE p (n numeric PRIMARY KEY, i interval UNIQUE);
    CREATE TABLE c (n numeric REFERENCES p ON UPDATE CASCADE, i interval REFERENCES p (i) ON UPDATE RESTRICT);
    INSERT INTO p VALUES (1.0, '1 day'); INSERT INTO c TABLE p`);
  expect(await run("UPDATE p SET n = 1.00; SELECT n FROM c")).toBe("1.00");
  expect(await run("UPDATE p SET i = '24 hours'")).toBe("23001");
});
