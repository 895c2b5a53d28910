import type { Socket } from "node:net";
import { PreparedStatements } from "./postgres-extended-query.ts";
import {
  type BackendMessage,
  bytesOf,
  error,
  int32,
  packet,
  type TransactionStatus,
  text,
} from "./postgres-messages.ts";
import { SqlSession } from "./sql-session.ts";
import { keysOnlyMessage, type QueryLanguage, type RequestExecutor } from "./store-client.ts";

/*
 * PostgreSQL's protocol, version 3.0, as much of it as psql and drivers need. See "Frontend/Backend Protocol" in PostgreSQL's manual.
 */

const codes = { ssl: 80_877_103, encryption: 80_877_104, cancel: 80_877_102, version3: 3 };

/** `first` are the bytes with which the client has opened the connection. */
export function servePostgres(
  socket: Socket,
  first: Buffer,
  language: QueryLanguage,
  ask: RequestExecutor,
): void {
  const session = new SqlSession(ask);
  const prepared = new PreparedStatements(session);
  let bytes = Buffer.alloc(0);
  let isOpen = false;
  let isSkipping = false;
  let turn: Promise<void> = Promise.resolve();
  const write = (...messages: Buffer[]) => void socket.write(Buffer.concat(messages));

  const begin = (code: number) => {
    // The client goes on without it.
    if (code === codes.ssl || code === codes.encryption) return write(Buffer.from("N"));
    if (code === codes.cancel || code >> 16 !== codes.version3) return void socket.destroy();
    isOpen = true;
    if (language === "keys") {
      write(bytesOf(error("08004", keysOnlyMessage)));
      return void socket.end();
    }
    const settings = { server_version: "15.0", client_encoding: "UTF8", standard_conforming_strings: "on" };
    const parameters = Object.entries(settings).map(([name, value]) => packet("S", text(name), text(value)));
    write(
      packet("R", int32(0)),
      ...parameters,
      packet("K", int32(process.pid), int32(0)),
      ready(session.state),
    );
  };

  const serve = async (type: string, body: Buffer) => {
    if (type === "X") return void socket.end();
    if (type === "Q") {
      const words = await session.run(body.toString("utf8", 0, body.length - 1));
      return write(...words.map(bytesOf), ready(session.state));
    }
    if (type === "S") {
      isSkipping = false;
      return write(ready(session.state));
    }
    // After an error, a client that sends statements and values apart expects no more answers until it says Sync.
    if (isSkipping) return;
    const words: readonly BackendMessage[] = await prepared.serve(type, body);
    isSkipping = words.some(({ says }) => says === "error");
    write(...words.map(bytesOf));
  };

  const hear = (more: Buffer) => {
    bytes = Buffer.concat([bytes, more]);
    for (;;) {
      const typeLength = isOpen ? 1 : 0;
      if (bytes.length < typeLength + 4) return;
      const length = typeLength + bytes.readInt32BE(typeLength);
      if (length < typeLength + 4) return void socket.destroy();
      if (bytes.length < length) return;
      const [type, body] = [bytes.toString("latin1", 0, typeLength), bytes.subarray(typeLength + 4, length)];
      bytes = bytes.subarray(length);
      // What can't be read at all is no PostgreSQL.
      if (isOpen) turn = turn.then(() => serve(type, body)).catch(() => void socket.destroy());
      else if (body.length < 4) return void socket.destroy();
      else begin(body.readInt32BE(0));
    }
  };
  socket.on("data", hear);
  hear(first);
}

const ready = (state: TransactionStatus) => packet("Z", Buffer.from(state));
