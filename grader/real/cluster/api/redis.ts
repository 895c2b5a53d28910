import type { Socket } from "node:net";
import type { KvInput } from "#lib/check";
import {
  type ClientResponse,
  type QueryLanguage,
  type RequestExecutor,
  sqlOnlyMessage,
} from "./store-client.ts";

/**
 * Serves the subset of the Redis protocol (RESP) that redis-cli and redis-benchmark need. Pipelined commands run one at
 * a time, so responses are written in request order.
 */
export class RedisSession {
  readonly #socket: Socket;
  readonly #language: QueryLanguage;
  readonly #execute: RequestExecutor;
  #buffer = Buffer.alloc(0);
  #queue: Promise<void> = Promise.resolve();

  constructor(socket: Socket, language: QueryLanguage, execute: RequestExecutor) {
    this.#socket = socket;
    this.#language = language;
    this.#execute = execute;
    socket.on("data", (bytes) => this.onData(bytes));
  }

  onData(bytes: Buffer): void {
    this.#buffer = Buffer.concat([this.#buffer, bytes]);
    for (let command = parseCommand(this.#buffer); command; command = parseCommand(this.#buffer)) {
      const { args, length } = command;
      this.#buffer = this.#buffer.subarray(length);
      this.#queue = this.#queue.then(async () => void this.#socket.write(await this.#handle(args)));
    }
  }

  async #handle([name = "", key = "", value = ""]: readonly string[]): Promise<string> {
    if (/^(CONFIG|COMMAND|CLIENT|HELLO)$/i.test(name)) return "*0\r\n";
    if (/^PING$/i.test(name)) return "+PONG\r\n";
    if (this.#language === "SQL") return `-ERR ${sqlOnlyMessage}\r\n`;
    const input = toKvInput(name.toUpperCase(), key, value);
    if (!input) return `-ERR unknown command ${name.replace(/\s/g, " ")}: expected GET, SET or DEL\r\n`;
    return encodeReply(input, await this.#execute(input));
  }
}

function toKvInput(name: string, key: string, value: string): KvInput | undefined {
  if (name === "GET") return { type: "get", key };
  if (name === "SET") return { type: "put", key, value };
  return name === "DEL" ? { type: "delete", key } : undefined;
}

function encodeReply(input: KvInput, response: ClientResponse): string {
  if ("unknown" in response) return `-UNKNOWN ${response.unknown}\r\n`;
  // These are Redis Cluster's error replies, so `redis-cli -c` follows the redirect.
  if ("port" in response) {
    return response.port === null
      ? "-CLUSTERDOWN no leader is known\r\n"
      : `-MOVED 0 127.0.0.1:${response.port}\r\n`;
  }
  if (input.type !== "get") return "+OK\r\n";
  if (response.output === null) return "$-1\r\n";
  const text = String(response.output);
  return `$${Buffer.byteLength(text)}\r\n${text}\r\n`;
}

/**
 * Parses the first command in the buffer, either a RESP array or an inline command, and returns its arguments and its
 * length in bytes. Returns undefined if the command is still incomplete.
 */
function parseCommand(
  bytes: Buffer,
): { readonly args: readonly string[]; readonly length: number } | undefined {
  let offset = 0;
  const readLine = () => {
    const end = bytes.indexOf("\n", offset);
    if (end < 0) return undefined;
    const text = bytes.toString("utf8", offset, end).trimEnd();
    offset = end + 1;
    return text;
  };
  const first = readLine();
  if (first === undefined) return undefined;
  if (!first.startsWith("*")) return { args: first.split(" "), length: offset };
  const args: string[] = [];
  for (let count = Number(first.slice(1)); count > 0; count--) {
    const length = Number(readLine()?.slice(1));
    if (!(bytes.length >= offset + length + 2)) return undefined;
    args.push(bytes.toString("utf8", offset, offset + length));
    offset += length + 2;
  }
  return { args, length: offset };
}
