import { expect, test } from "vitest";
import { parse } from "./parse.ts";

test("CREATE TABLE accepts column types and constraints", () => {
  const sql = `CREATE TABLE accounts (
    id UUID PRIMARY KEY, -- or INT
    balance DECIMAL(12, 2) NOT NULL DEFAULT 0 CHECK (balance >= 0)
  );`;
  expect(parse(sql)).toEqual([{ type: "CreateTable", table: "accounts" }]);
});

test("INSERT yields one statement per row, with a string ID", () => {
  expect(
    parse("insert into Accounts (id, balance, owner) values (7, -0.5, 'O''Hara'), ('', 0, null)"),
  ).toEqual([
    { type: "Insert", table: "accounts", id: "7", row: { id: "7", balance: -0.5, owner: "O'Hara" } },
    { type: "Insert", table: "accounts", id: "", row: { id: "", balance: 0, owner: null } },
  ]);
});

test("UPDATE can add to a column or assign a value", () => {
  const [update] = parse("UPDATE t SET a = a - 1, b = b + 2, c = 'a', d = -3, e = true WHERE id = 'x;y'");
  expect(update).toEqual({
    type: "Update",
    table: "t",
    id: "x;y",
    set: [
      { column: "a", add: -1 },
      { column: "b", add: 2 },
      { column: "c", to: "a" },
      { column: "d", to: -3 },
      { column: "e", to: true },
    ],
  });
});

test("SELECT can read one row, all rows or a sum", () => {
  expect(
    parse("BEGIN; SELECT * FROM t; SELECT * FROM t WHERE id = 1; SELECT SUM(a) FROM t; COMMIT;"),
  ).toEqual([
    { type: "Select", table: "t" },
    { type: "Select", table: "t", id: "1" },
    { type: "Select", table: "t", sum: "a" },
  ]);
});

test.each(["-- hello", "--", "/* it's\nover */"])(
  "skips the final comment %j, but none in a string",
  (comment) => {
    expect(parse(`SELECT * FROM t WHERE id = '--'; ${comment}`)).toEqual([
      { type: "Select", table: "t", id: "--" },
    ]);
  },
);

test.each([
  ["DROP TABLE t", "Unsupported SQL: expected CREATE TABLE, INSERT, UPDATE or SELECT, got DROP"],
  ["BEGIN; UPDATE t SET a = 1 WHERE id = 1; -- COMMIT", "BEGIN has no COMMIT"],
  ["UPDATE t SET a = 1", 'after "SET a = 1": expected WHERE, got end of input'],
  ["SELECT a FROM t", 'after "SELECT": expected *, got a'],
  ["UPDATE t SET a = b WHERE id = 1", 'after "t SET a =": expected a value, got b'],
  ["INSERT INTO t (a) VALUES (1)", "has no id column"],
  ["INSERT INTO t (id, a) VALUES (1)", "expected 2 values, got 1"],
  ["UPDATE t SET a = a + 'b' WHERE id = 1", "only a number can be added"],
])("rejects %s with a descriptive error", (sql, message) => {
  expect(() => parse(sql)).toThrow(message);
});
