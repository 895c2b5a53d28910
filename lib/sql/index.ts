/**
 * A parser for a small subset of SQL: enough to create a table of accounts, transfer money between them, and
 * sum the balances.
 *
 * {@link parse} is a recursive descent parser that turns the text of a transaction into {@link Statement}
 * objects, which are plain JSON. Executing them is up to the caller.
 *
 * There is no `DELETE`, there are no joins, and the only supported `WHERE` clause is `id = value`. Column
 * types and constraints are accepted but ignored.
 *
 * @example
 * ```ts example
 * import { parse } from "#lib/sql";
 *
 * const statements = parse(`
 *   BEGIN;
 *   UPDATE accounts SET balance = balance - 100 WHERE id = 'A';
 *   UPDATE accounts SET balance = balance + 100 WHERE id = 'B';
 *   COMMIT;
 * `);
 * for (const statement of statements) console.log(JSON.stringify(statement));
 * // → {"type":"Update","table":"accounts","id":"A","set":[{"column":"balance","add":-100}]}
 * // → {"type":"Update","table":"accounts","id":"B","set":[{"column":"balance","add":100}]}
 * ```
 *
 * @module
 */
export { parse } from "./parse.ts";
export type { Assignment, CreateTable, Insert, Select, SqlRow, Statement, Update } from "./statement.ts";
