import { Stream } from "#lib/random";
import { UsageError } from "#support/usage-error.ts";
import type { StoreDefinition } from "../stores/store.ts";
import type { Supervisor } from "../supervisor.ts";
import type { ClientWorkload } from "./generator.ts";
import { createBankWorkload } from "./postgres-client.ts";
import { createKvWorkload, RedisConnection } from "./redis-client.ts";

/** Creates the client workload that suits a store. `onViolation` receives any violation that a client detects. */
export async function createWorkload(
  store: StoreDefinition,
  { clientPorts, password }: Pick<Supervisor, "clientPorts" | "password">,
  onViolation: (reason: string) => void,
  hotKeys?: readonly string[],
): Promise<ClientWorkload> {
  if (store.language === "none")
    throw new UsageError("These nodes have no clients: they only run failure detection.");
  if (store.language === "custom")
    throw new UsageError(
      "This cluster has no automatic clients. Type help to see the requests that you can make.",
    );
  const ports = Object.values(clientPorts);
  if (store.language === "SQL") return await createBankWorkload(ports, password, onViolation);
  const base = createKvWorkload((clientIndex) => new RedisConnection(ports, password, clientIndex), hotKeys);
  const operations = store.createOperations?.();
  if (!operations) return base;
  const random = new Stream(Date.now(), "workload");
  return { ...base, next: (ref) => operations.next(ref, random) ?? base.next(ref) };
}
