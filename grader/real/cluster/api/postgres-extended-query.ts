import { type BackendMessage, columnTypes, error } from "./postgres-messages.ts";
import { type SqlSession, statementsIn } from "./sql-session.ts";

interface Statement {
  readonly sql: string;
  /** The types of its values, 0 where the client leaves a type to the server. */
  readonly types: readonly number[];
}

/** A statement with its values, ready to run. */
interface Portal {
  readonly sql: string;
  /** What a SELECT has found, if the client has asked for the columns before the rows. */
  found?: readonly BackendMessage[];
}

const asText = "only the text format is supported for parameters and results";
const numberTypes = [20, 21, 23, 700, 701, columnTypes.numeric];
/** A quoted text, a comment, or the place of a value: $1. */
const placePattern = /'(?:[^']|'')*'|--[^\n]*|\$(\d+)/g;

/**
 * The prepared statements of one client, which PostgreSQL calls the extended protocol. The client sends a statement and its values apart,
 * and here the values are put into the statement, because a gateway takes nothing but SQL.
 */
export class PreparedStatements {
  readonly #session: SqlSession;
  readonly #statements = new Map<string, Statement>();
  readonly #portals = new Map<string, Portal>();

  constructor(session: SqlSession) {
    this.#session = session;
  }

  async serve(type: string, body: Buffer): Promise<readonly BackendMessage[]> {
    const fields = new Fields(body);
    switch (type) {
      case "P":
        return this.#parse(fields);
      case "B":
        return this.#bind(fields);
      case "D":
        return fields.letter() === "P" ? await this.#columns(fields.text()) : this.#values(fields.text());
      case "E":
        // A client may want some rows first, and the others later. It gets all of them at once.
        return await this.#execute(fields.text());
      case "C":
        (fields.letter() === "P" ? this.#portals : this.#statements).delete(fields.text());
        return [{ says: "closed" }];
      case "H":
        return [];
      default:
        return [error("0A000", `unsupported frontend message type: ${type}`)];
    }
  }

  #parse(fields: Fields): readonly BackendMessage[] {
    const [name, sql, types] = [fields.text(), fields.text(), fields.list(() => fields.int32())];
    if (statementsIn(sql).length > 1)
      return [error("42601", "cannot insert multiple commands into a prepared statement")];
    const places = Array.from(sql.matchAll(placePattern), ([, place = 0]) => Number(place));
    const count = Math.max(0, ...places);
    this.#statements.set(name, { sql, types: Array.from({ length: count }, (_, i) => types[i] ?? 0) });
    return [{ says: "parsed" }];
  }

  #bind(fields: Fields): readonly BackendMessage[] {
    const [portal, name] = [fields.text(), fields.text()];
    const formats = fields.list(() => fields.int16());
    const values = fields.list(() => fields.value());
    const statement = this.#statements.get(name);
    if (!statement) return [error("26000", `prepared statement "${name}" does not exist`)];
    const { sql, types } = statement;
    if ([...formats, ...fields.list(() => fields.int16())].some((format) => format !== 0))
      return [error("0A000", asText)];
    if (values.length !== types.length)
      return [error("08P01", `expected ${types.length} parameter values, got ${values.length}`)];
    const literals = values.map((value, i) => literalFor(value, types[i]!));
    // The spaces keep a minus sign before a negative value from being read as a comment.
    const bound = sql.replace(placePattern, (all, place) => (place ? ` ${literals[place - 1]} ` : all));
    this.#portals.set(portal, { sql: bound });
    return [{ says: "bound" }];
  }

  /** The columns that a portal will give. No table has a list of its columns, so a SELECT has to run first. */
  async #columns(name: string): Promise<readonly BackendMessage[]> {
    const portal = this.#portals.get(name);
    if (!portal) return [noPortal(name)];
    if (!isSelect(portal.sql)) return [{ says: "no columns" }];
    const words = await this.#session.run(portal.sql);
    portal.found = words.filter(({ says }) => says !== "columns");
    return words.filter(({ says }) => says === "columns" || says === "error");
  }

  #values(name: string): readonly BackendMessage[] {
    const statement = this.#statements.get(name);
    if (!statement) return [error("26000", `prepared statement "${name}" does not exist`)];
    if (!isSelect(statement.sql)) return [{ says: "values", types: statement.types }, { says: "no columns" }];
    const message = "cannot describe a SELECT before its parameters are bound, because tables have no schema";
    return [error("0A000", message)];
  }

  async #execute(name: string): Promise<readonly BackendMessage[]> {
    const portal = this.#portals.get(name);
    if (!portal) return [noPortal(name)];
    const words = portal.found ?? (await this.#session.run(portal.sql));
    delete portal.found;
    return words.length === 0 ? [{ says: "empty" }] : words.filter(({ says }) => says !== "columns");
  }
}

const noPortal = (name: string) => error("34000", `portal "${name}" does not exist`);
const isSelect = (sql: string) => /^SELECT\b/i.test(statementsIn(sql)[0] ?? "");

/** A value as it's written in SQL. If its type is unknown, a text that a number would be written as is a number. */
function literalFor(value: string | null, type: number): string {
  if (value === null) return "NULL";
  if (type === columnTypes.boolean) return /^[t1y]/i.test(value) ? "TRUE" : "FALSE";
  const isDecimal = /^-?\d+(\.\d+)?$/.test(value);
  if (isDecimal && (type === 0 ? String(Number(value)) === value : numberTypes.includes(type))) return value;
  return `'${value.replaceAll("'", "''")}'`;
}

/** The fields of a message, one after another. */
class Fields {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  letter(): string {
    return String.fromCharCode(this.#bytes[this.#at++] ?? 0);
  }

  int16(): number {
    this.#at += 2;
    return this.#bytes.readInt16BE(this.#at - 2);
  }

  int32(): number {
    this.#at += 4;
    return this.#bytes.readInt32BE(this.#at - 4);
  }

  /** Reads a NUL-terminated string. */
  text(): string {
    const from = this.#at;
    this.#at = this.#bytes.indexOf(0, from) + 1;
    return this.#bytes.toString("utf8", from, this.#at - 1);
  }

  /** A length of -1 stands for NULL. */
  value(): string | null {
    const length = this.int32();
    if (length < 0) return null;
    this.#at += length;
    return this.#bytes.toString("utf8", this.#at - length, this.#at);
  }

  list<Item>(item: () => Item): Item[] {
    return Array.from({ length: this.int16() }, item);
  }
}
