import type { KvInput } from "#lib/check";
import { loopback } from "../peer-links.ts";
import { cyclePorts, type RequestOutcome, type StoreConnection } from "./generator.ts";

const timeoutMs = 2_500;
const maxRedirects = 20;

/** Translates key-value operations to and from a store's HTTP API. */
export interface HttpCodec {
  /** Returns the URL path and `fetch` options for an operation. */
  encode(input: KvInput): readonly [path: string, rest: RequestInit];
  decode(input: KvInput, response: Response): Promise<RequestOutcome>;
}

/** An HTTP client for either the learner's store or etcd. After a failure, it switches to the next node. */
export class HttpConnection implements StoreConnection {
  readonly #codec: HttpCodec;
  readonly #nextPort: () => number;
  #port: number;

  constructor(codec: HttpCodec, ports: readonly number[], clientIndex = 0) {
    this.#codec = codec;
    this.#nextPort = cyclePorts(ports, clientIndex);
    this.#port = this.#nextPort();
  }

  async request(operation: unknown): Promise<RequestOutcome> {
    const outcome = await this.#request(operation as KvInput);
    if (typeof outcome === "string") this.#port = this.#nextPort();
    return outcome;
  }

  close(): void {}

  async #request(input: KvInput): Promise<RequestOutcome> {
    const [path, init] = this.#codec.encode(input);
    // `fetch` would drop the password if it followed a redirect to another port itself.
    const options = { ...init, signal: AbortSignal.timeout(timeoutMs), redirect: "manual" as const };
    try {
      for (let hops = 0; hops < maxRedirects; hops++) {
        const response = await fetch(`http://${loopback}:${this.#port}${path}`, options);
        if (response.status !== 307) return await this.#codec.decode(input, response);
        await response.text();
        this.#port = Number(new URL(response.headers.get("location")!).port);
      }
      return "refused";
    } catch (error) {
      // A refused connection means that no node executed the request, even if it followed a redirect.
      const { code } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
      return code === "ECONNREFUSED" ? "refused" : "unknown";
    }
  }
}

/** Creates the codec for the HTTP API of the learner's cluster (see `api/http.ts`). */
export function createClusterCodec(password: string): HttpCodec {
  const headers = { authorization: `Basic ${btoa(`workbook:${password}`)}` };
  return {
    encode(input) {
      const path = `/${encodeURIComponent(input.key)}`;
      if (input.type === "put") return [path, { method: "PUT", headers, body: String(input.value) }];
      return [path, { method: input.type === "get" ? "GET" : "DELETE", headers }];
    },
    async decode(input, response) {
      const text = await response.text();
      if (response.status === 503) return "refused";
      if (input.type === "get" && response.status === 404) return { answer: null };
      if (!response.ok) return "unknown";
      return input.type === "get" ? { answer: text } : {};
    },
  };
}
