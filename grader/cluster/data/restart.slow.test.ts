/* Stops the whole command in every way that a user can, and starts it again on the same data. */

import { cpSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { expect, inject, test, vi } from "vitest";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { Stream } from "#lib/random";
import { fullMigration } from "#suites/18-from-one-node-to-many/store/operator.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { connect, runSql } from "../test-cluster.ts";
import { ClusterProcess, clientsAreServed } from "../test-process.ts";
import { createClusterCodec, HttpConnection } from "../workload/http-client.ts";

const isFull = inject("tier") === "full";
const pollOptions = { timeout: 120_000, interval: 100 };

/** Starts a cluster, and returns it with the port that its banner suggests. */
async function start(chapter: string, folder: string, ...flags: string[]) {
  const terminal = new ClusterProcess(chapter, `--data=${folder}`, ...flags);
  await terminal.waitForOutput(/Type help/);
  const { port, password } = terminal;
  const client = new HttpConnection(createClusterCodec(password), [port]);
  const read = () => client.request({ type: "get", key: "x" });
  const write = async () => expect(await client.request({ type: "put", key: "x", value: "7" })).toEqual({});
  return {
    terminal,
    port,
    write: () => vi.waitFor(write, pollOptions),
    expectValue: () => expect.poll(read, pollOptions).toEqual({ answer: "7" }),
  };
}

async function quit(terminal: ClusterProcess): Promise<void> {
  terminal.type("quit");
  expect(await terminal.exitCode(), terminal.output).toBe(0);
}

test.each(isFull ? ["04", "05", "12", "13", "18"] : ["13"])(
  "chapter %s keeps its keys and its password after Ctrl+C, and the checker accepts the old values",
  async (chapter) => {
    const folder = createTestFolder();
    const first = await start(chapter, folder);
    await first.write();
    first.terminal.type("load 3");
    await first.terminal.waitForStatus(/clients, [1-9][\d,]+ responses/);
    const rival = new ClusterProcess(chapter, `--data=${folder}`, "--erase");
    expect(await rival.exitCode()).toBe(2);
    expect(rival.output).toContain("Another cluster has the data");
    first.terminal.child.kill("SIGINT");
    await first.terminal.exitCode();
    const { terminal, expectValue } = await start(chapter, folder);
    await expectValue();
    expect(terminal.password).toBe(first.terminal.password);
    terminal.type("load 9");
    await terminal.waitForStatus(clientsAreServed);
    await quit(terminal);
    expect(terminal.output).toMatch(/Reopened the data.*Valid: /s);
  },
);

test.runIf(isFull).each(["04", "05", "12", "13", "14", "18"])(
  "in chapter %s, a disk that has lost its last line keeps its node down",
  async (chapter) => {
    const folder = createTestFolder();
    const { terminal } = await start(chapter, folder);
    terminal.type("kill n2");
    await terminal.waitForStatus(/n2 .* down/);
    const disk = join(folder, "n2.disk");
    const [[[syncedSize]]] = JSON.parse(readFileSync(join(folder, "synced-n2"), "utf8"));
    truncateSync(disk, readFileSync(disk).lastIndexOf("\n", syncedSize - 2) + 1);
    terminal.type("start n2");
    await terminal.waitForOutput(/n2 stopped: .*truncated or replaced/);
    await quit(terminal);
  },
);

test.runIf(isFull)(
  "an empty disk keeps a member of a Raft group down, even without a sync mark",
  async () => {
    const folder = createTestFolder();
    await quit((await start("12", folder)).terminal);
    rmSync(join(folder, "synced-n2"));
    truncateSync(join(folder, "n2.disk"));
    expect((await start("12", folder)).terminal.output).toMatch(/n2 stopped: .*is empty/);
  },
);

test.runIf(isFull)("a migration that was interrupted is resumed", async () => {
  const folder = createTestFolder();
  const first = await start("18", folder);
  await first.write();
  first.terminal.type("kill n3", ...fullMigration);
  await first.terminal.waitForStatus(/"phase dualWrite" is waiting for .*n3/);
  await first.terminal.killEverything();
  const { terminal, expectValue } = await start("18", folder);
  await terminal.waitForOutput(/Resuming "phase dualWrite".*"cutover newOnly" is complete/s);
  terminal.type("kill n1");
  await terminal.waitForStatus(/n1 .* down/);
  await expectValue();
});

test.runIf(isFull)(
  "code that can't read the disks never touches them, and only --erase deletes them",
  async () => {
    const folder = createTestFolder();
    const code = createTestFolder();
    cpSync(solutionPath(projectRoot, "12-raft"), code, { recursive: true });
    const flags = [`--against=${code}`, "--trust"];
    const first = await start("12", folder, ...flags);
    await first.write();
    await quit(first.terminal);
    const readFiles = () => readdirSync(folder).map((name) => readFileSync(join(folder, name), "utf8"));
    const before = readFiles();
    const index = readFileSync(join(code, "index.ts"), "utf8");
    const changeRaft = (members: string) => {
      writeFileSync(
        join(code, "changed.ts"),
        `import { Raft as Old } from "./raft.ts"; export class Raft extends Old { ${members} }`,
      );
      writeFileSync(join(code, "index.ts"), index.replace("./raft.ts", "./changed.ts"));
    };
    const wipe = "for (const key of ctx.disk.keys()) ctx.disk.delete(key); ctx.disk.log.truncate(0);";
    for (const [statements, reason] of [
      ['throw new Error("unknown record");', "unknown record"],
      [wipe, "a write that it had acknowledged was missing"],
    ]) {
      changeRaft(`onStart(ctx) { ${statements} super.onStart(ctx); }`);
      const refused = new ClusterProcess("12", `--data=${folder}`, ...flags);
      expect(await refused.exitCode(), refused.output).toBe(2);
      expect(refused.output).toContain(reason);
      expect(readFiles()).toEqual(before);
    }
    changeRaft("");
    rmSync(join(folder, "n3.disk"));
    const { terminal, expectValue } = await start("12", folder, ...flags);
    await expectValue();
    await quit(terminal);
    expect(terminal.output).toMatch(/on a copy of the disks.*n3 stopped: .*n3\.disk is missing/s);
    expect(await new ClusterProcess("12", `--data=${folder}`, "--erase").exitCode()).toBe(0);
    expect(readdirSync(folder).filter((name) => name !== "lock")).toEqual([]);
  },
);

const accountCount = 30;
const setupSql = `CREATE TABLE accounts (id int PRIMARY KEY, balance int);
  CREATE TABLE transfers (id serial PRIMARY KEY, source int, target int);
  INSERT INTO accounts SELECT generate_series(1, ${accountCount}), 100`;
const unexplainedBalancesSql = `SELECT id FROM accounts a WHERE balance <> 100
  + (SELECT count(*) FROM transfers WHERE target = a.id) - (SELECT count(*) FROM transfers WHERE source = a.id)`;

/** Makes transfers until the connection is lost, and adds the ledger row of each acknowledged one to `acknowledged`. */
async function transferUntilKilled(
  port: number,
  password: string,
  random: Stream,
  acknowledged: string[],
): Promise<void> {
  const client = await connect(port, password).catch(() => undefined);
  while (client) {
    const source = 1 + random.int(accountCount);
    const target = 1 + random.int(accountCount);
    const result = await runSql(
      client,
      `UPDATE accounts SET balance = balance - 1 WHERE id = ${source}; UPDATE accounts SET balance = balance + 1 WHERE id = ${target};
      INSERT INTO transfers (source, target) VALUES (${source}, ${target}) RETURNING *`,
    );
    if (/^\d+,\d+,\d+$/.test(result)) acknowledged.push(result);
    else if (!/^(40001|57P03|08007)$/.test(result)) return;
  }
}

/** Asks for a split or a move, and returns the text that the status must show once it is complete. */
async function rebalance(terminal: ClusterProcess, index: number): Promise<RegExp> {
  const splitCount = Math.floor(index / 2);
  if (index % 2 === 0) {
    terminal.type(`split accounts/${2 + splitCount}`);
    await terminal.waitForStatus(new RegExp(`s${4 + splitCount}`));
    return new RegExp(`s${4 + splitCount} on `);
  }
  // Each of these groups moves once, to a node that has never been a member.
  const group = ["time", "s4", "s1", "s5", "s2"][splitCount];
  const [, members = ""] = [...terminal.output.matchAll(new RegExp(`${group} on ((?:n\\d ?){3})`, "g"))].at(
    -1,
  )!;
  const to = ["n1", "n2", "n3", "n4"].find((id) => !members.includes(id));
  terminal.type(`move ${group} ${members.slice(0, 2)} ${to}`);
  await terminal.waitForStatus(new RegExp(`"move ${group} `));
  return new RegExp(`${group} on (n\\d )*${to}`);
}

const campaigns = [
  { chapter: "19", roundCount: isFull ? 20 : 2 },
  ...(isFull ? [{ chapter: "14", roundCount: 3 }] : []),
];

test.for(campaigns)(
  "chapter $chapter loses no acknowledged transfer in $roundCount rounds of killing everything",
  { timeout: 1_800_000 },
  async ({ chapter, roundCount }) => {
    const folder = createTestFolder();
    const flags = chapter === "19" ? ["--nodes=4", "--database=split"] : [];
    const random = new Stream(1, "rounds");
    const acknowledged: string[] = [];
    const changes: RegExp[] = [];
    for (let round = 0; ; round++) {
      const { terminal, port } = await start(chapter, folder, ...flags);
      const client = await connect(port, terminal.password);
      if (round === 0) await client.query(setupSql);
      const query = (sql: string) =>
        vi.waitFor(() => client.query({ text: sql, rowMode: "array" }), pollOptions);
      const ledger = new Set((await query("TABLE transfers")).rows.map(String));
      expect(
        acknowledged.filter((row) => !ledger.has(row)),
        `the transfers lost before round ${round}`,
      ).toEqual([]);
      expect((await query(unexplainedBalancesSql)).rows).toEqual([]);
      // The list of groups ends the status, unless a change is still in progress.
      await terminal.waitForStatus(/s1 on .*\n> status/);
      for (const change of changes) await terminal.waitForStatus(change);
      terminal.type("load 1");
      if (round === roundCount) {
        await terminal.waitForStatus(/1 client, [1-9]/);
        await quit(terminal);
        expect(terminal.output).toMatch(/Valid: .*Every audit found the correct total/s);
        expect(new Set(acknowledged.map((row) => row.split(",")[0])).size).toBe(acknowledged.length);
        return;
      }
      const count = acknowledged.length;
      const firstPort = port - (port % 10) + 1;
      const clients = [0, 1, 2].map((i) =>
        transferUntilKilled(firstPort + i, terminal.password, random, acknowledged),
      );
      await vi.waitUntil(() => acknowledged.length >= count + 5, pollOptions);
      // These pauses only choose the moment of the kill.
      await pause(random.int(1_000));
      if (chapter === "19" && round % 2 === 0) changes.push(await rebalance(terminal, changes.length));
      else if (round % 4 === 1) {
        // A random kill seldom falls between the commit point and the release of the locks.
        terminal.type("kill gateway after primary");
        await terminal.waitForOutput(/Killed n/);
      }
      await pause(random.int(300));
      await terminal.killEverything();
      await Promise.all(clients);
    }
  },
);
