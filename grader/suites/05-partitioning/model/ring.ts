import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, Ring } from "#protocol/05-partitioning";
import {
  assertEqual,
  type Choices,
  drawKeys,
  drawNodeIds,
  fail,
  type ObjectModel,
} from "../../../testkit/index.ts";
import { anomalies } from "../rules.ts";
import { formatKey } from "../unit/keys.ts";

/** The parts of a ring's contract that a test checks, in addition to its owners. */
export interface RingFeatures {
  readonly hasPreferenceLists?: boolean;
  /** Whether to compare the ring with one that got the same members in another order. */
  readonly hasTwin?: boolean;
}

/**
 * The contract of a ring. Whatever the hash, each key ranks all possible nodes in one fixed order, and a lookup returns
 * the highest-ranked members. The model learns that order from the results, and checks that they never contradict it.
 */
export class RingModel implements ObjectModel {
  readonly events = {
    add: { weight: 3, run: () => this.#add(this.#random.pick(this.#nodes)) },
    addAll: { weight: 0.2, run: () => this.#nodes.map((node) => this.#add(node)) },
    remove: { weight: 2, run: () => this.#remove(this.#random.pick(this.#nodes)) },
    lookUp: { weight: 3, run: () => this.#lookUp() },
  };
  readonly #work: Exercise;
  readonly #random: Choices;
  readonly #features: RingFeatures;
  readonly #tokensPerNode: number;
  readonly #ring: Ring;
  readonly #nodes: readonly NodeId[];
  readonly #keys: readonly string[];
  readonly #members = new Set<NodeId>();
  /** For each key, the results of the last lookup and the members at that time. */
  readonly #previous = new Map<string, { readonly ranking: NodeId[]; readonly members: Set<NodeId> }>();

  constructor(work: Exercise, random: Choices, features: RingFeatures) {
    [this.#work, this.#random, this.#features] = [work, random, features];
    this.#tokensPerNode = random.size(1, 32);
    this.#ring = work.createRing(this.#tokensPerNode);
    const prefix = random.pick(["n", "cache-eu-west-", "10.0.0.", "db:"]);
    this.#nodes = [
      ...new Set([`${prefix}1`, `${prefix}11`, ...drawNodeIds(random, random.size(1, 24), prefix)]),
    ];
    this.#keys = drawKeys(random, 6, { allowUnusual: true });
  }

  #add(node: NodeId): void {
    this.#ring.add(node);
    this.#members.add(node);
  }

  #remove(node: NodeId): void {
    this.#ring.remove(node);
    this.#members.delete(node);
  }

  #describe(): string {
    return this.#members.size === 0 ? "an empty ring" : `a ring of ${[...this.#members].join(", ")}`;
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
      if (size === 0 ? owner !== null : !this.#members.has(owner as NodeId)) {
        fail(
          anomalies.invalidOwner.of(key),
          `the owner of ${formatKey(key)} on ${this.#describe()}: expected ${size === 0 ? "null" : "a member"}, got ${formatValue(owner)}`,
        );
      }
      if (list?.length && list[0] !== owner) {
        fail(
          anomalies.invalidList.of(key),
          `the preference list of ${formatKey(key)} is ${list.join(", ")}. Expected it to start with the owner, ${owner}`,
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
    if (!Array.isArray(list) || !list.every((node) => this.#members.has(node)))
      fail(anomalies.invalidList.of(key), `${summary}. Expected a list of members`);
    if (new Set(list).size < list.length)
      fail(anomalies.colocatedReplicas.of(key), `${summary}, which puts two replicas on the same node`);
    if (list.length !== length)
      fail(anomalies.invalidList.of(key), `${summary}. Expected a list of length ${length}`);
    return list;
  }

  #checkRanking(key: string, ranking: NodeId[]): void {
    const previous = this.#previous.get(key);
    this.#previous.set(key, { ranking, members: new Set(this.#members) });
    if (!previous) return;
    const before = previous.ranking.filter((node) => this.#members.has(node));
    const after = ranking.filter((node) => previous.members.has(node));
    if (before.every((node, i) => i >= after.length || after[i] === node)) return;
    fail(
      anomalies.needlessMovement.of(key),
      `${formatKey(key)} was placed on ${previous.ranking.join(", ")} by a ring of ${[...previous.members].join(", ")}, and is placed on ${ranking.join(", ")} by ${this.#describe()}. Keys may move only to a node that joined or from one that left`,
    );
  }

  finish(): void {
    this.#lookUp();
    if (!this.#features.hasTwin) return;
    const [twin, order] = [
      this.#work.createRing(this.#tokensPerNode),
      this.#random.shuffle([...this.#members]),
    ];
    for (const node of order) twin.add(node);
    const look = (ring: Ring, key: string) =>
      this.#features.hasPreferenceLists ? ring.preferenceList(key, order.length) : ring.owner(key);
    for (const key of this.#keys) {
      const label = `the placement of ${formatKey(key)} on ${this.#describe()}, compared with a new ring that they joined in the order ${order.join(", ")}`;
      assertEqual(look(this.#ring, key), look(twin, key), anomalies.divergentRings.of(key), label);
    }
  }
}
