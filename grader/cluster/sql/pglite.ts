import { PGlite, type PGliteOptions } from "@electric-sql/pglite";
import type { BoundQuery } from "./engine-protocol.ts";
import { engineSetupSql, proposalCode } from "./engine-schema.ts";
import {
  createUnsupportedError,
  decodeRows,
  encodeInt32,
  encodeMessage,
  encodeString,
  getType,
  SqlError,
  splitMessages,
} from "./wire.ts";

export const postgresOptions = {
  postgresqlconf: [
    "shared_buffers = 4MB",
    "max_wal_size = 32MB",
    "min_wal_size = 32MB",
    "timezone = UTC",
    "log_min_messages = fatal",
    "workbook.trace = off",
  ],
};

/** Creates the initial data directory as a tar archive, which takes several seconds. A browser must pass PGlite's `files`. */
export async function createDataDirectory(files: PGliteOptions = {}): Promise<Blob> {
  const database = await PGlite.create({ ...postgresOptions, ...files });
  await database.exec(engineSetupSql);
  await database.exec("CHECKPOINT");
  const archive = await database.dumpDataDir("none");
  await database.close();
  return archive;
}

/** A synchronous connection to an in-memory PostgreSQL. Its methods throw a `SqlError` if a statement fails. */
export class EmbeddedPostgres {
  /** The rows that `engine.report_proposal` has reported. Whoever installs that trigger empties the list. */
  readonly proposals: [table: string, record: string][] = [];
  readonly #database: PGlite;

  private constructor(database: PGlite) {
    this.#database = database;
  }

  /** `files.loadDataDir` is the archive from `createDataDirectory`. */
  static async open(files: PGliteOptions & { loadDataDir: Blob }): Promise<EmbeddedPostgres> {
    return new EmbeddedPostgres(await PGlite.create({ ...postgresOptions, ...files }));
  }

  /** Runs statements, and returns all of their rows. A null value is returned as an empty string. */
  query(...statements: readonly string[]): string[][] {
    // A statement may end in a comment, so the semicolon goes on the next line.
    return decodeRows(this.#send(encodeMessage("Q", encodeString(statements.join("\n;")))));
  }

  /** Returns the error that PostgreSQL's grammar finds in some statements, if any. It runs none of them. */
  findSyntaxError(sql: string): SqlError | undefined {
    // PostgreSQL parses the whole text first, and then stops at the first statement that fails.
    const prefix = "SELECT 1 / 0;";
    const messages = this.#exchange([encodeMessage("Q", encodeString(prefix + sql))]);
    const error = new SqlError(messages.find((message) => getType(message) === "E")!);
    return error.code === "22012" ? undefined : error.shiftPosition(-prefix.length);
  }

  /** Describes or executes a client's statement, and returns the messages to forward to the client. */
  run(query: BoundQuery, step: "statement" | "portal" | "execute"): Buffer[] {
    if (query.copy) return this.#copy(query.sql, query.copy.data);
    const unnamed = encodeString("");
    const requests = [encodeMessage("P", unnamed, encodeString(query.sql), query.parameterTypes)];
    if (step !== "statement")
      requests.push(encodeMessage("B", unnamed, unnamed, query.parameters, query.resultFormats));
    requests.push(encodeMessage("D", encodeString(step === "statement" ? "S" : "P")));
    if (step === "execute") requests.push(encodeMessage("E", unnamed, encodeInt32(0)));
    const messages = this.#send(...requests, encodeMessage("S"));
    // If V8's stack overflows before PostgreSQL's, PGlite abandons the statement silently and can't be trusted any more.
    if (step === "execute" && !messages.some((message) => getType(message) === "C"))
      throw new Error("PGlite abandoned a statement");
    return messages;
  }

  /** Runs COPY FROM STDIN. PGlite can't wait for input, so without data, the COPY is started and then aborted. */
  #copy(sql: string, data: Uint8Array | undefined): Buffer[] {
    const start = encodeMessage("Q", encodeString(sql));
    if (data) return this.#send(start, encodeMessage("d", data), encodeMessage("c"));
    const messages = this.#exchange([start, encodeMessage("f", encodeString(""))]);
    const response = messages.find((message) => getType(message) === "G");
    return response ? [response] : this.#checkResponse(messages);
  }

  #send(...requests: readonly Buffer[]): Buffer[] {
    return this.#checkResponse(this.#exchange(requests));
  }

  #exchange(requests: readonly Buffer[]): Buffer[] {
    return splitMessages(this.#database.execProtocolRawSync(Buffer.concat(requests)));
  }

  #checkResponse(messages: readonly Buffer[]): Buffer[] {
    const isProposal = (message: Buffer) =>
      getType(message) === "N" && new SqlError(message).code === proposalCode;
    for (const notice of messages.filter(isProposal))
      this.proposals.push(JSON.parse(new SqlError(notice).message));
    const response = messages.find((message) => getType(message) === "E");
    if (!response)
      return messages.filter((message) => "tTnDCNHdc".includes(getType(message)) && !isProposal(message));
    const error = new SqlError(response);
    if (error.message.startsWith("default conversion function for encoding"))
      throw createUnsupportedError("encodings other than UTF8");
    const [, name] = /^permission denied for function (.*)/.exec(error.message) ?? [];
    if (name === undefined) throw error;
    throw createUnsupportedError(
      `the function ${name}`,
      /val$/.test(name) ? "Use INSERT … RETURNING." : undefined,
    );
  }
}
