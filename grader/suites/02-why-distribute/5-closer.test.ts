import { test } from "vitest";
import { Stream } from "#lib/random";
import {
  type Exercise,
  type Placement,
  type RoundTrips,
  roundTrips,
  type Users,
} from "#protocol/02-why-distribute";
import * as work from "#work/02-why-distribute";
import { assertThat } from "../../testkit/index.ts";
import { near } from "./unit/numbers.ts";

const exercise: Exercise = work;

const regions = Object.keys(roundTrips);

const of = (leader: string, followers: readonly string[], waitFor = 0): Placement => ({
  leader,
  followers,
  waitFor,
});

function rightWriteMs(trips: RoundTrips, { leader, followers, waitFor }: Placement, user: string): number {
  const waits = Float64Array.from(followers, (it) => trips[leader]?.[it] as number).sort();
  return (trips[user]?.[leader] as number) + (waitFor > 0 ? (waits[waitFor - 1] as number) : 0);
}

const placementText = ({ leader, followers, waitFor }: Placement): string =>
  `leader ${JSON.stringify(leader)}, followers ${JSON.stringify(followers)}, waits for ${waitFor}`;

function demandWrite(placement: Placement, why: string): void {
  for (const user of regions) {
    const got = exercise.writeMs(roundTrips, placement, user);
    const right = rightWriteMs(roundTrips, placement, user);
    assertThat(
      got === right,
      `By writeMs, a write from ${user} takes ${got} ms, but it should be ${right} ms: ${why} (invariant 8). The copies: ${placementText(placement)}`,
    );
  }
}

/** What 02.5 defines, as the grader computes it. */
function rightReadMs(trips: RoundTrips, { leader, followers }: Placement, user: string): number {
  return Math.min(...[leader, ...followers].map((copy) => trips[user]?.[copy] as number));
}

test("a read goes to the nearest copy, be that the leader or not", () => {
  for (const placement of [
    of("virginia", []),
    of("virginia", ["tokyo"], 1),
    of("sydney", ["ireland", "virginia"]),
    of("tokyo", ["virginia", "ireland", "sydney"], 3),
  ]) {
    for (const user of regions) {
      const got = exercise.readMs(roundTrips, placement, user);
      const right = rightReadMs(roundTrips, placement, user);
      assertThat(
        got === right,
        `By readMs, a read from ${user} takes ${got} ms, but it should be ${right} ms: the nearest copy answers (invariant 8). The copies: ${placementText(placement)}`,
      );
    }
  }
});

test("a write goes to the leader, which answers at once if it waits for no follower", () => {
  const why = "the leader answers at once, because no follower has to have the write";
  demandWrite(of("virginia", []), why);
  demandWrite(of("ireland", ["virginia", "tokyo"]), why);
  demandWrite(of("tokyo", ["sydney", "virginia", "ireland"]), why);
});

test("a write waits for the followers that answer the leader first", () => {
  for (const waitFor of [1, 2, 3]) {
    const why = `the leader asks all followers at once, and answers when ${waitFor} of them ${waitFor === 1 ? "has" : "have"} the write`;
    demandWrite(of("virginia", ["sydney", "ireland", "tokyo"], waitFor), why);
    demandWrite(of("ireland", ["sydney", "tokyo", "virginia"], waitFor), why);
  }
  demandWrite(
    of("sydney", ["ireland", "tokyo"], 1),
    "the leader waits for the follower that is nearest to itself",
  );
});

interface Task {
  readonly trips: RoundTrips;
  readonly users: Users;
  readonly copies: number;
  readonly waitFor: number;
}

/** The hub is the best place for a second copy, and none of the four best places. */
function aroundAHub(): Task {
  const cities = ["lisbon", "oslo", "athens", "dublin"];
  const msBetween = (a: string, b: string) => (a === b ? 0 : a === "hub" || b === "hub" ? 40 : 70);
  const regions = ["hub", ...cities];
  const row = (a: string) => Object.fromEntries(regions.map((b) => [b, msBetween(a, b)]));
  return {
    trips: Object.fromEntries(regions.map((a) => [a, row(a)])),
    users: { shares: Object.fromEntries(cities.map((it) => [it, 0.25])), writeShare: 0 },
    copies: 4,
    waitFor: 0,
  };
}

/** The regions of the protocol, and maps on which regions have names that objects know, too. */
function tasks(): Task[] {
  const shares = { virginia: 0.4, ireland: 0.35, tokyo: 0.25 };
  const real = [0, 0.05, 0.5, 1].flatMap((writeShare) =>
    [
      [1, 0],
      [2, 1],
      [3, 0],
      [3, 1],
      [3, 2],
      [4, 1],
    ].map(
      ([copies = 1, waitFor = 0]): Task => ({
        trips: roundTrips,
        users: { shares, writeShare },
        copies,
        waitFor,
      }),
    ),
  );
  const random = new Stream(41, "regions");
  const names = ["r1", "r11", "constructor", "", "__proto__", "0", "toString"];
  const drawn = Array.from({ length: 60 }, (): Task => {
    const regions = random.shuffle(names).slice(0, 2 + random.int(5));
    const ms = new Map<string, number>();
    for (const [i, a] of regions.entries())
      for (const b of regions.slice(i + 1)) {
        const trip = 5 + random.int(300);
        ms.set(`${a}>${b}`, trip).set(`${b}>${a}`, trip);
      }
    const row = (a: string) => Object.fromEntries(regions.map((b) => [b, ms.get(`${a}>${b}`) ?? 0]));
    const copies = 1 + random.int(regions.length);
    // Not every region has users.
    const weights = regions
      .slice(0, 1 + random.int(regions.length))
      .map((user) => [user, 1 + random.int(9)] as const);
    const sum = weights.reduce((total, [, weight]) => total + weight, 0);
    return {
      trips: Object.fromEntries(regions.map((a) => [a, row(a)])),
      users: {
        shares: Object.fromEntries(weights.map(([user, weight]) => [user, weight / sum])),
        writeShare: random.pick([0, 0.1, 0.5, 0.9, 1]),
      },
      copies,
      waitFor: random.int(copies),
    };
  });
  return [...real, aroundAHub(), ...drawn];
}

const asked = ({ trips, users, copies, waitFor }: Task): string =>
  `Round trips ${trips === roundTrips ? "of protocol.ts" : JSON.stringify(trips)}, users ${JSON.stringify(users)}, ${copies} ${copies === 1 ? "copy" : "copies"}, writes wait for ${waitFor}`;

test("a placement has the right number of copies, each in another region", () => {
  const { place } = exercise;
  for (const task of tasks()) {
    const { trips, copies, waitFor } = task;
    const got = place(trips, task.users, copies, waitFor);
    const regions = [got?.leader, ...(got?.followers ?? [])];
    const isWhole =
      regions.length === copies &&
      new Set(regions).size === copies &&
      regions.every((it) => Object.hasOwn(trips, it));
    assertThat(
      isWhole && got.waitFor === waitFor,
      `place gave ${JSON.stringify(got)}, but it should have ${copies} different regions, one of them the leader, and waitFor = ${waitFor} (invariant 8). ${asked(task)}`,
    );
  }
});

function rightMeanMs(trips: RoundTrips, { shares, writeShare }: Users, placement: Placement): number {
  let mean = 0;
  for (const [user, share] of Object.entries(shares)) {
    mean += share * writeShare * rightWriteMs(trips, placement, user);
    mean += share * (1 - writeShare) * rightReadMs(trips, placement, user);
  }
  return mean;
}

/** Every placement: each region is a copy or none, and each copy can lead. */
function allPlacements(trips: RoundTrips, copies: number, waitFor: number): Placement[] {
  const all = Object.keys(trips);
  return Array.from({ length: 2 ** all.length }, (_, bits) => all.filter((_region, i) => (bits >> i) & 1))
    .filter((chosen) => chosen.length === copies)
    .flatMap((chosen) =>
      chosen.map((leader) => ({ leader, followers: chosen.filter((it) => it !== leader), waitFor })),
    );
}

test("no other placement is faster for the users", () => {
  const { place } = exercise;
  for (const task of tasks()) {
    const { trips, users, copies, waitFor } = task;
    const got = place(trips, users, copies, waitFor);
    const mean = rightMeanMs(trips, users, got);
    const best = allPlacements(trips, copies, waitFor).reduce((least, it) =>
      rightMeanMs(trips, users, it) < rightMeanMs(trips, users, least) ? it : least,
    );
    const least = rightMeanMs(trips, users, best);
    assertThat(
      mean < least || near(mean, least),
      `place chose ${placementText(got)}, which takes ${mean.toFixed(2)} ms on average. This is faster, with ${least.toFixed(2)} ms: ${placementText(best)} (invariant 8). ${asked(task)}`,
    );
  }
});
