import { rmSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { connect, runSql } from "./test-cluster.ts";
import { ClusterProcess } from "./test-process.ts";

/** Matches a status in which no move is in progress, and none of these nodes has a replica. */
const matchPlacementWithout = (digits: string) =>
  new RegExp(`^(\\w+ on( n[^${digits}]){3}(, |\\n)){5}> status`, "m");

async function start(folder: string) {
  const terminal = new ClusterProcess("19", `--data=${folder}`, "--nodes=5", "--database=split");
  await terminal.waitForOutput(/Type help/);
  const { port, password } = terminal;
  const client = await connect(port - (port % 10) + 5, password);
  const expectSql = (sql: string, expected: string) =>
    vi.waitFor(async () => expect(await runSql(client, sql)).toBe(expected), {
      timeout: 120_000,
      interval: 200,
    });
  return { terminal, expectSql };
}

test("a dead node is replaced, even across a split and a power cut, and then two more can die", {
  timeout: 600_000,
}, async () => {
  const folder = createTestFolder();
  const first = await start(folder);
  await first.expectSql(
    "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 20)",
    "INSERT",
  );
  first.terminal.type("split t/2");
  await first.terminal.waitForOutput(/"split .*" is complete/);
  first.terminal.type("kill n1");
  await first.terminal.waitForOutput(/declared n1 dead/);
  await first.terminal.killEverything();
  rmSync(join(folder, "n1.disk"));

  const { terminal, expectSql } = await start(folder);
  await terminal.waitForStatus(matchPlacementWithout("1"));
  expect(terminal.output).toContain('Resuming "repair ');
  terminal.type("kill n2");
  await expectSql("SELECT sum(id) FROM t", "210");
  await terminal.waitForStatus(matchPlacementWithout("12"));
  terminal.type("kill n3");
  await terminal.waitForOutput(/s1 has 2 of 3 replicas and no spare.*replace n3/);
  await expectSql("UPDATE t SET id = id WHERE id = 2", "UPDATE");
  await expectSql("SELECT sum(id) FROM t", "210");
  terminal.type("quit");
  expect(await terminal.exitCode(), terminal.output).toBe(0);
});

test("a node with a truncated disk stays down, and is replaced only once the others have all that it had", {
  timeout: 600_000,
}, async () => {
  const folder = createTestFolder();
  const expectSql = (terminal: ClusterProcess, sql: string, expected: string) =>
    vi.waitFor(
      async () => {
        const { port, password } = terminal;
        const client = await connect(port - (port % 10) + 3, password);
        expect(await runSql(client, sql).finally(() => client.end())).toBe(expected);
      },
      { timeout: 240_000, interval: 200 },
    );
  const first = new ClusterProcess("19", `--data=${folder}`, "--database=basic");
  await first.waitForOutput(/Type help/);
  first.type("kill n2");
  await first.waitForStatus(/s1 has 2 of 3 replicas and no spare/);
  await expectSql(
    first,
    "CREATE TABLE IF NOT EXISTS t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 20) ON CONFLICT DO NOTHING",
    "INSERT",
  );
  first.type("kill n1 n3");
  await first.waitForStatus(/n3 .* down/);
  const disk = join(folder, "n3.disk");
  truncateSync(disk, Math.floor(statSync(disk).size / 2));
  first.type("start n2 n3");
  await first.waitForOutput(/n3 stopped: .*truncated.*replace n3/);
  first.type("replace n3", "start n1", "replace n3");
  await first.waitForOutput(/no majority without it.*n4 replaces n3/s);
  await expectSql(first, "SELECT sum(id) FROM t", "210");
  await first.killEverything();

  const second = new ClusterProcess("19", `--data=${folder}`);
  await second.waitForOutput(/Type help/);
  await second.waitForStatus(/(\w+ on n1 n2 n4(, |\n)){4}/);
  second.type("kill n1", "replace n1");
  await second.waitForStatus(/(\w+ on n2 n4 n5(, |\n)){4}/);
  second.type("kill n2", "start n3");
  await second.waitForOutput(/Unknown node "n3"/);
  await expectSql(second, "SELECT sum(id) FROM t", "210");
  second.type("quit");
  expect(await second.exitCode(), second.output).toBe(0);
});
