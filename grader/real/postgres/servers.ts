import { randomBytes } from "node:crypto";
import { chownSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { newFolder, removeFolder, removeNow } from "../suite/temp-folders.ts";
import { findBinaries, NoServer, personForServers } from "./binaries.ts";
import { Server } from "./server.ts";
import { Bank } from "./two-phase-commit/bank.ts";

export const serverNames = ["p1", "p2"] as const;
export type ServerName = (typeof serverNames)[number];
export const replicaNames = ["n1", "n2", "n3"] as const;
export const shardNames = ["s0", "s1", "s2", "s3"] as const;
export const rowStoreNames = ["db"] as const;

/** The servers of a run, and the folder where its files are. */
export interface Servers {
  readonly folder: string;
  /** Gives a sentence about what they are. Throws `NoServer`. */
  open(): Promise<string>;
  urlOf(name: string): string;
  /** Kills a server, starts it again, or begins anew with all of them; undefined for servers that are not ours. */
  readonly killer?: Killer;
  /** Stops what `open` started, however far it came. */
  close(): Promise<void>;
}

export interface Killer {
  kill(server: string): Promise<void>;
  start(server: string): Promise<void>;
  renew(): Promise<void>;
}

/** `named` is what WORKBOOK_POSTGRES says: two URLs, or the folder of PostgreSQL's programs. */
export function chooseServers(named: string | undefined): Servers {
  const words = named?.trim().split(/[\s,]+/) ?? [];
  return isUrl(words) ? namedServers(words) : ownServers(named, serverNames, startAll);
}

/** Three servers: n1 leads, and n2 and n3 copy its log. `named` may be the folder of PostgreSQL's programs. */
export function chooseReplicas(named: string | undefined): Servers {
  refuseUrls("03", named);
  return ownServers(named, replicaNames, async ([leader, ...followers]) => {
    await leader?.create();
    for (const follower of followers) await follower.copy(leader as Server);
    await leader?.start();
    for (const follower of followers) await follower.follow(leader as Server);
    await Promise.all(followers.map((follower) => follower.start()));
  });
}

/** Four servers that know nothing of each other. */
export function chooseShards(named: string | undefined): Servers {
  refuseUrls("06", named);
  return ownServers(named, shardNames, async ([first, ...others]) => {
    await first?.create();
    for (const other of others) await other.copy(first as Server);
    await Promise.all([first, ...others].map((server) => server?.start()));
  });
}

/** One server, whose log a column store follows. */
export function chooseRowStore(named: string | undefined): Servers {
  refuseUrls("15", named);
  return ownServers(named, rowStoreNames, startAll);
}

function refuseUrls(chapter: string, named: string | undefined): void {
  if (!isUrl(named?.split(/[\s,]+/) ?? [])) return;
  throw new NoServer(
    `Chapter ${chapter} kills its servers, so it needs some of its own: let WORKBOOK_POSTGRES name the folder of PostgreSQL's programs, or leave it out.`,
  );
}

const isUrl = (words: readonly string[]): boolean => words.some((word) => /^postgres(ql)?:/.test(word));

async function startAll(servers: readonly Server[]): Promise<void> {
  await Promise.all(servers.map((server) => server.create().then(() => server.start())));
}

function namedServers(urls: readonly string[]): Servers {
  const [first, second, ...others] = urls;
  if (first === undefined || second === undefined || others.length > 0 || first === second) {
    throw new NoServer('WORKBOOK_POSTGRES must name two databases: "postgres://… postgres://…".');
  }
  const folder = newFolder();
  let isUsed = false;
  return {
    folder,
    open: async () => {
      const versions = await Promise.all([first, second].map(versionOf));
      isUsed = true;
      return `PostgreSQL ${versions.join(" and ")}, the servers that WORKBOOK_POSTGRES names`;
    },
    urlOf: (name) => (name === "p1" ? first : second),
    close: async () => {
      // What a scene that was broken off has left there.
      if (isUsed) await Promise.all([clear("p1", first), clear("p2", second)]);
      await removeFolder(folder);
    },
  };
}

async function clear(name: ServerName, url: string): Promise<void> {
  const bank = new Bank(name, url);
  await bank.clear().catch(() => {});
  await bank.close();
}

/** Servers that this process starts, kills and throws away. `begin` gives each of them a new database, and starts it. */
function ownServers(
  named: string | undefined,
  names: readonly string[],
  begin: (servers: readonly Server[]) => Promise<void>,
): Servers {
  const binaries = findBinaries(named?.trim() || undefined);
  const person = personForServers();
  const folder = newFolder();
  const password = randomBytes(18).toString("base64url");
  const passwordFile = join(folder, "password");
  writeFileSync(passwordFile, password, { mode: 0o600 });
  if (person) for (const path of [folder, passwordFile]) chownSync(path, person.uid, person.gid);
  const all = names.map((name) => new Server({ name, folder, password, binaries, person }));
  const serverOf = (wanted: string) => all.find(({ name }) => name === wanted) as Server;
  // The output's reader has stopped, or the command fails. Either way, there is no time to wait.
  const cut = () => {
    for (const server of all) server.cut();
    removeNow(folder);
  };
  process.once("exit", cut);
  return {
    folder,
    open: async () => {
      await begin(all);
      const version = await versionOf(all[0]?.url ?? "");
      const who = person ? `, run by ${person.name}` : "";
      const where = all.map(({ name, port }) => `${name} on port ${port}`).join(", ");
      return `PostgreSQL ${version} of ${binaries.folder}${who}: ${where}`;
    },
    urlOf: (name) => serverOf(name).url,
    killer: {
      kill: (name) => serverOf(name).kill(),
      start: (name) => serverOf(name).start(),
      renew: () => begin(all),
    },
    close: async () => {
      await Promise.all(all.map((server) => server.close()));
      await removeFolder(folder);
      process.off("exit", cut);
    },
  };
}

/** The version; throws `NoServer` if the server cannot do what is asked of it. */
async function versionOf(url: string): Promise<string> {
  const { host, pathname } = new URL(url);
  const client = new pg.Client({ connectionString: url, connectionTimeoutMillis: 10_000 });
  client.on("error", () => {});
  let found: { version: string; most: number } | undefined;
  try {
    await client.connect();
    const { rows } = await client.query(
      "select current_setting('server_version') as version, current_setting('max_prepared_transactions')::int as most",
    );
    found = rows[0];
  } catch (error) {
    throw new NoServer(`${host}${pathname} cannot be used: ${(error as Error).message || "no connection"}.`);
  } finally {
    await client.end().catch(() => {});
  }
  if (found && found.most > 0) return found.version.split(" ")[0] ?? found.version;
  throw new NoServer(
    `${host}${pathname} has max_prepared_transactions = 0: set it to 64, and start that server again.`,
  );
}
