import { membership } from "./membership.ts";
import { move } from "./migration-store.ts";
import { quorumStore } from "./quorum-store.ts";
import { raftStore } from "./raft-store.ts";
import { sessionStore } from "./session-store.ts";
import { shardedStore } from "./sharded-store.ts";
import { database } from "./sql-store.ts";
import type { Store } from "./store.ts";

/** The chapters whose nodes can run as processes. */
export const stores: readonly Store[] = [
  quorumStore,
  shardedStore,
  raftStore,
  sessionStore,
  database,
  membership,
  move,
];

export function storeOf(slug: string): Store {
  const store = stores.find((it) => it.slug === slug);
  if (!store) throw new Error(`No process runs ${slug}.`);
  return store;
}
