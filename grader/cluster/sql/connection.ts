import { randomInt } from "node:crypto";
import type { Socket } from "node:net";
import { isSameSecret } from "#support/secrets.ts";
import { keysOnlyMessage, passwordAdvice, type RequestExecutor } from "../api/store-client.ts";
import {
  createEngineCaller,
  type EngineTransport,
  type SqlClientIdentity,
  serverVersion,
} from "./engine-protocol.ts";
import { createLimitError, maxTransferBytes } from "./limits.ts";
import { QueryProtocol } from "./query-protocol.ts";
import { SqlSession } from "./session.ts";
import { encodeParameter } from "./session-settings.ts";
import {
  createUnsupportedError,
  encodeInt32,
  encodeMessage,
  encodeReport,
  getType,
  MessageReader,
  quoteIdentifier,
  quoteLiteral,
  SqlError,
} from "./wire.ts";

const startupCodes = { cancel: 80_877_102, ssl: 80_877_103, gssEncryption: 80_877_104, version3: 3 << 16 };

const authenticationCodes = { ok: 0, cleartextPassword: 3 };

/** The fixed settings that every client is told about when it connects. */
const serverParameters = {
  server_version: serverVersion,
  server_encoding: "UTF8",
  client_encoding: "UTF8",
  standard_conforming_strings: "on",
  integer_datetimes: "on",
  is_superuser: "off",
};

/** A COPY that is waiting for the rest of its data. */
interface PendingCopy extends PromiseWithResolvers<Buffer> {
  readonly chunks: Buffer[];
  byteCount: number;
}

/** What a client asks for when it connects. */
interface StartupParameters {
  readonly user: string;
  readonly database: string;
  readonly setStatements: readonly string[];
}

/** This process's connections, by the secret key that a cancel request must present. */
const connections = new Map<number, PostgresConnection>();

/** Serves one client of PostgreSQL's protocol: frames its messages, and handles startup and cancellation. */
export class PostgresConnection {
  readonly #socket: Socket;
  readonly #password: string;
  readonly #execute: RequestExecutor;
  readonly #engine: EngineTransport | undefined;
  readonly #secretKey = randomInt(2 ** 31);
  #cancellation = new AbortController();
  #input = Buffer.alloc(0);
  #batch: Buffer[] = [];
  #queue: Promise<void> = Promise.resolve();
  /** The client's startup message, once it has been asked for the password. */
  #startup: StartupParameters | undefined;
  #protocol: QueryProtocol | undefined;
  #copy: PendingCopy | undefined;

  /** Without an engine, the client is told that the store has no SQL. */
  constructor(
    socket: Socket,
    password: string,
    execute: RequestExecutor,
    engine: EngineTransport | undefined,
  ) {
    this.#socket = socket;
    this.#password = password;
    this.#execute = execute;
    this.#engine = engine;
    connections.set(this.#secretKey, this);
    socket.on("data", (bytes: Buffer) => this.onData(bytes));
    socket.on("close", () => connections.delete(this.#secretKey));
  }

  onData(bytes: Buffer): void {
    this.#input = Buffer.concat([this.#input, bytes]);
    try {
      for (let message = this.#takeMessage(); message; message = this.#takeMessage()) {
        if (this.#protocol) this.#receive(message, this.#protocol);
        else if (this.#startup) this.#logIn(message, this.#startup);
        else this.#start(message);
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  #takeMessage(): Buffer | undefined {
    // Startup messages have no type.
    const lengthOffset = this.#startup ? 1 : 0;
    if (this.#input.length < lengthOffset + 4 || !this.#socket.writable) return undefined;
    const length = this.#input.readInt32BE(lengthOffset);
    if (this.#protocol && length > maxTransferBytes) throw createLimitError("messageBytes");
    if (length < 4 || length > maxTransferBytes)
      throw SqlError.create("08P01", `invalid message length: ${length}`);
    if (this.#input.length < lengthOffset + length) return undefined;
    const message = this.#input.subarray(0, lengthOffset + length);
    this.#input = this.#input.subarray(message.length);
    return message;
  }

  #receive(message: Buffer, protocol: QueryProtocol): void {
    const type = getType(message);
    if (this.#copy) return this.#receiveDuringCopy(message, this.#copy);
    // A client keeps sending until it notices that its COPY has failed.
    if ("dcf".includes(type)) return;
    if (type === "X") {
      this.#enqueue(async () => void this.#socket.end());
      return;
    }
    if (!"QPBDECSHF".includes(type))
      throw SqlError.create("08P01", `invalid frontend message type ${message[0]}`);
    this.#batch.push(message);
    if (!"QSHF".includes(type)) return;
    const batch = this.#batch.splice(0);
    this.#enqueue(async () => {
      this.#cancellation = new AbortController();
      this.#socket.write(Buffer.concat(await protocol.handleBatch(batch)));
    });
  }

  #readCopyData(responses: readonly Buffer[]): Promise<Buffer> {
    this.#socket.write(Buffer.concat(responses));
    this.#copy = { ...Promise.withResolvers<Buffer>(), chunks: [], byteCount: 0 };
    return this.#copy.promise;
  }

  #receiveDuringCopy(message: Buffer, copy: PendingCopy): void {
    const type = getType(message);
    if (type === "H" || type === "S") return;
    if (type === "d") {
      copy.chunks.push(new MessageReader(message).readRest());
      copy.byteCount += copy.chunks.at(-1)!.length;
      if (copy.byteCount <= maxTransferBytes) return;
    }
    this.#copy = undefined;
    if (type === "c") copy.resolve(Buffer.concat(copy.chunks));
    else if (type === "d") copy.reject(createLimitError("copyBytes"));
    else if (type === "f")
      copy.reject(
        SqlError.create("57014", `COPY from stdin failed: ${new MessageReader(message).readString()}`),
      );
    else throw SqlError.create("08P01", `unexpected message type ${message[0]} during COPY from stdin`);
  }

  #start(message: Buffer): void {
    const reader = new MessageReader(message, 4);
    const code = reader.readInt32();
    if (code === startupCodes.ssl || code === startupCodes.gssEncryption) {
      this.#socket.write("N");
      return;
    }
    if (code === startupCodes.cancel) {
      reader.readInt32();
      const target = connections.get(reader.readInt32());
      if (target) target.#cancellation.abort();
      this.#socket.end();
      return;
    }
    if (code >> 16 !== 3) throw createUnsupportedError(`version ${code >> 16} of PostgreSQL's protocol`);
    if (!this.#engine) throw SqlError.create("08004", keysOnlyMessage);
    if (code !== startupCodes.version3)
      this.#socket.write(encodeMessage("v", encodeInt32(startupCodes.version3), encodeInt32(0)));
    this.#startup = readStartupParameters(reader);
    // Only an administrator can read the loopback interface's traffic, so SCRAM would add little.
    this.#socket.write(encodeMessage("R", encodeInt32(authenticationCodes.cleartextPassword)));
  }

  #logIn(message: Buffer, { setStatements, ...names }: StartupParameters): void {
    if (getType(message) !== "p" || !isSameSecret(new MessageReader(message).readString(), this.#password))
      throw SqlError.create("28P01", `password authentication failed: ${passwordAdvice}`);
    const { remotePort: clientPort = 0, localPort: serverPort = 0 } = this.#socket;
    // Sessions share a process, but each needs an ID of its own.
    const client: SqlClientIdentity = { ...names, processId: randomInt(1, 2 ** 31), clientPort, serverPort };
    const engine = this.#engine!;
    const callEngine = createEngineCaller((request) => engine(request, this.#cancellation.signal));
    const session = new SqlSession(callEngine, this.#execute, client);
    this.#protocol = new QueryProtocol(session, callEngine, (responses) => this.#readCopyData(responses));
    this.#enqueue(async () => {
      await session.start(setStatements);
      const parameters = Object.entries({ ...serverParameters, session_authorization: client.user }).map(
        ([name, value]) => encodeParameter(name, value),
      );
      const key = encodeMessage("K", encodeInt32(client.processId), encodeInt32(this.#secretKey));
      const ok = encodeMessage("R", encodeInt32(authenticationCodes.ok));
      this.#socket.write(Buffer.concat([ok, ...parameters, key, ...session.reportReady()]));
    });
  }

  #enqueue(task: () => Promise<void>): void {
    this.#queue = this.#queue
      .then(() => (this.#socket.writable ? task() : undefined))
      .catch((error) => this.#fail(error));
  }

  #fail(thrown: unknown): void {
    const { code, message } = SqlError.from(thrown);
    this.#socket.end(encodeReport("FATAL", code, message));
  }
}

/** Reads a startup message. Its settings, including `-c name=value` in `options`, become SET statements. */
function readStartupParameters(reader: MessageReader): StartupParameters {
  const settings: (readonly [name: string, value: string])[] = [];
  const names = { user: "", database: "" };
  for (let name = reader.readString(); name !== ""; name = reader.readString()) {
    const value = reader.readString();
    if (name === "options") {
      const rest = value.replace(/(?:-c\s*|--)([\w.]+)=((?:\\.|\S)*)/g, (_, option: string, text: string) => {
        settings.push([option, text.replace(/\\(.)/g, "$1")]);
        return "";
      });
      if (rest.trim() !== "") throw createUnsupportedError(`the connection option ${rest.trim()}`);
    } else if (name === "user" || name === "database") names[name] = value;
    // Clients adopt the encoding that the server reports.
    else if (name !== "client_encoding") settings.push([name, value]);
  }
  const user = names.user || "postgres";
  const database = names.database || user;
  // A cluster has one password, so any name will do, except those that PostgreSQL uses itself.
  if (/^(pg_|template[01]$)/.test(user))
    throw SqlError.create("28000", `the user name "${user}" is reserved`);
  // Clients ask for a database named after the user unless they are told otherwise, so that name is an alias.
  if (database !== "postgres" && database !== user)
    throw SqlError.create("3D000", `database "${database}" does not exist: the only one is "postgres"`);
  const setStatements = settings.map(
    ([name, value]) => `SET ${quoteIdentifier(name)} = ${quoteLiteral(value)}`,
  );
  return { user, database, setStatements };
}
