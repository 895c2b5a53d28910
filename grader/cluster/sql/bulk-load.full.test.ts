import { afterAll, beforeAll, expect, test } from "vitest";
import { explainMissingPostgres } from "#labs/postgres/binaries.ts";
import { store as sqlStore } from "#suites/14-distributed-sql/store/index.ts";
import type { Supervisor } from "../supervisor.ts";
import { connect, runPostgresClient, runSql, startCluster } from "../test-cluster.ts";
import { maxWrittenRows } from "./limits.ts";

let cluster: Supervisor;
beforeAll(async () => {
  cluster = await startCluster(sqlStore);
});
afterAll(() => cluster.close());

test("a table that is too large for one transaction can be altered, indexed, renamed and dropped", async () => {
  const client = await connect(cluster.clientPorts.n1, cluster.password);
  await client.query("CREATE TABLE big (id INT PRIMARY KEY)");
  await client.query(`INSERT INTO big SELECT generate_series(1, ${maxWrittenRows})`);
  await client.query("INSERT INTO big VALUES (0)");
  expect(await runSql(client, "ALTER TABLE big ADD v INT DEFAULT 7")).toBe("ALTER");
  expect(await runSql(client, "CREATE UNIQUE INDEX ON big ((id + v))")).toBe("CREATE");
  expect(await runSql(client, "INSERT INTO big VALUES (-1, 9)")).toBe("23505");
  expect(await runSql(client, "ALTER TABLE big RENAME TO large")).toBe("ALTER");
  expect(await runSql(client, "SELECT count(*) FROM large")).toBe(String(maxWrittenRows + 1));
  expect(await runSql(client, "DROP TABLE large")).toBe("DROP");
});

test("a script of 10,000 statements is run, and not stopped by the engine's deadline", async () => {
  const client = await connect(cluster.clientPorts.n1, cluster.password);
  await client.query("CREATE TABLE script (id INT)");
  const insert = "INSERT INTO script SELECT generate_series(1, 600);";
  expect(await runSql(client, insert.repeat(10_000))).toBe("54000");
});

test("pgbench's own data exceeds the limit, and its default script runs on less", async ({ skip }) => {
  skip(explainMissingPostgres() !== undefined && !process.env.CI, "install PostgreSQL to run it");
  const client = await connect(cluster.clientPorts.n1, cluster.password);
  await expect(runPostgresClient(cluster, "pgbench", "-i")).rejects.toThrow("at most 1,000 rows");
  await runPostgresClient(cluster, "pgbench", "-i", "-I", "dtp");
  await client.query("INSERT INTO pgbench_branches VALUES (1, 0)");
  expect(await runPostgresClient(cluster, "pgbench")).toContain("actually processed: 10/10");
  const totals = "SELECT count(*), sum(delta) = (SELECT bbalance FROM pgbench_branches) FROM pgbench_history";
  expect(await runSql(client, totals)).toBe("10,t");
});
