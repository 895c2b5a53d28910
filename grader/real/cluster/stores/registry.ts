import { databaseStore } from "./database-store.ts";
import { membershipStore } from "./membership.ts";
import { migrationStore } from "./migration-store.ts";
import { quorumStore } from "./quorum-store.ts";
import { raftStore } from "./raft-store.ts";
import { sessionStore } from "./session-store.ts";
import { shardedStore } from "./sharded-store.ts";
import { sqlStore } from "./sql-store.ts";
import type { StoreDefinition } from "./store.ts";

/** All stores that `npm run cluster` can run, in chapter order. */
export const stores: readonly StoreDefinition[] = [
  quorumStore,
  shardedStore,
  raftStore,
  sessionStore,
  sqlStore,
  membershipStore,
  migrationStore,
  databaseStore,
];

/** Returns the store for a chapter slug, and throws if the chapter has none. */
export function getStore(slug: string): StoreDefinition {
  const store = stores.find((candidate) => candidate.slug === slug);
  if (!store) throw new Error(`No cluster store is registered for ${slug}.`);
  return store;
}
