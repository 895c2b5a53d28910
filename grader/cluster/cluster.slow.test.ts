import { readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { expect, inject, test, vi } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { fullMigration } from "#suites/18-from-one-node-to-many/store/operator.ts";
import { isAlive } from "#support/is-alive.ts";
import { killProcess } from "#support/subprocess.ts";
import { detectEtcdVersion } from "./compare/etcd.ts";
import { electionMs, runTrials } from "./compare/run-trials.ts";
import { loadStoreChapters } from "./load-chapters.ts";
import { loadStore } from "./stores/registry.ts";
import { connect, runSql } from "./test-cluster.ts";
import { ClusterProcess, clientsAreServed, listChildren } from "./test-process.ts";
import { createClusterCodec, HttpConnection } from "./workload/http-client.ts";

test("stays available and linearizable when the leader is killed", async () => {
  const terminal = new ClusterProcess("12");
  terminal.type("load 3");
  await terminal.waitForStatus(clientsAreServed);
  terminal.type("kill leader");
  await terminal.waitForOutput(/wrote every key again, .* after the loss of n\d/);
  terminal.type("kill all", "start all");
  await terminal.waitForOutput(/wrote every key again, .* after the loss of n\d, n\d/);
  terminal.type("quit");
  expect(await terminal.exitCode(), terminal.output).toBe(0);
  expect(terminal.output).toMatch(
    /Valid: cluster-history\.jsonl is linearizable\.\s+history .*\s+outcomes +[1-9][\d,]* completed/,
  );
});

test("a paused leader is replaced, and steps down when it resumes, and a kill from outside is no error", async () => {
  const terminal = new ClusterProcess("12");
  terminal.type("pause leader");
  await terminal.waitForOutput(/leads.* after the loss of n\d/);
  const [, paused] = /after the loss of (n\d)/.exec(terminal.output) ?? [];
  terminal.type(`resume ${paused}`);
  await terminal.waitForStatus(new RegExp(`${paused} +port \\d+ +follows`));
  for (const pid of listChildren(terminal.child)) killProcess(pid);
  await terminal.waitForOutput(/n1 was killed from outside/);
  terminal.type("quit");
  expect(await terminal.exitCode(), terminal.output).toBe(0);
});

test("a leaderless store keeps serving while one replica is paused", async () => {
  const terminal = new ClusterProcess("04");
  terminal.type("pause n3", "load 3", "slow n1 5");
  await terminal.waitForStatus(
    /n3 .* paused\n3 clients, [1-9][\d,]* responses? in the last second, .*\nNetwork faults \(type heal to clear\): slow n1 5\n/,
  );
  terminal.type("resume n3", "heal", "wait 0", "explode", "quit");
  expect(await terminal.exitCode(), terminal.output).toBe(0);
  expect(terminal.output).toContain("Valid: ");
  expect(terminal.output).toContain('Unknown command "explode". Type help for a list of commands.');
});

test("members detect that a node has failed, and that it has rejoined", async () => {
  const terminal = new ClusterProcess("17");
  terminal.type("kill n3");
  for (const id of ["n1", "n2"]) {
    await terminal.waitForOutput(new RegExp(`${id} declares n3 dead, [\\d.]+ s after "kill n3"`));
  }
  terminal.type("start n3");
  for (const id of ["n1", "n2"])
    await terminal.waitForOutput(new RegExp(`${id} reports no failure, .* after "start n3"`));
  terminal.type("load 5", "quit");
  expect(await terminal.exitCode(), terminal.output).toBe(0);
  expect(terminal.output).toContain("These nodes have no clients");
});

test.each(inject("tier") === "full" ? ["14", "19"] : ["14"])(
  "in chapter %s, a transfer commits atomically when a node is killed before COMMIT, and its gateway at the commit point",
  async (chapter) => {
    const terminal = new ClusterProcess(chapter);
    await terminal.waitForOutput(/Type help/);
    const { port, password } = terminal;
    let client = await connect(/postgresql:\S+/.exec(terminal.output)![0]);
    await client.query("CREATE TABLE accounts (id TEXT PRIMARY KEY, balance DECIMAL)");
    await client.query("INSERT INTO accounts (id, balance) VALUES ('A', 500), ('B', 500)");
    await client.query("BEGIN");
    const debit = "UPDATE accounts SET balance = balance - $1 WHERE id = $2";
    expect((await client.query(debit, [100, "A"])).rowCount).toBe(1);
    expect((await client.query("SELECT SUM(balance) FROM accounts")).rows).toEqual([{ sum: "900" }]);
    const other = port % 10 === 3 ? "n1" : "n3";
    terminal.type(`kill ${other}`, "status");
    await terminal.waitForOutput(new RegExp(`${other} .* down`));
    await client.query("UPDATE accounts SET balance = balance + 100 WHERE id = 'B'");
    terminal.type(`start ${other}`, "kill gateway after primary");
    await terminal.waitForOutput(/will be killed/);
    await expect(client.query("COMMIT")).rejects.toThrow();
    terminal.type("locks");
    await terminal.waitForOutput(/accounts\/B on s1: locked .* to write \(B,600\), primary accounts\/A/);
    await terminal.waitForOutput(/another node: .* -p \d+/);
    client = await connect(Number(/another node: .* -p (\d+)/.exec(terminal.output)?.[1]), password);
    const { rows } = await client.query("SELECT * FROM accounts");
    expect(rows).toEqual([
      { id: "A", balance: "400" },
      { id: "B", balance: "600" },
    ]);
    await client.end();
    terminal.type("load 2");
    await terminal.waitForStatus(clientsAreServed);
    terminal.type("start all");
    // Only a running node reports its CPU time.
    await terminal.waitForStatus(/(n\d .* CPU\n){3}2 clients, [1-9]/);
    terminal.type("quit");
    expect(await terminal.exitCode(), terminal.output).toBe(0);
    expect(terminal.output).toContain("Every audit found the correct total balance.");
  },
);

test("chapter 19's database keeps a row when its replica moves and two of its three original nodes are killed", async () => {
  const terminal = new ClusterProcess("19", "--nodes", "4");
  terminal.type("status");
  const placement = /s1 on (n\d) (n\d) (n\d)/;
  await terminal.waitForOutput(placement);
  const members = placement.exec(terminal.output)!.slice(1);
  const ids = ["n1", "n2", "n3", "n4"];
  const [from, other] = members as [string, string];
  const client = await connect(
    Number(new RegExp(`${members[2]} +port (\\d+)`).exec(terminal.output)?.[1]),
    terminal.password,
  );
  // This key is on s1.
  await client.query("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (3)");
  for (const [, group, nodes = ""] of [...terminal.output.matchAll(/(\w+) on ((?:n\d ?){3})/g)]) {
    if (!nodes.includes(from)) continue;
    terminal.type(`move ${group} ${from} ${ids.find((id) => !nodes.includes(id))}`);
    await terminal.waitForOutput(new RegExp(`"move ${group} .*" is complete`));
  }
  terminal.type(`kill ${from} ${other}`, "status");
  await terminal.waitForOutput(new RegExp(`${other} .* down`));
  expect(await runSql(client, "SELECT id FROM t")).toBe("3");
  terminal.type(`kill ${ids.find((id) => !members.includes(id))}`);
  await vi.waitFor(
    () => expect(client.query("SELECT 1")).rejects.toThrow("group time has no majority"),
    120_000,
  );
  await client.end();
  terminal.type("quit");
  expect(await terminal.exitCode(), terminal.output).toBe(0);
});

test.runIf(inject("tier") === "full")("a range that splits under a lock survives a restart", async () => {
  const terminal = new ClusterProcess("19", "--database=split");
  terminal.type("status");
  await terminal.waitForOutput(/n3 +port/);
  const open = (id: string) =>
    connect(Number(new RegExp(`${id} +port (\\d+)`).exec(terminal.output)?.[1]), terminal.password);
  const doomed = await open("n1");
  // All of these keys are on s1.
  await doomed.query("CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (3, 0), (6, 0)");
  terminal.type("kill gateway after primary");
  await terminal.waitForOutput(/will be killed/);
  await runSql(doomed, "UPDATE t SET v = 1 WHERE id IN (3, 6)");
  terminal.type("split t/7", "split t/6");
  await terminal.waitForOutput(/Found no row t\/7.*"split t\/6 from s1 to s4" is complete/s);
  terminal.type("locks");
  await terminal.waitForOutput(/t\/6 on s4: locked/);
  await (await open("n2")).query("UPDATE t SET v = v + 1; INSERT INTO t VALUES (9, 5)");
  terminal.type("kill all", "status", "start all");
  await terminal.waitForOutput(/n3 .* down/);
  const reader = await vi.waitFor(() => open("n1"), 120_000);
  await expect.poll(() => runSql(reader, "SELECT * FROM t"), { timeout: 120_000 }).toBe("3,2 6,2 9,5");
  await reader.query("CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO u VALUES (3)");
  await reader.end();
  terminal.type("versions t/6", "quit");
  expect(await terminal.exitCode(), terminal.output).toBe(0);
  expect(terminal.output).toContain("t/6 on s4: (6,2) committed");
  expect(terminal.output.match(/t\/6 on s4: locked/g)).toHaveLength(1);
});

test("a migration survives a gateway crash, after which the old store can be shut down", async () => {
  const terminal = new ClusterProcess("18");
  await terminal.waitForOutput(/Type help/);
  const connectOverHttp = () => new HttpConnection(createClusterCodec(terminal.password), [terminal.port]);
  await expect.poll(() => connectOverHttp().request({ type: "put", key: "x", value: "7" })).toEqual({});
  terminal.type("load 2", "kill n3", ...fullMigration, "start n3");
  await terminal.waitForOutput(/"cutover newOnly" is complete/);
  terminal.type("kill n1");
  await terminal.waitForOutput(/wrote every key again, .* after the loss of n1/);
  expect(await connectOverHttp().request({ type: "get", key: "x" })).toEqual({ answer: "7" });
  terminal.type("quit");
  expect(await terminal.exitCode(), terminal.output).toBe(0);
  expect(terminal.output).toContain("Valid: ");
});

test.skipIf(detectEtcdVersion() === undefined)(
  "runs the same workload and failures against etcd",
  async () => {
    const store = await loadStore("13-replicated-kv");
    const chapters = await loadStoreChapters(projectRoot, store, "solutions");
    const trials = await runTrials({ slug: store.slug, count: 5, electionMs, ...chapters }, true);
    expect(trials?.map(({ verdicts }) => verdicts[2].ok)).toEqual([true, true]);
  },
);

// The test pauses n1 first, because a paused process doesn't see its IPC channel close.
test.each(["SIGKILL", "SIGINT", "SIGTERM", "SIGHUP"] as const)(
  "%s leaves no process behind",
  async (signal) => {
    const terminal = new ClusterProcess("12");
    await terminal.waitForOutput(/Type help/);
    terminal.type("pause n1", "status");
    await terminal.waitForOutput(/n1 .* paused/);
    const children = listChildren(terminal.child);
    expect(children.length).toBeGreaterThanOrEqual(3);
    terminal.child.kill(signal);
    await terminal.exitCode();
    while (children.some(isAlive)) await pause(50);
    // After SIGKILL, the temporary folder stays until the next run removes it.
    if (signal === "SIGKILL") return;
    const name = `workbook-real-${terminal.child.pid}-`;
    expect(readdirSync(tmpdir()).filter((folder) => folder.startsWith(name))).toEqual([]);
  },
);
