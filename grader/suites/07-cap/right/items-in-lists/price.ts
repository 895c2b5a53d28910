import type { LeaderSetting, Price, QuorumSetting, Setting, Trips } from "#protocol/07-cap";

export function price(setting: Setting, trips: Trips, from: string): Price {
  return setting.kind === "leader" ? withLeader(setting, trips, from) : withQuorum(setting, trips, from);
}

function withLeader(
  { replicas, leader, waitsFor, readsNearest }: LeaderSetting,
  trips: Trips,
  from: string,
): Price {
  const toLeader = trips[leader]![from]!;
  const followers = replicas.filter((region) => region !== leader).map((region) => trips[region]![leader]!);
  return {
    writeMs: toLeader + nth([0, ...followers], waitsFor),
    readMs: readsNearest ? Math.min(...replicas.map((region) => trips[from]![region]!)) : toLeader,
  };
}

function withQuorum({ replicas, w, r }: QuorumSetting, trips: Trips, from: string): Price {
  const [near] = [...replicas].sort((a, b) => trips[from]![a]! - trips[from]![b]!);
  const waits = replicas.map((region) => trips[near!]![region]!);
  const first = trips[from]![near!]!;
  return { readMs: first + nth(waits, r - 1), writeMs: first + nth(waits, w - 1) };
}

function nth(waits: number[], index: number): number {
  return Float64Array.from(waits).sort()[index]!;
}

export function bestLeader(
  replicas: readonly string[],
  trips: Trips,
  waitsFor: number,
  writesFrom: { readonly [region: string]: number },
): string {
  let best = replicas[0]!;
  let least = Number.POSITIVE_INFINITY;
  for (const leader of replicas) {
    let total = 0;
    for (const from in writesFrom) {
      const { writeMs } = withLeader(
        { kind: "leader", replicas, leader, waitsFor, readsNearest: true },
        trips,
        from,
      );
      total += writeMs * writesFrom[from]!;
    }
    if (total < least) [best, least] = [leader, total];
  }
  return best;
}
