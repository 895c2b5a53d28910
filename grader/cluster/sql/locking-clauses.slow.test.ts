/* FOR UPDATE and its relatives, in a transaction that writes nothing. */

import { beforeEach, expect, test } from "vitest";
import { connect, memory, resetDatabase } from "./test-sessions.ts";

const run = (sql: string) => connect()(sql);

beforeEach(async () => {
  resetDatabase();
  await run(`CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 10), (2, 20);
    CREATE VIEW locked AS SELECT * FROM t WHERE id = 1 FOR UPDATE`);
});

/** Returns the result of a COMMIT, after another session has run `concurrent` in the middle of the transaction. */
async function commitAfter(sql: string, concurrent: string, level = "SERIALIZABLE"): Promise<string> {
  const session = connect();
  expect(await session(`BEGIN ISOLATION LEVEL ${level}; ${sql}`)).toBe("10");
  expect(await run(concurrent)).toBe("");
  return await session("COMMIT");
}

const read = "SELECT v FROM t WHERE id = 1";
const update = "UPDATE t SET v = 11 WHERE id = 1";

test.each([
  ...["UPDATE", "NO KEY UPDATE", "SHARE", "KEY SHARE"].map((strength) => `${read} FOR ${strength}`),
  "SELECT v FROM t WHERE v < 15 FOR UPDATE",
  `WITH r AS (${read} FOR UPDATE) SELECT v FROM r`,
  `SELECT (${read} FOR SHARE)`,
  "SELECT v FROM locked",
  `${read} FOR UPDATE; UPDATE t SET v = 0 WHERE id = 9`,
  `${read} FOR UPDATE; SAVEPOINT s; UPDATE t SET v = 0 WHERE id = 2; ROLLBACK TO s`,
])("%s fails to commit once the row has changed", async (sql) => {
  expect(await commitAfter(sql, update)).toBe("40001");
});

test.each([update, "DELETE FROM t WHERE id = 1", "TRUNCATE t", "DROP TABLE t CASCADE"])(
  "at REPEATABLE READ, a locked row conflicts with %s",
  async (concurrent) => {
    expect(await commitAfter(`${read} FOR UPDATE`, concurrent, "REPEATABLE READ")).toBe("40001");
  },
);

test("a lock doesn't conflict with a write of another row, and a plain read with nothing", async () => {
  expect(await commitAfter(`${read} FOR UPDATE`, "UPDATE t SET v = 21 WHERE id = 2")).toBe("");
  expect(await commitAfter(read, update)).toBe("");
});

test("two transactions can share a row, and neither writes to the store", async () => {
  const { writes } = memory.cost;
  expect(await commitAfter(`${read} FOR SHARE`, "SELECT FROM t WHERE id = 1 AND v = 0 FOR SHARE")).toBe("");
  expect(memory.cost.writes).toBe(writes);
});
