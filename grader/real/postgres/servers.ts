import { randomBytes } from "node:crypto";
import { chownSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { createTempFolder, removeFolder, removeFolderSync } from "../temp-folders.ts";
import { findBinaries, findUnprivilegedUser, ServerUnavailableError } from "./binaries.ts";
import { PostgresServer } from "./server.ts";
import { BankDatabase } from "./two-phase-commit/bank.ts";

export const participantNames = ["p1", "p2"] as const;
export type ParticipantName = (typeof participantNames)[number];
export const replicaNames = ["n1", "n2", "n3"] as const;
export const shardNames = ["s0", "s1", "s2", "s3"] as const;
export const rowStoreNames = ["db"] as const;

/** The servers of a run, and the folder where its files are. */
export interface LabServers {
  readonly folder: string;
  /** Gives a sentence about what they are. Throws `NoServer`. */
  open(): Promise<string>;
  getUrl(name: string): string;
  /** Kills a server, starts it again, or begins anew with all of them; undefined for servers that are not ours. */
  readonly controller?: ServerController;
  /** Stops what `open` started, however far it came. */
  close(): Promise<void>;
}

export interface ServerController {
  kill(server: string): Promise<void>;
  start(server: string): Promise<void>;
  recreate(): Promise<void>;
}

/** `named` is what WORKBOOK_POSTGRES says: two URLs, or the folder of PostgreSQL's programs. */
export function createParticipantServers(setting: string | undefined): LabServers {
  const tokens = setting?.trim().split(/[\s,]+/) ?? [];
  return containsUrl(tokens)
    ? useExternalServers(tokens)
    : createManagedServers(setting, participantNames, startAll);
}

/** Three servers: n1 leads, and n2 and n3 copy its log. `named` may be the folder of PostgreSQL's programs. */
export function createReplicaServers(setting: string | undefined): LabServers {
  rejectUrls("03", setting);
  return createManagedServers(setting, replicaNames, async ([leader, ...followers]) => {
    await leader?.create();
    for (const follower of followers) await follower.copy(leader as PostgresServer);
    await leader?.start();
    for (const follower of followers) await follower.follow(leader as PostgresServer);
    await Promise.all(followers.map((follower) => follower.start()));
  });
}

/** Four servers that know nothing of each other. */
export function createShardServers(setting: string | undefined): LabServers {
  rejectUrls("06", setting);
  return createManagedServers(setting, shardNames, async ([first, ...others]) => {
    await first?.create();
    for (const other of others) await other.copy(first as PostgresServer);
    await Promise.all([first, ...others].map((server) => server?.start()));
  });
}

/** One server, whose log a column store follows. */
export function createRowStoreServer(setting: string | undefined): LabServers {
  rejectUrls("15", setting);
  return createManagedServers(setting, rowStoreNames, startAll);
}

function rejectUrls(chapter: string, setting: string | undefined): void {
  if (!containsUrl(setting?.split(/[\s,]+/) ?? [])) return;
  throw new ServerUnavailableError(
    `Chapter ${chapter} kills its servers, so it needs some of its own: let WORKBOOK_POSTGRES name the folder of PostgreSQL's programs, or leave it out.`,
  );
}

const containsUrl = (tokens: readonly string[]): boolean =>
  tokens.some((token) => /^postgres(ql)?:/.test(token));

async function startAll(servers: readonly PostgresServer[]): Promise<void> {
  await Promise.all(servers.map((server) => server.create().then(() => server.start())));
}

function useExternalServers(urls: readonly string[]): LabServers {
  const [first, second, ...others] = urls;
  if (first === undefined || second === undefined || others.length > 0 || first === second) {
    throw new ServerUnavailableError(
      'WORKBOOK_POSTGRES must name two databases: "postgres://… postgres://…".',
    );
  }
  const folder = createTempFolder();
  let isUsed = false;
  return {
    folder,
    open: async () => {
      const versions = await Promise.all([first, second].map(checkServer));
      isUsed = true;
      return `PostgreSQL ${versions.join(" and ")}, the servers that WORKBOOK_POSTGRES names`;
    },
    getUrl: (name) => (name === "p1" ? first : second),
    close: async () => {
      // What a scene that was broken off has left there.
      if (isUsed) await Promise.all([clear("p1", first), clear("p2", second)]);
      await removeFolder(folder);
    },
  };
}

async function clear(name: ParticipantName, url: string): Promise<void> {
  const bank = new BankDatabase(name, url);
  await bank.clear().catch(() => {});
  await bank.close();
}

/** Servers that this process starts, kills and throws away. `begin` gives each of them a new database, and starts it. */
function createManagedServers(
  setting: string | undefined,
  names: readonly string[],
  initialize: (servers: readonly PostgresServer[]) => Promise<void>,
): LabServers {
  const binaries = findBinaries(setting?.trim() || undefined);
  const osUser = findUnprivilegedUser();
  const folder = createTempFolder();
  const password = randomBytes(18).toString("base64url");
  const passwordFile = join(folder, "password");
  writeFileSync(passwordFile, password, { mode: 0o600 });
  if (osUser) for (const path of [folder, passwordFile]) chownSync(path, osUser.uid, osUser.gid);
  const all = names.map((name) => new PostgresServer({ name, folder, password, binaries, osUser }));
  const findServer = (wanted: string) => all.find(({ name }) => name === wanted) as PostgresServer;
  // The output's reader has stopped, or the command fails. Either way, there is no time to wait.
  const killNow = () => {
    for (const server of all) server.killNow();
    removeFolderSync(folder);
  };
  process.once("exit", killNow);
  return {
    folder,
    open: async () => {
      await initialize(all);
      const version = await checkServer(all[0]?.url ?? "");
      const userNote = osUser ? `, run by ${osUser.name}` : "";
      const where = all.map(({ name, port }) => `${name} on port ${port}`).join(", ");
      return `PostgreSQL ${version} of ${binaries.folder}${userNote}: ${where}`;
    },
    getUrl: (name) => findServer(name).url,
    controller: {
      kill: (name) => findServer(name).kill(),
      start: (name) => findServer(name).start(),
      recreate: () => initialize(all),
    },
    close: async () => {
      await Promise.all(all.map((server) => server.close()));
      await removeFolder(folder);
      process.off("exit", killNow);
    },
  };
}

/** The version; throws `NoServer` if the server cannot do what is asked of it. */
async function checkServer(url: string): Promise<string> {
  const { host, pathname } = new URL(url);
  const client = new pg.Client({ connectionString: url, connectionTimeoutMillis: 10_000 });
  client.on("error", () => {});
  let found: { version: string; maxPrepared: number } | undefined;
  try {
    await client.connect();
    const { rows } = await client.query(
      "select current_setting('server_version') as version, current_setting('max_prepared_transactions')::int as \"maxPrepared\"",
    );
    found = rows[0];
  } catch (error) {
    throw new ServerUnavailableError(
      `${host}${pathname} cannot be used: ${(error as Error).message || "no connection"}.`,
    );
  } finally {
    await client.end().catch(() => {});
  }
  if (found && found.maxPrepared > 0) return found.version.split(" ")[0] ?? found.version;
  throw new ServerUnavailableError(
    `${host}${pathname} has max_prepared_transactions = 0: set it to 64, and start that server again.`,
  );
}
