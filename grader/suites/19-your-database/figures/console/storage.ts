import { hasOurCode } from "#book/client/local-api.ts";
import { bookPrefix } from "#book/client/storage.ts";
import type { SavedDatabase } from "./data.ts";

const name = "sql-console";
/** Each book on a host has its own database. Releases up to 2.2.1 shared one, under `name`. */
const key = bookPrefix + name;
/** Only our solution can read its own disks. While a book lacks it, they stay under `key`, and a new database goes here. */
const spareKey = `${key}-without-solution`;
/** A page that is being reloaded may hold the lock for a moment longer. */
const lockTimeoutMs = 1_500;

function settle<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

function requestLock(options: LockOptions): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const holdForever = () => new Promise(() => resolve(true));
    navigator.locks
      .request(key, options, (lock) => (lock ? holdForever() : resolve(false)))
      .catch((error) => (/^(Timeout|Abort)Error$/.test(error.name) ? resolve(false) : reject(error)));
  });
}

/** Resolves to whether this tab got the lock, which it then keeps until it closes. */
async function acquireLock(): Promise<boolean> {
  // A busy page can time out on a lock that nobody holds, so only `ifAvailable` may conclude that it is taken.
  return (
    (await requestLock({ ifAvailable: true })) ||
    (await requestLock({ signal: AbortSignal.timeout(lockTimeoutMs) })) ||
    (await requestLock({ ifAvailable: true }))
  );
}

/**
 * Keeps the console's disks in IndexedDB, whose quota is separate from that of the editor's files. Only one tab at a time
 * uses it. Nothing here throws: without the store, the disks last until the page closes, and `problem` says why.
 */
export class ConsoleStorage {
  /** The reason why changes aren't being saved, or "". */
  problem = "";
  /** Whether there is also a database of our solution's, which this page leaves alone. */
  hasOtherDatabase = false;
  #key = key;
  #saved: SavedDatabase | undefined;
  #database: IDBDatabase | undefined;
  #opening: Promise<void> | undefined;

  async load(): Promise<SavedDatabase | undefined> {
    // A tab that has had to do without the store mustn't later overwrite it with another database, so there is one attempt.
    this.#opening ??= this.#open();
    await this.#opening;
    return this.#saved;
  }

  /** Replaces the saved database, or erases it. Resolves once that is durable, or has failed. */
  async save(saved: SavedDatabase | undefined): Promise<void> {
    this.#saved = saved;
    if (!this.#database) return;
    try {
      const transaction = this.#database.transaction(name, "readwrite", { durability: "strict" });
      transaction.objectStore(name).put(saved, this.#key);
      await new Promise((resolve, reject) => {
        transaction.oncomplete = resolve;
        transaction.onabort = () => reject(transaction.error);
      });
      this.problem = "";
    } catch {
      this.problem =
        "The browser’s storage is full or has failed, so a reload will lose your latest changes.";
    }
  }

  async #open(): Promise<void> {
    try {
      if (!(await acquireLock())) {
        this.problem =
          "Another tab has the saved database open, so this one isn’t saved. Close that tab and reload to use it.";
        return;
      }
      const request = indexedDB.open(name);
      request.onupgradeneeded = () => request.result.createObjectStore(name);
      const database = await settle(request);
      const openStore = () => database.transaction(name).objectStore(name);
      const hasOwn = (await settle(openStore().count(key))) > 0;
      this.#saved = await settle(openStore().get(hasOwn ? key : name));
      this.#database = database;
      if (!hasOwn) await this.save(this.#saved);
      const spare = await settle(openStore().get(spareKey));
      this.hasOtherDatabase = this.#saved?.source === "solution" && (!hasOurCode || spare !== undefined);
      if (this.hasOtherDatabase || (spare && !this.#saved)) {
        this.#key = spareKey;
        this.#saved = spare;
      }
    } catch {
      this.problem = "The browser’s storage is unavailable, so a reload will lose your tables.";
    }
  }
}
