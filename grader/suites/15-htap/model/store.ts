import {
  type Choices,
  fail,
  ModelBase,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
} from "#engine/testkit/index.ts";
import type { Query, Row } from "#lib/query";
import { app, type NodeId } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type { Change, Entry, Exercise, Rows, Select, StoreConfig, StoreMessage } from "#protocol/15-htap";
import { anomalies } from "../rules.ts";
import { RowStoreLog } from "../scenarios/row-store-log.ts";
import { breakTies, type Domains, drawCell, drawDomains, drawQuery } from "./queries.ts";

/** The features that a test adds to an unreliable network. */
export interface StoreFeatures {
  /** Whether the delta store ever reaches `mergeThreshold`. */
  readonly merges?: boolean;
  readonly crashes?: boolean;
  readonly byColumn?: boolean;
  readonly gradesMinorRules?: boolean;
  /** The table and the sizes, for a script that needs to know them. By default, they are drawn. */
  readonly layout?: { readonly domains: Domains } & Pick<StoreConfig, "mergeThreshold" | "rowGroupSize">;
}

/** A Select that the current incarnation has received. Its duplicates may or may not get replies of their own. */
interface ReceivedSelect {
  readonly from: NodeId;
  readonly select: Select;
  /** The position that the store had acknowledged when the Select first arrived. */
  readonly ackedPosition: number;
  deliveryCount: number;
  replyCount: number;
  state: "waiting" | "due" | "answered";
}

/** The contract of a column store, apart from its I/O costs. The model plays the row store and the readers. */
export class ColumnStoreModel
  extends ModelBase<Exercise, StoreMessage, StoreFeatures>
  implements NodeModel<StoreMessage>
{
  readonly self = "col";
  readonly peers;
  readonly timeScaleMs;
  readonly faultWeights;
  readonly events = {
    commit: { weight: 5, run: () => this.#commit() },
    select: { weight: 4, run: () => this.sendSelect(this.#drawQuery(), this.#drawMinPosition()) },
    manySelects: { weight: 0.1, run: () => this.#sendManySelects() },
  };
  readonly #config: StoreConfig;
  readonly #domains: Domains;
  readonly #log = new RowStoreLog();
  readonly #deliveredPositions = new Set<number>();
  readonly #selects = new Map<string, ReceivedSelect>();
  readonly #lastSeqs = new Map<NodeId, number>();
  /** The store has received enough to reach this position. */
  #minPosition = 0;
  /** The store can't be beyond this position, even if it keeps entries that arrived early. */
  #maxPosition = 0;
  #ackedPosition = 0;
  /** This incarnation's Fetches that may have overtaken one in a batch, each with `#ackedPosition` until then. */
  #recentAcks: { readonly before: number; readonly atMs: number }[] = [];
  /** The highest acknowledgment that has reached the row store. */
  #discardedPosition = 0;
  #fetchCount = 0;

  constructor(work: Exercise, random: Choices, node: NodeDriver<StoreMessage>, features: StoreFeatures) {
    super(work, random, node, features);
    const { layout } = features;
    this.#domains = layout?.domains ?? drawDomains(random, random.size(3, 40));
    this.#config = {
      rowStore: random.pick(["db", "db2"]),
      fetchMs: random.pick([50, 20, 300]),
      mergeThreshold: features.merges ? (layout?.mergeThreshold ?? random.size(1, 8)) : 10_000,
      rowGroupSize: layout?.rowGroupSize ?? random.size(1, 12),
      ...(features.byColumn && { byColumn: true }),
    };
    this.peers = [this.#config.rowStore, "r1", "r11"];
    this.timeScaleMs = this.#config.fetchMs;
    const [crash, crashInHandler] = features.crashes ? [8, 20] : [0, 0];
    this.faultWeights = { deliver: 150, wait: 8, healthyPeriod: 8, duplicate: 15, crash, crashInHandler };
  }

  createNode() {
    return new this.work.ColumnStore(this.#config);
  }

  /** Commits a few transactions, or occasionally dozens. The first may load the whole table. */
  #commit(): void {
    const random = this.random;
    const log = this.#log;
    const start = log.end;
    const ids = this.#domains.id as string[];
    if (start === 0 && random.chance(0.7)) log.add(ids.map((id) => ({ id, row: this.#drawRow(id) })));
    const drawChanges = () => random.list(0, 4, () => this.#drawChange(random.pick(ids)));
    random.list(1, random.chance(0.05) ? 60 : 2, () => log.add(drawChanges()));
    const message = { type: "Entries", entries: log.entries.slice(start) } as const;
    if (random.chance(0.5)) this.node.enqueue(this.#config.rowStore, message);
    else this.node.deliver(this.#config.rowStore, message);
  }

  /** The end of the row store's log. */
  get position(): number {
    return this.#log.end;
  }

  /** Commits one transaction, and returns the message with its entry. */
  commitChanges(changes: readonly Change[]): StoreMessage {
    return { type: "Entries", entries: [this.#log.add(changes)] };
  }

  /** Commits one transaction, and delivers its entry. */
  deliverChanges(changes: readonly Change[]): void {
    this.node.deliver(this.#config.rowStore, this.commitChanges(changes));
  }

  #drawChange(id: string): Change {
    const random = this.random;
    const old = this.#log.table().get(id);
    if (random.chance(0.2)) return { id, row: null };
    if (!old || random.chance(0.2)) return { id, row: this.#drawRow(id) };
    const column = random.pick(Object.keys(this.#domains).slice(1));
    return { id, row: { ...old, [column]: drawCell(random, this.#domains[column]) } };
  }

  #drawRow(id: string): Row {
    const cells = Object.entries(this.#domains).map(([name, domain]) => {
      return [name, name === "id" ? id : drawCell(this.random, domain)];
    });
    return Object.fromEntries(this.random.chance(0.3) ? cells.reverse() : cells);
  }

  #drawQuery(): Query {
    return breakTies(drawQuery(this.random, this.#domains));
  }

  #drawMinPosition(): number {
    return this.random.pick([0, this.#log.end, this.random.between(0, this.#log.end)]);
  }

  sendSelect(query: Query, minPosition: number): void {
    const from = this.random.pick(["r1", "r11", app]);
    // Senders share numbers, and r1's 11 would collide with r11's 1 in a concatenated key.
    const count = (this.#lastSeqs.get(from) ?? -1) + 1;
    this.#lastSeqs.set(from, count);
    const seq = from === "r1" && count < 20 ? (count >> 1) + (count % 2 === 0 ? 10 : 0) : count;
    this.node.deliver(from, { type: "Select", seq, query, minPosition });
  }

  /** Makes many Selects wait for an entry that is still in flight. */
  #sendManySelects(): void {
    const entry = this.#log.add([]);
    const query = this.#drawQuery();
    this.node.enqueue(this.#config.rowStore, { type: "Entries", entries: [entry] });
    this.random.list(5, 80, () => this.sendSelect(query, entry.position), "logarithmic");
  }

  onStart(): void {
    this.#selects.clear();
    this.#recentAcks = [];
    this.#minPosition = this.#ackedPosition;
    this.#expectFetch(0, "col has started. Expected a Fetch");
  }

  #expectFetch(ms: number, text: string): void {
    const count = this.#fetchCount;
    this.node.expectAtPace(
      ms,
      () => this.#fetchCount > count,
      anomalies.missingFetch.of("col"),
      () => `${text}, but col sent none`,
    );
  }

  onPeerReceive(peer: NodeId, message: StoreMessage): void {
    if (message.type !== "Fetch") return;
    const start = Math.max(this.#discardedPosition, message.after);
    this.#discardedPosition = start;
    if (start === this.#log.end) return;
    const entries = this.#log.entries.slice(start, start + this.random.pick([100, 3]));
    this.node.enqueue(peer, { type: "Entries", entries });
  }

  onDeliver(from: NodeId, message: StoreMessage): void {
    if (message.type === "Entries") this.#onEntries(message.entries);
    if (message.type === "Select") {
      const key = `${from} ${message.seq}`;
      const counts = { ackedPosition: this.#ackedPosition, deliveryCount: 0, replyCount: 0 };
      const received = this.#selects.get(key) ?? { from, select: message, state: "waiting", ...counts };
      this.#selects.set(key, received);
      received.deliveryCount++;
      if (received.state === "answered") received.state = "waiting";
    }
    this.#expectReplies();
  }

  #onEntries(entries: readonly Entry[]): void {
    const previous = this.#minPosition;
    for (const { position } of entries) {
      this.#deliveredPositions.add(position);
      if (position === this.#minPosition + 1) this.#minPosition++;
    }
    while (this.#deliveredPositions.has(this.#maxPosition + 1)) this.#maxPosition++;
    const position = this.#minPosition;
    if (position === previous) return;
    const isPrompt = this.node.gradesMinorRules;
    this.node.expectWithin(
      isPrompt ? 0 : this.#config.fetchMs + maxBatchMs,
      () => this.#ackedPosition >= position,
      (isPrompt ? anomalies.delayedFetch : anomalies.laggingStore).of("col"),
      () =>
        `col has received the entries up to ${position}: expected a Fetch with after = ${position} ` +
        `${isPrompt ? "right away" : "within fetchMs"}, but it has acknowledged only ${this.#ackedPosition}`,
    );
  }

  #expectReplies(): void {
    for (const received of this.#selects.values()) {
      const { from, select, replyCount } = received;
      if (received.state !== "waiting" || select.minPosition > this.#minPosition) continue;
      received.state = "due";
      this.node.expectWithin(
        0,
        () => received.replyCount > replyCount,
        anomalies.missingRows.of("col", from),
        () =>
          `col has the entries up to ${this.#minPosition}, and Select ${select.seq} from ` +
          `${from} has minPosition = ${select.minPosition}: expected Rows, got no reply`,
      );
    }
  }

  onSend(to: NodeId, message: StoreMessage): void {
    if (message.type === "Rows") return this.#onRows(to, message);
    if (message.type !== "Fetch" || to !== this.#config.rowStore)
      fail(
        anomalies.misdirectedMessage.of("col", to),
        `col sent ${to} ${formatMessage(message)}. Expected only Fetch to the row store, and Rows to readers`,
      );
    const { after } = message;
    if (!(after <= this.#maxPosition))
      fail(
        anomalies.prematureAck.of("col"),
        `col acknowledged position ${after}, but it never received entry ${this.#maxPosition + 1}, which the row store will now discard`,
      );
    const { nowMs, mayBeHoldingMessages } = this.node;
    const recentAcks = this.#recentAcks.filter(({ atMs }) => nowMs <= atMs + maxBatchMs);
    const minAfter = recentAcks[0]?.before ?? this.#ackedPosition;
    if (after < minAfter)
      fail(
        anomalies.lostEntries.of("col"),
        `col had acknowledged position ${minAfter}: expected a Fetch with at least that position, got after = ${after}`,
      );
    this.#recentAcks = mayBeHoldingMessages
      ? [...recentAcks, { before: this.#ackedPosition, atMs: nowMs }]
      : [];
    this.#ackedPosition = Math.max(this.#ackedPosition, after);
    this.#minPosition = Math.max(this.#minPosition, after);
    this.#fetchCount++;
    this.#expectFetch(this.#config.fetchMs, "fetchMs has passed since the last Fetch. Expected another");
  }

  #onRows(to: NodeId, reply: Rows): void {
    const { seq, position } = reply;
    const received = this.#selects.get(`${to} ${seq}`);
    if (!received || ++received.replyCount > received.deliveryCount)
      fail(
        anomalies.strayResult.of("col", to),
        `col sent ${to} Rows ${seq}, but has no such Select left to answer. Expected one reply per Select`,
      );
    received.state = "answered";
    const { query, minPosition } = received.select;
    if (position < minPosition)
      fail(
        anomalies.staleRead.of("col", to),
        `Select ${seq} from ${to} has minPosition = ${minPosition}: expected Rows at that position or later, got position ${position}`,
      );
    const mismatch = this.#log.findMismatch("col", query, reply);
    if (mismatch) fail(anomalies.wrongRows.of("col", to, ...this.#log.listSubjects(query, reply)), mismatch);
    if (position < received.ackedPosition)
      fail(
        anomalies.laggingStore.of("col", to),
        `col had acknowledged position ${received.ackedPosition} before Select ${seq} from ${to} arrived. ` +
          `Expected the reply to carry its actual position, got ${position}`,
      );
  }

  catchUp(): void {
    const { end } = this.#log;
    this.node.runHealthy(2 * this.timeScaleMs + 10 * end, () => this.#ackedPosition === end);
  }

  /** Checks that the store catches up, and then has the whole table. */
  finish(): void {
    const { end } = this.#log;
    if (this.options.crashes) this.node.crash();
    this.catchUp();
    this.sendSelect(breakTies({ from: "orders", columns: Object.keys(this.#domains) }), end);
    this.random.list(0, 4, () => this.sendSelect(this.#drawQuery(), end));
  }
}
