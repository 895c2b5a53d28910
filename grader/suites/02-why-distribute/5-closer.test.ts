import { test } from "vitest";
import { type Exercise, type Placement, roundTrips } from "#protocol/02-why-distribute";
import * as work from "#work/02-why-distribute";
import { assertThat } from "../../testkit/index.ts";
import { hasItsCopies, isFastest, placementText, rightReadMs, rightWriteMs } from "./unit/5-places.ts";

const exercise: Exercise = work;

const regions = Object.keys(roundTrips);

const of = (leader: string, followers: readonly string[], waitFor = 0): Placement => ({
  leader,
  followers,
  waitFor,
});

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

test("a placement has the right number of copies, each in another region", () => hasItsCopies(exercise));

test("no other placement is faster for the users", () => isFastest(exercise));
