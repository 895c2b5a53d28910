import type { Socket } from "node:net";
import type { KvInput } from "#lib/check";
import { type AskStore, type ClientResponse, type Language, notKeys } from "./listener.ts";

/** The Redis protocol, as much of it as redis-cli and redis-benchmark need. Answers leave in the order of the commands. */
export class RedisSession {
  readonly #socket: Socket;
  readonly #language: Language;
  readonly #ask: AskStore;
  #bytes = Buffer.alloc(0);
  #turn: Promise<void> = Promise.resolve();

  constructor(socket: Socket, language: Language, ask: AskStore) {
    this.#socket = socket;
    this.#language = language;
    this.#ask = ask;
    socket.on("data", (bytes) => this.hear(bytes));
  }

  hear(bytes: Buffer): void {
    this.#bytes = Buffer.concat([this.#bytes, bytes]);
    for (let found = commandIn(this.#bytes); found; found = commandIn(this.#bytes)) {
      const { words, length } = found;
      this.#bytes = this.#bytes.subarray(length);
      this.#turn = this.#turn.then(async () => void this.#socket.write(await this.#answer(words)));
    }
  }

  async #answer([name = "", key = "", value = ""]: readonly string[]): Promise<string> {
    if (/^(CONFIG|COMMAND|CLIENT|HELLO)$/i.test(name)) return "*0\r\n";
    if (/^PING$/i.test(name)) return "+PONG\r\n";
    if (this.#language === "SQL") return `-ERR ${notKeys}\r\n`;
    const input = inputFor(name.toUpperCase(), key, value);
    if (!input) return `-ERR this store knows GET, SET and DEL, and not ${name.replace(/\s/g, " ")}\r\n`;
    return replyFor(input, await this.#ask(input));
  }
}

function inputFor(name: string, key: string, value: string): KvInput | undefined {
  if (name === "GET") return { type: "get", key };
  if (name === "SET") return { type: "put", key, value };
  return name === "DEL" ? { type: "delete", key } : undefined;
}

function replyFor(input: KvInput, answer: ClientResponse): string {
  if ("unknown" in answer) return `-UNKNOWN ${answer.unknown}\r\n`;
  // As Redis Cluster says it, so `redis-cli -c` follows.
  if ("port" in answer) {
    return answer.port === null
      ? "-CLUSTERDOWN no leader is known\r\n"
      : `-MOVED 0 127.0.0.1:${answer.port}\r\n`;
  }
  if (input.type !== "get") return "+OK\r\n";
  if (answer.output === null) return "$-1\r\n";
  const text = String(answer.output);
  return `$${Buffer.byteLength(text)}\r\n${text}\r\n`;
}

/** The first whole command, and how many bytes it has: "*2 $3 GET $1 x", or a line that a person has typed. */
function commandIn(
  bytes: Buffer,
): { readonly words: readonly string[]; readonly length: number } | undefined {
  let at = 0;
  const line = () => {
    const end = bytes.indexOf("\n", at);
    if (end < 0) return undefined;
    const text = bytes.toString("utf8", at, end).trimEnd();
    at = end + 1;
    return text;
  };
  const first = line();
  if (first === undefined) return undefined;
  if (!first.startsWith("*")) return { words: first.split(" "), length: at };
  const words: string[] = [];
  for (let count = Number(first.slice(1)); count > 0; count--) {
    const length = Number(line()?.slice(1));
    if (!(bytes.length >= at + length + 2)) return undefined;
    words.push(bytes.toString("utf8", at, at + length));
    at += length + 2;
  }
  return { words, length: at };
}
