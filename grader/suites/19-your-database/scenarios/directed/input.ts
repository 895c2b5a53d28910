/* Scripts with a wide range of keys, timestamps, names and statements, which the workloads keep few and plain. */
import { jsonEquals } from "#lib/check";
import type { Json } from "#lib/sim";
import { formatComparison, formatValue } from "#lib/trace";
import type { Command, Executed } from "#protocol/14-distributed-sql";
import type { CallResult, Transact, Transacted } from "#protocol/19-your-database";
import { anomalies } from "#suites/19-your-database/rules.ts";
import { restartAll } from "../faults.ts";
import type { Load } from "../load.ts";
import { KeyClient } from "../shard-workload.ts";
import { createAccounts, deposit, execute, getRow, openingBalance, select, update } from "../sql.ts";
import type { Task } from "../tasks.ts";

/** It breaks code that joins fields with any of these, and splits them again. */
const punctuated = "k/:,|;-_#.!$%&*+=@~^ 1";

/** Rolls back many transactions whose keys and timestamps are easy to confuse, and checks each one after a restart. */
export function* rollBackLookalikes(load: Load): Task {
  const { driver } = load;
  const keys = ["", "k", "K", "k1", "k11", "1k", "k 1", "k/1", "k:1", "7", punctuated];
  const timestamps = [0, 1, 1.25, 1.5, 2, 11, 12, 21, 2 ** 32 + 1];
  function* expectAborted(command: Command): Task {
    const requestId = driver.createRequestId() + (command.key === punctuated ? punctuated : "");
    const { node, reply } = yield* load
      .connect("c1")
      .request<CallResult>({ type: "Call", requestId, command });
    if (reply.reply?.type === "Aborted") return;
    const isLate = command.type === "Prewrite";
    yield* driver.fail(
      (isLate ? anomalies.forgottenOutcome : anomalies.wrongReply).of(requestId),
      `${node} answered transaction ${command.startTs}'s ${command.type} of ` +
        `"${command.key}"${isLate ? " after its Rollback had been acknowledged" : ""}. ` +
        `Expected Aborted, got ${formatValue(reply.reply)}.`,
    );
  }
  for (const startTs of timestamps)
    yield* driver.spawn(...keys.map((key) => expectAborted({ type: "Rollback", key, startTs })));
  yield* load.run(30, { thinkMs: 0 });
  yield* restartAll(load);
  for (const startTs of timestamps) {
    const intent = { startTs, priorityTs: startTs, primary: "k", row: {} };
    yield* driver.spawn(...keys.map((key) => expectAborted({ type: "Prewrite", key, ...intent })));
  }
}

/** Gives a few keys many versions each, and checks that a snapshot has room for the oldest and the newest. */
export function* writeManyVersions(load: Load): Task {
  const clients = ["V1", "V2", "V3", "V4"].map((key) => new KeyClient(load.driver, key));
  for (let i = 0; i < 40; i++)
    yield* load.driver.spawn(...clients.map((client) => client.write(load.connect("c1"))));
  yield* restartAll(load);
  for (const client of clients) yield* client.audit(load.connect("c1"));
}

export const reread = (load: Load) => new KeyClient(load.driver, "R").reread(load.connect("reader"));

type SqlCase = readonly [sql: string, results: readonly Json[]];

/** Returns transactions with every kind of statement on a new table. The first has no effect, unless it runs again. */
function listSqlCases(table: string, rowCount: number): SqlCase[] {
  const rows = Array.from({ length: rowCount }, (_, i) => ({ id: `${i}`, n: 1 }));
  const increment = `UPDATE ${table} SET n = n + 1 WHERE id = '0'`;
  return [
    [increment, [0]],
    [`BEGIN; CREATE TABLE ${table} (id TEXT PRIMARY KEY, n INT); SELECT * FROM ${table}; COMMIT;`, [1, []]],
    [
      `INSERT INTO ${table} (id, n) VALUES ${rows.map(({ id }) => `('${id}', 1)`).join(", ")}`,
      rows.map(() => 1),
    ],
    [`SELECT * FROM ${table}; ${increment}`, [rows, 1]],
    [increment, [1]],
    [`SELECT SUM(n) FROM ${table}`, [rowCount + 2]],
  ];
}

function* checkSqlCase(
  { driver }: Load,
  [sql, expected]: SqlCase,
  actual: Json,
  anomaly = anomalies.wrongResults,
): Task {
  if (jsonEquals(actual, expected)) return;
  const text =
    `the only client of a table ran "${sql.length > 90 ? `${sql.slice(0, 90)}…` : sql}". ` +
    `Expected ${formatComparison(actual, expected)}.`;
  if (actual === null) yield* driver.fail(anomalies.missingResults, text);
  const isWellFormed = Array.isArray(actual) && actual.length === expected.length;
  yield* driver.fail(isWellFormed ? anomaly : anomalies.malformedReply, text);
}

function* executeSqlCase(load: Load, sqlCase: SqlCase, anomaly?: typeof anomalies.wrongResults): Task {
  const { driver } = load;
  const { node } = load.connect("c1");
  const received = yield* driver.request(
    { type: "Execute", requestId: driver.createRequestId(), sql: sqlCase[0] },
    () => [node],
  );
  yield* checkSqlCase(load, sqlCase, (received!.reply as Executed).results, anomaly);
}

export function* executeEveryStatement(load: Load): Task {
  for (const sqlCase of listSqlCases("items", 70)) yield* executeSqlCase(load, sqlCase);
}

/** Runs clients with similar names on one node, each on its own table, and then sends all of their requests again. */
export function* transactEveryStatement(load: Load): Task {
  const { driver } = load;
  const node = driver.config.nodes.at(-1)!;
  function* runClient(client: string, table: string): Task {
    const sqlCases = listSqlCases(table, 2);
    const requests = sqlCases.map(([sql], i): Transact => ({ type: "Transact", client, seq: i + 1, sql }));
    const connection = load.connect(client, node);
    for (const [i, request] of requests.entries())
      yield* checkSqlCase(load, sqlCases[i]!, (yield* connection.request<Transacted>(request)).reply.results);
    for (const request of requests) driver.send(connection.pickNode(), request);
    yield* driver.sleep(800);
    yield* executeSqlCase(load, sqlCases.at(-1)!, anomalies.duplicateExecution);
  }
  /** A transaction that changed nothing has still run, so its duplicate must not find the rows that came later. */
  function* repeatEmptyUpdate(): Task {
    const [update, ...others] = listSqlCases("orders", 1);
    const request: Transact = { type: "Transact", client: "7", seq: 1, sql: update![0] };
    yield* load.connect("c7").request(request);
    for (const sqlCase of others) yield* executeSqlCase(load, sqlCase);
    yield* load.connect("c7").request(request);
    yield* executeSqlCase(load, others.at(-1)!, anomalies.duplicateExecution);
  }
  yield* driver.spawn(
    runClient("ann", "ann"),
    runClient("Ann", "sessions"),
    runClient("ann1", "session"),
    repeatEmptyUpdate(),
  );
}

/** Takes a snapshot after each of several deposits, and then reads them all through one node at the same instant. */
export function* readOldSnapshots(load: Load): Task {
  const { driver } = load;
  const isolation = "serializable";
  const snapshots: number[] = [];
  yield* createAccounts(driver, load.connect("setup"), ["S"]);
  for (let i = 0; i < 3; i++) {
    snapshots.push(
      ((yield* execute(driver, load.connect("c1"), [select("S")], { isolation })) as Executed).startTs!,
    );
    yield* execute(driver, load.connect("c2"), [update("S", deposit(1))]);
  }
  const connection = load.connect("c1");
  function* read(startTs: number, depositCount: number): Task {
    const reply = yield* execute(driver, connection, [select("S")], {
      isolation,
      startTs,
      priorityTs: startTs,
    });
    if (typeof reply === "string") return;
    const expected = openingBalance + depositCount;
    const { balance } = getRow(reply.results, 0);
    if (balance !== expected)
      yield* driver.fail(
        anomalies.wrongResults.of(reply.requestId),
        `${reply.requestId} read account S again at its snapshot ${startTs}. Expected a balance of ${expected}, got ${balance}.`,
      );
  }
  yield* driver.spawn(...snapshots.map(read));
}
