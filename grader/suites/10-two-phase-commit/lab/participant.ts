import pg from "pg";
import { copyAndFreeze } from "#lib/sim";
import type {
  Action,
  ParticipantMessage,
  Prepare,
  ReadResult,
  TransactionId,
  Work,
  WorkResult,
} from "#protocol/10-two-phase-commit";
import { isStatementError, listPreparedIds, openPool, toGid } from "./bank.ts";
import type { ParticipantName } from "./names.ts";

/** The configuration of a `PostgresParticipant`. */
export interface PostgresParticipantOptions {
  readonly self: ParticipantName;
  readonly url: string;
  /** The interval between Inquire messages for a transaction that is in doubt. */
  readonly retryMs: number;
  readonly send: (message: ParticipantMessage) => void;
  /** Records a statement or a PostgreSQL error in the scenario's event log. */
  readonly log: (line: string) => void;
}

/**
 * A two-phase commit participant backed by PostgreSQL. Prepare, Commit and Abort map to PREPARE TRANSACTION, COMMIT
 * PREPARED and ROLLBACK PREPARED, so PostgreSQL holds all durable state. The messages of each transaction are handled
 * in arrival order.
 */
export class PostgresParticipant {
  readonly #options: PostgresParticipantOptions;
  readonly #queues = new Map<TransactionId, Promise<void>>();
  /** The in-doubt transactions, each with its Inquire timer and, unless it predates a crash, its vote's result. */
  readonly #inDoubt = new Map<TransactionId, { timer: NodeJS.Timeout; result: WorkResult | undefined }>();
  #pool: pg.Pool | undefined;

  constructor(options: PostgresParticipantOptions) {
    this.#options = options;
  }

  get isUp(): boolean {
    return this.#pool !== undefined;
  }

  /** Connects to the server, and immediately inquires about every transaction that was left prepared. */
  async start(): Promise<void> {
    const { self, url } = this.#options;
    const pool = openPool(url, 10);
    for (const id of await listPreparedIds(pool, self)) this.#markInDoubt(id, undefined, 0);
    this.#pool = pool;
  }

  /** Discards all in-memory state, as a crash would. */
  async crash(): Promise<void> {
    const pool = this.#pool;
    this.#pool = undefined;
    // Let running handlers finish first, because they may still start Inquire timers.
    await Promise.all(this.#queues.values());
    for (const { timer } of this.#inDoubt.values()) clearTimeout(timer);
    this.#inDoubt.clear();
    await pool?.end().catch(() => {});
  }

  receive(message: ParticipantMessage): void {
    const previous = this.#queues.get(message.id) ?? Promise.resolve();
    const current = previous
      .then(() => this.#handle(message))
      .catch((error: Error) => this.#options.log(`lost its connection: ${error.message}`));
    this.#queues.set(message.id, current);
    void current.then(() => {
      if (this.#queues.get(message.id) === current) this.#queues.delete(message.id);
    });
  }

  async #handle(message: ParticipantMessage): Promise<void> {
    const pool = this.#pool;
    if (!pool) return;
    switch (message.type) {
      case "Prepare":
        return await this.#prepare(pool, message);
      case "Commit":
        return await this.#commit(pool, message.id);
      case "Abort":
        return await this.#abort(pool, message.id);
    }
  }

  async #prepare(pool: pg.Pool, { id, work }: Prepare<Work>): Promise<void> {
    const previous = this.#inDoubt.get(id);
    // For a duplicate Prepare, repeat the vote. If its result was lost in a crash, stay silent: at worst, c aborts.
    if (previous) return previous.result && this.#vote(id, previous.result);
    const session = await pool.connect();
    let isDisconnected = false;
    try {
      await session.query("begin");
      await session.query("insert into transactions (id) values ($1)", [id]);
      const result: ReadResult[] = [];
      for (const action of work) result.push(await this.#applyAction(session, action));
      await this.#logAndRun(session, `prepare transaction ${this.#gid(id)}`);
      this.#markInDoubt(id, result, this.#options.retryMs);
      this.#vote(id, result);
    } catch (error) {
      isDisconnected = !isStatementError(error);
      if (isDisconnected) throw error;
      this.#options.log(`rejects the transaction: ${(error as Error).message}`);
      await session.query("rollback");
      this.#vote(id, null);
    } finally {
      session.release(isDisconnected);
    }
  }

  /** Locks with NOWAIT, because a deadlock that spans two servers is invisible to each one's deadlock detector. */
  async #applyAction(session: pg.PoolClient, action: Action): Promise<ReadResult> {
    const { rows } = await session.query<ReadResult>(
      "select name as account, balance, ref from accounts where name = $1 for update nowait",
      [action.account],
    );
    const [seen] = rows;
    if (!seen) throw new Error(`no account ${action.account}`);
    if (action.op === "add") {
      await session.query("update accounts set balance = balance + $2, ref = $3 where name = $1", [
        action.account,
        action.amount,
        action.ref,
      ]);
    }
    return seen;
  }

  async #commit(pool: pg.Pool, id: TransactionId): Promise<void> {
    if (await this.#finish(pool, `commit prepared ${this.#gid(id)}`, id)) {
      this.#send({ type: "Ack", id });
    }
  }

  async #abort(pool: pg.Pool, id: TransactionId): Promise<void> {
    await this.#finish(pool, `rollback prepared ${this.#gid(id)}`, id);
  }

  /**
   * Commits or rolls back, and returns whether that succeeded. An unknown GID (42704) means a duplicate, so it counts.
   */
  async #finish(pool: pg.Pool, statement: string, id: TransactionId): Promise<boolean> {
    try {
      await this.#logAndRun(pool, statement);
    } catch (error) {
      if (!isStatementError(error)) throw error;
      this.#options.log(`gets an error: ${error.message}`);
      if (error.code !== "42704") return false;
    }
    clearTimeout(this.#inDoubt.get(id)?.timer);
    this.#inDoubt.delete(id);
    return true;
  }

  async #logAndRun(sessions: pg.Pool | pg.PoolClient, statement: string): Promise<void> {
    this.#options.log(`runs ${statement}`);
    await sessions.query(statement);
  }

  #markInDoubt(id: TransactionId, result: WorkResult | undefined, afterMs: number): void {
    const inquire = () => {
      this.#send({ type: "Inquire", id });
      this.#markInDoubt(id, result, this.#options.retryMs);
    };
    this.#inDoubt.set(id, { timer: setTimeout(inquire, afterMs), result });
  }

  #vote(id: TransactionId, result: WorkResult | null): void {
    this.#send({ type: "Vote", id, yes: result !== null, result });
  }

  #send(message: ParticipantMessage): void {
    const { self, send } = this.#options;
    if (this.#pool) send(copyAndFreeze(message, `${self} sent`, () => message.type));
  }

  #gid(id: TransactionId): string {
    return pg.escapeLiteral(toGid(this.#options.self, id));
  }
}
