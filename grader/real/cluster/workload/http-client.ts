import type { KvInput } from "#lib/check";
import { loopback } from "../peer-links.ts";
import type { RequestOutcome, StoreConnection } from "./generator.ts";

const timeoutMs = 2_500;

/** How a store speaks HTTP. */
export interface HttpCodec {
  /** The path and the rest of the request. */
  encode(input: KvInput): readonly [path: string, rest: RequestInit];
  decode(input: KvInput, response: Response): Promise<RequestOutcome>;
}

/** A client that speaks HTTP, so that the same one can use the learner's store and others. It knows the ports of all nodes. */
export class HttpConnection implements StoreConnection {
  readonly #codec: HttpCodec;
  readonly #ports: readonly number[];
  #port: number;

  constructor(codec: HttpCodec, ports: readonly number[]) {
    this.#codec = codec;
    this.#ports = ports;
    this.#port = this.#randomPort();
  }

  async request(operation: unknown): Promise<RequestOutcome> {
    const input = operation as KvInput;
    const outcome = await this.#request(input);
    if (typeof outcome === "string") this.#port = this.#randomPort();
    return outcome;
  }

  close(): void {}

  async #request(input: KvInput): Promise<RequestOutcome> {
    const [path, init] = this.#codec.encode(input);
    try {
      const signal = AbortSignal.timeout(timeoutMs);
      const response = await fetch(`http://${loopback}:${this.#port}${path}`, { ...init, signal });
      // The node that leads has answered, and is asked first from now on.
      if (response.redirected) this.#port = Number(new URL(response.url).port);
      return await this.#codec.decode(input, response);
    } catch (error) {
      // The node was not there to hear it. After a redirect, the node before has done nothing either.
      const { code } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
      return code === "ECONNREFUSED" ? "refused" : "unknown";
    }
  }

  #randomPort(): number {
    return this.#ports[Math.floor(Math.random() * this.#ports.length)]!;
  }
}

/** What the doors of a cluster understand. */
export const clusterCodec: HttpCodec = {
  encode(input) {
    const path = `/${encodeURIComponent(input.key)}`;
    if (input.type === "put") return [path, { method: "PUT", body: String(input.value) }];
    return [path, { method: input.type === "get" ? "GET" : "DELETE" }];
  },
  async decode(input, response) {
    const text = await response.text();
    if (response.status === 503) return "refused";
    if (input.type === "get" && response.status === 404) return { answer: null };
    if (!response.ok) return "unknown";
    return input.type === "get" ? { answer: text.slice(0, -1) } : {};
  },
};
