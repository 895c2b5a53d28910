import { faultKinds, scenario } from "#lib/nemesis";
import type { Exercise } from "#protocol/16-nosql-models";
import { playgrounds } from "./cluster/figure-scenarios.ts";
import { replicaCluster } from "./cluster/replicas.ts";
import { storeCluster } from "./cluster/store.ts";

/** What can happen to a machine without a network. A store may look at its clock, and must not trust it. */
const alone = ["crash", "disk", "pause", "skew", "drift", "jump"] as const;

export const scenarios = {
  calm: scenario<Exercise>({
    name: "16/calm",
    faultsMs: 0,
    healMs: 20_000,
    build: (setting) => replicaCluster(setting, 4),
  }),
  replicas: scenario<Exercise>({
    name: "16/replicas",
    faults: faultKinds,
    faultsMs: 1_200,
    healMs: 20_000,
    build: (setting) => replicaCluster(setting, 8),
  }),
  segments: scenario<Exercise>({
    name: "16/segments",
    faults: alone,
    faultsMs: 1_500,
    healMs: 20_000,
    build: (setting) =>
      storeCluster(setting, ({ Store }) => new Store({ memtableSize: 3, mostSegments: 1_000 }), 8, 50),
  }),
  merged: scenario<Exercise>({
    name: "16/merged",
    faults: alone,
    faultsMs: 1_500,
    healMs: 20_000,
    build: (setting) =>
      storeCluster(setting, ({ Store }) => new Store({ memtableSize: 2, mostSegments: 2 }), 8, 60),
  }),
  leveled: scenario<Exercise>({
    name: "16/leveled",
    faults: alone,
    faultsMs: 1_500,
    healMs: 20_000,
    build: (setting) =>
      storeCluster(setting, ({ LeveledStore }) => new LeveledStore({ memtableSize: 2, growth: 2 }), 12, 60),
  }),
  ...playgrounds,
};
