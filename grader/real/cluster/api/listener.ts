import { createServer as createHttpServer } from "node:http";
import { createServer, type Server, type Socket } from "node:net";
import type { KvInput } from "#lib/check";
import type { Json } from "#lib/sim";
import { loopback } from "../peer-links.ts";
import { serveHttp } from "./http.ts";
import { servePostgres } from "./postgres.ts";
import { RedisSession } from "./redis.ts";

/** What a tool wants of the store; a text is SQL. */
export type ClientRequest = KvInput | string;

export type ClientResponse =
  | { readonly output: Json }
  /** Nothing has happened. `port` is the door of the node to ask instead, and null if no leader is known. */
  | { readonly port: number | null }
  /** It may have happened: why that isn't known. */
  | { readonly unknown: string };

/** Asks for one client, which waits for each answer before it asks again. */
export type AskStore = (wish: ClientRequest) => Promise<ClientResponse>;

/** What a store speaks, and the sentence for a tool that speaks something else. */
export type Language = "keys" | "SQL";
export const notKeys = "this database speaks SQL: connect with psql";
export const notSql = "this store has no SQL, only keys and values: connect with redis-cli or curl";

/**
 * One port for the tools that people have: redis-cli, curl and psql. The first bytes tell which of them is there. `newClient` is called for
 * each connection.
 */
export async function listen(port: number, language: Language, newClient: () => AskStore): Promise<Server> {
  const http = createHttpServer(
    (request, response) => void serveHttp(request, response, language, newClient()),
  );
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => {});
    socket.once("data", (first) => {
      if (first[0] === 0) return servePostgres(socket, first, language, newClient());
      if (/^[A-Z]+ \S+ HTTP\//.test(first.toString("latin1"))) return handOver(socket, first, http);
      new RedisSession(socket, language, newClient()).hear(first);
    });
  });
  await new Promise<void>((done, failed) => {
    server.once("error", failed).listen(port, loopback, done);
  });
  return server;
}

function handOver(socket: Socket, first: Buffer, http: ReturnType<typeof createHttpServer>): void {
  socket.pause();
  socket.unshift(first);
  http.emit("connection", socket);
  socket.resume();
}
