import {
  assertEqual,
  assertThat,
  checkDirectedRuns,
  checkHostileKeys,
  LargeRun,
  listHostileNames,
  vary,
  waitFor,
} from "#engine/testkit/index.ts";
import { app } from "#lib/sim";
import type { SqlRow, Statement } from "#lib/sql";
import type { Exercise, GatewayMessage, Key } from "#protocol/14-distributed-sql";
import { anomalies } from "../rules.ts";

export function checkRowIds({ execute }: Exercise): void {
  checkHostileKeys(anomalies.wrongStatementResult, () => {
    const table = "t";
    const rows = new Map<Key, SqlRow>([["/t", { ids: [] }]]);
    const run = (statement: Statement & { readonly id: string }) => {
      const fetched = ["/t", `t/${statement.id}`].map((key) => [key, rows.get(key) ?? null]);
      const { result, writes } = execute(statement, Object.fromEntries(fetched));
      for (const [key, row] of Object.entries(writes)) rows.set(key, row);
      return result;
    };
    return {
      write(id, value) {
        run({ type: "Insert", table, id, row: { id, value } });
        run({ type: "Update", table, id, set: [{ column: "value", to: value }] });
      },
      read: (id) => (run({ type: "Select", table, id }) as readonly SqlRow[])[0]?.value ?? null,
      observe: () => rows,
    };
  });
}

/** A shard shows nothing of its state, so only the separators are tried. */
export function checkShardKeys({ newShard }: Exercise): void {
  checkHostileKeys(anomalies.wrongVersion, () => {
    const shard = newShard();
    let lastTs = 0;
    return {
      write(id, value) {
        const key = `t/${id}`;
        const startTs = ++lastTs;
        shard.apply({ type: "Prewrite", startTs, priorityTs: startTs, key, primary: key, row: { value } });
        shard.apply({ type: "Commit", startTs, key, commitTs: ++lastTs });
      },
      read(id) {
        const reply = shard.apply({ type: "Get", startTs: ++lastTs, key: `t/${id}` });
        return reply.type === "Value" ? (reply.row?.value ?? null) : reply;
      },
    };
  });
}

const tables = ["accounts", "payees"];
const retryMs = 200;

/**
 * Runs a transaction for each name at the same time. The name is its `requestId`, and the ID of its row in both tables, so
 * none conflicts with another. Returns the IDs of the gateway's requests to the oracle.
 */
function runTransactions({ Gateway }: Exercise, names: readonly string[]): string[] {
  const createRow = (id: string, n: number) => ({ id, n });
  const rows = new Map<Key, SqlRow>();
  for (const table of tables) {
    rows.set(`/${table}`, { ids: [...names] });
    for (const id of names) rows.set(`${table}/${id}`, createRow(id, 1));
  }
  const prewritten = new Map<Key, SqlRow | null>();
  const committed = new Map<Key, SqlRow | null | undefined>();
  const oracleIds: string[] = [];
  const respond = (_peer: string, message: GatewayMessage): GatewayMessage | undefined => {
    if (message.type === "GetTimestamp")
      return { type: "TimestampReply", requestId: message.requestId, ts: oracleIds.push(message.requestId) };
    if (!("key" in message)) return undefined;
    const { startTs, key } = message;
    if (message.type === "Get") return { type: "Value", startTs, key, row: rows.get(key) ?? null };
    if (message.type === "Prewrite") {
      prewritten.set(key, message.row);
      return { type: "Prewritten", startTs, key };
    }
    if (message.type !== "Commit") return { type: "Aborted", startTs, key };
    committed.set(key, prewritten.get(key));
    return { type: "Committed", startTs, key, commitTs: message.commitTs };
  };
  const config = { shards: [["", "s1"]], oracle: "oracle", retryMs, lockTtlMs: 450 } as const;
  const createNode = () => new Gateway(config);
  const g1 = new LargeRun<GatewayMessage>({ self: "g1", peers: ["s1", "oracle"], createNode, respond });
  for (const name of names) {
    const where = `WHERE id = '${name.replaceAll("'", "''")}'`;
    const sql = tables.map((table) => `UPDATE ${table} SET n = n + 1 ${where}`).join("; ");
    g1.deliver(app, { type: "Execute", requestId: name, sql });
  }
  const isAnswered = (name: string) =>
    g1.results.some((reply) => reply.type === "Executed" && reply.requestId === name);
  const listKeys = (name: string) => tables.map((table) => `${table}/${name}`);
  const isFinished = (name: string) => isAnswered(name) && listKeys(name).every((key) => committed.has(key));
  waitFor(g1, { until: () => names.every(isFinished), paceMs: retryMs, isHealthy: true });
  for (const name of names) {
    const story =
      `the request ${JSON.stringify(name)} added 1 to two rows with that same ID` +
      (names.length > 1 ? `, with no faults or conflicts (any string can be a requestId or a row's ID)` : "");
    assertThat(
      isFinished(name),
      anomalies.unfinishedTransaction.of(name),
      `${story}. Expected ${isAnswered(name) ? "a Commit for each row, but g1 left a lock" : "Executed, got none"}`,
    );
    assertEqual(
      listKeys(name).map((key) => committed.get(key)),
      tables.map(() => createRow(name, 2)),
      anomalies.wrongWrite.of(name),
      `${story}. The rows that g1 committed`,
    );
  }
  return oracleIds;
}

/** Runs an ordinary transaction beside one whose name is cut from the gateway's own IDs, or has a separator. */
export function checkGatewayNames(work: Exercise): void {
  const ordinary = vary("t");
  const names = listHostileNames(runTransactions(work, [ordinary]), [ordinary]);
  checkDirectedRuns(names.map((name) => () => void runTransactions(work, [ordinary, name])));
}
