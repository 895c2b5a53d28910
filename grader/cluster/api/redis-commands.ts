/*
 * The Redis commands that read or write keys. Unsupported forms are rejected before they have any effect. The rest behave as in
 * Redis, except that DEL's count is not atomic in a store without compare-and-swap.
 */

import type { KeyValueClient } from "./key-value-client.ts";
import { RedisError, type RedisReply } from "./resp.ts";

/** The reply of a command that has nothing to return. */
export const okReply: RedisReply = { status: "OK" };

type KeyCommand = (client: KeyValueClient, key: string, ...args: string[]) => Promise<RedisReply>;

interface SetOptions {
  condition?: "NX" | "XX";
  returnsOld?: boolean;
  ttlMs?: number;
}

/** The longest delay that a timer can have, which is nearly 25 days. */
const maxTtlMs = 2 ** 31 - 1;

/** The commands by name, with the minimum and maximum number of arguments that Redis accepts for each. */
export const keyCommands = new Map<string, readonly [min: number, max: number, run: KeyCommand]>([
  ["GET", [1, 1, (client, key) => client.get(key)]],
  [
    "SET",
    [2, Infinity, (client, key, value, ...options) => set(client, key, value, parseSetOptions(options))],
  ],
  [
    "SETNX",
    [2, 2, async (client, key, value) => ((await set(client, key, value, { condition: "NX" })) ? 1 : 0)],
  ],
  ["SETEX", [3, 3, (client, key, ttl, value) => set(client, key, value, parseSetOptions(["EX", ttl]))]],
  ["PSETEX", [3, 3, (client, key, ttl, value) => set(client, key, value, parseSetOptions(["PX", ttl]))]],
  ["GETSET", [2, 2, (client, key, value) => set(client, key, value, { returnsOld: true })]],
  ["GETDEL", [1, 1, (client, key) => requireCas(client).replaceIf(key, null, (old) => old !== null)]],
  ["EXISTS", [1, Infinity, forOneKey(async (client, key) => ((await client.get(key)) === null ? 0 : 1))]],
  ["DEL", [1, Infinity, forOneKey(deleteKey)]],
]);

function forOneKey(run: KeyCommand): KeyCommand {
  return (client, key, ...others) => {
    if (others.length > 0)
      throw new RedisError("CROSSSLOT this store has no atomic operations on several keys");
    return run(client, key);
  };
}

function requireCas(client: KeyValueClient): KeyValueClient {
  if (client.features.hasCas) return client;
  throw new RedisError("ERR this needs compare-and-swap, which only the stores of chapters 12 and 13 have");
}

async function deleteKey(client: KeyValueClient, key: string): Promise<number> {
  if (client.deleteRefusal) throw new RedisError(`ERR ${client.deleteRefusal}`);
  if (client.features.hasCas)
    return (await client.replaceIf(key, null, (old) => old !== null)) === null ? 0 : 1;
  // Without compare-and-swap, the count has to come from a separate read, so concurrent deletes may both report 1.
  const old = await client.get(key);
  await client.delete(key);
  return old === null ? 0 : 1;
}

async function set(
  client: KeyValueClient,
  key: string,
  value: string,
  options: SetOptions,
): Promise<RedisReply> {
  const { condition, returnsOld, ttlMs } = options;
  if (ttlMs !== undefined && !client.features.hasTtl)
    throw new RedisError("ERR expiry needs chapter 13's store, with part 13.5 implemented");
  if (!condition && !returnsOld) {
    await client.put(key, value, ttlMs);
    return okReply;
  }
  if (ttlMs !== undefined)
    throw new RedisError(
      "ERR expiry can't be combined with NX, XX or GET, because chapter 13's compare-and-swap has no TTL",
    );
  const accepts = (old: string | null) => !condition || (old === null) === (condition === "NX");
  const old = await requireCas(client).replaceIf(key, value, accepts);
  return returnsOld ? old : accepts(old) ? okReply : null;
}

function parseSetOptions(args: readonly string[]): SetOptions {
  const options: SetOptions = {};
  for (let i = 0; i < args.length; i++) {
    const name = args[i]!.toUpperCase();
    if ((name === "NX" || name === "XX") && (options.condition ?? name) === name) options.condition = name;
    else if (name === "GET") options.returnsOld = true;
    else if ((name === "EX" || name === "PX") && options.ttlMs === undefined && i + 1 < args.length)
      options.ttlMs = parseTtl(args[++i]!, name === "EX" ? 1_000 : 1);
    else if (["KEEPTTL", "EXAT", "PXAT"].includes(name))
      throw new RedisError(`ERR ${name} is not supported: use EX or PX`);
    else throw new RedisError("ERR syntax error");
  }
  return options;
}

function parseTtl(text: string, unitMs: number): number {
  if (!/^(0|-?[1-9]\d*)$/.test(text)) throw new RedisError("ERR value is not an integer or out of range");
  const ttlMs = Number(text) * unitMs;
  if (ttlMs <= 0) throw new RedisError("ERR invalid expire time in 'set' command");
  if (ttlMs > maxTtlMs) throw new RedisError("ERR expiry after more than 24 days is not supported");
  return ttlMs;
}
