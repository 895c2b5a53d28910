import { existsSync, writeFileSync } from "node:fs";
import { createConnection } from "node:net";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { explainMissingPostgres, findBinaries } from "#labs/postgres/binaries.ts";
import { registerTransactions } from "#lib/check";
import { failed, History, type LogRow } from "#lib/history";
import { store as sqlStore } from "#suites/14-distributed-sql/store/index.ts";
import { readOutput } from "#support/subprocess.ts";
import { listSqlClients } from "../api/client-commands.ts";
import { loopback } from "../peer-links.ts";
import type { Supervisor } from "../supervisor.ts";
import { connect, runPostgresClient, runSql, startCluster, waitUntilReady } from "../test-cluster.ts";
import type { BankTransaction } from "../workload/bank.ts";
import { createBankWorkload } from "../workload/postgres-client.ts";
import { EngineProcess } from "./engine-process.ts";
import { createPlainQuery, type EngineScope, serverVersion } from "./engine-protocol.ts";
import { initialSettings } from "./session-settings.ts";
import { encodeInt32, encodeMessage, encodeString, SqlError } from "./wire.ts";

const runaway = "WITH RECURSIVE n AS (SELECT 1 UNION ALL SELECT 1 FROM n) SELECT count(*) FROM n";
let cluster: Supervisor;
let client: pg.Client;

beforeAll(async () => {
  cluster = await startCluster(sqlStore);
  client = await connect(cluster.clientPorts.n1, cluster.password);
  await client.query(`CREATE TABLE users (user_id BIGINT PRIMARY KEY, name TEXT, balance DECIMAL);
    INSERT INTO users VALUES (12345, 'Alice', 100), (1, 'Bob', 100), (2, 'Alice', 100)`);
});
afterAll(() => cluster.close());

test("the version that clients are told is the engine's", async () => {
  expect((await runSql(client, "SHOW server_version_num")).slice(0, 2)).toBe(serverVersion);
});

test("a point query reads one shard, and a scan reads all of them", async () => {
  const traced = await connect(cluster.clientPorts.n2, cluster.password);
  const notices: string[] = [];
  traced.on("notice", ({ message = "" }) => notices.push(message.replace(/.*: /, "")));
  await traced.query("SET workbook.trace = on");
  expect(await runSql(traced, "SELECT name FROM users WHERE user_id = $1", [12345])).toBe("Alice");
  expect(await runSql(traced, "SELECT user_id FROM users WHERE name = 'Alice'")).toBe("12345 2");
  expect(notices).toEqual(["s1", "s1, s2, s3"]);
  expect(await runSql(traced, "EXPLAIN SELECT * FROM users WHERE user_id = 1")).toBe("Get users/1 on s2");
  expect(await runSql(traced, "EXPLAIN SELECT count(*) FROM users")).toBe("Scan users on s1, s2, s3");
});

test("an update of an unconstrained column needs only its row, and its commit is traced", async () => {
  const traced = await connect(cluster.clientPorts.n2, cluster.password);
  await traced.query(`CREATE TABLE tree (id INT PRIMARY KEY, parent INT REFERENCES tree, name TEXT UNIQUE, n INT);
    CREATE VIEW swapped AS SELECT id, name AS n FROM tree; INSERT INTO tree VALUES (1, 2, 'a', 0), (2, 1, 'b', 0)`);
  const notices: string[] = [];
  traced.on("notice", ({ message = "" }) => notices.push(message));
  expect(
    await runSql(traced, "SET workbook.trace = on; EXPLAIN ANALYZE UPDATE tree SET n = 1 WHERE id = 1"),
  ).toContain("Result: UPDATE 1");
  expect(notices).toContain("prewrite: locked tree/1 on s2, (schema) on s2");
  expect(await runSql(traced, "UPDATE tree SET n = 2, parent = 9 WHERE id = 1")).toBe("23503");
  expect(await runSql(traced, "UPDATE tree SET id = 9 WHERE id = 1")).toBe("23503");
  expect(await runSql(traced, "UPDATE swapped SET n = 'b' WHERE id = 1")).toBe("23505");
  await traced.query("CREATE UNIQUE INDEX ON tree (abs(n))");
  expect(await runSql(traced, "EXPLAIN SELECT * FROM tree WHERE abs(n) = 1")).toBe(
    "Index lookup tree_abs_idx/1 on s2, then get its row of tree",
  );
  expect(await runSql(traced, "UPDATE tree SET n = -1 WHERE id = 2")).toBe("23505");
  await traced.query("BEGIN; UPDATE users SET name = name WHERE user_id = 1");
  await client.query("DROP VIEW swapped");
  expect(await runSql(traced, "COMMIT"), "a serializable writer conflicts with any DDL").toBe("40001");
});

test("prepared statements take typed parameters, and are rejected once their result type changes", async () => {
  await client.query("CREATE TABLE p (id INT PRIMARY KEY, amount DECIMAL, data BYTEA)");
  await client.query("INSERT INTO p VALUES ($1, $2, $3)", [1, "100.50", Buffer.from([255, 0])]);
  const find = { name: "find", text: "SELECT *, amount + 1 AS more FROM p WHERE id = $1", values: [1] };
  expect((await client.query(find)).rows).toEqual([
    { id: "1", amount: "100.50", data: "\\xff00", more: "101.50" },
  ]);
  expect(await runSql(client, find.text, [1, 2])).toBe("08P01");
  await client.query("ALTER TABLE p ADD note TEXT");
  await expect(client.query(find)).rejects.toThrow("cached plan must not change result type");
});

test.each([
  "TRUNCATE users CASCADE",
  "COPY users TO '/dev/null'",
  "CREATE TABLE queries (q TSQUERY UNIQUE)",
  "CREATE TABLE days (day DATE PRIMARY KEY, at TIMESTAMP REFERENCES days)",
  "COPY users FROM PROGRAM 'true'",
  "CREATE TABLE linked (target REGCLASS)",
  "CREATE SCHEMA IF NOT EXISTS other",
  "CREATE TEMP TABLE scratch (id INT PRIMARY KEY)",
  "CREATE TABLE copied AS SELECT * FROM users",
  "CREATE TABLE computed (id INT PRIMARY KEY, twice INT GENERATED ALWAYS AS (id * 2) STORED)",
  "CREATE INDEX CONCURRENTLY ON users (name)",
  "DO $$ BEGIN PERFORM 1; END $$",
  "SELECT xmin FROM users",
  "SELECT * FROM users FOR UPDATE SKIP LOCKED",
  "SELECT query_to_xml('SELECT count(*) FROM users', true, true, '')",
  "SELECT pg_advisory_lock(1)",
  "SELECT pg_catalog.set_config('search_path', '', false)",
  "SELECT lastval()",
  "SELECT name FROM pg_prepared_statements",
  "SELECT n_live_tup FROM pg_stat_user_tables",
  "SELECT 1 INTO copied UNION SELECT 2",
  "EXPLAIN ANALYZE VERBOSE DELETE FROM users",
  "SELECT convert_to('é', 'LATIN1')",
  "SET search_path = other",
  "SET client_encoding = 'LATIN1'",
  "LISTEN news",
  "PREPARE TRANSACTION 'x'",
])("rejects %s", async (sql) => {
  expect(await runSql(client, sql)).toBe("0A000");
  expect(await runSql(client, "SELECT count(*) FROM users")).toBe("3");
});

test("applies or rejects the settings in a connection's options", async () => {
  const open = async (options: string) => {
    const configured = new pg.Client({
      host: loopback,
      port: cluster.clientPorts.n1,
      user: "ann",
      password: cluster.password,
      options,
    });
    await configured.connect();
    return await runSql(configured, "SET timezone = UTC; RESET timezone; SHOW timezone").finally(() =>
      configured.end(),
    );
  };
  expect(await open("-c timezone=Asia/Tokyo")).toBe("Asia/Tokyo");
  await expect(open("-c search_path=other")).rejects.toThrow("doesn't support changing search_path");
});

test("each session sees its own user, database, connection and isolation level", async () => {
  const port = cluster.clientPorts.n2;
  const other = await connect(`postgres://postgres:${cluster.password}@${loopback}:${port}/postgres`);
  const names = "SELECT current_user, session_user, current_database(), current_setting('is_superuser')";
  expect(await runSql(other, names)).toBe("postgres,postgres,postgres,off");
  expect(await runSql(client, names)).toBe("ann,ann,ann,off");
  expect(await runSql(other, "SELECT pg_read_file('PG_VERSION')")).toBe("0A000");
  const { processID } = other as unknown as { processID: number };
  expect(await runSql(other, "SELECT pg_backend_pid(), inet_server_port()")).toBe(`${processID},${port}`);
  const level = "SELECT current_setting('transaction_isolation')";
  expect(await runSql(other, `BEGIN ISOLATION LEVEL REPEATABLE READ; ${level}`)).toBe("repeatable read");
  expect(await runSql(client, level)).toBe("serializable");
  await expect(
    connect(`postgres://ann:${cluster.password}@${loopback}:${port}/nosuchdb`),
  ).rejects.toMatchObject({
    code: "3D000",
  });
});

test("DDL that names its database is replayed for a client that knows it by another name", async () => {
  const other = await connect(
    `postgres://bob:${cluster.password}@${loopback}:${cluster.clientPorts.n1}/postgres`,
  );
  await other.query("CREATE TABLE postgres.public.qualified (id INT)");
  // SHOW reads no catalog, so the engine takes this client's names before it has seen the new table.
  await client.query("SHOW timezone");
  expect(await runSql(client, "SELECT count(*) FROM qualified")).toBe("0");
});

test("an error's position counts the characters of the statements before it", async () => {
  await expect(client.query("SELECT 'é😀'; SELECT 2; SELECT nope")).rejects.toMatchObject({ position: "31" });
  await expect(client.query("  SELECT nope, $1", [1])).rejects.toMatchObject({ position: "10" });
});

test("a table whose rows no longer satisfy its CHECK can be read, emptied and dropped", async () => {
  await client.query(`CREATE TABLE sessions (id INT PRIMARY KEY, expires TIMESTAMPTZ CHECK (expires > now()));
    INSERT INTO sessions SELECT g, now() + interval '1 microsecond' FROM generate_series(1, 2) g`);
  expect(await runSql(client, "SELECT id FROM sessions WHERE expires < now()")).toBe("1 2");
  expect(await runSql(client, "DELETE FROM sessions WHERE id = 1")).toBe("DELETE");
  expect(await runSql(client, "DROP TABLE sessions")).toBe("DROP");
});

test("a statement that writes too much fails with the limit, and changes nothing", async () => {
  await client.query("CREATE TABLE big (id INT PRIMARY KEY, v TEXT)");
  await expect(
    client.query("INSERT INTO big SELECT g, 'x' FROM generate_series(1, 10000) g"),
  ).rejects.toMatchObject({
    code: "54000",
    message: expect.stringContaining("at most 1,000 rows"),
  });
  await expect(client.query("INSERT INTO big VALUES (1, repeat('x', 3000000))")).rejects.toThrow(
    "at most 2 MB",
  );
  expect(await runSql(client, "SELECT count(*) FROM big")).toBe("0");
});

/** Sends bytes on a new connection, and returns everything that the node sends until it hangs up. */
async function exchangeBytes(...parts: Buffer[]): Promise<string> {
  const socket = createConnection(cluster.clientPorts.n1!, loopback);
  socket.write(Buffer.concat(parts));
  return Buffer.concat(await socket.toArray()).toString("latin1");
}

const anonymousStartup = Buffer.concat([encodeInt32(9), encodeInt32(3 << 16), encodeString("")]);

test("runs nothing for a client that skips the password or gets it wrong", async () => {
  const drop = encodeMessage("Q", encodeString("DROP TABLE users"));
  const right = encodeMessage("p", encodeString(cluster.password));
  expect(await exchangeBytes(anonymousStartup, drop)).toContain("C28P01");
  for (const guess of ["", cluster.password.slice(1), `${cluster.password}0`]) {
    const wrong = encodeMessage("p", encodeString(guess));
    expect(await exchangeBytes(anonymousStartup, wrong, right, drop)).toContain("C28P01");
  }
  expect(await runSql(client, "SELECT count(*) FROM users")).toBe("3");
});

test("answers malformed messages with an error", async () => {
  const startup = Buffer.concat([anonymousStartup, encodeMessage("p", encodeString(cluster.password))]);
  const terminate = encodeMessage("X");
  expect(await exchangeBytes(encodeInt32(2))).toContain("C08P01");
  expect(await exchangeBytes(startup, Buffer.from("Q"), encodeInt32(100e6))).toContain("C54000");
  expect(await exchangeBytes(startup, encodeMessage("?"))).toContain("C08P01");
  expect(
    await exchangeBytes(startup, encodeMessage("B", Buffer.from("x")), encodeMessage("S"), terminate),
  ).toContain("C08P01");
  expect(await exchangeBytes(startup, encodeMessage("Q", Buffer.from([255, 0])), terminate)).toContain(
    "C22021",
  );
});

test("canceling a runaway query leaves another session's transaction intact", async () => {
  const other = await connect(cluster.clientPorts.n2, cluster.password);
  await other.query("BEGIN; CREATE TABLE kept (id INT PRIMARY KEY); INSERT INTO kept VALUES (1)");
  const { processID, secretKey } = client as unknown as { processID: number; secretKey: number };
  let queued: Promise<string> | undefined;
  let error: Error | undefined;
  client.query(runaway).catch((thrown) => {
    error = thrown;
  });
  // A cancel request has no effect until the query has arrived.
  while (!error) {
    await pause(100);
    queued ??= runSql(other, "SELECT * FROM kept");
    await exchangeBytes(...[16, 80_877_102, processID, secretKey].map(encodeInt32));
  }
  expect(error.message).toBe("canceling statement due to user request");
  expect(await queued).toBe("1");
  expect(await runSql(other, "COMMIT; SELECT * FROM kept")).toBe("1");
});

test("the engine stops a query at its deadline", async () => {
  const engine = new EngineProcess(100);
  const scope: EngineScope = {
    catalog: [],
    pending: [],
    nowMs: 0,
    client: { user: "ann", database: "ann", processId: 1, clientPort: 1, serverPort: 1 },
    modes: initialSettings.defaultModes,
    settings: [],
  };
  const args = [scope, createPlainQuery(runaway), "execute"];
  const response = await engine.send({ method: "run", args }, new AbortController().signal);
  engine.close();
  expect("error" in response && new SqlError(response.error).code).toBe("57014");
});

const missingPostgres = explainMissingPostgres();
if (missingPostgres !== undefined) console.log(`Skipping psql and pgbench: ${missingPostgres}`);

describe.skipIf(missingPostgres !== undefined && !process.env.CI)("PostgreSQL's own clients", () => {
  const runClient = (program: string, ...args: string[]) => runPostgresClient(cluster, program, ...args);

  test("the printed command connects, and is refused without its password", async () => {
    const [command] = listSqlClients(cluster.clientPorts.n1!, cluster.password);
    const env = { PATH: `${findBinaries(undefined).folder}:${process.env.PATH}` };
    const run = (line: string) => readOutput("sh", ["-c", `${line} -XAtw -c "SELECT 6 * 7"`], { env });
    expect(await run(command!)).toBe("42\n");
    await expect(run(command!.replace(cluster.password, ""))).rejects.toThrow("no password supplied");
  });

  test("psql lists and describes tables", async () => {
    const output = await runClient(
      "psql",
      "-X",
      "-v",
      "ON_ERROR_STOP=1",
      "-c",
      "\\dt+",
      "-c",
      "\\l",
      "-c",
      "\\d users",
    );
    expect(output).toMatch(/public \| users +\| table/);
    expect(output).toMatch(/balance \| numeric.*"users_pkey" PRIMARY KEY/s);
  });

  test("psql copies rows in, and a COPY that fails changes nothing", async () => {
    await client.query("CREATE TABLE loaded (id SERIAL PRIMARY KEY, note VARCHAR(3) DEFAULT 'too long')");
    const copy = (columns: string, data: string) =>
      withTempFolder(async (folder) => {
        const script = join(folder, "copy.sql");
        writeFileSync(script, `COPY loaded ${columns} FROM STDIN (FORMAT csv, FREEZE);\n${data}\n\\.\n`);
        return await runClient("psql", "-X", "-v", "ON_ERROR_STOP=1", "-f", script);
      });
    expect(await copy("(note)", 'a\n"b,c"')).toContain("COPY 2");
    await expect(copy("", "3,d\n1,e")).rejects.toThrow("duplicate key");
    await expect(copy("", "x,y")).rejects.toThrow("invalid input syntax");
    await expect(copy("(nope)", "x")).rejects.toThrow("does not exist");
    expect(await runSql(client, "SELECT * FROM loaded")).toBe("1,a 2,b,c");
  });

  test("psql copies a table and a query out", async () => {
    const copyOut = async (source: string) =>
      await runClient("psql", "-X", "-c", `\\copy ${source} to stdout csv header`);
    expect(await copyOut("users (name)")).toBe("name\nBob\nAlice\nAlice\n");
    expect(await copyOut("(SELECT name, ')' AS p FROM users WHERE user_id = 1)")).toBe("name,p\nBob,)\n");
  });

  test.each(["simple", "extended", "prepared"])(
    "pgbench's transfers keep the total in %s mode",
    async (mode) => {
      await withTempFolder(async (folder) => {
        const script = join(folder, "transfer.sql");
        writeFileSync(
          script,
          `\\set payer random(1, 2)
        BEGIN;
        SELECT balance AS old FROM users WHERE user_id = :payer \\gset
        UPDATE users SET balance = :old::numeric - 1 WHERE user_id = :payer;
        UPDATE users SET balance = balance + 1 WHERE user_id = 12345;
        COMMIT;`,
        );
        const options = ["-n", "-M", mode, "-c", "2", "-t", "4", "--max-tries", "100", "-f", script];
        expect(await runClient("pgbench", ...options)).toContain("actually processed: 8/8");
      });
      expect(await runSql(client, "SELECT sum(balance) FROM users")).toBe("300");
    },
  );
});

const jdbcDriver = "/usr/share/java/postgresql.jar";

test("JDBC runs batches, binary parameters, cursors and metadata queries, and sees conflicts", async ({
  skip,
}) => {
  skip(!existsSync(jdbcDriver) && !process.env.CI, "install a JDK and libpostgresql-jdbc-java to run it");
  const [url] = /jdbc:\S+/.exec(listSqlClients(cluster.clientPorts.n1!, cluster.password).join("\n"))!;
  const args = ["-cp", jdbcDriver, join(import.meta.dirname, "JdbcClient.java"), url];
  const stdout = await readOutput("java", args);
  expect(stdout.trim().split("\n")).toEqual([
    "08004",
    "10",
    "101.50",
    "id int4",
    "balance numeric",
    "10",
    "10",
    "40001",
  ]);
});

test("interactive transfers are strictly serializable when nodes are killed during COMMIT", async () => {
  const violations: string[] = [];
  const workload = await createBankWorkload(Object.values(cluster.clientPorts), cluster.password, (reason) =>
    violations.push(reason),
  );
  let onCommit: ((port: number) => void) | undefined;
  const { query } = pg.Client.prototype;
  const spy = vi.spyOn(pg.Client.prototype, "query").mockImplementation(function (this: pg.Client, ...args) {
    if (String(args[0]) === "COMMIT") onCommit?.(this.port);
    return Reflect.apply(query, this, args);
  });
  const log: LogRow<BankTransaction, BankTransaction>[] = [];
  let isRunning = true;
  let requestCount = 0;
  const runClient = async (name: string, index: number) => {
    const connection = workload.connect(index);
    while (isRunning) {
      const steps = workload.next(`${name}.${++requestCount}`) as BankTransaction;
      const startMs = performance.now();
      const outcome = await connection.request(steps);
      if (outcome === "unknown") log.push([name, steps, startMs, null]);
      else
        log.push([
          name,
          steps,
          startMs,
          performance.now(),
          outcome === "refused" ? failed : (outcome.answer as BankTransaction),
        ]);
    }
    connection.close();
  };
  const clients = ["c1", "c2", "c3"].map(runClient);
  // The delays aim the kills at different phases of the commit.
  for (const delayMs of [0, 4, 8, 12, 18, 26]) {
    const port = await new Promise<number>((resolve) => {
      onCommit = resolve;
    });
    await pause(delayMs);
    const id = cluster.ids.find((candidate) => cluster.clientPorts[candidate] === port)!;
    await cluster.kill(id);
    cluster.start(id);
    await waitUntilReady(cluster);
  }
  isRunning = false;
  await Promise.all(clients);
  spy.mockRestore();
  expect(violations).toEqual([]);
  expect(
    await runSql(await connect(cluster.clientPorts.n1, cluster.password), "SELECT sum(balance) FROM bank"),
  ).toBe("600");
  const history = History.of(log);
  expect(history.operations.map(({ outcome }) => outcome)).toEqual(expect.arrayContaining(["ok", "info"]));
  expect(registerTransactions(history.operations, "strict-serializable")).toMatchObject({ ok: true });
});
