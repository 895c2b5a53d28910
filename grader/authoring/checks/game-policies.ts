/* Ways of playing the network. A person tends to pursue one idea for a whole game, which independent random moves rarely do. */
import type { Move } from "#lib/harness";
import type { Stream } from "#lib/random";

/** Selects the moves that a player would like to make next, which may be none. */
type Preference = (offered: readonly Move[]) => readonly Move[];

const ofKinds = (moves: readonly Move[], ...kinds: string[]) =>
  moves.filter(({ kind }) => kinds.includes(kind));
const listDeliveries = (moves: readonly Move[]) =>
  moves.flatMap((move) => (move.kind === "deliver" ? [move] : []));
const firstNonempty = (...lists: (readonly Move[])[]) => lists.find((list) => list.length > 0) ?? [];
const optionalKinds = [["drop"], ["duplicate"], ["advance"], ["crash"], ["pause", "resume"], ["cut", "heal"]];

/** Each policy creates the preference for one game. `victim` is the name of a random node or client. */
const policies = {
  wait: () => (offered) => ofKinds(offered, "advance").slice(-1),
  "starve-node": (_random, victim) => (offered) => listDeliveries(offered).filter(({ to }) => to !== victim),
  "starve-type": (random) => {
    let starved: string | undefined;
    return (offered) => {
      const deliveries = listDeliveries(offered);
      if (deliveries.length > 0 && random.chance(0.3)) starved ??= random.pick(deliveries).type;
      return deliveries.filter(({ type }) => type !== starved);
    };
  },
  newest: () => (offered) => listDeliveries(offered).slice(-1),
  duplicate: (random) => (offered) =>
    ofKinds(offered, random.chance(0.4) ? "duplicate" : "deliver").slice(-2),
  outage: (random) => (offered) =>
    random.chance(0.2) ? ofKinds(offered, "crash", "restart", "pause", "resume") : listDeliveries(offered),
  timers: (random) => (offered) => ofKinds(offered, random.chance(0.5) ? "fire" : "deliver"),
  uniform: () => (offered) => offered,
  isolate: (random, victim) => {
    const fault = random.pick(["pause", "cut", "drop"]);
    return (offered) =>
      firstNonempty(
        ofKinds(offered, fault).filter((move) => Object.values(move).includes(victim)),
        listDeliveries(offered).slice(0, 1),
      );
  },
  swarm: (random) => {
    // A game with every kind of fault at once gets too little done to violate anything.
    const enabled = optionalKinds.filter(() => random.chance(0.4)).flat();
    const kinds = ["deliver", "deliver", "deliver", "deliver", "fire", "restart", ...enabled];
    return (offered) => firstNonempty(ofKinds(offered, random.pick(kinds)), listDeliveries(offered));
  },
} satisfies Record<string, (random: Stream, victim: string) => Preference>;

/** The number of policies. That many games with consecutive numbers use each of them once. */
export const policyCount = Object.keys(policies).length;

/** Plays one game by one policy. */
export interface PolicyPlayer {
  readonly policy: string;
  /** The number of moves to make before finishing. */
  readonly moveCount: number;
  /** Picks a move. The offered ones must include some that let time pass, with the longest last. */
  choose(offered: readonly Move[]): Move;
}

/** Creates the player of the game with a number, who makes at most `maxMoves` moves among the nodes and clients in `names`. */
export function createPlayer(
  game: number,
  names: readonly string[],
  random: Stream,
  maxMoves: number,
): PolicyPlayer {
  const policy = Object.keys(policies)[game % policyCount] as keyof typeof policies;
  const victim = random.pick(names);
  const prefer: Preference = policies[policy](random, victim);
  return {
    policy,
    moveCount: random.between(1, policy === "wait" ? 10 : maxMoves),
    choose(offered) {
      // Around one node, little happens unless the player makes requests.
      const requests = policy !== "wait" && random.chance(0.3) ? ofKinds(offered, "request") : [];
      return random.pick(
        firstNonempty(requests, prefer(offered), ofKinds(offered, "fire"), ofKinds(offered, "advance")),
      );
    },
  };
}
