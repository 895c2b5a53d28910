import { type Json, MisuseError } from "#lib/sim";
import type { Assignment, Insert, Row, Select, Statement, Update } from "./statement.ts";
import { Tokenizer } from "./tokenizer.ts";

/**
 * The statements of a transaction, without the BEGIN and the COMMIT around them. Throws a MisuseError if it can't read the text.
 *
 * The column with the primary key is always called `id`, and ids are texts: `WHERE id = 7` finds the row with the id "7".
 */
export function parse(sql: string): Statement[] {
  const words = new Tokenizer(sql);
  const statements: Statement[] = [];
  const frame = [";", "BEGIN", "TRANSACTION", "COMMIT"];
  while (!words.isOver) if (!frame.some((it) => words.skips(it))) statements.push(...statement(words));
  return statements;
}

function statement(words: Tokenizer): readonly Statement[] {
  if (words.skips("CREATE")) return [createTable(words)];
  if (words.skips("INSERT")) return inserts(words);
  if (words.skips("UPDATE")) return [update(words)];
  if (words.skips("SELECT")) return [select(words)];
  return words.fails("CREATE TABLE, INSERT, UPDATE or SELECT");
}

function createTable(words: Tokenizer): Statement {
  words.expect("TABLE");
  const table = words.name();
  // The columns' types and rules, as in `balance DECIMAL(12, 2) NOT NULL`.
  words.expect("(");
  for (let depth = 1; depth > 0; ) {
    if (words.skips("(")) depth++;
    else if (words.skips(")")) depth--;
    else words.next("a )");
  }
  return { type: "CreateTable", table };
}

function inserts(words: Tokenizer): Insert[] {
  words.expect("INTO");
  const table = words.name();
  const columns = listOf(words, () => words.name());
  if (!columns.includes("id")) throw new MisuseError(`INSERT INTO ${table} gives no id: each row needs one`);
  words.expect("VALUES");
  const found: Insert[] = [];
  do {
    const values = listOf(words, () => words.value());
    if (values.length !== columns.length)
      throw new MisuseError(
        `INSERT INTO ${table} names ${columns.length} columns and has ${values.length} values`,
      );
    const row: { [column: string]: Json } = {};
    columns.forEach((column, i) => {
      row[column] = values[i] as Json;
    });
    const id = String(row.id);
    found.push({ type: "Insert", table, id, row: { ...row, id } satisfies Row });
  } while (words.skips(","));
  return found;
}

function update(words: Tokenizer): Update {
  const table = words.name();
  words.expect("SET");
  const set: Assignment[] = [];
  do set.push(assignment(words));
  while (words.skips(","));
  words.expect("WHERE");
  return { type: "Update", table, id: idOf(words), set };
}

function assignment(words: Tokenizer): Assignment {
  const column = words.name();
  words.expect("=");
  if (!words.skips(column)) return { column, to: words.value() };
  const sign = words.skips("-") ? -1 : 1;
  if (sign === 1) words.expect("+");
  const amount = words.value();
  if (typeof amount !== "number")
    throw new MisuseError(`SET ${column} = ${column} + …: only a number can be added`);
  return { column, add: sign * amount };
}

function select(words: Tokenizer): Select {
  const sum = words.skips("SUM") ? listOf(words, () => words.name())[0] : undefined;
  if (sum === undefined) words.expect("*");
  words.expect("FROM");
  const table = words.name();
  const id = words.skips("WHERE") ? idOf(words) : undefined;
  return { type: "Select", table, ...(id !== undefined && { id }), ...(sum !== undefined && { sum }) };
}

function idOf(words: Tokenizer): string {
  words.expect("id");
  words.expect("=");
  return String(words.value());
}

function listOf<Item>(words: Tokenizer, item: () => Item): Item[] {
  words.expect("(");
  const items: Item[] = [];
  do items.push(item());
  while (words.skips(","));
  words.expect(")");
  return items;
}
