import { Stream } from "#lib/random";
import { UsageError } from "../../../course/chapters.ts";
import type { Ports } from "../peer-links.ts";
import { move } from "../stores/migration-store.ts";
import type { Store } from "../stores/store.ts";
import type { Workload } from "./generator.ts";
import { Shop } from "./orders.ts";
import { bankWorkload } from "./postgres-client.ts";
import { keysWorkload, RedisConnection } from "./redis-client.ts";

/** What clients do with a store. `onWrong` hears what a client can tell by itself. */
export async function workloadFor(
  store: Store,
  doors: Ports,
  onWrong: (why: string) => void,
): Promise<Workload> {
  if (store.speaks === "nothing")
    throw new UsageError("These nodes have no clients: they only watch each other.");
  const ports = Object.values(doors);
  if (store.speaks === "SQL") return await bankWorkload(ports, onWrong);
  const usual = keysWorkload(() => new RedisConnection(ports));
  if (store !== move) return usual;
  const [shop, random] = [new Shop(), new Stream(Date.now(), "shop")];
  return { ...usual, next: (ref) => shop.next(ref, random) ?? usual.next(ref) };
}
