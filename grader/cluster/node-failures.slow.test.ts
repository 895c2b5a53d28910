/* What a real node does about strangers on its ports and about a failing disk, and what the console says. */

import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { ClusterConsole } from "./console.ts";
import { loadStoreChapters } from "./load-chapters.ts";
import { loopback } from "./peer-links.ts";
import { loadStore } from "./stores/registry.ts";

const slug = "12-raft";
const pollOptions = { timeout: 60_000 };
const printed: string[] = [];
let session: ClusterConsole;

beforeAll(async () => {
  const store = await loadStore(slug);
  const chapters = await loadStoreChapters(projectRoot, store, "solutions");
  // A single node can't hide a crash behind a failover.
  session = new ClusterConsole(store, { ...chapters, slug, count: 1, electionMs: 500 }, (line) =>
    printed.push(line),
  );
  await session.open();
});
afterAll(() => session.close());

async function writeBalance(value: string): Promise<void> {
  const url = `http://${loopback}:${session.supervisor.clientPorts.n1}/balance`;
  const headers = { authorization: `Basic ${btoa(`:${session.supervisor.password}`)}` };
  expect((await fetch(url, { method: "PUT", headers, body: value })).status).toBe(200);
}

test("a web page can't deliver a message to a peer port", async () => {
  const url = `http://${loopback}:${session.supervisor.clientPorts.n1! + 1_000}/`;
  await expect(fetch(url, { method: "POST", body: '\n["n1",null]\n' })).rejects.toThrow();
  await writeBalance("1");
  expect(session.fatalError).toBeUndefined();
});

test("a peer port ignores well-formed messages without the secret", async () => {
  for (const prefix of ["", "0".repeat(36)]) {
    const socket = connect(session.supervisor.clientPorts.n1! + 1_000, loopback).on("error", () => {});
    socket.write(prefix + '["n1",null]\n'.repeat(10));
    await new Promise((resolve) => socket.resume().on("close", resolve));
  }
  await writeBalance("2");
  expect(session.fatalError).toBeUndefined();
});

test("a port scanner's resets do no harm on any of the cluster's ports", async () => {
  for (const offset of [0, 1_000, 2_000]) {
    const socket = connect(session.supervisor.clientPorts.n1! + offset, loopback).on("error", () => {});
    await once(socket, "connect");
    // The round trip gives the node time to accept the connection.
    await writeBalance("3");
    if (!socket.destroyed) socket.resetAndDestroy();
  }
  await writeBalance("4");
  expect(session.fatalError).toBeUndefined();
});

test("status shows a node that has stopped reporting", () => {
  session.supervisor.nodes.get("n1")!.lastSeenMs = performance.now() - 5_000;
  expect(session.formatStatus()[0]).toContain("unresponsive for");
});

test("a node with a flipped bit on its disk stops, and the console names the file and the line", async () => {
  await writeBalance("1000");
  await session.execute("kill n1");
  const path = readdirSync(tmpdir())
    .filter((name) => name.startsWith(`workbook-real-${process.pid}-`))
    .map((name) => join(tmpdir(), name, "n1.disk"))
    .find(existsSync)!;
  const text = readFileSync(path, "utf8");
  const line = text.split("\n").findIndex((record) => record.includes('"1000"')) + 1;
  writeFileSync(path, text.replace('"1000"', '"9000"'));
  await session.execute("start n1");
  await vi.waitUntil(() => printed.at(-1)?.includes("damaged"), pollOptions);
  expect(session.fatalError).toBeUndefined();
  expect(printed.at(-1)).toContain(`n1 stopped: ${path} is damaged: line ${line},`);
  expect(printed.at(-1)).not.toContain("\n");
});
