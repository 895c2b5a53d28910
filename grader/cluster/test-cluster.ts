/* Support for the tests of the front ends. */

import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import pg from "pg";
import { projectRoot } from "#engine/course/paths.ts";
import { findBinaries } from "#labs/postgres/binaries.ts";
import { readOutput } from "#support/subprocess.ts";
import { loadStoreChapters } from "./load-chapters.ts";
import { loopback } from "./peer-links.ts";
import type { StoreDefinition } from "./stores/store.ts";
import { Supervisor } from "./supervisor.ts";

/** Waits until every node knows the leaders of its shards. */
export async function waitUntilReady({ nodes }: Supervisor): Promise<void> {
  while (![...nodes.values()].every(({ state, status }) => state === "up" && status?.isReady))
    await pause(20);
}

/** Starts a store as three real processes. `against` is "solutions" or a folder of chapters. */
export async function startCluster(
  store: StoreDefinition,
  against = "solutions",
  electionMs = 500,
): Promise<Supervisor> {
  const { fallbackNotices: _, ...chapters } = await loadStoreChapters(projectRoot, store, against);
  const supervisor = new Supervisor({
    ...chapters,
    slug: store.slug,
    count: 3,
    electionMs,
    onEvent: () => {},
  });
  await supervisor.open();
  await waitUntilReady(supervisor);
  return supervisor;
}

/** Connects to a node's port with its password, or to a PostgreSQL URL. The client returns every value as text. */
export async function connect(target: number | string | undefined, password?: string): Promise<pg.Client> {
  const address =
    typeof target === "string"
      ? { connectionString: target }
      : { host: loopback, port: target, user: "ann", password };
  const client = new pg.Client({ ...address, types: { getTypeParser: () => String } });
  client.on("error", () => {});
  await client.connect();
  return client;
}

/** Runs SQL, and returns the last statement's rows as "1,10 2,20", or its command if it has no columns, or the SQLSTATE. */
export async function runSql(client: pg.Client, text: string, values: unknown[] = []): Promise<string> {
  try {
    const { rows, fields, command } = [await client.query({ text, values, rowMode: "array" })].flat().at(-1)!;
    return fields.length === 0 ? command : rows.map(String).sort().join(" ");
  } catch (error) {
    return (error as pg.DatabaseError).code ?? String(error);
  }
}

/** Runs one of PostgreSQL's programs against n1, and returns its standard output. Rejects with its standard error if it fails. */
export async function runPostgresClient(
  cluster: Supervisor,
  program: string,
  ...args: string[]
): Promise<string> {
  const target = ["-h", loopback, "-p", String(cluster.clientPorts.n1), "-U", "ann"];
  const path = join(findBinaries(undefined).folder, program);
  return await readOutput(path, [...target, ...args, "postgres"], {
    env: { ...process.env, PGPASSWORD: cluster.password },
  });
}
