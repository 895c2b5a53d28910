/* The Redis serialization protocol (https://redis.io/docs/latest/develop/reference/protocol-spec/), over byte strings. */

/** An error reply. The message starts with an error code, such as ERR. */
export class RedisError extends Error {}

/** A reply: a bulk string, an integer, null, a simple string, or a map. */
export type RedisReply =
  | string
  | number
  | null
  | { readonly status: string }
  | { readonly map: { readonly [name: string]: RedisReply } };

/** The largest key or value that the front ends accept. */
export const maxValueBytes = 16 * 1024 * 1024;
const maxLineBytes = 64 * 1024;

/** Encodes a reply for version 2 or 3 of the protocol. */
export function encodeReply(reply: RedisReply | RedisError, version = 2): string {
  if (reply instanceof RedisError) return `-${reply.message.replace(/[\r\n]/g, " ")}\r\n`;
  if (reply === null) return version === 3 ? "_\r\n" : "$-1\r\n";
  if (typeof reply === "number") return `:${reply}\r\n`;
  if (typeof reply === "string") return `$${reply.length}\r\n${reply}\r\n`;
  if ("status" in reply) return `+${reply.status}\r\n`;
  const items = Object.entries(reply.map).flat();
  const header = version === 3 ? `%${items.length / 2}` : `*${items.length}`;
  return `${header}\r\n${items.map((item) => encodeReply(item, version)).join("")}`;
}

/** Encodes a command as an array of bulk strings. */
export function encodeCommand(args: readonly string[]): string {
  return `*${args.length}\r\n${args.map((arg) => encodeReply(arg)).join("")}`;
}

/**
 * Parses the first command in the buffer, either an array or an inline command, and returns its arguments and its length in
 * bytes. Returns undefined if the command is still incomplete.
 *
 * @throws RedisError if the bytes aren't a command.
 */
export function parseCommand(
  bytes: Buffer,
): { readonly args: readonly string[]; readonly length: number } | undefined {
  let offset = 0;
  const readLine = () => {
    const end = bytes.indexOf("\n", offset);
    if ((end < 0 ? bytes.length : end) - offset > maxLineBytes)
      throw new RedisError("ERR Protocol error: the line is too long");
    if (end < 0) return undefined;
    const line = bytes.toString("latin1", offset, end).replace(/\r$/, "");
    offset = end + 1;
    return line;
  };
  const first = readLine();
  if (first === undefined) return undefined;
  if (!first.startsWith("*")) {
    // A web page can pad its request line until it arrives in pieces, and the body would then run as inline commands.
    if (/ HTTP\/1\.\d$/.test(first)) throw new RedisError("ERR Protocol error: this is an HTTP request");
    if (/["']/.test(first))
      throw new RedisError("ERR Protocol error: inline commands can't contain quotes; use redis-cli");
    return { args: first.split(/[ \t]+/).filter((arg) => arg !== ""), length: offset };
  }
  const args: string[] = [];
  for (let count = parseLength(first, "*"); count > 0; count--) {
    const header = readLine();
    if (header === undefined) return undefined;
    const end = offset + parseLength(header, "$");
    if (bytes.length < end + 2) return undefined;
    if (bytes.toString("latin1", end, end + 2) !== "\r\n")
      throw new RedisError("ERR Protocol error: invalid bulk length");
    args.push(bytes.toString("latin1", offset, end));
    offset = end + 2;
  }
  return { args, length: offset };
}

function parseLength(line: string, prefix: string): number {
  if (line[0] === prefix && /^.\d+$/.test(line) && Number(line.slice(1)) <= maxValueBytes)
    return Number(line.slice(1));
  throw new RedisError(`ERR Protocol error: expected '${prefix}' and a length of at most ${maxValueBytes}`);
}
