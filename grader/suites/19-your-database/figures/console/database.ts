import {
  type AccessPlan,
  createPlainQuery,
  type EngineCaller,
  type EngineScope,
} from "#cluster/sql/engine-protocol.ts";
import { catalogKey } from "#cluster/sql/key-layout.ts";
import { expandBackslash, numericTypes } from "#cluster/sql/psql-style.ts";
import { QueryProtocol } from "#cluster/sql/query-protocol.ts";
import { SqlSession } from "#cluster/sql/session.ts";
import { StoreTransaction } from "#cluster/sql/store-transaction.ts";
import {
  createUnsupportedError,
  encodeMessage,
  encodeString,
  quoteIdentifier,
  SqlError,
  splitMessages,
} from "#cluster/sql/wire.ts";
import type { SqlInput } from "#cluster/stores/store.ts";
import { nameGroup } from "#suites/19-your-database/scene/layers.ts";
import { ConsoleCluster } from "./cluster.ts";
import { runCommand } from "./commands.ts";
import {
  type ClusterImage,
  type ConsoleEntry,
  type ConsoleInput,
  type ConsoleOutput,
  type ConsoleStep,
  type ConsoleUser,
  users,
} from "./data.ts";
import { setupSql } from "./experiments.ts";
import { formatResponses, readColumns } from "./output.ts";

interface Connection {
  readonly node: string;
  readonly session: SqlSession;
  readonly protocol: QueryProtocol;
  /** Whether its node has been killed since it was opened. */
  isLost(): boolean;
}

/** Connects the SQL sessions of `npm run cluster 19` to a simulated cluster. It takes one input at a time. */
export class ConsoleDatabase {
  readonly #cluster: ConsoleCluster;
  readonly #engine: EngineCaller;
  readonly #isReopened: boolean;
  readonly #connections = new Map<ConsoleUser, Connection>();

  /** Starts the submission that was loaded last. Throws if its code fails. */
  constructor(engine: EngineCaller, seed?: number, image?: ClusterImage) {
    this.#engine = engine;
    this.#cluster = new ConsoleCluster(seed, image);
    this.#isReopened = image !== undefined;
  }

  takeImage(): ClusterImage {
    return this.#cluster.takeImage();
  }

  /**
   * Creates the accounts, or lists the tables of a reopened database. Throws if that fails, and without having called the
   * engine if the database can't even read.
   */
  async setUp(): Promise<ConsoleEntry> {
    const store = new StoreTransaction(async (input) =>
      this.#cluster.execute(this.#cluster.nodes[0]!, input as SqlInput),
    );
    await store.fetch([catalogKey]);
    if (this.#isReopened && store.get(catalogKey).value === null)
      throw new Error("The nodes started, but found no tables on their disks.");
    await this.#engine("reset");
    const entry = await this.run({ user: "Ann", text: this.#isReopened ? "\\dt" : setupSql });
    const error = entry.outputs.find(({ kind }) => kind === "error");
    if (error) throw new Error(error.text.split("\n")[0]);
    return entry;
  }

  /** Runs SQL or a command. Every failure becomes part of the answer. */
  async run({ user, text }: ConsoleInput): Promise<ConsoleEntry> {
    const cluster = this.#cluster;
    const log = cluster.beginInput(this.#connections.get(user)?.node ?? "");
    const { outputs, steps } = log;
    try {
      const sql = expandBackslash(text.trim());
      if (sql.includes("\0")) throw SqlError.create("22021", "a statement can't contain a null character");
      const answer = runCommand(cluster, sql);
      if (answer) outputs.push(...answer);
      else {
        const { node, protocol, isLost } = this.#connect(user, outputs);
        log.gateway = node;
        const replies = formatResponses(await protocol.handleBatch([encodeMessage("Q", encodeString(sql))]));
        // A gateway that dies takes the results of the earlier statements with it.
        outputs.push(...replies.slice(isLost() && replies.at(-1)?.kind === "error" ? -1 : 0));
      }
      if (steps.length > 0) cluster.settle();
    } catch (error) {
      const [output] = formatResponses([SqlError.from(error).response]);
      if (output!.text !== outputs.at(-1)?.text) outputs.push(output!);
    }
    cluster.narrator.beginStep();
    cluster.recordStep(this.#summarize(log));
    const status = this.#connections.get(user)?.session.status ?? "I";
    return { user, text, outputs, status, steps: steps.map((step, i) => omitUnchanged(step, steps[i - 1])) };
  }

  #summarize({ gateway, shards, latencyMs, outputs }: ReturnType<ConsoleCluster["beginInput"]>): string {
    const cluster = this.#cluster;
    if (cluster.inspectors.size < 2) return "{fault:No group has a majority}. Click a node to restart it.";
    const [outage] = cluster.inspectors.has(gateway) ? Object.values(cluster.findOutages(gateway)) : [];
    if (outage) return `{fault:Unavailable}: ${outage}.`;
    if (cluster.inspect({ type: "locks" }).some(({ lock }) => lock?.row))
      return "A transaction has left locks behind. Whoever runs into them will resolve them.";
    if (latencyMs === 0) return "The cluster is idle. Click a node to kill or restart it.";
    const used = new Intl.ListFormat("en").format([...shards].sort().map(nameGroup)) || "no shard";
    const outcome = outputs.at(-1)?.kind === "error" ? "failed after" : "took";
    return `That ${outcome} ${latencyMs} ms of simulated time, and used ${used}. Press Play to watch.`;
  }

  /** Returns the user's connection, or a new one if its node has been killed. */
  #connect(user: ConsoleUser, outputs: ConsoleOutput[]): Connection {
    const cluster = this.#cluster;
    const old = this.#connections.get(user);
    if (old && !old.isLost()) return old;
    // An experiment kills the leader of s3, which mustn't take Ann's gateway with it.
    const rank = (id: string) => Number(id === cluster.narrator.leaders.s3);
    const running = cluster.nodes
      .filter((id) => cluster.inspectors.has(id))
      .sort((a, b) => rank(a) - rank(b));
    const node = running[users.indexOf(user)] ?? running[0];
    if (!node) throw SqlError.create("08001", "every node is down", "Type start all.");
    if (old) outputs.push({ kind: "note", text: `${user} reconnects, to ${node}.` });
    const callEngine: EngineCaller = async (method, ...args) => {
      const value = await this.#engine(method, ...args);
      if (method === "plan") await this.#watchTable(args[0] as EngineScope, value as AccessPlan, !!args[2]);
      return value;
    };
    const processId = 1 + users.indexOf(user);
    const client = { user: "postgres", database: "postgres", processId, clientPort: 0, serverPort: 5432 };
    const session = new SqlSession(
      callEngine,
      async (input) => cluster.execute(node, input as SqlInput),
      client,
    );
    const protocol = new QueryProtocol(session, callEngine, () =>
      Promise.reject(createUnsupportedError("COPY FROM in the book's console", "Use INSERT.")),
    );
    if (old?.session.hasTransaction) {
      // Otherwise, the remaining statements of the transaction would commit on their own.
      session.status = "E";
      outputs.push({ kind: "error", text: `The open transaction was lost with ${old.node}.` });
    }
    const inspector = cluster.inspectors.get(node);
    const connection = { node, session, protocol, isLost: () => cluster.inspectors.get(node) !== inspector };
    this.#connections.set(user, connection);
    return connection;
  }

  /** Puts the table that a statement uses in the drawing. DDL takes it off, because its columns may be about to change. */
  async #watchTable(scope: EngineScope, { tables }: AccessPlan, isDdl: boolean): Promise<void> {
    const table = tables.find(({ isWritten }) => isWritten) ?? tables[0];
    if (!table) return;
    this.#cluster.table = undefined;
    if (isDdl) return;
    const query = createPlainQuery(`TABLE public.${quoteIdentifier(table.name)}`);
    const columns = readColumns(splitMessages(await this.#engine("run", scope, query, "portal")).at(-1)!);
    const balanceIndex = columns.findIndex(
      ({ name, dataTypeID }) => name === "balance" && numericTypes.includes(dataTypeID),
    );
    this.#cluster.table = { name: table.name, storageName: table.storageName, balanceIndex };
  }
}

function omitUnchanged(step: ConsoleStep, previous: ConsoleStep | undefined): Partial<ConsoleStep> {
  const hasChanged = ([field, value]: [string, unknown]) =>
    JSON.stringify(value) !== JSON.stringify(previous?.[field as keyof ConsoleStep]);
  return Object.fromEntries(Object.entries(step).filter(hasChanged));
}
