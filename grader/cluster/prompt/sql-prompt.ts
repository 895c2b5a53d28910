import type pg from "pg";
import type { NodeId } from "#lib/sim";
import { UsageError } from "#support/usage-error.ts";
import { loopback } from "../peer-links.ts";
import { expandBackslash, formatRows, formatServerReport, needsTag } from "../sql/psql-style.ts";
import type { Supervisor } from "../supervisor.ts";
import { opensStatement, splitStatements } from "./sql-input.ts";

/** It exceeds a node's own timeout of 20 s, so that a live node answers first. */
const timeoutMs = 30_000;

/** What the SQL prompt needs from its console. */
export interface SqlPromptHost {
  readonly supervisor: Supervisor;
  /** Returns the running node to connect to. Throws a `UsageError` if there is none. */
  chooseGateway(): NodeId;
  /** Resolves once a kill that the last statement set off has been reported. */
  waitForKill(): Promise<void>;
  print(line: string): void;
}

/** Runs the SQL that is typed at the cluster's prompt, as an ordinary client of one node. */
export class SqlPrompt {
  /** Whether a statement is waiting for its result. */
  isRunning = false;
  readonly #host: SqlPromptHost;
  #connection: { readonly id: NodeId; readonly client: pg.Client } | undefined;
  /** The lines of a statement that has no semicolon yet. */
  #unfinished = "";
  /** It stays true if the connection is lost, until the user ends the transaction too. */
  #isInTransaction = false;
  #lastTag = "";

  constructor(host: SqlPromptHost) {
    this.#host = host;
  }

  get isMidStatement(): boolean {
    return this.#unfinished !== "";
  }

  formatStatus(): string[] {
    if (this.isMidStatement) return ["End the statement with a semicolon, or discard it with Ctrl+C."];
    if (!this.#isInTransaction) return [];
    return [
      this.#connection
        ? `Your transaction on ${this.#connection.id} is open until you type COMMIT; or ROLLBACK;`
        : "Your transaction has lost its connection. Type ROLLBACK;",
    ];
  }

  /** Takes a line if it is SQL, and runs the statements that it completes. Returns false for any other line. */
  async accept(line: string, commandNames: readonly string[]): Promise<boolean> {
    const text = line.trim();
    if (text === "quit" || text === "help") return false;
    if (!this.isMidStatement && text.startsWith("\\")) {
      const sql = expandBackslash(text);
      if (sql === text) throw new UsageError(`This prompt has no ${text}. Type help for a list of commands.`);
      await this.#run(sql);
    } else if (this.isMidStatement || opensStatement(line, commandNames)) {
      const { statements, rest } = splitStatements(`${this.#unfinished}${line}\n`);
      this.#unfinished = rest;
      for (const statement of statements) await this.#run(statement);
    } else return false;
    return true;
  }

  /** Makes a node the gateway of the next statements. Throws a `UsageError` if that would end an open transaction. */
  async moveTo(id: NodeId): Promise<void> {
    if (this.#connection?.id === id) return;
    if (this.#isInTransaction)
      throw new UsageError(`Your transaction can't move to ${id}. End it first, with COMMIT; or ROLLBACK;`);
    this.#disconnect();
    await this.#connect(id);
  }

  /** Drops the lines of an unfinished statement, and returns whether there were any. */
  discardStatement(): boolean {
    const { isMidStatement } = this;
    this.#unfinished = "";
    return isMidStatement;
  }

  close(): void {
    if (this.isMidStatement)
      this.#host.print("Your last statement didn't run, because no semicolon ended it.");
    if (this.#isInTransaction) this.#host.print("Your open transaction was rolled back.");
    this.#disconnect();
  }

  async #run(text: string): Promise<void> {
    const { supervisor, print } = this.#host;
    if (/^copy\b/i.test(text))
      return print("COPY needs a client that can stream rows. Use psql, or INSERT and SELECT.");
    if (this.#connection && !supervisor.listRunning().includes(this.#connection.id)) this.#disconnect();
    const endsTransaction = /^(commit|end|rollback|abort)(\s+(work|transaction))?\s*$/i.test(text);
    // On a new connection, the second half of a transfer would commit without the first.
    if (!this.#connection && this.#isInTransaction) {
      this.#isInTransaction = !endsTransaction;
      const advice = endsTransaction ? "You can start it again." : "Nothing runs until you type ROLLBACK;";
      return print(`Your transaction was rolled back, because it lost its connection. ${advice}`);
    }
    const { id, client } = this.#connection ?? (await this.#connect());
    this.isRunning = true;
    const result = await client.query<string[]>({ text, rowMode: "array" }).catch((error: Error) => error);
    this.isRunning = false;
    if (endsTransaction) this.#isInTransaction = false;
    await this.#host.waitForKill();
    if (!(result instanceof Error)) return this.#printResult(result);
    if ("severity" in result) return print(formatServerReport(result as pg.DatabaseError, true));
    this.#disconnect();
    const outcome = this.#isInTransaction
      ? "Type ROLLBACK; and start again."
      : "That may or may not have committed.";
    print(`Lost the connection to ${id}. ${outcome}`);
  }

  #printResult({ fields, rows }: pg.QueryArrayResult<string[]>): void {
    if (fields.length > 0) this.#host.print(formatRows(fields, rows));
    if (fields.length === 0 || needsTag(this.#lastTag)) this.#host.print(this.#lastTag);
  }

  async #connect(id = this.#host.chooseGateway()) {
    const { supervisor, print } = this.#host;
    const { Client } = (await import("pg")).default;
    const client = new Client({
      host: loopback,
      port: supervisor.clientPorts[id],
      user: "workbook",
      password: supervisor.password,
      database: "postgres",
      ssl: false,
      connectionTimeoutMillis: timeoutMs,
      query_timeout: timeoutMs,
      types: { getTypeParser: () => String },
    });
    client.on("error", () => this.#connection?.client === client && this.#disconnect());
    client.on("notice", (notice) => print(formatServerReport(notice, false)));
    client.connection.on("commandComplete", ({ text }) => {
      this.#lastTag = text;
    });
    client.connection.on("readyForQuery", ({ status }) => {
      this.#isInTransaction = status !== "I";
    });
    await client.connect().catch((error: Error) => {
      throw new UsageError(`Couldn't connect to ${id}: ${error.message}. Type status to see why.`);
    });
    print(`Your gateway is ${id}.`);
    this.#connection = { id, client };
    return this.#connection;
  }

  #disconnect(): void {
    // An orderly goodbye would wait for a node that may be paused.
    this.#connection?.client.connection.stream.destroy();
    this.#connection = undefined;
  }
}
