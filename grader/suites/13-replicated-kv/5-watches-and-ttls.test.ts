import { describe, test } from "vitest";
import { checkModel, fuzz } from "#engine/testkit/index.ts";
import * as work from "#work/13-replicated-kv";
import { checkManyRequests } from "./directed/requests.ts";
import { checkServerSnapshots } from "./directed/snapshots.ts";
import {
  checkHistoryWithoutExpiry,
  checkLargeStore,
  checkStoreSnapshots,
  checkWorkload,
} from "./directed/store.ts";
import { checkLongWatch, checkPlainExpiry, checkTtls, checkWatches } from "./directed/watches-and-ttls.ts";
import { allFaults, checkServer } from "./model/server.ts";
import { StoreModel } from "./model/store.ts";
import { scenarios } from "./scenarios/index.ts";

describe("Step 1: Revisions", () => {
  test("the store keeps a history of its changes, and so does its snapshot", () =>
    checkHistoryWithoutExpiry(work));
});

describe("Step 2: Watches", () => {
  test("any server sends a watcher each change under its prefix, once and in order", () => {
    checkWatches(work);
    checkLongWatch(work);
    checkManyRequests(work, { watches: true });
    checkServer(work, { watches: true, ...allFaults }, 35);
  });
});

describe("Step 3: Expiring keys", () => {
  test("a value disappears once its TTL has run out", () => checkPlainExpiry(work));
});

describe("Step 4: Expire the right value", () => {
  test("every change gets the next revision, and an Expire deletes only the one that it names", () => {
    checkWorkload(work, { history: true, duplicates: true, snapshots: true });
    checkStoreSnapshots(work, { history: true, duplicates: true, snapshots: true });
    checkLargeStore(work, { history: true, duplicates: true, snapshots: true });
    checkModel(
      (random) => new StoreModel(work, random, { history: true, duplicates: true, snapshots: true }),
      {
        runs: 50,
      },
    );
  });
});

describe("Step 5: Inherit the TTLs", () => {
  test("the leader expires values on time, and so does its successor", () => {
    checkTtls(work);
    checkManyRequests(work, { ttls: true });
    checkServer(work, { ttls: true, ...allFaults }, 45);
  });

  test("watches, TTLs and revisions carry on correctly after a snapshot from any point is restored", () =>
    checkServerSnapshots(work, { watches: true, ttls: true, ...allFaults }));
});

describe("The whole part", () => {
  test("watches and TTLs work together with ReadIndex", () => {
    checkWatches(work, "index");
    checkTtls(work, "index");
    checkServer(work, { reads: ["index"], watches: true, ttls: true, ...allFaults }, 60);
  });

  test("watchers miss nothing and no value expires early under random faults", async () => {
    checkWatches(work);
    checkTtls(work);
    await fuzz(scenarios.watch, work, { minCompleted: 4, runs: 120 });
  });
});

describe("Costs and conventions", () => {
  test("only the leader proposes entries", () =>
    checkServer(work, { ttls: true, elections: true, duplicates: true, gradesMinorRules: true }, 12));
});
