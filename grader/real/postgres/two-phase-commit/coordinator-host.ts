import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { type Query, type Row, toSql } from "#lib/query";
import { Stream } from "#lib/random";
import { type AnyNode, app, canonical, type Effect, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Answer, Engine, Exercise, ReaderMessage, StoreMessage } from "#protocol/15-htap";
import { DiskFile } from "../../file-disk.ts";
import type { Doing } from "../../node-runtime.ts";
import { NodeRuntime } from "../../node-runtime.ts";
import { EventLog } from "../../suite/event-log.ts";
import { Broken } from "../../suite/result.ts";
import { ChangeStream } from "../htap/change-stream.ts";
import type { Servers } from "../servers.ts";

type Message = StoreMessage | ReaderMessage;

const answerMs = 10_000;
const entriesAtOnce = 20;

export interface OfficeOptions {
  readonly servers: Servers;
  /** The learner's work. */
  readonly work: Exercise;
  /** Hears which of the learner's functions is called. */
  readonly doing: Doing;
}

/** A bank whose accounts are in PostgreSQL. The learner's column store follows its log, and the learner's reader answers the office. */
export class CoordinatorHost {
  readonly story = new EventLog();
  crashCount = 0;
  /** How many entries have come to col after it had confirmed them. */
  repeatedCount = 0;
  /** Before this many more effects have happened, col crashes. */
  effectsLeft = Number.POSITIVE_INFINITY;
  readonly #options: OfficeOptions;
  readonly #random = new Stream(15, "office");
  readonly #machines: { readonly [id: NodeId]: NodeRuntime };
  #client: pg.Client | undefined;
  #changes: ChangeStream | undefined;
  /** What is asked of PostgreSQL, one thing after another. */
  #last: Promise<void> = Promise.resolve();
  #confirmed = 0;
  #seq = 0;
  #isClosed = false;
  #hear: (answer: Answer | Error) => void = () => {};

  constructor(options: OfficeOptions) {
    this.#options = options;
    const { work } = options;
    const store = { rowStore: "db", fetchMs: 20, mergeAt: 10, rowsPerChunk: 8 };
    const reader = { rowStore: "db", columnStores: ["col"], retryMs: 200 };
    this.#machines = {
      col: this.#machine("col", () => new work.ColumnStore(store) as AnyNode),
      r1: this.#machine("r1", () => new work.Reader(reader) as AnyNode),
    };
  }

  /** Gives the server an empty table, and begins to follow its log. */
  async open(): Promise<void> {
    await this.connect();
    await this.ask("drop table if exists accounts");
    await this.ask("create table accounts (id text primary key, city text, balance int)");
    await Promise.all(Object.values(this.#machines).map((machine) => machine.start()));
  }

  async connect(): Promise<void> {
    const client = new pg.Client({
      connectionString: this.#options.servers.urlOf("db"),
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
    this.repeatedCount += entries.filter(({ position }) => position <= this.#confirmed).length;
    this.#machines.col?.receive("db", { type: "Entries", entries });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const machine of Object.values(this.#machines)) machine.crash();
    await this.#last;
    await this.#client?.end().catch(() => {});
  }

  async ask(statement: string, values: unknown[] = []): Promise<Row[]> {
    return (await this.#client!.query(statement, values)).rows;
  }

  /** Moves money between two accounts. One transaction in five is rolled back. */
  async transfer(): Promise<void> {
    const random = this.#random;
    const amount = random.int(50);
    await this.ask("begin");
    for (const sign of [1, -1]) {
      const city = random.pick(["Bern", "Z'rich", "Åre", null]);
      await this.ask(
        "insert into accounts values ($1, $2, $3) on conflict (id) do update set balance = accounts.balance + $3",
        [`k${random.int(40)}`, city, sign * amount],
      );
    }
    if (random.int(3) === 0) await this.ask("delete from accounts where balance = 0");
    await this.ask(random.int(5) === 0 ? "rollback" : "commit");
  }

  /** Asks the learner's reader. Fails unless the answer is PostgreSQL's own. */
  async query(query: Query, engine: Engine = "columns"): Promise<void> {
    const seq = ++this.#seq;
    this.story.add(`app → r1   ${toSql(query)}`);
    const told = new Promise<Answer | Error>((done) => {
      this.#hear = done;
    });
    this.#machines.r1?.receive(app, { type: "Ask", seq, query, engine });
    const late = new Broken(
      `r1 hasn't answered ${toSql(query)} in ${answerMs / 1_000} s (invariant 7).`,
      "late",
    );
    const timer = setTimeout(() => this.#hear(late), answerMs);
    const answer = await told;
    clearTimeout(timer);
    if (answer instanceof Error) throw answer;
    const [expected, end] = [await this.ask(toSql(query)), await this.#changes!.end()];
    if (canonical(answer.rows) === canonical(expected) && answer.position === end) return;
    throw new Broken(
      `${toSql(query)} was answered ${formatValue(answer.rows, 200)} from the ${engine}, at position ${answer.position}. PostgreSQL is at position ${end}, and gives ${formatValue(expected, 200)} (invariants 4 and 6).`,
    );
  }

  #machine(self: NodeId, newNode: () => AnyNode): NodeRuntime {
    const { servers, doing } = this.#options;
    return new NodeRuntime({
      self,
      peers: ["db", "col", "r1"],
      newLife: async () => newNode,
      disk: new DiskFile(join(mkdtempSync(join(servers.folder, `${self}-`)), "disk")),
      send: (to, message) => this.#deliver(self, to, message as Message),
      crashesBefore: (effect) => self === "col" && this.#crashesBefore(effect),
      onCrash: () => {},
      doing,
      onFault: ({ message, error }) =>
        this.#hear(Broken.by(error instanceof Error ? error : { name: "AssertionFailure", message })),
    });
  }

  #crashesBefore(effect: Effect): boolean {
    if (this.#isClosed || --this.effectsLeft > 0) return false;
    this.effectsLeft = Number.POSITIVE_INFINITY;
    this.crashCount++;
    this.story.add(`col ✗ crashes before its next ${effect.effect}`);
    setImmediate(() => this.#isClosed || void this.#machines.col?.start());
    return true;
  }

  #deliver(from: NodeId, to: NodeId, message: Message): void {
    if (to === app) return this.#hear(message as Answer);
    if (to !== "db") {
      setImmediate(() => this.#machines[to]?.receive(from, message));
      return;
    }
    // While the server is down, it is silent.
    this.#last = this.#last.then(() => this.#answerFromRows(from, message)).catch(() => {});
  }

  /** What the row store of the chapter does, by PostgreSQL. */
  async #answerFromRows(from: NodeId, message: Message): Promise<void> {
    const changes = this.#changes!;
    const reply = (it: Message) => this.#machines[from]?.receive("db", it);
    switch (message.type) {
      case "Fetch": {
        await changes.confirm(message.after);
        this.#confirmed = Math.max(this.#confirmed, message.after);
        const entries = await changes.entries();
        return entries.length === 0
          ? undefined
          : reply({ type: "Entries", entries: entries.slice(0, entriesAtOnce) });
      }
      case "ReadIndex": {
        const position = await changes.end();
        this.story.add(`db is at position ${position}`);
        return reply({ type: "ReadState", seq: message.seq, position });
      }
      case "Select": {
        const rows = await this.ask(toSql(message.query));
        return reply({ type: "Rows", seq: message.seq, position: await changes.end(), rows });
      }
    }
  }
}
