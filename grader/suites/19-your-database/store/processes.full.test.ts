import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { maxWrittenBytes, maxWrittenRows } from "#cluster/sql/limits.ts";
import type { Supervisor } from "#cluster/supervisor.ts";
import { connect, runSql, startCluster } from "#cluster/test-cluster.ts";
import { store } from "./index.ts";

const pollOptions = { timeout: 60_000 };
let cluster: Supervisor;
beforeAll(async () => {
  cluster = await startCluster(store);
});
afterAll(() => cluster.close());

test("a leader that was replaced while it was paused stops being shown as one", async () => {
  const countLed = (ids: string[]) => ids.reduce((sum, id) => sum + cluster.nodes.get(id)!.status!.rank, 0);
  const paused = cluster.leader!;
  cluster.pause(paused);
  await vi.waitUntil(() => countLed(cluster.ids.filter((id) => id !== paused)) === 4, pollOptions);
  expect(countLed(cluster.ids)).toBeGreaterThan(4);
  cluster.resume(paused);
  await vi.waitUntil(() => countLed(cluster.ids) === 4, pollOptions);
});

test("a transaction of the maximum size survives the loss of a leader", async () => {
  const length = Math.floor(maxWrittenBytes / maxWrittenRows) - 20;
  const writer = await connect(cluster.clientPorts.n1, cluster.password);
  await writer.query("CREATE TABLE big (id INT PRIMARY KEY, v TEXT)");
  await writer.query(`INSERT INTO big SELECT generate_series(1, ${maxWrittenRows}), repeat('x', ${length})`);
  const killed = cluster.leader!;
  await cluster.kill(killed);
  const reader = await connect(cluster.clientPorts[killed === "n2" ? "n3" : "n2"], cluster.password);
  expect(await runSql(reader, "SELECT sum(length(v)) FROM big")).toBe(String(maxWrittenRows * length));
});
