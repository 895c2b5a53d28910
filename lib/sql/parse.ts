import { type Json, MisuseError } from "#lib/sim";
import type { Assignment, Insert, Select, SqlRow, Statement, Update } from "./statement.ts";
import { Tokenizer } from "./tokenizer.ts";

/**
 * Parses the text of a transaction into statements. The whole text is one transaction, so `BEGIN` and `COMMIT`
 * are optional.
 *
 * The primary key column must be named `id`. Its values are converted to strings, so `WHERE id = 7` refers to
 * the row with the ID `"7"`.
 *
 * @throws `MisuseError` if the text is not in the supported subset of SQL, or has a `BEGIN` without a `COMMIT`.
 */
export function parse(sql: string): Statement[] {
  const tokens = new Tokenizer(sql);
  const statements: Statement[] = [];
  let isOpen = false;
  while (!tokens.isAtEnd) {
    if (tokens.accept("BEGIN")) isOpen = true;
    else if (tokens.accept("COMMIT")) isOpen = false;
    else if (!tokens.accept(";") && !tokens.accept("TRANSACTION")) statements.push(...parseStatement(tokens));
  }
  if (isOpen) throw new MisuseError("BEGIN has no COMMIT: send the whole transaction in one text");
  return statements;
}

function parseStatement(tokens: Tokenizer): readonly Statement[] {
  if (tokens.accept("CREATE")) return [parseCreateTable(tokens)];
  if (tokens.accept("INSERT")) return parseInsert(tokens);
  if (tokens.accept("UPDATE")) return [parseUpdate(tokens)];
  if (tokens.accept("SELECT")) return [parseSelect(tokens)];
  return tokens.fail("CREATE TABLE, INSERT, UPDATE or SELECT");
}

function parseCreateTable(tokens: Tokenizer): Statement {
  tokens.expect("TABLE");
  const table = tokens.readName();
  // Skip the column definitions, which may contain nested parentheses, as in `DECIMAL(12, 2)`.
  tokens.expect("(");
  for (let depth = 1; depth > 0;) {
    if (tokens.accept("(")) depth++;
    else if (tokens.accept(")")) depth--;
    else tokens.next("a closing parenthesis");
  }
  return { type: "CreateTable", table };
}

function parseInsert(tokens: Tokenizer): Insert[] {
  tokens.expect("INTO");
  const table = tokens.readName();
  const columns = parseList(tokens, () => tokens.readName());
  if (!columns.includes("id"))
    throw new MisuseError(`INSERT INTO ${table} has no id column: every row needs a primary key named id`);
  tokens.expect("VALUES");
  const inserts: Insert[] = [];
  do {
    const values = parseList(tokens, () => tokens.readValue());
    if (values.length !== columns.length)
      throw new MisuseError(`INSERT INTO ${table}: expected ${columns.length} values, got ${values.length}`);
    const row: { [column: string]: Json } = {};
    columns.forEach((column, i) => {
      row[column] = values[i] as Json;
    });
    const id = String(row.id);
    inserts.push({ type: "Insert", table, id, row: { ...row, id } satisfies SqlRow });
  } while (tokens.accept(","));
  return inserts;
}

function parseUpdate(tokens: Tokenizer): Update {
  const table = tokens.readName();
  tokens.expect("SET");
  const set: Assignment[] = [];
  do set.push(parseAssignment(tokens));
  while (tokens.accept(","));
  tokens.expect("WHERE");
  return { type: "Update", table, id: parseIdCondition(tokens), set };
}

function parseAssignment(tokens: Tokenizer): Assignment {
  const column = tokens.readName();
  tokens.expect("=");
  if (!tokens.accept(column)) return { column, to: tokens.readValue() };
  const sign = tokens.accept("-") ? -1 : 1;
  if (sign === 1) tokens.expect("+");
  const amount = tokens.readValue();
  if (typeof amount !== "number")
    throw new MisuseError(`SET ${column} = ${column} + …: only a number can be added`);
  return { column, add: sign * amount };
}

function parseSelect(tokens: Tokenizer): Select {
  const sum = tokens.accept("SUM") ? parseList(tokens, () => tokens.readName())[0] : undefined;
  if (sum === undefined) tokens.expect("*");
  tokens.expect("FROM");
  const table = tokens.readName();
  const id = tokens.accept("WHERE") ? parseIdCondition(tokens) : undefined;
  return { type: "Select", table, ...(id !== undefined && { id }), ...(sum !== undefined && { sum }) };
}

function parseIdCondition(tokens: Tokenizer): string {
  tokens.expect("id");
  tokens.expect("=");
  return String(tokens.readValue());
}

function parseList<Item>(tokens: Tokenizer, parseItem: () => Item): Item[] {
  tokens.expect("(");
  const items: Item[] = [];
  do items.push(parseItem());
  while (tokens.accept(","));
  tokens.expect(")");
  return items;
}
