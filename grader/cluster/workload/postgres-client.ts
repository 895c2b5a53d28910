import { setTimeout as pause } from "node:timers/promises";
import type pg from "pg";
import { Stream } from "#lib/random";
import type { SqlRow } from "#lib/sql";
import { UsageError } from "#support/usage-error.ts";
import { loopback } from "../peer-links.ts";
import {
  accounts,
  type BankTransaction,
  bankSetupSql,
  checkTotalBalance,
  getBalanceChange,
  nextTransaction,
  withReadValues,
} from "./bank.ts";
import { type ClientWorkload, cyclePorts, type RequestOutcome, type StoreConnection } from "./generator.ts";

/** The query timeout. It exceeds the node's own 20 s timeout, so a live node always responds first. */
const timeoutMs = 25_000;
const retryDelayMs = 200;

/** A client that uses the `pg` driver, and reconnects to the next node after any error but a conflict. */
class PostgresConnection implements StoreConnection {
  readonly #nextPort: () => number;
  readonly #password: string;
  readonly #onViolation: (reason: string) => void;
  #client: pg.Client | undefined;

  constructor(
    ports: readonly number[],
    password: string,
    onViolation: (reason: string) => void,
    clientIndex = 0,
  ) {
    this.#nextPort = cyclePorts(ports, clientIndex);
    this.#password = password;
    this.#onViolation = onViolation;
  }

  async request(input: unknown): Promise<RequestOutcome> {
    const steps = input as BankTransaction;
    const rows = await this.#runTransaction(steps);
    if (typeof rows === "string") return rows;
    const violation = checkTotalBalance(steps, rows);
    if (violation !== undefined) this.#onViolation(violation);
    return { answer: withReadValues(steps, rows) };
  }

  /** Runs an interactive transaction, in which the client computes the new balances from those that it has read. */
  async #runTransaction(steps: BankTransaction): Promise<readonly SqlRow[] | "refused" | "unknown"> {
    const writes = steps.filter(({ type }) => type === "write");
    if (writes.length === 0) return await this.query("SELECT * FROM bank");
    const rows: SqlRow[] = [];
    const statements = steps.map(({ type, key, value }) => () => {
      if (type === "read") return `SELECT * FROM bank WHERE id = '${key}'`;
      const balance = Number(rows.find(({ id }) => id === key)?.balance) + getBalanceChange(steps, key);
      return `UPDATE bank SET balance = ${balance}, ref = '${value}' WHERE id = '${key}'`;
    });
    for (const getSql of [() => "BEGIN", ...statements]) {
      const result = await this.query(getSql());
      if (typeof result === "string") {
        // Nothing is written before COMMIT, and closing the connection rolls the transaction back.
        this.close();
        return "refused";
      }
      rows.push(...result);
    }
    const outcome = await this.query("COMMIT");
    return typeof outcome === "string" ? outcome : rows;
  }

  /** Runs one statement, and returns its rows. */
  async query(sql: string): Promise<readonly SqlRow[] | "refused" | "unknown"> {
    const client = await this.#open();
    if (!client) return "refused";
    try {
      return (await client.query<SqlRow>(sql)).rows;
    } catch (error) {
      if ((error as { code?: string }).code === "40001") return "refused";
      this.close();
      return "unknown";
    }
  }

  close(): void {
    const client = this.#client;
    this.#client = undefined;
    client?.end().catch(() => {});
  }

  async #open(): Promise<pg.Client | undefined> {
    if (this.#client) return this.#client;
    const port = this.#nextPort();
    // Import lazily, because most clusters never run a SQL workload.
    const { Client } = (await import("pg")).default;
    const client = new Client({
      host: loopback,
      port,
      user: "workbook",
      password: this.#password,
      connectionTimeoutMillis: 2_500,
      query_timeout: timeoutMs,
    });
    client.on("error", () => {});
    try {
      await client.connect();
      this.#client = client;
      return client;
    } catch {
      return undefined;
    }
  }
}

/**
 * Creates the accounts, and returns a workload of transfers and audits. `onViolation` is called whenever an audit finds
 * the wrong total.
 *
 * @throws UsageError if the accounts can't be created within `setupTimeoutMs`.
 */
export async function createBankWorkload(
  ports: readonly number[],
  password: string,
  onViolation: (reason: string) => void,
  setupTimeoutMs = 60_000,
): Promise<ClientWorkload> {
  const connection = new PostgresConnection(ports, password, onViolation);
  const endMs = performance.now() + setupTimeoutMs;
  // Retrying is safe, because these statements leave an existing table or account unchanged.
  for (const sql of bankSetupSql) {
    while (typeof (await connection.query(sql)) === "string") {
      if (performance.now() >= endMs) {
        throw new UsageError(
          "The database isn't responding, so the clients can't create their accounts: start more nodes first.",
        );
      }
      await pause(retryDelayMs);
    }
  }
  connection.close();
  const random = new Stream(Date.now(), "bank");
  return {
    connect: (clientIndex) => new PostgresConnection(ports, password, onViolation, clientIndex),
    next: (ref) => nextTransaction(ref, random),
    keys: accounts,
    getWrittenKeys: (input) =>
      (input as BankTransaction).filter(({ type }) => type === "write").map(({ key }) => key),
  };
}
