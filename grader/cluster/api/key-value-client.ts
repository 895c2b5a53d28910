import type { Json } from "#lib/sim";
import type { StoreFeatures } from "../stores/store.ts";
import type { ClientRequest, ClientResponse, RequestExecutor } from "./store-client.ts";

/** Chapter 13's compare-and-swap can't write null, so a conditional delete leaves this value, which reads as absent. */
const tombstone = false;

/** Thrown when a request ends in a redirect or an unknown outcome. */
export class StoreUnavailableError extends Error {
  readonly response: Exclude<ClientResponse, { readonly output: Json }>;

  constructor(response: StoreUnavailableError["response"]) {
    super("The store didn't execute the request");
    this.response = response;
  }
}

const decodeValue = (stored: Json) => (typeof stored === "string" ? stored : null);

/**
 * The operations that the Redis and HTTP front ends share. Keys and values are byte strings, with one Latin-1 character per
 * byte, so that any bytes survive the store's JSON. Every method may reject with a `StoreUnavailableError`.
 */
export class KeyValueClient {
  readonly features: StoreFeatures;
  readonly #execute: RequestExecutor;

  constructor(execute: RequestExecutor, features: StoreFeatures) {
    this.#execute = execute;
    this.features = features;
  }

  async get(key: string): Promise<string | null> {
    return decodeValue(await this.#request({ type: "get", key }));
  }

  /** `ttlMs` requires `features.hasTtl`. */
  async put(key: string, value: string, ttlMs?: number): Promise<void> {
    await this.#request({ type: "put", key, value, ...(ttlMs !== undefined && { ttlMs }) });
  }

  /** Says why the store can't delete a key, if it can't. */
  get deleteRefusal(): string | undefined {
    const { deleteNeeds } = this.features;
    return (
      deleteNeeds && `deleting a key needs the optional part ${deleteNeeds}: see npm run grade ${deleteNeeds}`
    );
  }

  async delete(key: string): Promise<void> {
    await this.#request({ type: "delete", key });
  }

  /**
   * Atomically replaces a key's value if `condition` accepts it, and returns the old value. A null value stands for an absent
   * key. This requires `features.hasCas`.
   */
  async replaceIf(
    key: string,
    value: string | null,
    condition: (old: string | null) => boolean,
  ): Promise<string | null> {
    for (;;) {
      const stored = await this.#request({ type: "get", key });
      const old = decodeValue(stored);
      if (
        !condition(old) ||
        (await this.#request({ type: "cas", key, from: stored, to: value ?? tombstone }))
      )
        return old;
    }
  }

  async #request(request: ClientRequest): Promise<Json> {
    const response = await this.#execute(request);
    if ("output" in response) return response.output;
    throw new StoreUnavailableError(response);
  }
}
