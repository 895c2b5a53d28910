/* Support for tests that run SQL sessions in this process. */

import { loadModule } from "libpg-query";
import type { RequestExecutor } from "../api/store-client.ts";
import { loadDataDirectory } from "./data-directory.ts";
import { SqlEngine } from "./engine.ts";
import { createEngineCaller } from "./engine-protocol.ts";
import { EmbeddedPostgres } from "./pglite.ts";
import { QueryProtocol } from "./query-protocol.ts";
import { SqlSession } from "./session.ts";
import { MemoryStore } from "./test-memory-store.ts";
import { decodeRows, encodeMessage, encodeString, getType, SqlError } from "./wire.ts";

await loadModule();
export const engine = new SqlEngine(await EmbeddedPostgres.open({ loadDataDir: await loadDataDirectory() }));
const callEngine = createEngineCaller(async (request) => engine.handle(request));
export let memory: MemoryStore;

/** Starts over with an empty database. */
export function resetDatabase(): void {
  engine.reset();
  memory = new MemoryStore();
}

/** Opens a session, which returns the rows of some SQL as "1,10 2,20", or its SQLSTATE. */
export function connect(execute: RequestExecutor = (request) => memory.execute(request)) {
  const client = { user: "ann", database: "ann", processId: 1, clientPort: 1, serverPort: 1 };
  const protocol = new QueryProtocol(new SqlSession(callEngine, execute, client), callEngine, () =>
    Promise.reject(),
  );
  return async (sql: string) => {
    const messages = await protocol.handleBatch([encodeMessage("Q", encodeString(sql))]);
    const error = messages.find((message) => getType(message) === "E");
    return error ? new SqlError(error).code : decodeRows(messages).join(" ");
  };
}
