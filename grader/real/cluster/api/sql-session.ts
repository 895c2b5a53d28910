import { isDeepStrictEqual } from "node:util";
import { type Json, MisuseError } from "#lib/sim";
import { parse, type SqlRow, type Statement } from "#lib/sql";
import {
  type BackendMessage,
  error,
  type ResultColumn,
  type TransactionStatus,
} from "./postgres-messages.ts";
import type { RequestExecutor } from "./store-client.ts";

/** One statement of a client, as it was written. A list of rows to insert is several statements for the database. */
interface Written {
  readonly sql: string;
  /** "UPDATE" */
  readonly verb: string;
  readonly parsed: readonly Statement[];
  /** What the client has been told that it finds or changes. */
  told?: readonly Json[];
}

const statementPattern = /(?:'(?:[^']|'')*'|--[^\n]*|[^;'])+/g;

/** The statements in a text, without the comments before them. */
export function statementsIn(sql: string): string[] {
  return [...sql.matchAll(statementPattern)]
    .map(([text]) => text.replace(/^(\s|--[^\n]*(\n|$))+/, ""))
    .filter((text) => text !== "");
}

/**
 * The session of one client. Its database runs whole transactions, because a gateway may have to run them again. So what stands between
 * BEGIN and COMMIT is kept until the COMMIT. Until then, the client is told what the transaction would find and change now.
 */
export class SqlSession {
  state: TransactionStatus = "I";
  readonly #ask: RequestExecutor;
  #kept: Written[] = [];

  constructor(ask: RequestExecutor) {
    this.#ask = ask;
  }

  /** Runs a text with any number of statements. After an error, the rest of them is left out. */
  async run(sql: string): Promise<BackendMessage[]> {
    const words: BackendMessage[] = [];
    for (const text of statementsIn(sql)) {
      words.push(...(await this.#take(text)));
      if (words.some(({ says }) => says === "error")) return words;
    }
    words.push(...(this.state === "I" ? await this.#runKept() : await this.#tryKept()));
    return words;
  }

  async #take(sql: string): Promise<BackendMessage[]> {
    const verb = /^\w*/.exec(sql)?.[0].toUpperCase() ?? "";
    if (["COMMIT", "END"].includes(verb)) return await this.#commit();
    if (["ROLLBACK", "ABORT"].includes(verb)) return this.#end("ROLLBACK");
    if (this.state === "E") {
      return [error("25P02", "current transaction is aborted: run ROLLBACK and start a new one")];
    }
    if (["BEGIN", "START"].includes(verb)) {
      // What stands before it in the same text is a transaction of its own.
      const before = await this.#runKept();
      this.state = "T";
      return [...before, { says: "complete", tag: "BEGIN" }];
    }
    if (verb === "SET") return [{ says: "complete", tag: "SET" }];
    try {
      this.#kept.push({ sql, verb, parsed: parse(sql) });
      return [];
    } catch (thrown) {
      if (!(thrown instanceof MisuseError)) throw thrown;
      return this.#fail(error("42601", thrown.message));
    }
  }

  async #commit(): Promise<BackendMessage[]> {
    if (this.state === "E") return this.#end("ROLLBACK");
    const words = await this.#runKept();
    const isDone = words.every(({ says }) => says !== "error");
    return [...words, ...(isDone ? this.#end("COMMIT") : this.#end())];
  }

  #end(tag?: string): BackendMessage[] {
    this.state = "I";
    this.#kept = [];
    return tag === undefined ? [] : [{ says: "complete", tag }];
  }

  #fail(why: BackendMessage): BackendMessage[] {
    this.#kept = [];
    if (this.state === "T") this.state = "E";
    return [why];
  }

  /** Tells what the new statements of a transaction would find and change now. */
  async #tryKept(): Promise<BackendMessage[]> {
    if (this.#kept.every(({ told }) => told)) return [];
    const results = await this.#results([...this.#kept.map(({ sql }) => sql), "ROLLBACK"]);
    if ("says" in results)
      return this.#fail(error("57P03", "too few nodes are reachable: run ROLLBACK and try again"));
    return withResults(this.#kept, results).flatMap(([statement, found]) => {
      if (statement.told) return [];
      statement.told = found;
      return wordsFor(statement, found);
    });
  }

  async #runKept(): Promise<BackendMessage[]> {
    const statements = this.#kept;
    this.#kept = [];
    if (statements.length === 0) return [];
    const results = await this.#results(statements.map(({ sql }) => sql));
    if ("says" in results) return [results];
    return withResults(statements, results).flatMap(([statement, found]) => {
      if (!statement.told) return wordsFor(statement, found);
      if (isDeepStrictEqual(found, statement.told)) return [];
      const message = `the result of this statement changed at COMMIT: ${statement.sql}`;
      return [{ says: "warning", code: "01000", message }];
    });
  }

  async #results(statements: readonly string[]): Promise<readonly Json[] | BackendMessage> {
    const answer = await this.#ask(statements.join(";"));
    if ("unknown" in answer) return error("08007", answer.unknown);
    if ("port" in answer)
      return error("57P03", "this node is temporarily unable to serve requests: try again");
    return answer.output as readonly Json[];
  }
}

function withResults(
  statements: readonly Written[],
  results: readonly Json[],
): (readonly [Written, Json[]])[] {
  let next = 0;
  return statements.map((statement) => {
    const from = next;
    next += statement.parsed.length;
    return [statement, results.slice(from, next)] as const;
  });
}

function wordsFor({ verb, parsed }: Written, results: readonly Json[]): BackendMessage[] {
  const [first] = parsed;
  if (first?.type === "Select") {
    const [result = null] = results;
    const rows = first.sum === undefined ? (result as readonly SqlRow[]) : [{ sum: result }];
    const columns = columnsOf(rows);
    return [
      { says: "columns", columns },
      { says: "rows", rows: rows.map((row) => columns.map(({ name }) => row[name] ?? null)) },
      { says: "complete", tag: `SELECT ${rows.length}` },
    ];
  }
  const count = results.reduce<number>((sum, result) => sum + Number(result), 0);
  if (first?.type === "CreateTable") {
    const message = `table ${first.table} already exists`;
    return [
      ...(count === 0 ? [{ says: "warning", code: "42P07", message } as const] : []),
      { says: "complete", tag: "CREATE TABLE" },
    ];
  }
  return [{ says: "complete", tag: verb === "INSERT" ? `INSERT 0 ${count}` : `${verb} ${count}` }];
}

function columnsOf(rows: readonly SqlRow[]): ResultColumn[] {
  return [...new Set(rows.flatMap((row) => Object.keys(row)))].map((name) => {
    const value = rows.find((row) => row[name] != null)?.[name];
    const type = typeof value === "number" ? "numeric" : typeof value === "boolean" ? "boolean" : "text";
    return { name, type };
  });
}
