import { connect, type Socket } from "node:net";
import type { KvInput } from "#lib/check";
import { loopback } from "../peer-links.ts";
import type { Connection, Outcome, Workload } from "./generator.ts";

const patienceMs = 2_500;

type Reply = { readonly answer: string | null } | { readonly error: string } | undefined;

/** A client that speaks the Redis protocol, and looks for the node that serves it. It knows the doors of all nodes. */
export class RedisConnection implements Connection {
  readonly #ports: readonly number[];
  #port: number;
  /** By their ports. With shards, a client changes doors all the time, so it keeps its connections. */
  readonly #sockets = new Map<number, Socket>();
  #text = "";
  #settle: (reply: Reply) => void = () => {};

  constructor(ports: readonly number[]) {
    this.#ports = ports;
    this.#port = this.#any();
  }

  async ask(asked: unknown): Promise<Outcome> {
    const input = asked as KvInput;
    for (let hops = 0; hops < this.#ports.length; hops++) {
      const isOpen = await this.#open();
      if (!isOpen) return this.#turn("refused");
      const reply = await this.#send(wordsFor(input));
      if (!reply) return this.#turn("unknown");
      if ("answer" in reply) return input.type === "get" ? { answer: reply.answer } : {};
      const [, port] = /^MOVED .*:(\d+)$/.exec(reply.error) ?? [];
      if (port === undefined)
        return this.#turn(reply.error.startsWith("CLUSTERDOWN") ? "refused" : "unknown");
      this.#port = Number(port);
    }
    return this.#turn("refused");
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.destroy();
    this.#sockets.clear();
    this.#text = "";
  }

  get #socket(): Socket | undefined {
    return this.#sockets.get(this.#port);
  }

  /** Tries another node next time. */
  #turn(outcome: "refused" | "unknown"): Outcome {
    this.close();
    this.#port = this.#any();
    return outcome;
  }

  #any(): number {
    return this.#ports[Math.floor(Math.random() * this.#ports.length)]!;
  }

  /** What was never sent hasn't happened, so a connection that is refused is no unknown outcome. */
  async #open(): Promise<boolean> {
    if (this.#socket?.readyState === "open") return true;
    const socket = connect({ port: this.#port, host: loopback, noDelay: true });
    const isOpen = await new Promise<boolean>((done) => {
      socket.once("connect", () => done(true));
      socket.once("error", () => done(false));
      socket.setTimeout(patienceMs, () => done(false));
    });
    socket.setTimeout(0);
    socket.on("error", () => {});
    if (!isOpen) socket.destroy();
    if (!isOpen) return false;
    this.#sockets.set(this.#port, socket);
    socket.on("close", () => this.#socket === socket && this.#settle(undefined));
    socket.on("data", (bytes) => this.#hear(bytes.toString("latin1")));
    return true;
  }

  async #send(words: readonly string[]): Promise<Reply> {
    const command = words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join("");
    return await new Promise((done) => {
      const timer = setTimeout(() => done(undefined), patienceMs);
      this.#settle = (reply) => {
        clearTimeout(timer);
        done(reply);
      };
      if (this.#socket?.readyState !== "open") return this.#settle(undefined);
      this.#socket.write(`*${words.length}\r\n${command}`);
    });
  }

  #hear(text: string): void {
    this.#text += text;
    const [all, sign, line, value] = /^(?:([+:-])(.*)\r\n|\$-1\r\n|\$\d+\r\n(.*)\r\n)/.exec(this.#text) ?? [];
    if (all === undefined) return;
    this.#text = this.#text.slice(all.length);
    this.#settle(sign === "-" ? { error: line ?? "" } : { answer: value ?? null });
  }
}

function wordsFor(input: KvInput): readonly string[] {
  if (input.type === "put") return ["SET", input.key, String(input.value)];
  return [input.type === "get" ? "GET" : "DEL", input.key];
}

/** The checker doesn't see what a person writes, so these aren't keys that a person would try. Each shard of chapter 05 has one. */
const keys = ["load:1", "load:2", "load:3", "load:4"];

/** Reads and writes of a few keys, so that clients meet each other. */
export function keysWorkload(newLine: () => Connection): Workload {
  return {
    newLine,
    next(ref): KvInput {
      const key = keys[Math.floor(Math.random() * keys.length)]!;
      return Math.random() < 0.5 ? { type: "get", key } : { type: "put", key, value: ref };
    },
    keys,
    writtenBy: (input) => ((input as KvInput).type === "get" ? [] : [(input as KvInput).key]),
  };
}
