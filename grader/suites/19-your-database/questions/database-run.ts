import type { QuestionDraw } from "#engine/course/question.ts";
import type { NodeId } from "#lib/sim";
import type { SqlRow } from "#lib/sql";
import type { Command, Executed, Reply, TimestampReply } from "#protocol/14-distributed-sql";
import type {
  CallResult,
  DatabaseConfig,
  DatabaseReply,
  DatabaseRequest,
  Elected,
  Exercise,
  GroupId,
} from "#protocol/19-your-database";
import { QuestionRun } from "#quiz/question-run.ts";

type ClientMessage = DatabaseRequest | DatabaseReply | Elected;

/** How long a client waits before it concludes that there will be no reply. */
const timeoutMs = 3_000;

function identify(message: ClientMessage): string | undefined {
  if (message.type === "Elected") return undefined;
  return "seq" in message ? `${message.client} ${message.seq}` : message.requestId;
}

/** Drives a database through its client API. It has no trace, since the messages between nodes differ by design. */
export class DatabaseRun extends QuestionRun<ClientMessage> {
  readonly #config: DatabaseConfig;
  #requestCount = 0;

  constructor({ Database }: Exercise, draw: QuestionDraw, config: DatabaseConfig) {
    const nodes = Object.fromEntries(config.nodes.map((node) => [node, () => new Database(config)]));
    // The fault model bounds the drift of clocks, so a design may rely on that.
    super(
      { seed: draw.seed, random: draw.random, future: draw.future, isTraced: false },
      { nodes, trustsClocks: true },
    );
    this.#config = config;
  }

  createRequestId(): string {
    return `r${++this.#requestCount}`;
  }

  /** Sends a request until one of `nodes` answers it. By default, the client is on the last node. */
  request<Result extends DatabaseReply>(
    request: DatabaseRequest,
    nodes = this.#config.nodes.slice(-1),
  ): Result | undefined {
    const { retryMs } = this.#config;
    const seenCounts = nodes.map((node) => this.received(node).length);
    for (let waitedMs = 0; waitedMs < timeoutMs; waitedMs += retryMs) {
      if (waitedMs === 0 || request.type !== "Execute") for (const node of nodes) this.send(node, request);
      this.advance(retryMs);
      // A run that has failed must not pass for one without a reply.
      if (this.sim.failure) throw new Error(`The run for a question failed: ${this.sim.failure.message}`);
      const reply = nodes
        .flatMap((node, i) => this.received(node).slice(seenCounts[i]))
        .find(({ message }) => identify(message) === identify(request));
      if (reply) return reply.message as Result;
    }
    return undefined;
  }

  call(command: Command, nodes?: NodeId[]): Reply | undefined {
    return this.request<CallResult>({ type: "Call", requestId: this.createRequestId(), command }, nodes)
      ?.reply;
  }

  getTimestamp(nodes?: NodeId[]): number | undefined {
    return this.request<TimestampReply>({ type: "GetTimestamp", requestId: this.createRequestId() }, nodes)
      ?.ts;
  }

  execute(sql: string, nodes?: NodeId[]): Executed | undefined {
    return this.request<Executed>({ type: "Execute", requestId: this.createRequestId(), sql }, nodes);
  }

  /** Creates the accounts A and B, with 100 in each. */
  openAccounts(): void {
    const inserts = ["A", "B"].map((id) => `INSERT INTO accounts (id, balance) VALUES ('${id}', 100)`);
    this.execute(["CREATE TABLE accounts (id TEXT PRIMARY KEY, balance DECIMAL)", ...inserts].join("; "));
  }

  /** Returns an account's balance as a choice, which may be "no reply". */
  readBalance(id: string): string {
    const reply = this.execute(`SELECT * FROM accounts WHERE id = '${id}'`);
    return reply ? String((reply.results[0] as readonly SqlRow[])[0]?.balance) : "no reply";
  }

  /** Returns the winner of a group's latest election. */
  findLeader(group: GroupId): NodeId | undefined {
    const wins = this.#config.nodes.flatMap((node) =>
      this.received(node).flatMap(({ message }) =>
        message.type === "Elected" && message.group === group ? { node, term: message.term } : [],
      ),
    );
    return wins.sort((a, b) => b.term - a.term)[0]?.node;
  }

  /** Marks the moment of the question, and waits until no design could still be serving without a majority. */
  stopAndSettle(): void {
    this.stop();
    this.advance(timeoutMs);
  }

  restartAll(): void {
    for (const node of this.#config.nodes) this.sim.crash(node);
    for (const node of this.#config.nodes) this.sim.restart(node);
  }
}
