import { test } from "vitest";
import { runScenario } from "#engine/testkit/index.ts";
import * as work from "#work/13-replicated-kv";
import { checkServer } from "./model/server.ts";
import { scenarios } from "./scenarios.ts";

// # Server

test("the leader replies when the client's command is applied", () => checkServer(work, {}, 8));

test("a server redirects clients and proposes retries as leaders change", () => {
  checkServer(work, { elections: true }, 30);
  checkServer(work, { staleTerms: true }, 1, 0);
});

test("a server takes and restores snapshots", () =>
  checkServer(work, { elections: true, snapshots: true }, 50));

// # In a cluster

test("the store is linearizable in a fault-free run", () => {
  runScenario(scenarios.faultFree, work, { minCompleted: 24 });
});
