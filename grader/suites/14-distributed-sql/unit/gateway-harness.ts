import { app, type Json, type NodeId } from "#lib/sim";
import type { SqlRow } from "#lib/sql";
import type {
  Command,
  Exercise,
  GatewayConfig,
  GatewayMessage,
  Key,
  Reply,
  ReplyMessage,
} from "#protocol/14-distributed-sql";
import { RestartableHarness } from "../../../testkit/index.ts";
import { accounts, shards, times } from "../cluster/reference-nodes.ts";

const lockedForYou: Reply = { type: "Prewritten" };

export type GatewayClass = Exercise["Gateway"];
type Message<Type extends GatewayMessage["type"]> = Extract<GatewayMessage, { readonly type: Type }>;

const config: GatewayConfig = { shards, oracle: "oracle", ...times };

/** A gateway alone. The test plays the oracle, and shards that agree to everything unless the test says otherwise. */
export class GatewayHarness extends RestartableHarness<GatewayMessage> {
  /** What the shards have. */
  readonly rows = new Map<Key, SqlRow>(Object.entries(accounts(["A", "B", "C", "D"])) as [Key, SqlRow][]);
  /** Everything that the gateway has sent so far, in order. */
  readonly said: GatewayMessage[] = [];
  ts = 10;
  readonly #open: { readonly to: NodeId; readonly message: GatewayMessage }[] = [];
  readonly #prewritten = new Map<string, SqlRow | null>();

  constructor(Gateway: GatewayClass) {
    super(() => new Gateway(config), { self: "g1", peers: ["oracle", "s1", "s2", "s3"] });
  }

  protected override onRestart(): void {
    this.#open.length = 0;
  }

  execute(sql: string, requestId = "t1"): void {
    this.#note(this.node.receive(app, { type: "Execute", requestId, sql }));
  }

  hear(from: NodeId, message: GatewayMessage): void {
    this.#note(this.node.receive(from, message));
  }

  /** Answers a command in this way. */
  answer(command: Command, reply: Reply): void {
    this.hear(shardOf(command.key), { ...reply, startTs: command.startTs, key: command.key } as ReplyMessage);
  }

  advance(ms: number): void {
    this.#note(this.node.advance(ms));
  }

  /** Answers everything that is open, and what follows from it. What is held is given back, and stays without an answer. */
  play(isHeld: (message: GatewayMessage) => boolean = () => false): GatewayMessage[] {
    const held: GatewayMessage[] = [];
    for (let count = 0; this.#open.length > 0 && count < 1_000; count++) {
      const { to, message } = this.#open.shift()!;
      if (to === app) continue;
      if (isHeld(message)) held.push(message);
      else this.agree(message);
    }
    return held;
  }

  /** Gives the answer that lets a transaction go on. */
  agree(message: GatewayMessage): void {
    if (message.type === "GetTimestamp") {
      const { requestId } = message;
      return this.hear("oracle", { type: "TimestampReply", requestId, ts: ++this.ts });
    }
    this.answer(message as Command, this.#replyTo(message as Command));
  }

  all<Type extends GatewayMessage["type"]>(type: Type): Message<Type>[] {
    return this.said.filter((message): message is Message<Type> => message.type === type);
  }

  /** What the application was told, by the name of the transaction. */
  results(requestId = "t1"): readonly Json[] | undefined {
    return this.all("Executed").find((it) => it.requestId === requestId)?.results;
  }

  #replyTo(command: Command): Reply {
    const { startTs, key } = command;
    const name = `${startTs} ${key}`;
    switch (command.type) {
      case "Get":
        return { type: "Value", row: this.rows.get(key) ?? null };
      case "Prewrite":
        this.#prewritten.set(name, command.row);
        return lockedForYou;
      case "Commit": {
        const row = this.#prewritten.get(name);
        if (row) this.rows.set(key, row);
        return { type: "Committed", commitTs: command.commitTs };
      }
      case "Rollback":
        return { type: "Aborted" };
    }
  }

  #note(sent: readonly { readonly to: NodeId; readonly message: GatewayMessage }[]): void {
    this.#open.push(...sent);
    this.said.push(...sent.map(({ message }) => message));
  }
}

function shardOf(key: Key): NodeId {
  return shards.findLast(([from]) => from <= key)![1];
}

export const isA = (type: GatewayMessage["type"], key?: Key) => (message: GatewayMessage) =>
  message.type === type && (key === undefined || ("key" in message && message.key === key));
