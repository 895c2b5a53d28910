import { expect, onTestFinished, test } from "vitest";
import { startCluster } from "#cluster/test-cluster.ts";
import { store } from "./index.ts";

test("a Raft that syncs for each command does so on real processes, even when they arrive together", async () => {
  // A long timeout keeps a busy machine from holding another election.
  const cluster = await startCluster(store, "solutions", 5000);
  onTestFinished(() => cluster.close());
  const requests = Array.from({ length: 50 }, (_, i) =>
    cluster.execute("n1", { type: "put", key: "x", value: i }, 60_000),
  );
  await Promise.all(requests);
  await expect
    .poll(() => cluster.nodes.get("n1")!.metrics?.syncs, { timeout: 60_000 })
    .toBeGreaterThanOrEqual(50);
});
