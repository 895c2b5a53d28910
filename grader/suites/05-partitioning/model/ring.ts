import { type Choices, drawKeys, drawNodeIds, fail, type ObjectModel } from "#engine/testkit/index.ts";
import { type Anomaly, canonical, type NodeId } from "#lib/sim";
import { pluralize } from "#lib/text";
import { formatValue, type Trace } from "#lib/trace";
import type { Exercise, Ring } from "#protocol/05-partitioning";
import { anomalies } from "../rules.ts";
import { formatKey } from "./keys.ts";
import { explainPositions, type RingLookup } from "./ring-positions.ts";

/** The parts of a ring's contract that a test checks, in addition to its owners. */
export interface RingFeatures {
  /** Whether to ask for just one token per node. */
  readonly hasOneToken?: boolean;
  readonly hasPreferenceLists?: boolean;
  /** Whether to compare the ring with one that got the same members in another order. */
  readonly hasTwin?: boolean;
  /** The nodes that may join, which are otherwise random. */
  readonly nodes?: readonly NodeId[];
}

/**
 * The contract of a ring. Whatever the hash, each key ranks all possible nodes in one fixed order, and a lookup returns
 * the highest-ranked members. The model learns that order from the results, and checks that they never contradict it.
 */
export class RingModel implements ObjectModel {
  readonly events = {
    add: { weight: 3, run: () => this.#add(this.#random.pick(this.#nodes)) },
    addAll: { weight: 0.2, run: () => this.#random.visitEach(this.#bulkNodes, (node) => this.#add(node)) },
    remove: { weight: 2, run: () => this.#remove(this.#random.pick(this.#nodes)) },
    lookUp: { weight: 3, run: () => this.#lookUp() },
  };
  readonly #work: Exercise;
  readonly #random: Choices;
  readonly #features: RingFeatures;
  readonly #tokensPerNode: number;
  readonly #ring: Ring;
  readonly #nodes: readonly NodeId[];
  /** The nodes that `addAll` adds. They are drawn up front, because shrinking tries the outermost lists first. */
  readonly #bulkNodes: readonly NodeId[];
  readonly #keys: readonly string[];
  readonly #members = new Set<NodeId>();
  readonly #added = new Set<NodeId>();
  /** For each key, the results of the last lookup and the members at that time. */
  readonly #previous = new Map<string, RingLookup>();
  /** Whether a learner will see this run, which makes it worth explaining. */
  readonly #isShown: boolean;

  constructor(work: Exercise, random: Choices, trace: Trace | undefined, features: RingFeatures) {
    this.#isShown = trace !== undefined;
    this.#work = work;
    this.#random = random;
    this.#features = features;
    this.#tokensPerNode = features.hasOneToken ? 1 : random.size(1, 32);
    this.#ring = work.createRing(this.#tokensPerNode);
    const prefix = random.pick(["n", "cache-eu-west-", "10.0.0.", "db:"]);
    this.#nodes = features.nodes ?? [
      ...new Set([`${prefix}1`, `${prefix}11`, ...drawNodeIds(random, random.size(1, 24), prefix)]),
    ];
    this.#bulkNodes = this.#keepAll(this.#nodes);
    // The empty key goes first, because a failure that shrinks to it looks like a special case.
    const keys = drawKeys(random, 6, { allowUnusual: true });
    this.#keys = this.#keepAll(keys.sort((a, b) => Number(b === "") - Number(a === "")));
  }

  /** Returns all the items in a fresh run, but lets shrinking drop any of them, from the first on. */
  #keepAll<T>(items: readonly T[]): T[] {
    const draw = (i: number) =>
      items.at(-1 - this.#random.biasedInt(items.length, () => items.length - 1 - i)) as T;
    return this.#random.list(0, items.length, draw, "max");
  }

  #fail(anomaly: Anomaly, text: string, key: string, lookups: readonly RingLookup[]): never {
    const positions = this.#isShown ? explainPositions(this.#work, this.#tokensPerNode, key, lookups) : "";
    fail(anomaly, `${text}.${positions}`);
  }

  #add(node: NodeId): void {
    this.#ring.add(node);
    this.#members.add(node);
    this.#added.add(node);
  }

  #remove(node: NodeId): void {
    this.#ring.remove(node);
    this.#members.delete(node);
  }

  #describe(): string {
    return this.#members.size === 0
      ? "an empty ring"
      : `a ring with the members ${formatValue([...this.#members], 200)}`;
  }

  #lookUp(): void {
    const size = this.#members.size;
    const count = this.#features.hasPreferenceLists
      ? this.#random.pick([size, 3, 0, 1, 2, size + 2])
      : undefined;
    for (const key of this.#keys) {
      // The list comes first, since a ring that sorts lazily must do so for either method.
      const list = count === undefined ? undefined : this.#getPreferenceList(key, count);
      const owner = this.#ring.owner(key);
      const members = [...this.#members];
      if (size === 0 ? owner !== null : !this.#members.has(owner as NodeId)) {
        const isNode = this.#nodes.includes(owner as NodeId);
        const absence = this.#added.has(owner as NodeId)
          ? "had been removed"
          : "was never added to this ring";
        const text =
          `owner(${formatKey(key)}) returned ${formatValue(owner)} on ${this.#describe()}` +
          `${isNode ? `, although ${owner} ${absence}` : ""}. ` +
          `Expected ${size === 0 ? "null" : "one of the members"}`;
        this.#fail(
          (isNode ? anomalies.nonmember : anomalies.invalidOwner).of(key),
          text,
          key,
          isNode ? [] : [{ ranking: [undefined], members }],
        );
      }
      if (list?.length && list[0] !== owner) {
        fail(
          anomalies.invalidList.of(key),
          `the preference list of ${formatKey(key)} is ${formatValue(list)}. Expected it to start with the key's owner, ${owner}`,
        );
      }
      // Needless movement must not hide a disagreement, which is worse, from the test that looks only for that.
      const checksMovement = this.#features.hasPreferenceLists || !this.#features.hasTwin;
      if (owner !== null && checksMovement) this.#checkRanking(key, list?.length ? list : [owner]);
    }
  }

  #getPreferenceList(key: string, count: number): NodeId[] {
    const list = this.#ring.preferenceList(key, count);
    const length = Math.min(count, this.#members.size);
    const summary = `preferenceList(${formatKey(key)}, ${count}) on ${this.#describe()} returned ${formatValue(list)}`;
    if (!Array.isArray(list) || !list.every((node) => this.#nodes.includes(node)))
      fail(anomalies.invalidList.of(key), `${summary}. Expected a list of members`);
    const outsider = list.find((node) => !this.#members.has(node));
    if (outsider !== undefined)
      fail(anomalies.nonmember.of(key), `${summary}, but ${outsider} isn't a member`);
    if (new Set(list).size < list.length)
      fail(anomalies.colocatedReplicas.of(key), `${summary}, which puts two replicas on the same node`);
    if (list.length !== length) {
      const lookups =
        list.length < length ? [{ ranking: [...list, undefined], members: [...this.#members] }] : [];
      const text = `${summary}. Expected ${pluralize(length, "node")}, got ${list.length}`;
      this.#fail(anomalies.invalidList.of(key), text, key, lookups);
    }
    return list;
  }

  #checkRanking(key: string, ranking: NodeId[]): void {
    const previous = this.#previous.get(key);
    const current = { ranking, members: [...this.#members] };
    this.#previous.set(key, current);
    if (!previous) return;
    const before = previous.ranking.filter((node) => this.#members.has(node as NodeId));
    const after = ranking.filter((node) => previous.members.includes(node));
    const i = before.findIndex((node, i) => i < after.length && after[i] !== node);
    if (i < 0) return;
    const changes = [
      ...current.members.filter((node) => !previous.members.includes(node)).map((node) => `${node} joined`),
      ...previous.members.filter((node) => !this.#members.has(node)).map((node) => `${node} left`),
    ];
    const when = changes.length > 0 ? `after ${changes.join(" and ")}` : "with the same members as before";
    const [anomaly, text] =
      before[i] === previous.ranking[0] && after[i] === ranking[0]
        ? [
            anomalies.needlessMovement,
            `${formatKey(key)} moved from ${before[i]} to ${after[i]}, although both were members before and after`,
          ]
        : [
            anomalies.reorderedNodes,
            `${before[i]} and ${after[i]} changed places in the preference list of ${formatKey(key)}. ` +
              `It began with ${formatValue(previous.ranking)}, and now begins with ${formatValue(ranking)}`,
          ];
    this.#fail(anomaly.of(key), `${when}, ${text}`, key, [previous, current]);
  }

  /** Has each node leave a full ring and return, and compares the keys' whole preference lists before and after it leaves. */
  removeEachNode(keys: readonly string[]): void {
    const checkLists = () => {
      for (const key of keys) this.#checkRanking(key, this.#getPreferenceList(key, this.#members.size));
    };
    for (const node of this.#nodes) this.#add(node);
    for (const departing of this.#nodes) {
      checkLists();
      this.#remove(departing);
      checkLists();
      this.#add(departing);
    }
  }

  finish(): void {
    this.#lookUp();
    if (!this.#features.hasTwin) return;
    const twin = this.#work.createRing(this.#tokensPerNode);
    const order = this.#random.shuffle([...this.#members]);
    for (const node of order) twin.add(node);
    const look = (ring: Ring, key: string) =>
      this.#features.hasPreferenceLists ? ring.preferenceList(key, order.length) : ring.owner(key);
    for (const key of this.#keys) {
      const first = look(this.#ring, key);
      const second = look(twin, key);
      if (canonical(first) === canonical(second)) continue;
      this.#fail(
        anomalies.divergentRings.of(key),
        `two rings with the members ${formatValue([...this.#members], 200)} disagree on the ` +
          `${this.#features.hasPreferenceLists ? "preference list" : "owner"} of ${formatKey(key)}. ` +
          `The first returned ${formatValue(first)}, but a new ring, ` +
          `to which only those members were added, returned ${formatValue(second)}`,
        key,
        [first, second].map((result) => ({ ranking: [result ?? undefined].flat(), members: order })),
      );
    }
  }
}
