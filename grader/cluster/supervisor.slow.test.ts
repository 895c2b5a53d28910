import { expect, onTestFinished, test } from "vitest";
import { store } from "#suites/12-raft/store/index.ts";
import { recordChildProcesses } from "#support/test-children.ts";
import { startCluster } from "./test-cluster.ts";

test("a status that arrives after its node was killed is ignored", async () => {
  const children = recordChildProcesses();
  const cluster = await startCluster(store);
  onTestFinished(() => cluster.close());
  const { status } = cluster.nodes.get("n1")!;
  await cluster.kill("n1");
  const child = children.find(({ spawnargs }) => spawnargs.includes(cluster.program))!;
  child.emit("message", { type: "status", status });
  expect(cluster.nodes.get("n1")).toMatchObject({ state: "down", status: undefined });
});
