import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { type Query, type Row, toSql } from "#lib/query";
import { Stream } from "#lib/random";
import { type AnyNode, app, canonical, type Effect, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Answer, Engine, Exercise, ReaderMessage, StoreMessage } from "#protocol/15-htap";
import { FileDisk } from "../../file-disk.ts";
import { EventLog } from "../../lab/event-log.ts";
import { ScenarioFailure } from "../../lab/result.ts";
import type { ActivityListener } from "../../node-runtime.ts";
import { NodeRuntime } from "../../node-runtime.ts";
import type { LabServers } from "../servers.ts";
import { ChangeStream } from "./change-stream.ts";

type Message = StoreMessage | ReaderMessage;

const queryTimeoutMs = 10_000;
const batchSize = 20;

export interface HtapHarnessOptions {
  readonly servers: LabServers;
  /** The learner's work. */
  readonly submission: Exercise;
  /** Hears which of the learner's functions is called. */
  readonly onActivity: ActivityListener;
}

/** A bank whose accounts are in PostgreSQL. The learner's column store follows its log, and the learner's reader answers the office. */
export class HtapHarness {
  readonly events = new EventLog();
  crashCount = 0;
  /** How many entries have come to col after it had confirmed them. */
  redeliveredCount = 0;
  /** Before this many more effects have happened, col crashes. */
  effectsUntilCrash = Number.POSITIVE_INFINITY;
  readonly #options: HtapHarnessOptions;
  readonly #random = new Stream(15, "office");
  readonly #runtimes: { readonly [id: NodeId]: NodeRuntime };
  #client: pg.Client | undefined;
  #changes: ChangeStream | undefined;
  /** What is asked of PostgreSQL, one thing after another. */
  #queue: Promise<void> = Promise.resolve();
  #confirmed = 0;
  #seq = 0;
  #isClosed = false;
  #settle: (answer: Answer | Error) => void = () => {};

  constructor(options: HtapHarnessOptions) {
    this.#options = options;
    const { submission } = options;
    const store = { rowStore: "db", fetchMs: 20, mergeAt: 10, rowsPerChunk: 8 };
    const reader = { rowStore: "db", columnStores: ["col"], retryMs: 200 };
    this.#runtimes = {
      col: this.#createRuntime("col", () => new submission.ColumnStore(store) as AnyNode),
      r1: this.#createRuntime("r1", () => new submission.Reader(reader) as AnyNode),
    };
  }

  /** Gives the server an empty table, and begins to follow its log. */
  async open(): Promise<void> {
    await this.connect();
    await this.sql("drop table if exists accounts");
    await this.sql("create table accounts (id text primary key, city text, balance int)");
    await Promise.all(Object.values(this.#runtimes).map((runtime) => runtime.start()));
  }

  async connect(): Promise<void> {
    const client = new pg.Client({
      connectionString: this.#options.servers.getUrl("db"),
      // A sum is a bigint, which pg would give as a text.
      types: { getTypeParser: (id, format) => (id === 20 ? Number : pg.types.getTypeParser(id, format)) },
    });
    // The server is killed here.
    client.on("error", () => {});
    await client.connect();
    this.#client = client;
    this.#changes = await ChangeStream.open(client, this.#changes);
    // After a crash of the server, these may have come before.
    const entries = await this.#changes.entries();
    this.redeliveredCount += entries.filter(({ position }) => position <= this.#confirmed).length;
    this.#runtimes.col?.receive("db", { type: "Entries", entries });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const runtime of Object.values(this.#runtimes)) runtime.crash();
    await this.#queue;
    await this.#client?.end().catch(() => {});
  }

  async sql(statement: string, values: unknown[] = []): Promise<Row[]> {
    return (await this.#client!.query(statement, values)).rows;
  }

  /** Moves money between two accounts. One transaction in five is rolled back. */
  async transfer(): Promise<void> {
    const random = this.#random;
    const amount = random.int(50);
    await this.sql("begin");
    for (const sign of [1, -1]) {
      const city = random.pick(["Bern", "Z'rich", "Åre", null]);
      await this.sql(
        "insert into accounts values ($1, $2, $3) on conflict (id) do update set balance = accounts.balance + $3",
        [`k${random.int(40)}`, city, sign * amount],
      );
    }
    if (random.int(3) === 0) await this.sql("delete from accounts where balance = 0");
    await this.sql(random.int(5) === 0 ? "rollback" : "commit");
  }

  /** Asks the learner's reader. Fails unless the answer is PostgreSQL's own. */
  async query(query: Query, engine: Engine = "columns"): Promise<void> {
    const seq = ++this.#seq;
    this.events.add(`app → r1   ${toSql(query)}`);
    const response = new Promise<Answer | Error>((resolve) => {
      this.#settle = resolve;
    });
    this.#runtimes.r1?.receive(app, { type: "Ask", seq, query, engine });
    const timeout = new ScenarioFailure(
      `r1 hasn't answered ${toSql(query)} in ${queryTimeoutMs / 1_000} s (invariant 7).`,
      "timeout",
    );
    const timer = setTimeout(() => this.#settle(timeout), queryTimeoutMs);
    const answer = await response;
    clearTimeout(timer);
    if (answer instanceof Error) throw answer;
    const [expected, end] = [await this.sql(toSql(query)), await this.#changes!.end()];
    if (canonical(answer.rows) === canonical(expected) && answer.position === end) return;
    throw new ScenarioFailure(
      `${toSql(query)} was answered ${formatValue(answer.rows, 200)} from the ${engine}, at position ${answer.position}. PostgreSQL is at position ${end}, and gives ${formatValue(expected, 200)} (invariants 4 and 6).`,
    );
  }

  #createRuntime(self: NodeId, createNode: () => AnyNode): NodeRuntime {
    const { servers, onActivity } = this.#options;
    return new NodeRuntime({
      self,
      peers: ["db", "col", "r1"],
      loadNode: async () => createNode,
      disk: new FileDisk(join(mkdtempSync(join(servers.folder, `${self}-`)), "disk")),
      send: (to, message) => this.#deliver(self, to, message as Message),
      crashesBefore: (effect) => self === "col" && this.#crashesBefore(effect),
      onCrash: () => {},
      onActivity,
      onFault: ({ message, error }) =>
        this.#settle(
          ScenarioFailure.fromThrown(error instanceof Error ? error : { name: "AssertionFailure", message }),
        ),
    });
  }

  #crashesBefore(effect: Effect): boolean {
    if (this.#isClosed || --this.effectsUntilCrash > 0) return false;
    this.effectsUntilCrash = Number.POSITIVE_INFINITY;
    this.crashCount++;
    this.events.add(`col ✗ crashes before its next ${effect.effect}`);
    setImmediate(() => this.#isClosed || void this.#runtimes.col?.start());
    return true;
  }

  #deliver(from: NodeId, to: NodeId, message: Message): void {
    if (to === app) return this.#settle(message as Answer);
    if (to !== "db") {
      setImmediate(() => this.#runtimes[to]?.receive(from, message));
      return;
    }
    // While the server is down, it is silent.
    this.#queue = this.#queue.then(() => this.#serveRowStore(from, message)).catch(() => {});
  }

  /** What the row store of the chapter does, by PostgreSQL. */
  async #serveRowStore(from: NodeId, message: Message): Promise<void> {
    const changes = this.#changes!;
    const reply = (response: Message) => this.#runtimes[from]?.receive("db", response);
    switch (message.type) {
      case "Fetch": {
        await changes.confirm(message.after);
        this.#confirmed = Math.max(this.#confirmed, message.after);
        const entries = await changes.entries();
        return entries.length === 0
          ? undefined
          : reply({ type: "Entries", entries: entries.slice(0, batchSize) });
      }
      case "ReadIndex": {
        const position = await changes.end();
        this.events.add(`db is at position ${position}`);
        return reply({ type: "ReadState", seq: message.seq, position });
      }
      case "Select": {
        const rows = await this.sql(toSql(message.query));
        return reply({ type: "Rows", seq: message.seq, position: await changes.end(), rows });
      }
    }
  }
}
