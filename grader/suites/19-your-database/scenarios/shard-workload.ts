import { jsonEquals } from "#lib/check";
import type { SqlRow } from "#lib/sql";
import { formatComparison, formatValue } from "#lib/trace";
import type { Command, Prewrite, Reply } from "#protocol/14-distributed-sql";
import type { CallResult } from "#protocol/19-your-database";
import { anomalies } from "../rules.ts";
import type { Driver, Received } from "./driver.ts";
import type { Connection, Workload } from "./load.ts";
import type { Task } from "./tasks.ts";

/** An acknowledged command, which determines the replies to later ones. */
interface Acknowledged {
  readonly command: Command;
  readonly received: Received<CallResult>;
}

/**
 * One step in the life of a key. "begin" takes a timestamp without sending anything, and "contend" runs into the current
 * lock. The next "lock" is then that transaction's.
 */
export type KeyStep =
  | "begin"
  | "contend"
  | "lock"
  | "read lock"
  | "commit"
  | "roll back"
  | "roll back early"
  | "repeat"
  | "conflict";

/** A transaction that writes the keys of several clients. */
export interface SharedTransaction {
  readonly startTs: number;
  readonly commitTs: number;
}

/** The fields of a reply on which all correct shards agree. */
export type ReplySummary =
  | Exclude<Reply, { type: "Locked" | "WriteConflict" }>
  | { readonly type: "Locked"; readonly by: number }
  | { readonly type: "WriteConflict" };

/**
 * The only client of one key. It changes the key with one command at a time, and never leaves behind a command whose
 * duplicate could succeed later. Each call therefore has just one linearizable reply, and no search is needed.
 */
export class KeyClient {
  readonly #driver: Driver;
  readonly #key: string;
  readonly #versions: { readonly commitTs: number; readonly row: SqlRow; readonly cause: Acknowledged }[] =
    [];
  readonly #finished: Acknowledged[] = [];
  /** The transactions that only read, so that a late Prewrite is an exact duplicate. */
  readonly #readLocks = new Set<number>();
  /** The transactions that have held the lock. */
  readonly #holders = new Set<number>();
  #lock: (Acknowledged & { readonly command: Prewrite }) | undefined;
  /** The transaction that has begun, and will take the next write lock. */
  #waiting: Prewrite | undefined;
  /** The timestamp of the latest Prewrite that was too old to succeed. */
  #tooOldTs = 0;
  /** For each call that has been answered, the check of any further reply. */
  readonly #lateChecks = new Map<string, (received: Received<CallResult>) => Task>();

  constructor(driver: Driver, key: string) {
    this.#driver = driver;
    this.#key = key;
    driver.observers.add(({ inApp, message, node, index }) => {
      const reply = message as CallResult | undefined;
      const check = inApp && reply?.type === "CallResult" && this.#lateChecks.get(reply.requestId);
      if (check) driver.spawn(check({ reply, node, eventIndex: index }));
    });
  }

  get isLocked(): boolean {
    return this.#lock !== undefined;
  }

  /** Takes one step of a script, without reading the result back. */
  *perform(connection: Connection, step: KeyStep): Task {
    if (step === "begin") this.#waiting = this.#createPrewrite(this.#driver.issueTimestamp());
    else if (step === "contend") this.#waiting = yield* this.#contend(connection);
    else if (step === "lock") {
      yield* this.#acquire(connection, this.#waiting ?? this.#createPrewrite(this.#driver.issueTimestamp()));
      this.#waiting = undefined;
    } else if (step === "read lock")
      yield* this.#acquire(connection, this.#createPrewrite(this.#driver.issueTimestamp(), true));
    else if (step === "commit") yield* this.#commit(connection);
    else if (step === "roll back") yield* this.#rollBack(connection, this.#lock!.command.startTs);
    else if (step === "roll back early") yield* this.#rollBack(connection, this.#driver.issueTimestamp());
    else if (step === "repeat") yield* this.#repeatLastTransaction(connection);
    else {
      const { commitTs, cause } = this.#versions.at(-1)!;
      yield* this.#call(connection, this.#createPrewrite(commitTs - 0.5), [{ type: "WriteConflict" }], cause);
    }
  }

  /** Locks and commits the key for a transaction that writes other keys too. */
  *join(connection: Connection, { startTs, commitTs }: SharedTransaction): Task {
    yield* this.#acquire(connection, this.#createPrewrite(startTs));
    yield* this.#commit(connection, commitTs);
  }

  /** Commits a new version, and reads after each step. */
  *write(connection: Connection): Task {
    yield* this.#acquire(connection, this.#createPrewrite(this.#driver.issueTimestamp()));
    yield* this.read(connection);
    yield* this.#commit(connection);
    yield* this.read(connection);
  }

  /** Sends the same Get before, during and after an older transaction, since a timestamp doesn't fix the reply. */
  *reread(connection: Connection): Task {
    const prewrite = this.#createPrewrite(this.#driver.issueTimestamp());
    const readTs = this.#driver.issueTimestamp();
    yield* this.read(connection, readTs);
    yield* this.#acquire(connection, prewrite);
    yield* this.read(connection, readTs);
    yield* this.#rollBack(connection, prewrite.startTs);
    yield* this.read(connection, readTs);
  }

  /** Makes one change, and reads it back. */
  *change(connection: Connection): Task {
    const roll = connection.random.next();
    const holderTs = this.#lock?.command.startTs;
    if (holderTs === undefined) {
      const prewrite = this.#createPrewrite(this.#driver.issueTimestamp(), roll < 0.2);
      // A younger transaction that only reads may come and go first, so locks aren't taken in timestamp order.
      if (roll > 0.8) {
        yield* this.#acquire(connection, this.#createPrewrite(this.#driver.issueTimestamp(), true));
        yield* this.#commit(connection);
      }
      yield* this.#acquire(connection, prewrite);
    } else if (roll < 0.65) yield* this.#commit(connection);
    else if (roll < 0.8) yield* this.#rollBack(connection, holderTs);
    else {
      const rival = yield* this.#contend(connection);
      yield* this.#rollBack(connection, holderTs);
      yield* this.#acquire(connection, rival);
    }
    // Late commands for a finished transaction must leave its outcome, and any newer lock, alone.
    const cause = this.#finished.at(-1);
    if (cause && connection.random.next() < 0.3) {
      const rollback = { type: "Rollback", key: this.#key, startTs: cause.command.startTs } as const;
      yield* this.#driver.spawn(this.read(connection), this.#repeat(connection, rollback, cause));
    } else yield* this.read(connection);
  }

  *read(connection: Connection, startTs = this.#driver.issueTimestamp()): Task {
    const get = { type: "Get", startTs, key: this.#key } as const;
    const latest = this.#versions.at(-1);
    const value = { type: "Value", row: latest?.row ?? null } as const;
    const lock = this.#lock;
    if (!lock) yield* this.#call(connection, get, [value], latest?.cause ?? this.#finished.at(-1));
    else {
      const locked = { type: "Locked", by: lock.command.startTs } as const;
      // Chapter 14 allows a read lock to block a Get.
      yield* lock.command.row
        ? this.#call(connection, get, [locked], lock)
        : this.#call(connection, get, [value, locked], latest?.cause);
    }
  }

  /** Checks the lock, and the oldest and newest versions and outcomes. */
  *audit(connection: Connection): Task {
    yield* this.#checkHistory(connection);
    yield* this.#rollBackRival(connection);
  }

  /** Audits with every kind of command at the same instant. Several probes may run at once. */
  probe(connection: Connection): Task {
    return this.#driver.spawn(
      this.#checkHistory(connection),
      this.#repeatLastTransaction(connection),
      ...(this.#lock ? [this.#rollBackRival(connection)] : []),
    );
  }

  #checkHistory(connection: Connection): Task {
    const sample = <Item>(items: readonly Item[]) => items.filter((_, i) => i < 3 || i >= items.length - 3);
    const key = this.#key;
    return this.#driver.spawn(
      this.read(connection),
      ...sample(this.#versions).map(({ commitTs, row, cause }) =>
        this.#call(connection, { type: "Get", startTs: commitTs, key }, [{ type: "Value", row }], cause),
      ),
      ...sample(this.#finished).map((cause) =>
        this.#repeat(connection, this.#createPrewrite(cause.command.startTs), cause),
      ),
    );
  }

  /** Sends late commands for the last transaction that committed, which must all report its outcome. */
  *#repeatLastTransaction(connection: Connection): Task {
    const cause = this.#finished.findLast(({ command }) => command.type === "Commit");
    if (!cause) return;
    const { key, startTs } = cause.command;
    const commands = [
      this.#createPrewrite(startTs),
      cause.command,
      { type: "Rollback", key, startTs } as const,
    ];
    yield* this.#driver.spawn(...commands.map((command) => this.#repeat(connection, command, cause)));
  }

  /** Checks the lock, if there is one, and leaves a rollback record for a transaction that never had it. */
  *#rollBackRival(connection: Connection): Task {
    yield* this.#rollBack(
      connection,
      this.#lock ? (yield* this.#contend(connection)).startTs : this.#driver.issueTimestamp(),
    );
  }

  /** Sends a read, a duplicate and a Prewrite that fails, none of which needs any space. */
  *changeNothing(connection: Connection): Task {
    if (this.#versions.length === 0) {
      this.#tooOldTs = this.#driver.issueTimestamp(1_000);
      yield* this.#acquire(connection, this.#createPrewrite(this.#driver.issueTimestamp()));
      yield* this.#commit(connection);
    }
    const { cause } = this.#versions[0]!;
    const tooOld = this.#createPrewrite(++this.#tooOldTs);
    yield* this.#driver.spawn(
      this.read(connection),
      this.#repeat(connection, cause.command, cause),
      this.#call(connection, tooOld, [{ type: "WriteConflict" }], cause),
    );
  }

  /** Runs into a lock that is never released, with a new transaction each time. */
  *hitLock(connection: Connection): Task {
    if (this.#lock) yield* this.#contend(connection);
    else yield* this.#acquire(connection, this.#createPrewrite(this.#driver.issueTimestamp()));
  }

  #createPrewrite(startTs: number, isReadLock = false): Prewrite {
    const key = this.#key;
    if (isReadLock) this.#readLocks.add(startTs);
    const row = this.#readLocks.has(startTs) ? null : { value: `${key.at(-1)}${startTs}` };
    return { type: "Prewrite", key, startTs, row, primary: "accounts/P", priorityTs: startTs - 1 };
  }

  *#acquire(connection: Connection, command: Prewrite): Task {
    const { received } = yield* this.#call(
      connection,
      command,
      [{ type: "Prewritten" }],
      this.#finished.at(-1),
    );
    this.#lock = { command, received };
    this.#holders.add(command.startTs);
  }

  /** Runs into the current lock. Before releasing that, abort the Prewrite that this returns, or expect it to succeed. */
  *#contend(connection: Connection): Task<Prewrite> {
    const rival = this.#createPrewrite(this.#driver.issueTimestamp());
    const { type, key, ...expected } = this.#lock!.command;
    const { received } = yield* this.#call(
      connection,
      rival,
      [{ type: "Locked", by: expected.startTs }],
      this.#lock,
    );
    const { startTs, row, primary, priorityTs } = (received.reply.reply as Reply & { type: "Locked" }).intent;
    const actual = { startTs, row, primary, priorityTs };
    if (jsonEquals(actual, expected)) return rival;
    const text =
      `${received.node} reported an intent on ${key} that differs from its ${type}. ` +
      `Expected ${formatComparison(actual, expected)}.`;
    return yield* this.#driver.fail(anomalies.wrongReply.of(key), text, this.#lock!.received);
  }

  *#commit(connection: Connection, commitTs = this.#driver.issueTimestamp()): Task {
    const { startTs, row, key } = this.#lock!.command;
    const cause = yield* this.#call(
      connection,
      { type: "Commit", key, startTs, commitTs },
      [{ type: "Committed", commitTs }],
      this.#lock,
    );
    if (row) this.#versions.push({ commitTs, row, cause });
    this.#finished.push(cause);
    this.#lock = undefined;
  }

  *#rollBack(connection: Connection, startTs: number): Task {
    this.#finished.push(
      yield* this.#call(connection, { type: "Rollback", key: this.#key, startTs }, [{ type: "Aborted" }]),
    );
    if (this.#lock?.command.startTs === startTs) this.#lock = undefined;
  }

  #repeat(connection: Connection, command: Command, cause: Acknowledged): Task<unknown> {
    return this.#call(connection, command, [summarize(cause.received.reply.reply)], cause);
  }

  *#call(
    connection: Connection,
    command: Command,
    allowed: readonly ReplySummary[],
    cause?: Acknowledged,
  ): Task<Acknowledged> {
    const requestId = this.#driver.createRequestId();
    const received = yield* connection.request<CallResult>({ type: "Call", requestId, command });
    yield* this.#check(received, command, allowed, cause);
    // A deposed leader's reply may lose the race, but another client could have acted on it. Locks come and go, so only
    // outcomes and values are final.
    const isOutcome = command.type === "Commit" || command.type === "Rollback";
    const isFinal = ({ reply }: CallResult) =>
      isOutcome ||
      isForOtherCommand(command, reply) ||
      (allowed[0]!.type === "Value" && reply?.type === "Value");
    const check = (late: Received<CallResult>) => this.#check(late, command, allowed, cause);
    this.#lateChecks.set(requestId, function* (late) {
      if (isFinal(late.reply)) yield* check(late);
    });
    return { command, received };
  }

  *#check(
    received: Received<CallResult>,
    command: Command,
    allowed: readonly ReplySummary[],
    expectedCause?: Acknowledged,
  ): Task {
    const driver = this.#driver;
    const { node } = received;
    const { reply, requestId } = received.reply;
    yield* checkWellFormed(driver, received);
    const actual = summarize(reply);
    if (allowed.some((summary) => jsonEquals(summary, actual))) return;
    // A lock that has come back contradicts the command that released it.
    const release = this.#finished.find(
      (each) => actual.type === "Locked" && each.command.startTs === actual.by,
    );
    const cause = release ?? expectedCause;
    const condition = driver.faultyNodes.has(node) ? `, which is ${driver.faultyNodes.get(node)},` : "";
    const after = cause
      ? ` after ${cause.received.node} had acknowledged ${describeCommand(cause.command)}${this.#describeRole(cause.command)}`
      : "";
    return yield* driver.fail(
      (condition && command.type === "Get"
        ? anomalies.staleRead
        : classify(command, actual, cause?.command)
      ).of(requestId, cause?.received.reply.requestId),
      `${node}${condition} answered ${describeCommand(command)}${after}. ` +
        `Expected ${describeReply(allowed[0]!)}, got ${describeReply(actual)}.`,
      cause?.received,
    );
  }

  /** Points out what is unusual about an acknowledged command, which is often why it was forgotten. */
  #describeRole({ type, startTs }: Command): string {
    if (this.#readLocks.has(startTs)) return " (a read lock, whose row is null)";
    return type === "Rollback" && !this.#holders.has(startTs)
      ? " (which found no lock of that transaction)"
      : "";
  }
}

/** Fails the run unless a `CallResult` contains a reply. */
export function* checkWellFormed(driver: Driver, { node, reply: result }: Received<CallResult>): Task {
  if (typeof result.reply?.type === "string") return;
  yield* driver.fail(
    anomalies.malformedReply.of(result.requestId),
    `${node} answered Call ${result.requestId} without the shard's reply: ${formatValue(result)}.`,
  );
}

export function summarize(reply: Reply): ReplySummary {
  if (reply.type === "Locked") return { type: "Locked", by: reply.intent?.startTs };
  if (reply.type === "Value") return { type: "Value", row: reply.row };
  return reply.type === "Committed" ? { type: "Committed", commitTs: reply.commitTs } : { type: reply.type };
}

function isForOtherCommand(command: Command, reply: Pick<Reply, "type"> | undefined): boolean {
  return reply?.type !== "Locked" && (command.type === "Get") !== (reply?.type === "Value");
}

function classify(command: Command, actual: ReplySummary, cause: Command | undefined) {
  if (isForOtherCommand(command, actual) || (command.type === "Commit" && actual.type !== "Aborted"))
    return anomalies.wrongReply;
  if (cause?.type === "Prewrite") return anomalies.missingLock;
  if (command.type === "Get") return anomalies.staleRead;
  return cause?.startTs === command.startTs ? anomalies.forgottenOutcome : anomalies.wrongReply;
}

export function describeCommand({ type, key, startTs }: Command): string {
  return `transaction ${startTs}'s ${type} of ${key}`;
}

export function describeReply(reply: ReplySummary): string {
  if (reply.type === "Locked") return `Locked by ${formatValue(reply.by)}`;
  if (reply.type === "Value") return `Value ${formatValue(reply.row)}`;
  return reply.type === "Committed" ? `Committed at ${formatValue(reply.commitTs)}` : reply.type;
}

/** Creates clients that lock, commit and read one key each, using `Call`. */
export function createShardWorkload(driver: Driver, ids: readonly string[] = ["A", "B", "D"]): Workload {
  const clients = ids.map((id) => new KeyClient(driver, `accounts/${id}`));
  return {
    clients: Object.fromEntries(
      clients.map((client, i) => [`k${ids[i]}`, (connection) => client.change(connection)]),
    ),
    audit: (connection) => driver.spawn(...clients.map((client) => client.audit(connection))),
  };
}

/** Creates a client whose operations all have the same phases, and leave any replica that misses one out of date. */
export function createWriterWorkload(driver: Driver, id = "W"): Workload {
  const client = new KeyClient(driver, `accounts/${id}`);
  const command = { type: "Get", key: "accounts/X", startTs: 1 } as const;
  return {
    clients: { writer: (connection) => client.write(connection) },
    audit: (connection) => client.read(connection),
    poke: (node) => driver.send(node, { type: "Call", requestId: driver.createRequestId(), command }),
  };
}
