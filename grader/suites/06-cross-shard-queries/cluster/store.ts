import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import { type IndexMessage, shardOf } from "#protocol/06-cross-shard-queries";
import { shards } from "./orders.ts";

interface UserRow {
  readonly email: string;
  readonly version: number;
}

/** The rows of all users and the index, as the four shards have them. What a shard has done is safe. */
export class Store {
  readonly rows = new Map<string, UserRow>();
  /** For each email the users, each with the version of the entry. */
  readonly index = new Map<string, Map<string, number>>();
  readonly #written = new Map<string, boolean>();
  readonly #writes: { readonly user: string; readonly email: string }[] = [];
  #lacks: string | undefined;

  /** Gives a user an email, with its entry, before a run begins. */
  begin(user: string, email: string): void {
    this.rows.set(user, { email, version: 1 });
    this.index.set(email, new Map([[user, 1]]));
  }

  /** Another indexer saves an email, all at once. */
  other(user: string, email: string): void {
    const { email: old, version } = this.rows.get(user)!;
    const about = { seq: version, user };
    const steps: IndexMessage[] = [
      { type: "Enter", ...about, email, version: version + 1 },
      { type: "Write", ...about, email, version },
      { type: "Remove", ...about, email: old, version: version + 1 },
    ];
    for (const step of steps) this.handle("another indexer", placeOf(step) as NodeId, step);
  }

  /** What a shard does with a message, and its reply. A message that has come to the wrong shard has none. */
  handle(from: NodeId, shard: NodeId, message: IndexMessage): IndexMessage | undefined {
    const { seq } = message;
    if (shard !== placeOf(message)) return undefined;
    switch (message.type) {
      case "Read": {
        const { email, version } = this.rows.get(message.user) ?? { email: null, version: 0 };
        return { type: "User", seq, user: message.user, email, version };
      }
      case "Write": {
        const { user, email, version } = message;
        const name = `${from} ${seq} ${version}`;
        if (!this.#written.has(name)) this.#written.set(name, this.#write(user, email, version));
        return { type: "Written", seq, user, version, done: this.#written.get(name)! };
      }
      case "Enter": {
        const { user, email, version } = message;
        const entries = this.index.get(email) ?? new Map<string, number>();
        this.index.set(email, entries.set(user, Math.max(version, entries.get(user) ?? 0)));
        return { type: "Entered", seq, user, email, version };
      }
      case "Remove": {
        const entries = this.index.get(message.email);
        if ((entries?.get(message.user) ?? Number.POSITIVE_INFINITY) <= message.version) {
          entries?.delete(message.user);
          this.#check(message.user, "removed");
        }
        return undefined;
      }
      case "Search":
        return { type: "Entries", seq, users: [...(this.index.get(message.email)?.keys() ?? [])] };
      default:
        return undefined;
    }
  }

  /** Returns a question that can be asked later: has the user had this email at a moment since now? */
  watch(user: string, email: string): () => boolean {
    const hasIt = this.rows.get(user)?.email === email;
    const { length } = this.#writes;
    return () => hasIt || this.#writes.slice(length).some((it) => it.user === user && it.email === email);
  }

  /** The first moment at which a row had an email and the index had no entry for it, in words. */
  missing(): string | undefined {
    return this.#lacks;
  }

  #write(user: string, email: string, version: number): boolean {
    if ((this.rows.get(user)?.version ?? 0) !== version) return false;
    this.rows.set(user, { email, version: version + 1 });
    this.#writes.push({ user, email });
    this.#check(user, "written");
    return true;
  }

  #check(user: string, done: "written" | "removed"): void {
    const row = this.rows.get(user);
    if (!row || this.index.get(row.email)?.has(user)) return;
    const email = formatValue(row.email);
    const what =
      done === "written"
        ? `A Write has given ${user} the email ${email}, but the index has no entry for it`
        : `A Remove has taken ${user}'s entry for ${email} out of the index, but ${user} still has this email`;
    this.#lacks ??= `${what}. So no Find of ${email} can find ${user}`;
  }
}

/** The shard that a question is for. */
export function placeOf(message: IndexMessage): NodeId | undefined {
  if (message.type === "Read" || message.type === "Write") return shardOf(message.user, shards);
  if (message.type === "Enter" || message.type === "Remove" || message.type === "Search") {
    return shardOf(message.email, shards);
  }
  return undefined;
}
