import type { KvInput } from "#lib/check";
import { loopback } from "../peer-links.ts";
import type { Connection, Outcome } from "./generator.ts";

const patienceMs = 2_500;

/** How a store speaks HTTP. */
export interface Dialect {
  /** The path and the rest of the request. */
  request(input: KvInput): readonly [path: string, rest: RequestInit];
  outcome(input: KvInput, response: Response): Promise<Outcome>;
}

/** A client that speaks HTTP, so that the same one can use the learner's store and others. It knows the ports of all nodes. */
export class HttpConnection implements Connection {
  readonly #dialect: Dialect;
  readonly #ports: readonly number[];
  #port: number;

  constructor(dialect: Dialect, ports: readonly number[]) {
    this.#dialect = dialect;
    this.#ports = ports;
    this.#port = this.#any();
  }

  async ask(asked: unknown): Promise<Outcome> {
    const input = asked as KvInput;
    const outcome = await this.#ask(input);
    if (typeof outcome === "string") this.#port = this.#any();
    return outcome;
  }

  close(): void {}

  async #ask(input: KvInput): Promise<Outcome> {
    const [path, rest] = this.#dialect.request(input);
    try {
      const signal = AbortSignal.timeout(patienceMs);
      const response = await fetch(`http://${loopback}:${this.#port}${path}`, { ...rest, signal });
      // The node that leads has answered, and is asked first from now on.
      if (response.redirected) this.#port = Number(new URL(response.url).port);
      return await this.#dialect.outcome(input, response);
    } catch (error) {
      // The node was not there to hear it. After a redirect, the node before has done nothing either.
      const { code } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
      return code === "ECONNREFUSED" ? "refused" : "unknown";
    }
  }

  #any(): number {
    return this.#ports[Math.floor(Math.random() * this.#ports.length)]!;
  }
}

/** What the doors of a cluster understand. */
export const ownDialect: Dialect = {
  request(input) {
    const path = `/${encodeURIComponent(input.key)}`;
    if (input.type === "put") return [path, { method: "PUT", body: String(input.value) }];
    return [path, { method: input.type === "get" ? "GET" : "DELETE" }];
  },
  async outcome(input, response) {
    const text = await response.text();
    if (response.status === 503) return "refused";
    if (input.type === "get" && response.status === 404) return { answer: null };
    if (!response.ok) return "unknown";
    return input.type === "get" ? { answer: text.slice(0, -1) } : {};
  },
};
