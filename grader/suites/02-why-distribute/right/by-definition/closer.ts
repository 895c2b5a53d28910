import type { Placement, Region, RoundTrips, Users } from "#protocol/02-why-distribute";

export function readMs(trips: RoundTrips, placement: Placement, user: Region): number {
  let nearest = trips[user]![placement.leader]!;
  for (const follower of placement.followers) nearest = Math.min(nearest, trips[user]![follower]!);
  return nearest;
}

export function writeMs(trips: RoundTrips, placement: Placement, user: Region): number {
  // The leader has its own copy at once, so it stands at 0 ms before its followers.
  const copies = [0, ...placement.followers.map((it) => trips[it]![placement.leader]!).sort((a, b) => a - b)];
  return trips[placement.leader]![user]! + copies[placement.waitFor]!;
}

/** Each number from 0 up is a set of regions: bit i says whether region i has a copy. */
export function place(trips: RoundTrips, users: Users, copies: number, waitFor: number): Placement {
  const regions = Object.keys(trips);
  let best: { placement: Placement; ms: number } | null = null;
  for (let set = 1; set < 1 << regions.length; set++) {
    const chosen = regions.filter((_, i) => set & (1 << i));
    if (chosen.length !== copies) continue;
    for (const leader of chosen) {
      const placement = { leader, followers: chosen.filter((it) => it !== leader), waitFor };
      let ms = 0;
      for (const [user, share] of Object.entries(users.shares)) {
        ms += share * users.writeShare * writeMs(trips, placement, user);
        ms += share * (1 - users.writeShare) * readMs(trips, placement, user);
      }
      if (best === null || ms < best.ms) best = { placement, ms };
    }
  }
  return best!.placement;
}
