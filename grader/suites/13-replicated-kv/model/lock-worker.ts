import {
  assertThat,
  type Choices,
  drawKeys,
  ModelBase,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
  vary,
} from "#engine/testkit/index.ts";
import { app, canonical, type NodeId } from "#lib/sim";
import { formatMessage, formatValue } from "#lib/trace";
import type { Exercise, LockConfig, LockMessage } from "#protocol/13-replicated-kv";
import { anomalies } from "../rules.ts";

type StoreRequest = Extract<LockMessage, { type: "Read" | "Write" }>;

/** A correct lock and list for one key, as one worker sees them. Its rivals act through `takeOver`. */
class LockedList {
  items: string[] = [];
  readonly #leaseMs: number;
  #granted = 0;
  #fence = 0;
  /** The ID of the Acquire that holds the lock, or undefined if a rival does. */
  #holderId: number | undefined;
  #expiresAtMs = 0;

  constructor(leaseMs: number) {
    this.#leaseMs = leaseMs;
  }

  /** Gives the lock to a rival until `untilMs`. The rival reads the list, and appends `item` if there is one. */
  takeOver(untilMs: number, item: string | null): number {
    this.#holderId = undefined;
    this.#expiresAtMs = untilMs;
    this.#fence = ++this.#granted;
    if (item !== null) this.items = this.items.concat(item);
    return this.#fence;
  }

  /** Handles one of the worker's messages, and returns the reply, if any. */
  respond(request: LockMessage, nowMs: number): LockMessage | undefined {
    const { key } = request;
    const isHeld = nowMs < this.#expiresAtMs;
    if ("id" in request) {
      const { id } = request;
      if (isHeld && id !== this.#holderId) return { type: "Busy", key, id };
      if (!isHeld) this.#granted++;
      this.#holderId = id;
      this.#expiresAtMs = nowMs + this.#leaseMs;
      return { type: "Granted", key, id, token: this.#granted };
    }
    const { token } = request as { token: number };
    if (request.type === "Renew" || request.type === "Release") {
      if (isHeld && token === this.#granted)
        this.#expiresAtMs = request.type === "Renew" ? nowMs + this.#leaseMs : 0;
      return undefined;
    }
    if (token < this.#fence) return { type: "Fenced", key, token, highest: this.#fence };
    this.#fence = token;
    if (request.type !== "Write") return { type: "ReadOk", key, token, items: this.items };
    this.items = request.items;
    return { type: "WriteOk", key, token };
  }
}

/** One Append in one incarnation, and what the worker has sent and received for it. */
class AppendFacts {
  readonly key: string;
  readonly item: string;
  readonly granted = new Set<number>();
  readonly released = new Set<number>();
  /** The released tokens whose Read or Write may still be waiting in a batch, each with the time of its Release. */
  readonly justReleasedMs = new Map<number, number>();
  readonly fencedAtMs = new Map<number, number>();
  readonly reads: { readonly token: number; readonly items: string[] }[] = [];
  /** The token that the worker is using, and must renew. */
  token: number | undefined;
  /** Whether a reply has shown that the store has the item. */
  isConfirmed = false;
  finishedAtMs: number | undefined;

  constructor(key: string, item: string) {
    this.key = key;
    this.item = item;
  }

  toString(): string {
    return `the Append of ${formatValue(this.item)} to ${formatValue(this.key)}`;
  }
}

/** The contract of a worker, with a correct lock service and store as its peers. */
export class LockWorkerModel extends ModelBase<Exercise, LockMessage> implements NodeModel<LockMessage> {
  readonly self = "w1";
  readonly peers: readonly NodeId[];
  readonly timeScaleMs: number;
  readonly events = {
    append: { weight: 3, isEnabled: () => !this.#isBusy(), run: () => this.append() },
    takeOver: { weight: 0.8, run: () => this.takeOver() },
    // A takeover matters most once the store has the item, and before the worker has heard so.
    loseReplies: {
      weight: 1.5,
      isEnabled: () => this.#isBusy(),
      run: () => this.#takeOverAfterWrite(),
    },
  };
  readonly faultWeights;
  readonly config: LockConfig;
  readonly lists: Map<string, LockedList>;
  #current: AppendFacts | undefined;
  #previous: AppendFacts | undefined;
  /** The Appends whose Appended may have overtaken messages that are still waiting in a batch. */
  #justFinished: AppendFacts[] = [];
  #interrupted: AppendFacts | undefined;
  /** The Append that used each key and ID. */
  readonly #owners = new Map<string, AppendFacts>();
  #itemCount = 0;
  #lastReadingMs: number | undefined;
  /** These count the events that meet a deadline. */
  #requestCount = 0;
  #renewalCount = 0;

  constructor(
    work: Exercise,
    random: Choices,
    node: NodeDriver<LockMessage>,
    hasCrashes: boolean,
    keyCount?: number,
  ) {
    super(work, random, node);
    this.faultWeights = {
      crash: hasCrashes ? 10 : 0,
      crashInHandler: hasCrashes ? 10 : 0,
      duplicate: 70,
      outage: 0.5,
    };
    const [service, store] = random.pick([
      ["locks", "store"],
      ["n1", "n2"],
    ] as const);
    this.peers = [service, store];
    this.timeScaleMs = random.pick([50, 30, 200]);
    this.config = { service, store, retryMs: this.timeScaleMs, leaseMs: 5 * this.timeScaleMs };
    const keys = drawKeys(random, keyCount ?? random.between(1, 2), { allowUnusual: true });
    this.lists = new Map(keys.map((key) => [key, new LockedList(this.config.leaseMs)]));
  }

  createNode() {
    return new this.work.LockWorker(this.config);
  }

  #isBusy(): boolean {
    return this.#current !== undefined && this.#current.finishedAtMs === undefined;
  }

  #getList(key: string): LockedList {
    return this.lists.get(key) as LockedList;
  }

  /** Returns a new item. Each is a prefix of the next, and the first may be empty. */
  #createItem(): string {
    const count = this.#itemCount++;
    return count === 0 && this.random.chance(0.2) ? "" : vary(`i${count % 2 ? `${count - 1}b` : count}`);
  }

  /** Draws an Append, which may repeat the one that a crash interrupted. */
  #drawAppend(): { readonly key: string; readonly item: string } {
    if (this.#interrupted && this.random.chance(0.5)) return this.#interrupted;
    return { key: this.random.pick([...this.lists.keys()]), item: this.#createItem() };
  }

  /** Sends the worker an Append. */
  append({ key, item } = this.#drawAppend()): void {
    const node = this.node;
    this.#interrupted = undefined;
    // A clock that repeats a reading exposes IDs that are made from it.
    const readClock = () => node.nowMs + node.harness.clockErrorMs;
    if (this.#lastReadingMs !== undefined && this.random.chance(0.2))
      node.jumpClock(this.#lastReadingMs - readClock());
    this.#lastReadingMs = readClock();
    node.deliver(app, { type: "Append", key, item });
  }

  /** Ends the worker's lease, and lets a rival use the lock and keep it for `holdMs`. It appends `item`, unless that is null. */
  takeOver(
    holdMs = this.random.pick([0, 0, this.config.leaseMs]),
    item = this.random.chance(0.7) ? this.#createItem() : null,
  ): void {
    const key = this.#current?.key ?? this.random.pick([...this.lists.keys()]);
    const token = this.#getList(key).takeOver(this.node.nowMs + holdMs, item);
    const action = item === null ? "reads" : `appends ${formatValue(item)} to`;
    this.node.note("w2", `gets the lock with token ${token}, and ${action} ${formatValue(key)}`);
  }

  #takeOverAfterWrite(): void {
    const { key, item } = this.#current as AppendFacts;
    this.node.runHealthy(this.config.retryMs, () => this.#getList(key).items.includes(item));
    this.takeOver();
    if (this.random.chance(0.7)) this.node.network.inFlight.length = 0;
  }

  onCrash(): void {
    if (this.#isBusy()) this.#interrupted = this.#current;
    this.#current = this.#previous = undefined;
    this.#justFinished = [];
  }

  onPeerReceive(peer: NodeId, message: LockMessage): void {
    const reply = this.#getList(message.key).respond(message, this.node.nowMs);
    if (reply) this.node.enqueue(peer, reply);
  }

  onDeliver(from: NodeId, message: LockMessage): void {
    if (from === app) {
      this.#previous = this.#current;
      this.#current = new AppendFacts(message.key, (message as { item: string }).item);
      return this.#expectRequest(this.#current);
    }
    const facts = this.#current;
    if (facts?.key !== message.key) return;
    if (message.type === "Granted" && this.#owners.get(`${message.id} ${facts.key}`) === facts)
      facts.granted.add(message.token);
    if (message.type === "ReadOk") facts.reads.push(message);
    if (message.type === "ReadOk" && message.items.includes(facts.item)) facts.isConfirmed = true;
    if (message.type === "WriteOk" && facts.granted.has(message.token)) facts.isConfirmed = true;
    if (message.type === "Fenced" && !facts.fencedAtMs.has(message.token))
      facts.fencedAtMs.set(message.token, this.node.nowMs);
    if (message.type === "Busy" || message.type === "Fenced") this.#expectRequest(facts);
  }

  onSend(to: NodeId, message: LockMessage): void {
    const { nowMs } = this.node;
    this.#justFinished = this.#justFinished.filter(
      ({ finishedAtMs = 0 }) => nowMs <= finishedAtMs + maxBatchMs,
    );
    this.#checkSend(to, message);
    if (this.node.mayBeHoldingMessages) return;
    this.#justFinished = [];
    this.#current?.justReleasedMs.clear();
  }

  /** Returns the Append that a request belongs to, if that has only just finished. */
  #findOvertaken(message: LockMessage): AppendFacts | undefined {
    const finished = this.#justFinished.filter(({ key }) => key === message.key);
    if ("token" in message) return finished.find(({ granted }) => granted.has(message.token));
    const owner = this.#owners.get(`${(message as { id: number }).id} ${message.key}`);
    return finished.find((facts) => facts === owner);
  }

  #checkSend(to: NodeId, message: LockMessage): void {
    const { service, store } = this.config;
    const recipients = {
      Acquire: service,
      Renew: service,
      Release: service,
      Read: store,
      Write: store,
      Appended: app,
    };
    assertThat(
      to === recipients[message.type as keyof typeof recipients] && this.lists.has(message.key),
      anomalies.misdirectedMessage.of(to),
      `w1 sent ${formatMessage(message)} to ${to}. Expected a known key, with Acquire, ` +
        "Renew and Release going to config.service, Read and Write to config.store, and Appended to app",
    );
    if (message.type === "Release") return this.#checkRelease(message.key, message.token);
    if (message.type === "Appended") return this.#checkAppended(message);
    const overtaken = this.#findOvertaken(message);
    if (overtaken && message.type === "Write") this.#checkWrite(overtaken, message);
    if (overtaken) return;
    const facts = this.#current;
    assertThat(
      facts !== undefined && facts.finishedAtMs === undefined && facts.key === message.key,
      anomalies.strayMessage.of(message.key),
      `w1 sent ${formatMessage(message)}, but has no Append in progress for that key. Expected it to go quiet after Appended or a crash`,
    );
    if (message.type === "Acquire") {
      const label = `${message.id} ${facts.key}`;
      const owner = this.#owners.get(label) ?? facts;
      assertThat(
        owner === facts,
        anomalies.reusedId.of(facts.key, message.id),
        `w1 sent ${formatMessage(message)}, but had already used that id for ${owner}. ` +
          "Expected a new id, since the old one can get the old token back",
      );
      this.#owners.set(label, facts);
      return this.#expectRequest(facts);
    }
    const { token } = message as { token: number };
    assertThat(
      facts.granted.has(token),
      (message.type === "Renew" ? anomalies.strayMessage : anomalies.wrongToken).of(facts.key),
      `w1 sent ${formatMessage(message)}, but that token wasn't granted in reply to an Acquire for ${facts}`,
    );
    if (message.type !== "Renew") this.#checkStoreRequest(facts, message as StoreRequest);
    else if (token === facts.token) this.#expectRenewal(facts, token);
  }

  #checkStoreRequest(facts: AppendFacts, request: StoreRequest): void {
    const { token } = request;
    const { nowMs } = this.node;
    const mayBeOvertaken =
      nowMs <= (facts.justReleasedMs.get(token) ?? Number.NEGATIVE_INFINITY) + maxBatchMs;
    assertThat(
      nowMs <= (facts.fencedAtMs.get(token) ?? Number.POSITIVE_INFINITY) + maxBatchMs &&
        (!facts.released.has(token) || mayBeOvertaken),
      anomalies.deadToken.of(facts.key),
      `w1 sent ${formatMessage(request)} after ` +
        `that token was ${facts.released.has(token) ? "released" : "Fenced"}. Expected it to acquire another`,
    );
    if (request.type === "Write") this.#checkWrite(facts, request);
    if (token > (facts.token ?? 0)) {
      facts.token = token;
      this.#expectRenewal(facts, token);
    }
    this.#expectRequest(facts);
  }

  #checkWrite(facts: AppendFacts, request: Extract<LockMessage, { type: "Write" }>): void {
    const reads = facts.reads.filter((read) => read.token === request.token);
    const basis = reads.find(({ items }) => canonical(items.concat(facts.item)) === canonical(request.items));
    assertThat(
      basis !== undefined,
      anomalies.writeWithoutRead.of(facts.key, facts.item),
      `w1 sent ${formatMessage(request)}. Expected ` +
        (reads[0]
          ? formatValue(reads[0].items.concat(facts.item))
          : "it to wait for a ReadOk with that key and token"),
    );
    assertThat(
      !basis.items.includes(facts.item),
      anomalies.duplicateItem.of(facts.key, facts.item),
      `w1 read ${formatValue(basis.items)}, and wrote ${formatValue(request.items)}. ` +
        "Expected it to see that an earlier Write had succeeded",
    );
  }

  #checkRelease(key: string, token: number): void {
    for (const facts of new Set([...this.#justFinished, this.#previous, this.#current])) {
      if (facts?.key !== key) continue;
      if (!facts.released.has(token)) facts.justReleasedMs.set(token, this.node.nowMs);
      facts.released.add(token);
      if (token !== facts.token || facts.isConfirmed || facts.fencedAtMs.has(token)) continue;
      // The failure waits for the end of the batch, in case a false Appended follows, which is worse.
      this.node.expectWithin(
        0,
        () => false,
        anomalies.earlyRelease.of(key),
        () =>
          `w1 released token ${token} before it knew the outcome of ${facts}. Expected it to keep the lock until then`,
      );
    }
  }

  #checkAppended(message: Extract<LockMessage, { type: "Appended" }>): void {
    const facts = this.#current;
    assertThat(
      this.#isBusy() && facts?.key === message.key && facts.item === message.item,
      anomalies.strayMessage.of(message.key),
      `w1 sent its application ${formatMessage(message)}, but has no such Append in progress. Expected one Appended per Append`,
    );
    const { items } = this.#getList(facts.key);
    assertThat(
      items.includes(facts.item),
      anomalies.prematureAppended.of(facts.key, facts.item),
      `w1 confirmed ${facts}, but the store holds ${formatValue(items)}`,
    );
    facts.isConfirmed = true;
    facts.finishedAtMs = this.node.nowMs;
    this.#justFinished.push(facts);
    if (!this.node.gradesMinorRules) return;
    const { token } = facts;
    this.node.expectWithin(
      0,
      () => token === undefined || facts.released.has(token) || facts.fencedAtMs.has(token),
      anomalies.missingRelease.of(facts.key),
      () => `w1 finished ${facts}. Expected a Release for token ${token}, got none`,
    );
  }

  #expectRequest(facts: AppendFacts): void {
    const count = ++this.#requestCount;
    this.node.expectAtPace(
      this.config.retryMs,
      () => this.#requestCount > count || facts.finishedAtMs !== undefined,
      anomalies.stuckWorker.of(facts.key),
      () =>
        `w1 stopped retrying ${facts}. Expected an Acquire, Read or Write at least every ${this.config.retryMs} ms`,
    );
  }

  #expectRenewal(facts: AppendFacts, token: number): void {
    const count = ++this.#renewalCount;
    this.node.expectAtPace(
      this.config.retryMs,
      () => this.#renewalCount > count || facts.finishedAtMs !== undefined || facts.fencedAtMs.has(token),
      anomalies.missedRenewal.of(facts.key),
      () =>
        `w1 stopped renewing token ${token}, which hasn't been Fenced, before it finished ${facts}. ` +
        `Expected a Renew at least every ${this.config.retryMs} ms`,
    );
  }

  /** Checks that the Append in progress completes, and that the worker then stays quiet. */
  finish(): void {
    if (!this.#isBusy()) this.append();
    const limitMs = 6 * this.config.leaseMs;
    assertThat(
      this.node.runHealthy(limitMs, () => !this.#isBusy()),
      anomalies.stuckWorker.of(this.#current?.key),
      `w1 didn't finish ${this.#current} in ${limitMs} ms without faults or rivals`,
    );
    this.node.runHealthy(2 * this.config.retryMs);
  }
}
