import { setTimeout as pause } from "node:timers/promises";
import type pg from "pg";
import { Stream } from "#lib/random";
import type { SqlRow } from "#lib/sql";
import { UsageError } from "../../../course/chapters.ts";
import { loopback } from "../peer-links.ts";
import {
  accounts,
  type BankTransaction,
  bankSetupSql,
  checkTotalBalance,
  nextTransaction,
  toSql,
  withReadValues,
} from "./bank.ts";
import type { ClientWorkload, RequestOutcome, StoreConnection } from "./generator.ts";

/** The query timeout. It exceeds the node's own 20 s timeout, so a live node always responds first. */
const timeoutMs = 25_000;
const retryDelayMs = 200;

/** A client that uses the `pg` driver, and reconnects to a random node after any error. */
class PostgresConnection implements StoreConnection {
  readonly #ports: readonly number[];
  readonly #onViolation: (reason: string) => void;
  #client: pg.Client | undefined;

  constructor(ports: readonly number[], onViolation: (reason: string) => void) {
    this.#ports = ports;
    this.#onViolation = onViolation;
  }

  async request(input: unknown): Promise<RequestOutcome> {
    const steps = input as BankTransaction;
    const rows = await this.query(toSql(steps));
    if (typeof rows === "string") return rows;
    const violation = checkTotalBalance(steps, rows);
    if (violation !== undefined) this.#onViolation(violation);
    return { answer: withReadValues(steps, rows) };
  }

  /** Runs SQL and returns the rows of all its statements, concatenated. */
  async query(sql: string): Promise<readonly SqlRow[] | "refused" | "unknown"> {
    const client = await this.#open();
    if (!client) return "refused";
    try {
      const results = (await client.query(sql)) as pg.QueryResult<SqlRow> | pg.QueryResult<SqlRow>[];
      return [results].flat().flatMap((result) => result.rows);
    } catch {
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
    const port = this.#ports[Math.floor(Math.random() * this.#ports.length)]!;
    // Import lazily, because most clusters never run a SQL workload.
    const { Client } = (await import("pg")).default;
    const client = new Client({
      host: loopback,
      port,
      user: "workbook",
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
  onViolation: (reason: string) => void,
  setupTimeoutMs = 20_000,
): Promise<ClientWorkload> {
  const connection = new PostgresConnection(ports, onViolation);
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
    connect: () => new PostgresConnection(ports, onViolation),
    next: (ref) => nextTransaction(ref, random),
    keys: accounts,
    getWrittenKeys: (input) =>
      (input as BankTransaction).filter(({ type }) => type === "write").map(({ key }) => key),
  };
}
