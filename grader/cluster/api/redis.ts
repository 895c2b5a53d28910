import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { isSameSecret } from "#support/secrets.ts";
import { loopback } from "../peer-links.ts";
import { type KeyValueClient, StoreUnavailableError } from "./key-value-client.ts";
import { keyCommands, okReply } from "./redis-commands.ts";
import { encodeCommand, encodeReply, parseCommand, RedisError, type RedisReply } from "./resp.ts";
import { passwordAdvice, sqlOnlyMessage } from "./store-client.ts";

/** The version of Redis whose behavior the commands follow. */
const redisVersion = "7.0.0";
const forwardTimeoutMs = 10_000;
const noLeader = new RedisError("CLUSTERDOWN no leader is known");

/** Serves one client of the Redis protocol. Pipelined commands run one at a time, so replies are in request order. */
export class RedisSession {
  readonly #socket: Socket;
  readonly #password: string;
  readonly #client: KeyValueClient | undefined;
  #buffer = Buffer.alloc(0);
  #queue: Promise<void> = Promise.resolve();
  #isLoggedIn = false;
  #version = 2;
  #name: string | null = null;
  /** Whether the client is a library. With default options, those don't follow redirects, so we follow them on their behalf. */
  #isLibrary = false;
  /** Whether the client believes that it is in a transaction, whose commands must not run one by one. */
  #isInMulti = false;

  /** Without a client, commands are answered with the advice to use SQL. */
  constructor(socket: Socket, password: string, client: KeyValueClient | undefined) {
    this.#socket = socket;
    this.#password = password;
    this.#client = client;
    socket.on("data", (bytes: Buffer) => this.onData(bytes));
  }

  onData(bytes: Buffer): void {
    this.#buffer = Buffer.concat([this.#buffer, bytes]);
    try {
      for (let command = parseCommand(this.#buffer); command; command = parseCommand(this.#buffer)) {
        const { args, length } = command;
        this.#buffer = this.#buffer.subarray(length);
        if (/^QUIT$/i.test(args[0] ?? "")) this.#enqueue(async () => this.#socket.end(encodeReply(okReply)));
        else if (args.length > 0)
          this.#enqueue(async () => this.#socket.write(await this.#respond(args), "latin1"));
      }
    } catch (error) {
      this.#socket.removeAllListeners("data");
      this.#enqueue(async () => this.#socket.end(encodeReply(error as RedisError)));
    }
  }

  #enqueue(task: () => Promise<unknown>): void {
    this.#queue = this.#queue.then(async () => void (this.#socket.writable && (await task())));
  }

  async #respond(args: readonly string[]): Promise<string> {
    try {
      return encodeReply(await this.#execute(args), this.#version);
    } catch (error) {
      if (error instanceof RedisError) return encodeReply(error);
      if (!(error instanceof StoreUnavailableError)) throw error;
      const { response } = error;
      if ("unknown" in response) return encodeReply(new RedisError(`UNKNOWN ${response.unknown}`));
      // These are Redis Cluster's errors, so `redis-cli -c` follows the redirect.
      if (response.port === null) return encodeReply(noLeader);
      if (!this.#isLibrary) return encodeReply(new RedisError(`MOVED 0 ${loopback}:${response.port}`));
      const reply = await forward(response.port, this.#password, args);
      return reply === encodeReply(null) ? encodeReply(null, this.#version) : reply;
    }
  }

  async #execute([spelling = "", ...args]: readonly string[]): Promise<RedisReply> {
    const name = spelling.toUpperCase();
    if (name === "AUTH") {
      checkArity(name, args, 1, 2);
      this.#logIn(args.at(-1)!);
      return okReply;
    }
    if (name === "HELLO" && args.length >= 4 && /^AUTH$/i.test(args[1]!)) this.#logIn(args.splice(1, 3)[2]!);
    if (!this.#isLoggedIn) throw new RedisError(`NOAUTH Authentication required: ${passwordAdvice}`);
    if (name === "MULTI" || this.#isInMulti) {
      this.#isInMulti = name !== "EXEC" && name !== "DISCARD";
      if (name === "DISCARD") return okReply;
      const advice = this.#isInMulti
        ? "every command is rejected until EXEC or DISCARD"
        : "nothing was executed";
      throw new RedisError(
        `${name === "EXEC" ? "EXECABORT" : "ERR"} transactions are not supported, so ${advice}`,
      );
    }
    const [min, max, run] = keyCommands.get(name) ?? [];
    if (!run) return this.#executeConnectionCommand(name, args);
    checkArity(name, args, min!, max!);
    if (!this.#client) throw new RedisError(`ERR ${sqlOnlyMessage}`);
    return await run(this.#client, args[0]!, ...args.slice(1));
  }

  #logIn(password: string): void {
    if (!isSameSecret(password, this.#password))
      throw new RedisError(`WRONGPASS invalid password: ${passwordAdvice}`);
    this.#isLoggedIn = true;
  }

  #executeConnectionCommand(name: string, args: readonly string[]): RedisReply {
    switch (name) {
      case "PING":
        checkArity(name, args, 0, 1);
        return args[0] ?? { status: "PONG" };
      case "ECHO":
        checkArity(name, args, 1, 1);
        return args[0]!;
      case "SELECT":
        checkArity(name, args, 1, 1);
        if (args[0] !== "0") throw new RedisError("ERR DB index is out of range");
        return okReply;
      case "INFO":
        if (args.length > 0) throw new RedisError("ERR INFO has no sections here");
        return `redis_version:${redisVersion}\r\nloading:0\r\n`;
      case "HELLO":
        if (args.length > 1) throw new RedisError("ERR HELLO takes only a protocol version and AUTH here");
        if (!/^[23]$/.test(args[0] ?? "2")) throw new RedisError("NOPROTO unsupported protocol version");
        this.#version = Number(args[0] ?? this.#version);
        return { map: { server: "redis", version: redisVersion, proto: this.#version } };
      case "CLIENT":
        return this.#executeClientCommand(args);
      default:
        throw new RedisError(
          `ERR unknown command '${name.slice(0, 50)}': this store has ${[...keyCommands.keys()].join(", ")}`,
        );
    }
  }

  #executeClientCommand([subcommand = "", ...args]: readonly string[]): RedisReply {
    const form = `${subcommand.toUpperCase()}/${args.length}`;
    if (form === "GETNAME/0") return this.#name;
    if (form === "SETNAME/1") this.#name = args[0] || null;
    else if (form === "SETINFO/2") this.#isLibrary = true;
    else
      throw new RedisError(
        "ERR unknown subcommand: CLIENT has only GETNAME, SETNAME name and SETINFO attribute value",
      );
    return okReply;
  }
}

function checkArity(name: string, args: readonly string[], min: number, max: number): void {
  if (args.length < min || args.length > max)
    throw new RedisError(`ERR wrong number of arguments for '${name.toLowerCase()}' command`);
}

/** Sends a command to another node, as a client that follows a redirect would, and returns the encoded reply. */
async function forward(port: number, password: string, args: readonly string[]): Promise<string> {
  const socket = connect({ port, host: loopback, signal: AbortSignal.timeout(forwardTimeoutMs) });
  try {
    await once(socket, "connect");
  } catch {
    return encodeReply(noLeader);
  }
  socket.write([["AUTH", password], args, ["QUIT"]].map(encodeCommand).join(""), "latin1");
  const replies = Buffer.concat(await socket.toArray().catch(() => [])).toString("latin1");
  const ok = encodeReply(okReply);
  const reply = replies.slice(ok.length, -ok.length);
  if (reply === "" || replies !== ok + reply + ok)
    return encodeReply(
      new RedisError("UNKNOWN the leader didn't respond: the request may or may not take effect"),
    );
  return reply.startsWith("-MOVED") ? encodeReply(noLeader) : reply;
}
