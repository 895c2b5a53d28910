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
import { canonical, type NodeId } from "#lib/sim";
import { formatComparison, formatMessage, formatValue } from "#lib/trace";
import type { Exercise, LockMessage } from "#protocol/13-replicated-kv";
import { anomalies } from "../rules.ts";
import { tearWrites } from "./torn-writes.ts";

type StoreRequest = Extract<LockMessage, { type: "Read" | "Write" }>;

/** What is known about one key. A list is identified by its *version*, the token that wrote it, or 0 at first. */
class KeyFacts {
  /** The highest token, and the latest version, that a reply has confirmed. */
  highest = 0;
  version = 0;
  readonly lists = new Map<number, string[]>([[0, []]]);
  readonly deliveries: Delivery[] = [];
  /** The versions that each ReadOk may have returned. Equal lists make that ambiguous. */
  readonly reads: { readonly token: number; readonly versions: number[] }[] = [];
  /** The token around which requests are drawn. */
  latest: number;
  readonly key: string;

  constructor(key: string, firstToken: number) {
    this.key = key;
    this.latest = firstToken;
  }
}

/** One delivery of a request, and what had been confirmed by then. */
interface Delivery {
  readonly from: NodeId;
  readonly request: StoreRequest;
  readonly atMs: number;
  readonly incarnation: number;
  readonly highest: number;
  readonly version: number;
  isAnswered?: boolean;
}

/** The contract of the fenced store. A request without a reply may or may not have taken effect. */
export class FencedStoreModel extends ModelBase<Exercise, LockMessage> implements NodeModel<LockMessage> {
  readonly self = "store";
  readonly peers = ["w1", "w2"];
  readonly timeScaleMs = 100;
  readonly events = {
    read: { weight: 3, run: () => this.#sendRequest("Read") },
    write: { weight: 3, run: () => this.#sendRequest("Write") },
    tornWrite: {
      weight: 0.5,
      isEnabled: (): boolean => this.faultWeights.crash > 0,
      run: () => this.#tearWrite(),
    },
  };
  readonly faultWeights;
  readonly #keys: Map<string, KeyFacts>;

  constructor(work: Exercise, random: Choices, node: NodeDriver<LockMessage>, hasCrashes: boolean) {
    super(work, random, node);
    this.faultWeights = { crash: hasCrashes ? 20 : 0, crashInHandler: hasCrashes ? 35 : 0 };
    const keys = drawKeys(random, random.between(1, 2), { allowUnusual: true });
    this.#keys = new Map(
      keys.map((key) => [key, new KeyFacts(key, random.pick([1, 1, 1, 8, 8, 98, 2 ** 32 - 2]))]),
    );
  }

  createNode() {
    return new this.work.FencedStore();
  }

  #sendRequest(type: "Read" | "Write"): void {
    const random = this.random;
    const [key, facts] = random.pick([...this.#keys]);
    if (random.chance(0.4)) facts.latest += random.pick([1, 1, 2]);
    const token = Math.max(1, facts.latest - random.pick([0, 0, 1, 1, 2]));
    const item = vary(`item${token}`);
    const items = facts.lists.get(token) ?? random.pick([[item], [item], [item, "v1", item], []]);
    const request: StoreRequest = type === "Read" ? { type, key, token } : { type, key, token, items };
    this.node.deliver(random.pick(this.peers), request);
  }

  /** Interrupts a Write under a new token, and then reads with the token before it. */
  #tearWrite(): void {
    const [key, facts] = this.random.pick([...this.#keys]);
    const token = ++facts.latest;
    const write: StoreRequest = { type: "Write", key, token, items: [vary(`item${token}`)] };
    tearWrites(this.random, this.node, () => this.node.deliver("w2", write));
    this.node.deliver("w1", { type: "Read", key, token: token - 1 });
  }

  onDeliver(from: NodeId, message: LockMessage): void {
    const request = message as StoreRequest;
    const facts = this.#keys.get(request.key) ?? new KeyFacts(request.key, request.token);
    this.#keys.set(request.key, facts);
    const { nowMs: atMs, incarnation } = this.node;
    const { highest, version } = facts;
    const delivery: Delivery = { from, request, atMs, incarnation, highest, version };
    facts.deliveries.push(delivery);
    if (request.type === "Write") facts.lists.set(request.token, request.items);
    this.node.expectWithin(
      0,
      () => delivery.isAnswered === true,
      anomalies.unansweredRequest.of(request.key, from),
      () => `the store got ${formatMessage(request)} from ${from}. Expected a reply, got none`,
    );
  }

  onSend(to: NodeId, reply: LockMessage): void {
    const facts = this.#keys.get(reply.key);
    const candidates = (facts?.deliveries ?? []).filter(
      ({ from, request, atMs, incarnation }) =>
        from === to &&
        incarnation === this.node.incarnation &&
        atMs + maxBatchMs >= this.node.nowMs &&
        (reply.type === "Fenced" || reply.type === `${request.type}Ok`) &&
        request.token === (reply as { token?: number }).token,
    );
    const delivery = candidates.find(({ isAnswered }) => !isAnswered) ?? candidates[0];
    assertThat(
      facts !== undefined && delivery !== undefined,
      anomalies.strayMessage.of(reply.key, to),
      `the store sent ${to} ${formatMessage(reply)}, which answers none of its requests. ` +
        "Expected a reply to repeat its request's key and token",
    );
    for (const each of candidates) each.isAnswered = true;
    const { type, key, token } = delivery.request;
    const summary = `a ${type} of ${formatValue(key)} with token ${token}`;
    if (reply.type === "Fenced") return this.#checkRefusal(facts, delivery, reply.highest, summary);
    const { highest } = candidates[0] as Delivery;
    assertThat(
      token >= highest,
      anomalies.staleTokenAccepted.of(key),
      `the store had accepted token ${highest} ${this.#describeAcceptance(facts, highest)}. ` +
        `For ${summary}, expected Fenced, got ${reply.type}`,
    );
    facts.highest = Math.max(facts.highest, token);
    if (reply.type === "ReadOk") checkList(facts, candidates[0] as Delivery, reply.items, summary);
    else checkWrite(facts, token, summary);
  }

  #checkRefusal(facts: KeyFacts, delivery: Delivery, reported: number, summary: string): void {
    const higher = facts.deliveries.filter(({ request }) => request.token > delivery.request.token);
    assertThat(
      higher.length > 0,
      anomalies.validTokenRefused.of(facts.key),
      `the store answered ${summary} with Fenced, but has seen no higher token for that key`,
    );
    if (!this.node.gradesMinorRules) return;
    assertThat(
      reported >= delivery.highest && higher.some(({ request }) => request.token === reported),
      anomalies.wrongHighest.of(facts.key),
      `the store answered ${summary} with Fenced. Expected \`highest\` to be the highest token ` +
        `that it has accepted for that key, got ${formatValue(reported)}`,
    );
  }

  #describeAcceptance({ deliveries }: KeyFacts, token: number): string {
    const answered = deliveries.filter(({ request, isAnswered }) => request.token === token && isAnswered);
    const type = answered.some(({ request }) => request.type === "Write") ? "Write" : "Read";
    const hasCrashed = answered.every(({ incarnation }) => incarnation < this.node.incarnation);
    return `in a ${type}${hasCrashed ? " before it crashed" : ""}`;
  }

  /** Checks that everything is durable, by trying a stale token and a current one after a crash. */
  finish(): void {
    if (this.faultWeights.crash > 0) this.node.crash();
    for (const [key, { highest, latest }] of this.#keys) {
      for (const token of [Math.max(1, highest - 1), latest + 1])
        this.node.deliver("w1", { type: "Read", key, token });
    }
  }
}

function checkList(facts: KeyFacts, delivery: Delivery, items: string[], summary: string): void {
  const { key, token } = delivery.request;
  // A write under a lower token must have come first, even if it was in the same batch.
  const oldest = facts.version < token ? facts.version : delivery.version;
  const matching = [...facts.lists.keys()].filter((v) => canonical(facts.lists.get(v)) === canonical(items));
  const versions = matching.filter((v) => v >= oldest && v <= token && mayHaveTakenEffect(facts, v));
  assertThat(
    versions.length > 0 || !matching.some((version) => version > token),
    anomalies.listWithoutToken.of(key),
    `the store answered ${summary} with ${formatValue(items)}, ` +
      `which was written with the higher token ${Math.max(...matching)}. Expected Fenced`,
  );
  assertThat(
    versions.length > 0,
    anomalies.wrongList.of(key),
    `for ${summary}, expected ${formatComparison(items, facts.lists.get(oldest))}`,
  );
  // Of several Writes with equal lists, an earlier Read may have shown that some were lost in a crash.
  const surviving = versions.filter((v) => findReadThatMissed(facts, v) === undefined);
  facts.reads.push({ token, versions });
  const version = Math.min(...(surviving.length > 0 ? surviving : versions));
  if (version > facts.version) checkWrite(facts, version, `a Write with token ${version}`);
}

/** Returns whether some delivery of the version's Write arrived before the store had confirmed a higher token. */
function mayHaveTakenEffect({ deliveries }: KeyFacts, version: number): boolean {
  return (
    version === 0 ||
    deliveries.some(
      ({ request, highest }) => request.type === "Write" && request.token === version && highest <= version,
    )
  );
}

/** Returns a Read under a higher token that saw an older list than this version. */
function findReadThatMissed({ reads }: KeyFacts, version: number): KeyFacts["reads"][number] | undefined {
  return reads.find(({ token, versions }) => token > version && Math.max(...versions) < version);
}

/** Records that a write took effect, which it must have done before any read under a higher token. */
function checkWrite(facts: KeyFacts, version: number, summary: string): void {
  const missed = findReadThatMissed(facts, version);
  assertThat(
    missed === undefined,
    anomalies.staleTokenAccepted.of(facts.key),
    `${summary} took effect after the store had accepted token ${missed?.token} in a Read`,
  );
  facts.version = Math.max(facts.version, version);
}
