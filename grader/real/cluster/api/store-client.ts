import type { KvInput } from "#lib/check";
import type { Json } from "#lib/sim";

/** What a tool wants of the store; a text is SQL. */
export type ClientRequest = KvInput | string;

export type ClientResponse =
  | { readonly output: Json }
  /** Nothing has happened. `port` is the door of the node to ask instead, and null if no leader is known. */
  | { readonly port: number | null }
  /** It may have happened: why that isn't known. */
  | { readonly unknown: string };

/** Asks for one client, which waits for each answer before it asks again. */
export type StoreClient = (request: ClientRequest) => Promise<ClientResponse>;

/** What a store speaks, and the sentence for a tool that speaks something else. */
export type QueryLanguage = "keys" | "SQL";
export const sqlOnlyMessage = "this database speaks SQL: connect with psql";
export const keysOnlyMessage = "this store has no SQL, only keys and values: connect with redis-cli or curl";
