/* Gives the same statements to the front end, which fetches only some rows for each, and to a PGlite that holds them all. */

import { PGlite } from "@electric-sql/pglite";
import { afterAll, beforeEach, expect, inject, test } from "vitest";
import { connect, memory, resetDatabase } from "../test-sessions.ts";
import { decodeRows, encodeMessage, encodeString, getType, SqlError, splitMessages } from "../wire.ts";
import { createStatementGenerator, schemaSql, tableNames } from "./test-statements.ts";

const plain = await PGlite.create();
afterAll(() => plain.close());
beforeEach(resetDatabase);

function runPlain(sql: string): string {
  const messages = splitMessages(plain.execProtocolRawSync(encodeMessage("Q", encodeString(sql))));
  const error = messages.find((message) => getType(message) === "E");
  return error ? new SqlError(error).code : decodeRows(messages).join(" ");
}

const sortRows = (result: string) => result.split(/(?<=\)) (?=\()/).sort();
const allRowsSql = tableNames.map((name) => `SELECT ROW('${name}', x.*) FROM ${name} x`).join(" UNION ALL ");

const statementsPerSeed = 500;
const seedCount = inject("tier") === "full" ? 20 : 2;
const seeds = Array.from({ length: seedCount }, (_, i) => 100 * inject("baseSeed") + i);

test.for(seeds)(
  "generated statements return and change the same rows as in PGlite (seed %i)",
  async (seed) => {
    const run = connect();
    runPlain("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
    expect([await run(schemaSql), runPlain(schemaSql)]).toEqual(["", ""]);
    const generate = createStatementGenerator(seed);
    let resultCount = 0;
    for (let i = 0; i < statementsPerSeed; i++) {
      const sql = generate();
      const expected = runPlain(sql);
      expect(sortRows(await run(sql)), sql).toEqual(sortRows(expected));
      if (expected.startsWith("(")) resultCount++;
      if (!sql.startsWith("SELECT"))
        expect(sortRows(await run(allRowsSql)), `after ${sql}`).toEqual(sortRows(runPlain(allRowsSql)));
    }
    expect(resultCount).toBeGreaterThan(statementsPerSeed / 4);
  },
);

test.for([
  ["p WHERE a = 1", true],
  ["p AS x (b, a) WHERE b = 1", true],
  ["p AS x (b, a) WHERE a = 1", false],
  ["v1 WHERE b IN (1, 2)", true],
  ["q WHERE 'x' = s", true],
  ["u WHERE b = 1", true],
  ["v2 WHERE lower(t) = 'x'", true],
  ["v2 WHERE lower(s) = 'x'", false],
  ["u WHERE a = 1 AND t = 'x'", true],
  ["u WHERE a = 1", false],
] as const)("a read of %s fetches fewer rows than a scan: %s", async ([from, isNarrowed]) => {
  const run = connect();
  await run(schemaSql);
  for (const table of ["p", "q", "u"])
    await run(`INSERT INTO ${table} SELECT i, i, i, i FROM generate_series(1, 60) i`);
  const before = memory.cost.reads;
  expect(await run(`SELECT count(*) >= 0 FROM ${from}`)).toBe("t");
  expect(memory.cost.reads - before < 60).toBe(isNarrowed);
});

test.for([
  "SELECT lag(v) IGNORE NULLS OVER (ORDER BY k) FROM t",
  "SELECT 1; INSERT INTO t VALUES (1, 5) ON CONFLICT (k) DO SELECT RETURNING *",
])(
  "syntax that only the engine knows is unsupported, and a mistake in it is a syntax error: %s",
  async (sql) => {
    const run = connect();
    await run("CREATE TABLE t (k int PRIMARY KEY, v int)");
    expect(await run(`INSERT INTO t VALUES (2, 2); ${sql}`)).toBe("0A000");
    expect(await run(`${sql} )`)).toBe("42601");
    expect(await run("SELECT count(*) FROM t")).toBe("0");
  },
);
