import { type ClientOperation, type ClientStep, checkLongLife } from "#engine/testkit/index.ts";
import type { Statement } from "#lib/sql";
import type {
  Command,
  Executed,
  Exercise,
  GatewayMessage,
  Intent,
  InteractiveOptions,
  Key,
  Reply,
} from "#protocol/14-distributed-sql";
import { ShardGroup } from "../scenarios/reference-nodes.ts";

type Operations = { readonly [noun: string]: ClientOperation<GatewayMessage> };

/** Each transaction locks a key of its own, reads it, and ends in the given ways. */
export function checkShardLife(work: Exercise, endings: readonly ("Commit" | "Rollback")[]): void {
  const transact = (type: "Commit" | "Rollback"): ClientOperation<GatewayMessage> => {
    return (id) => {
      const at = { startTs: 3 * id, key: `t/${id}` };
      const intent = { priorityTs: at.startTs, primary: at.key, row: { id: `${id}` } };
      const later = { ...at, startTs: at.startTs + 2 };
      return [
        { request: { type: "Prewrite", ...at, ...intent }, reply: at, ok: { type: "Prewritten" } },
        {
          request: type === "Commit" ? { type, ...at, commitTs: at.startTs + 1 } : { type, ...at },
          reply: at,
          retryMs: 5_000,
        },
        { request: { type: "Get", ...later }, reply: later, ok: { type: "Value" } },
      ];
    };
  };
  checkLongLife<GatewayMessage>(() => ({
    server: "s1",
    nodes: { s1: () => new ShardGroup(work, {}) },
    peers: ["g1"],
    client: "g1",
    operations: Object.fromEntries(endings.map((type) => [`transaction with a ${type}`, transact(type)])),
    outages: [
      {
        description: "no transaction could end",
        drops: ({ type }) => type === "Commit" || type === "Rollback",
      },
    ],
    timeoutMs: 100,
  }));
}

/**
 * Plays the oracle and the shards. No two of the test's transactions share a key, and a key's name says what it has in store:
 * "/contended" fails the first attempt, and "/abandoned" and "/younger" have another transaction's lock.
 */
class ScriptedStorage {
  #lastTs = 0;
  readonly #losers = new Map<Key, number>();
  readonly #holders = new Map<Key, Intent | null>();

  respond(message: GatewayMessage): GatewayMessage | undefined {
    if (message.type === "GetTimestamp")
      return { type: "TimestampReply", requestId: message.requestId, ts: ++this.#lastTs };
    if (!["Get", "Prewrite", "Commit", "Rollback"].includes(message.type)) return undefined;
    const command = message as Command;
    return { ...this.#apply(command), startTs: command.startTs, key: command.key };
  }

  #apply(command: Command): Reply {
    const intent = this.#findHolder(command);
    const { key, type, startTs } = command;
    if (intent && (type === "Get" || type === "Prewrite")) return { type: "Locked", intent };
    if (intent?.startTs === startTs) this.#holders.set(key, null);
    if (type === "Get") return { type: "Value", row: null };
    if (type === "Rollback") return { type: "Aborted" };
    if (type === "Commit") return { type: "Committed", commitTs: command.commitTs };
    if (key.startsWith("/contended") && !this.#losers.has(key)) this.#losers.set(key, startTs);
    return this.#losers.get(key) === startTs
      ? { type: "WriteConflict", conflictTs: ++this.#lastTs }
      : { type: "Prewritten" };
  }

  #findHolder({ type, key, startTs }: Command): Intent | null | undefined {
    const isOlder = key.startsWith("/abandoned");
    if (!this.#holders.has(key) && (isOlder || (key.startsWith("/younger") && type === "Prewrite"))) {
      const ts = isOlder ? startTs - 0.5 : ++this.#lastTs;
      this.#holders.set(key, { startTs: ts, priorityTs: ts, primary: `/primary${key}`, row: { ids: [] } });
    }
    return this.#holders.get(key);
  }
}

const create = (table: string): Statement => ({ type: "CreateTable", table });
const select = (table: string): Statement => ({ type: "Select", table, id: "A" });

function execute(
  requestId: string,
  sql: readonly Statement[],
  interactive?: InteractiveOptions,
): ClientStep<GatewayMessage> {
  return {
    request: { type: "Execute", requestId, sql, ...(interactive && { interactive }) },
    reply: (message, receiver) =>
      receiver === "g1" && "requestId" in message && message.requestId === requestId,
    ok: { type: "Executed" },
  };
}

function interact(table: string, type: "Executed" | "SerializationFailure"): ClientOperation<GatewayMessage> {
  return function* (id) {
    const isolation = "serializable";
    const read = select(`t${id}`);
    const { startTs = 0 } = (yield execute(`r${id}a`, [read], { isolation })) as Executed;
    const commit = execute(`r${id}b`, [read, create(table + id)], {
      isolation,
      startTs,
      priorityTs: startTs,
    });
    yield { ...commit, ok: { type } };
  };
}

/** The operations that each part adds to the gateway. */
export const gatewayOperations = {
  commit: {
    SELECT: (id) => [execute(`r${id}`, [select(`t${id}`)])],
    "write to two shards": (id) => [execute(`r${id}`, [create(`a${id}`), create(`z${id}`)])],
    "write that loses a conflict": (id) => [execute(`r${id}`, [create(`contended${id}`)])],
  },
  lockResolution: {
    "write behind an abandoned lock": (id) => [execute(`r${id}`, [create(`abandoned${id}`)])],
  },
  woundWait: { "write behind a younger lock": (id) => [execute(`r${id}`, [create(`younger${id}`)])] },
  interactive: {
    "interactive transaction": interact("a", "Executed"),
    "interactive transaction with a conflict": interact("contended", "SerializationFailure"),
  },
} satisfies { readonly [part: string]: Operations };

export function checkGatewayLife({ Gateway }: Exercise, operations: Operations): void {
  const shards = [
    ["", "s1"],
    ["/m", "s2"],
  ] as const;
  checkLongLife<GatewayMessage>(() => {
    const storage = new ScriptedStorage();
    return {
      server: "g1",
      nodes: { g1: () => new Gateway({ shards, oracle: "oracle", retryMs: 100, lockTtlMs: 150 }) },
      peers: ["oracle", "s1", "s2"],
      respond: (message) => storage.respond(message),
      operations,
      outages: [
        { description: "the oracle was unreachable", drops: (_message, _from, to) => to === "oracle" },
        {
          description: "every Commit and Rollback was lost",
          drops: ({ type }) => type === "Commit" || type === "Rollback",
        },
      ],
      losses:
        "SELECT" in operations ? [{ operation: "write to two shards", message: { type: "Prewrite" } }] : [],
      timeoutMs: 300,
    };
  });
}
