import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../course/paths.ts";
import { ServerUnavailableError } from "../postgres/binaries.ts";
import type { LabServers } from "../postgres/servers.ts";
import { createTempFolder, removeFolder } from "../temp-folders.ts";

const names = ["pouchdb-core", "pouchdb-adapter-memory", "pouchdb-adapter-http", "pouchdb-replication"];
const version = "9.0.0";

/** A document as PouchDB gives and takes it. */
export interface PouchDocument {
  readonly _id: string;
  readonly _rev: string;
  readonly _conflicts?: readonly string[];
  readonly [field: string]: unknown;
}

/** What we use of a PouchDB database. */
export interface Pouch {
  put(document: Omit<PouchDocument, "_rev">): Promise<{ readonly rev: string }>;
  get(id: string, options?: { readonly conflicts?: boolean; readonly rev?: string }): Promise<PouchDocument>;
  remove(id: string, rev: string): Promise<{ readonly rev: string }>;
  readonly replicate: { to(url: string): Promise<unknown>; from(url: string): Promise<unknown> };
  destroy(): Promise<void>;
}

type NewPouch = new (name: string, options: { readonly adapter: string }) => Pouch;

let plugged: Promise<NewPouch> | undefined;

/** Gives a function that makes a database in memory. */
export async function loadPouch(): Promise<(name: string) => Pouch> {
  // The plugins can be added only once.
  plugged ??= Promise.all(names.map(async (name) => (await import(name)).default)).then(
    ([core, ...plugins]) => plugins.reduce((made, plugin) => made.plugin(plugin), core),
  );
  const Database = await plugged;
  return (name) => new Database(name, { adapter: "memory" });
}

/** Why there is no PouchDB here; undefined if there is one. */
export function whyNoPouch(): string | undefined {
  if (names.every((name) => existsSync(join(projectRoot, "node_modules", name)))) return undefined;
  const packages = names.map((name) => `${name}@${version}`).join(" ");
  return `This needs packages that \`npm ci\` leaves out: npm install --no-save ${packages}`;
}

/** The databases are in the memory of the fork that plays with them, so there is nothing to start. */
export function choosePouch(): LabServers {
  const why = whyNoPouch();
  if (why !== undefined) throw new ServerUnavailableError(why);
  const folder = createTempFolder();
  const about = readFileSync(join(projectRoot, "node_modules", "pouchdb-core", "package.json"), "utf8");
  return {
    folder,
    open: async () => `PouchDB ${JSON.parse(about).version}: Alice's desktop and her laptop`,
    getUrl: () => "",
    close: () => removeFolder(folder),
  };
}
