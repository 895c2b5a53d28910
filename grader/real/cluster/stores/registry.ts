import { membershipStore } from "./membership.ts";
import { migrationStore } from "./migration-store.ts";
import { quorumStore } from "./quorum-store.ts";
import { raftStore } from "./raft-store.ts";
import { sessionStore } from "./session-store.ts";
import { shardedStore } from "./sharded-store.ts";
import { sqlStore } from "./sql-store.ts";
import type { StoreDefinition } from "./store.ts";

/** The chapters whose nodes can run as processes. */
export const stores: readonly StoreDefinition[] = [
  quorumStore,
  shardedStore,
  raftStore,
  sessionStore,
  sqlStore,
  membershipStore,
  migrationStore,
];

export function getStore(slug: string): StoreDefinition {
  const store = stores.find((candidate) => candidate.slug === slug);
  if (!store) throw new Error(`No process runs ${slug}.`);
  return store;
}
