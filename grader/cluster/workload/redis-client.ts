import { once } from "node:events";
import { connect, type Socket } from "node:net";
import type { KvInput } from "#lib/check";
import { loopback } from "../peer-links.ts";
import { type ClientWorkload, cyclePorts, type RequestOutcome, type StoreConnection } from "./generator.ts";

const timeoutMs = 2_500;

type Reply = { readonly answer: string | null } | { readonly error: string } | undefined;

/** A minimal Redis Cluster client, which follows MOVED redirects to the node that serves a key. */
export class RedisConnection implements StoreConnection {
  readonly #ports: readonly number[];
  readonly #password: string;
  readonly #nextPort: () => number;
  #port: number;
  /** The open sockets by port. They are kept because a sharded store redirects most requests. */
  readonly #sockets = new Map<number, Socket>();
  #buffer = "";
  #resolveRequest: (reply: Reply) => void = () => {};

  constructor(ports: readonly number[], password: string, clientIndex = 0) {
    this.#ports = ports;
    this.#password = password;
    this.#nextPort = cyclePorts(ports, clientIndex);
    this.#port = this.#nextPort();
  }

  async request(operation: unknown): Promise<RequestOutcome> {
    const input = operation as KvInput;
    for (let hops = 0; hops < this.#ports.length; hops++) {
      if (!(await this.#open())) return this.#switchNode("refused");
      const reply = await this.#send(toCommand(input));
      if (!reply) return this.#switchNode("unknown");
      if ("answer" in reply) return input.type === "get" ? { answer: reply.answer } : {};
      const [, port] = /^MOVED .*:(\d+)$/.exec(reply.error) ?? [];
      if (port === undefined)
        return this.#switchNode(reply.error.startsWith("CLUSTERDOWN") ? "refused" : "unknown");
      this.#port = Number(port);
    }
    return this.#switchNode("refused");
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.destroy();
    this.#sockets.clear();
    this.#buffer = "";
  }

  get #socket(): Socket | undefined {
    return this.#sockets.get(this.#port);
  }

  /** Closes all sockets and moves on to the next node. Returns `outcome` unchanged. */
  #switchNode(outcome: "refused" | "unknown"): RequestOutcome {
    this.close();
    this.#port = this.#nextPort();
    return outcome;
  }

  /** Logs in to the current node if necessary. Returns false on failure, in which case no request has been sent. */
  async #open(): Promise<boolean> {
    if (this.#socket?.readyState === "open") return true;
    const socket = connect({ port: this.#port, host: loopback, noDelay: true });
    socket.on("error", () => {});
    try {
      await once(socket, "connect", { signal: AbortSignal.timeout(timeoutMs) });
    } catch {
      socket.destroy();
      return false;
    }
    this.#sockets.set(this.#port, socket);
    socket.on("close", () => this.#socket === socket && this.#resolveRequest(undefined));
    socket.on("data", (bytes) => this.#onData(bytes.toString("latin1")));
    const reply = await this.#send(["AUTH", this.#password]);
    return reply !== undefined && "answer" in reply;
  }

  async #send(args: readonly string[]): Promise<Reply> {
    const command = args.map((arg) => `$${Buffer.byteLength(arg)}\r\n${arg}\r\n`).join("");
    return await new Promise((resolve) => {
      const timer = setTimeout(() => resolve(undefined), timeoutMs);
      this.#resolveRequest = (reply) => {
        clearTimeout(timer);
        resolve(reply);
      };
      if (this.#socket?.readyState !== "open") return this.#resolveRequest(undefined);
      this.#socket.write(`*${args.length}\r\n${command}`);
    });
  }

  #onData(text: string): void {
    this.#buffer += text;
    const [all, sign, line, value] =
      /^(?:([+:-])(.*)\r\n|\$-1\r\n|\$\d+\r\n(.*)\r\n)/.exec(this.#buffer) ?? [];
    if (all === undefined) return;
    this.#buffer = this.#buffer.slice(all.length);
    this.#resolveRequest(sign === "-" ? { error: line ?? "" } : { answer: value ?? null });
  }
}

function toCommand(input: KvInput): readonly string[] {
  if (input.type === "put") return ["SET", input.key, String(input.value)];
  return [input.type === "get" ? "GET" : "DEL", input.key];
}

/**
 * The hot keys, unless a store chooses its own. The prefix keeps them clear of keys that the user writes by hand, which
 * the recorded history wouldn't include.
 */
const defaultKeys: readonly string[] = ["load:1", "load:2", "load:3", "load:4"];

/** Creates a workload of reads and writes on a few hot keys, so that clients contend. */
export function createKvWorkload(
  openConnection: ClientWorkload["connect"],
  keys = defaultKeys,
): ClientWorkload {
  return {
    connect: openConnection,
    next(ref): KvInput {
      const key = keys[Math.floor(Math.random() * keys.length)]!;
      return Math.random() < 0.5 ? { type: "get", key } : { type: "put", key, value: ref };
    },
    keys,
    getWrittenKeys: (input) => ((input as KvInput).type === "get" ? [] : [(input as KvInput).key]),
  };
}
