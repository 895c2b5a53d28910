import type { StoreDefinition } from "./store.ts";
import * as definitions from "./store-index.ts";

/** All stores that `npm run cluster` can run, in chapter order. */
export const stores: readonly StoreDefinition[] = Object.values(definitions).sort((a, b) =>
  a.slug < b.slug ? -1 : 1,
);

/** Returns the store for a chapter slug, and throws if the chapter has none. */
export function getStore(slug: string): StoreDefinition {
  const store = stores.find((candidate) => candidate.slug === slug);
  if (!store) throw new Error(`No cluster store is registered for ${slug}.`);
  return store;
}
