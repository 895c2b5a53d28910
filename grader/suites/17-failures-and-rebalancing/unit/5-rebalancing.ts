import { Stream } from "#lib/random";
import type { NodeId } from "#lib/sim";
import { pluralize } from "#lib/trace";
import type { Copy, Drop, Exercise, Placement } from "#protocol/17-failures-and-rebalancing";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import { checkEven } from "./5-placement.ts";

type Functions = Pick<Exercise, "nextDeeds" | "spread">;

/** How often nextDeeds is called in one run, at most. Our solution needs 200 calls. */
const mostAsked = 2_000;
/** How many nodes join or die in one run. */
const eventCount = 4;

/** A cluster in which copies take time, while nodes join and die. */
class Shifting {
  readonly #work: Functions;
  readonly #random: Stream;
  readonly #copyCount: number;
  readonly #streams: number;
  readonly #placement: NodeId[][];
  #nodes: NodeId[];
  #wanted: Placement = [];
  #copying: Copy[] = [];
  #events = 0;

  constructor(work: Functions, seed: number) {
    this.#work = work;
    this.#random = new Stream(seed, "shifting");
    this.#copyCount = this.#random.between(1, 3);
    this.#streams = this.#random.between(1, 3);
    this.#nodes = ["n1", "n11", "n2", "constructor", "n3"].slice(0, this.#random.between(3, 5));
    this.#placement = Array.from({ length: this.#random.between(4, 16) }, (_, shard) =>
      Array.from({ length: this.#copyCount }, (_, i) => this.#nodes[(shard + i) % this.#nodes.length]!),
    );
    this.#plan();
  }

  /** Plays until no copy is under way, and nothing is left to do. */
  play(): void {
    for (let asked = 0; asked < mostAsked; asked++) {
      const deeds = this.#ask();
      for (const deed of deeds) {
        if (deed.deed === "drop") this.#drop(deed);
        else this.#begin(deed);
      }
      if (deeds.length > 0) continue;
      if (this.#copying.length === 0 && this.#events === eventCount) return this.#check();
      if (this.#copying.length === 0 || (this.#events < eventCount && this.#random.chance(0.1)))
        this.#happen();
      else this.#finish();
    }
    assertThat(
      false,
      `Nodes have joined and died. nextDeeds was called ${mostAsked} times, and still finds something to do (invariant 9)`,
    );
  }

  #check(): void {
    const placement = this.#placement.map((holders) => this.#living(holders));
    const when = "Nodes have joined and died, no copy is under way, and nextDeeds finds nothing to do.";
    checkEven(placement, this.#nodes, this.#copyCount, when);
  }

  #ask(): (Copy | Drop)[] {
    return this.#work.nextDeeds({
      nodes: this.#nodes,
      placement: this.#placement.map((holders) => [...holders]),
      wanted: this.#wanted,
      copying: [...this.#copying],
      streams: this.#streams,
    });
  }

  #plan(): void {
    this.#wanted = this.#work.spread(this.#placement, this.#nodes, this.#copyCount);
  }

  /** A node joins, or a node dies whose shards all have another copy. */
  #happen(): void {
    this.#events++;
    const victims = this.#nodes.filter((node) =>
      this.#placement.every((holders) => this.#living(holders).some((it) => it !== node)),
    );
    if (victims.length > 0 && this.#nodes.length > this.#copyCount && this.#random.chance(0.5)) {
      const dead = this.#random.pick(victims);
      this.#nodes = this.#nodes.filter((it) => it !== dead);
      this.#copying = this.#copying.filter(({ from, to }) => from !== dead && to !== dead);
    } else {
      this.#nodes = [...this.#nodes, `new${this.#events}`];
    }
    this.#plan();
  }

  /** One of the copies is done. */
  #finish(): void {
    const [copy, ...others] = this.#random.shuffle(this.#copying) as [Copy, ...Copy[]];
    this.#placement[copy.shard]!.push(copy.to);
    this.#copying = others;
  }

  #living(holders: readonly NodeId[]): NodeId[] {
    return holders.filter((it) => this.#nodes.includes(it));
  }

  #begin(copy: Copy): void {
    const { shard, from, to } = copy;
    const holders = this.#living(this.#placement[shard]!);
    const about = `The nodes ${this.#nodes.join(", ")} are alive, and shard ${shard} is on ${holders.join(", ") || "none of them"}. nextDeeds copies this shard from ${from} to ${to}`;
    assertThat(holders.includes(from), `${about}, but ${from} doesn't have the shard (invariant 7)`);
    assertThat(this.#nodes.includes(to) && !holders.includes(to), `${about}, where it isn't needed`);
    const isTwice = this.#copying.some((it) => it.shard === shard && it.to === to);
    assertThat(!isTwice, `${about}, but another copy of this shard to ${to} is already under way`);
    this.#copying.push(copy);
    for (const node of [from, to]) {
      const count = this.#copying.filter((it) => it.from === node || it.to === node).length;
      assertThat(
        count <= this.#streams,
        `${about}. Now ${node} takes part in ${count} copies at once, and streams is ${this.#streams} (invariant 8)`,
      );
    }
  }

  #drop({ shard, node }: Drop): void {
    const holders = this.#placement[shard]!;
    const others = this.#living(holders).filter((it) => it !== node);
    const enough = Math.min(this.#copyCount, this.#nodes.length);
    assertThat(
      holders.includes(node),
      `nextDeeds drops shard ${shard} at ${node}, but ${node} doesn't have this shard`,
    );
    assertThat(
      this.#nodes.includes(node),
      `nextDeeds drops shard ${shard} at ${node}, which is dead. If ${node} comes back, its copy may still be needed (invariant 7)`,
    );
    const left = others.length === 0 ? "no living node" : `only ${others.join(", ")}`;
    assertThat(
      others.length >= enough,
      `Shard ${shard} should have ${pluralize(enough, "living copy", "living copies")}. nextDeeds drops the copy on ${node}, and then ${left} would have the shard (invariant 7)`,
    );
    const missing = this.#wanted[shard]!.filter((it) => !holders.includes(it));
    assertThat(
      missing.length === 0,
      `\`wanted\` has shard ${shard} on ${this.#wanted[shard]!.join(", ")}. There is no copy on ${missing.join(" and ")} yet, but nextDeeds already drops the copy on ${node} (invariant 7)`,
    );
    holders.splice(holders.indexOf(node), 1);
    this.#copying = this.#copying.filter((copy) => copy.shard !== shard || copy.from !== node);
  }
}

export function keepsCopies(work: Functions): void {
  for (let seed = 1; seed <= 100; seed++) new Shifting(work, seed).play();
}

/** A shard with one copy left is one crash away from being lost. */
export function repairsTheRarestFirst({ nextDeeds }: Functions): void {
  const moment = {
    nodes: ["n1", "n2", "n3", "n4"],
    placement: [
      ["n1", "n2"],
      ["n1", "n2"],
      ["n1", "dead"],
      ["n2", "n1"],
    ],
    wanted: [
      ["n1", "n2", "n3"],
      ["n1", "n2", "n4"],
      ["n1", "n3", "n4"],
      ["n2", "n1", "n3"],
    ],
    copying: [],
    streams: 1,
  };
  const [first] = nextDeeds(moment).filter(({ deed, shard }) => deed === "copy" && shard === 2);
  assertEqual(
    first !== undefined,
    true,
    "Shard 2 has one living copy, and all other shards have two. n1 can take part in only one copy at a time. Whether shard 2 is copied first (invariant 7)",
  );
  const [next] = nextDeeds({
    nodes: ["n1", "n2", "n3", "n4", "n5"],
    placement: [["n4", "n5"], ["n1"], ["n5"]],
    wanted: [
      ["n4", "n5", "n3"],
      ["n1", "n2", "n3"],
      ["n5", "n3"],
    ],
    copying: [
      { deed: "copy", shard: 1, from: "n1", to: "n2" },
      { deed: "copy", shard: 2, from: "n5", to: "n3" },
    ],
    streams: 2,
  });
  assertEqual(
    next?.shard,
    1,
    "Shard 0 has two copies. Shard 1 has one copy, and a second copy is under way, which may still fail. Both shards should also be on n3, which can take part in only one more copy now. The shard that is copied to n3 (invariant 7)",
  );
}

/** As many at once as the streams allow: the sooner a shard has its copies, the better. */
export function usesAllStreams({ nextDeeds }: Functions): void {
  const nodes = ["n1", "n2", "n3", "n4", "n5", "n6"];
  const placement = [["n1"], ["n2"], ["n3"]];
  const wanted = [
    ["n1", "n4"],
    ["n2", "n5"],
    ["n3", "n6"],
  ];
  assertEqual(
    nextDeeds({ nodes, placement, wanted, copying: [], streams: 1 }).length,
    3,
    "Three shards have one copy each, on n1, n2 and n3. Each of them needs a second copy, on n4, n5 and n6. The copies that begin at once, with one stream for each node",
  );
  assertEqual(
    nextDeeds({
      nodes: [...nodes, "n7", "n8"],
      placement: [["n1"], ["n1", "n2"], ["n3"], ["n4", "n3"]],
      wanted: [
        ["n1", "n5"],
        ["n1", "n2", "n6"],
        ["n3", "n7"],
        ["n4", "n3", "n8"],
      ],
      copying: [],
      streams: 1,
    }).length,
    4,
    "n1 has shards 0 and 1, and shard 1 is also on n2. n3 has shards 2 and 3, and shard 3 is also on n4. Each of the four shards needs one more copy. The copies that begin at once, with one stream for each node",
  );
  assertEqual(
    nextDeeds({
      nodes,
      placement: [["n1"], ["n1"]],
      wanted: [
        ["n1", "n2", "n3"],
        ["n1", "n2"],
      ],
      copying: [],
      streams: 3,
    }).length,
    3,
    "n1 has two shards. Shard 0 should also be on n2 and n3, and shard 1 on n2. The copies that begin at once, with three streams for each node",
  );
}
