import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { createServer, type Server, type Socket } from "node:net";
import { loopback } from "../peer-links.ts";
import { PostgresConnection } from "../sql/connection.ts";
import type { EngineTransport } from "../sql/engine-protocol.ts";
import type { StoreFeatures } from "../stores/store.ts";
import { serveHttp } from "./http.ts";
import { KeyValueClient } from "./key-value-client.ts";
import { RedisSession } from "./redis.ts";
import type { RequestExecutor } from "./store-client.ts";

/** What a store offers its clients: SQL, which needs an engine, or keys and values. */
export type StoreInterface = { readonly engine: EngineTransport } | { readonly features: StoreFeatures };

/**
 * Listens on one port for Redis, HTTP and PostgreSQL clients, and detects the protocol from the first bytes of each
 * connection. Each logs in with `password` in its protocol's own way, under any user name.
 * `createClient` is called once per connection, or once per request for HTTP.
 */
export async function listen(
  port: number,
  password: string,
  store: StoreInterface,
  createClient: () => RequestExecutor,
): Promise<Server> {
  const engine = "engine" in store ? store.engine : undefined;
  const createKeyValueClient = () =>
    "features" in store ? new KeyValueClient(createClient(), store.features) : undefined;
  const http = createHttpServer(
    (request, response) => void serveHttp(request, response, password, createKeyValueClient()),
  );
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => {});
    socket.once("data", (firstChunk: Buffer) => {
      if (firstChunk[0] === 0)
        return new PostgresConnection(socket, password, createClient(), engine).onData(firstChunk);
      if (/^[A-Z]+ \S+ HTTP\//.test(firstChunk.toString("latin1")))
        return passToHttp(socket, firstChunk, http);
      new RedisSession(socket, password, createKeyValueClient()).onData(firstChunk);
    });
  });
  await once(server.listen(port, loopback), "listening");
  return server;
}

function passToHttp(socket: Socket, firstChunk: Buffer, http: ReturnType<typeof createHttpServer>): void {
  socket.pause();
  socket.unshift(firstChunk);
  http.emit("connection", socket);
  socket.resume();
}
