import { app, type NodeHarness } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type { Exercise, IndexMessage } from "#protocol/06-cross-shard-queries";
import { assertThat, RestartableHarness } from "../../../testkit/index.ts";
import { shards } from "../cluster/orders.ts";
import { placeOf, Store } from "../cluster/store.ts";

type Sent = NodeHarness<IndexMessage, unknown>["sent"][number];

type Kind = IndexMessage["type"];
export const retryMs = 50;

/** One indexer of the work, and shards that answer when the test wants it. */
export class IndexerHarness extends RestartableHarness<IndexMessage> {
  readonly store = new Store();
  /** What it has sent to shards, and hasn't reached them yet. */
  #onTheWay: Sent[] = [];
  readonly #toldBefore: IndexMessage[] = [];

  constructor({ Indexer }: Exercise) {
    super(() => new Indexer({ shards, retryMs }), { self: "n1", peers: shards });
    this.store.begin("ann", "a@x");
  }

  save(email: string, seq = 1, user = "ann"): void {
    this.hear(app, { type: "Save", seq, user, email });
  }

  find(email: string, seq: number): void {
    this.hear(app, { type: "Find", seq, email });
  }

  hear(from: string, message: IndexMessage): void {
    this.#collect(this.node.receive(from, message));
  }

  wait(ms: number): void {
    this.#collect(this.node.advance(ms));
  }

  /** Lets shards answer, until nothing is on the way, or until a message of this type is. Returns the answered questions. */
  run(until?: Kind): IndexMessage[] {
    const answered: IndexMessage[] = [];
    while (this.#onTheWay.length > 0) {
      const next = this.#onTheWay[0]!;
      if (next.message.type === until) return answered;
      this.#onTheWay.shift();
      answered.push(next.message);
      const reply = this.reach(next);
      if (reply) this.hear(next.to, reply);
      assertThat(answered.length < 1_000, "n1 has sent 1,000 messages for one request");
    }
    assertThat(
      until === undefined,
      `n1 should send ${until}. It has sent ${answered.map(({ type }) => type).join(", ") || "nothing"} (invariant 8)`,
    );
    return answered;
  }

  /** The next message reaches its shard. The reply is on its way back, and the test has it. */
  next(): { readonly from: string; readonly reply: IndexMessage } {
    const sent = this.#onTheWay.shift()!;
    return { from: sent.to, reply: this.reach(sent)! };
  }

  reach({ to, message }: Sent): IndexMessage | undefined {
    assertThat(
      to === placeOf(message),
      `n1 sent ${formatMessage(message)} to ${to}, but that is on ${placeOf(message)}`,
    );
    const reply = this.store.handle("n1", to, message);
    assertThat(this.store.missing() === undefined, `${this.store.missing()} (invariant 5)`);
    return reply;
  }

  /** Messages of this type reach their shards. All others are lost, and so are the replies. */
  reachOnly(type: Kind): void {
    for (const sent of this.#onTheWay) if (sent.message.type === type) this.reach(sent);
    this.#onTheWay = [];
  }

  /** What is on the way to shards. It stays there until the test lets it reach them. */
  hold(): readonly Sent[] {
    const held = this.#onTheWay;
    this.#onTheWay = [];
    return held;
  }

  /** What is on the way to shards. It is lost. */
  lose(): IndexMessage[] {
    return this.hold().map(({ message }) => message);
  }

  /** What the application was told since the last call. */
  told(): IndexMessage[] {
    const all = this.node.sent.filter(({ to }) => to === app).map(({ message }) => message);
    const news = all.slice(this.#toldBefore.length);
    this.#toldBefore.push(...news);
    return news;
  }

  #collect(sent: readonly Sent[]): void {
    this.#onTheWay.push(...sent.filter(({ to }) => to !== app));
  }
}
