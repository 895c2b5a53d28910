import { type Scenario, scenario } from "#lib/nemesis";
import type { Invariant, NodeId, Simulation } from "#lib/sim";
import { anomalies } from "../rules.ts";
import {
  batchingMs,
  defaultConfig,
  findSent,
  MemberCluster,
  type MemberExports,
  nodeNames,
} from "./members.ts";

const isBrokenLink = (a: NodeId, b: NodeId) => [a, b].sort().join() === "n2,n3";

/** The link between n2 and n3 is down, but every other member can reach both. */
export const oneLink: Scenario<MemberExports> = scenario<MemberExports>({
  name: "17/one-link",
  faultsMs: 8_000,
  healMs: 0,
  build() {
    const members = new MemberCluster({ ids: nodeNames(5), maxPiggybacked: 0 });
    return {
      ...members.cluster([
        {
          anomaly: anomalies.wronglyFailedProbe,
          onEvent({ node, effects }) {
            const [failure] = findSent(effects, "ProbeFailed");
            return (
              failure && {
                anomaly: anomalies.wronglyFailedProbe.of(node, failure.message.node),
                text:
                  `${node} reported a failed probe of ${failure.message.node}. ` +
                  "Only the link between n2 and n3 is down, so an indirect probe would have succeeded.",
              }
            );
          },
        },
      ]),
      shouldDrop: isBrokenLink,
    };
  },
});

/** Builds a fault-free run that checks the message load. */
export function buildFaultFree(memberCount: number): Scenario<MemberExports> {
  return scenario<MemberExports>({
    name: `17/fault-free-${memberCount}`,
    faultsMs: 20 * defaultConfig.periodMs,
    healMs: 0,
    build() {
      const members = new MemberCluster({ ids: nodeNames(memberCount), maxPiggybacked: 0 });
      return members.cluster([
        {
          anomaly: anomalies.excessLoad,
          onEvent() {
            const maxMessages = 2 * memberCount * (Math.floor(members.nowMs / defaultConfig.periodMs) + 1);
            if (members.sentCount <= maxMessages) return undefined;
            return (
              `${memberCount} members sent ${members.sentCount} messages in the first ${members.nowMs} ms. ` +
              `Expected at most ${maxMessages}: one Ping and one Ack per member per period.`
            );
          },
        },
      ]);
    },
  });
}

interface FaultScript {
  readonly name: string;
  readonly ids: readonly NodeId[];
  readonly localHealth?: boolean;
  /** How long the fault continues after every member that should detect it has done so. */
  readonly holdMs: number;
  /** Injects the fault, at 1,000 ms. */
  begin(sim: Simulation): void;
  end(sim: Simulation): void;
  /** Returns whether the fault should make `id` declare `other` dead. */
  isBetween(id: NodeId, other: NodeId): boolean;
}

/** Checks that no member is declared dead within the suspicion timeout of the first failed probe of it. */
function checkSuspicionTimeout(): Invariant {
  const firstFailureMs = new Map<NodeId, number>();
  return {
    anomaly: anomalies.prematureVerdict,
    onEvent({ ms, node, effects }) {
      for (const { message } of findSent(effects, "ProbeFailed")) {
        if (!firstFailureMs.has(message.node)) firstFailureMs.set(message.node, ms);
      }
      const early = findSent(effects, "Down").find(
        ({ message }) =>
          ms + batchingMs < (firstFailureMs.get(message.node) ?? ms) + defaultConfig.suspicionTimeoutMs,
      );
      if (!early) return undefined;
      const { node: suspect } = early.message;
      const evidence = firstFailureMs.has(suspect)
        ? `the first probe of it failed only at ${firstFailureMs.get(suspect)} ms`
        : "no probe of it has failed";
      return {
        anomaly: anomalies.prematureVerdict.citing({ type: "ProbeFailed", node: suspect }).of(node, suspect),
        text:
          `${node} declared ${suspect} dead at ${ms} ms, but ${evidence}, ` +
          `and suspicionTimeoutMs is ${defaultConfig.suspicionTimeoutMs}.`,
      };
    },
  };
}

/** Builds a run in which a temporary fault gets live members declared dead, and they must then rejoin. */
function buildFalsePositive({
  name,
  ids,
  localHealth = false,
  holdMs,
  begin,
  end,
  isBetween,
}: FaultScript): Scenario<MemberExports> {
  return scenario<MemberExports>({
    name,
    faultsMs: 0,
    healMs: 30_000,
    build() {
      const members = new MemberCluster({ ids, maxPiggybacked: 4, localHealth });
      const cluster = members.cluster([checkSuspicionTimeout()]);
      const separated = members.pairs.filter(([id, other]) => isBetween(id, other));
      let isOver = false;
      return {
        ...cluster,
        script(sim, event) {
          cluster.script(sim, event);
          if (event.index === 0) sim.at(1_000, () => begin(sim));
          if (isOver || !separated.every(([id, other]) => members.believesDown(id, other))) return;
          isOver = true;
          sim.at(sim.now + holdMs, () => end(sim));
        },
        eventually: [
          {
            anomaly: anomalies.falsePositive,
            check() {
              const unaware = separated.find(([id, other]) => !isOver && !members.believesDown(id, other));
              if (unaware)
                return {
                  anomaly: anomalies.undetectedFailure.of(...unaware),
                  text: `${unaware[1]} has been unreachable from ${unaware[0]} since 1,000 ms, but ${unaware[0]} hasn't reported it down.`,
                };
              return members.checkViews(2_000);
            },
          },
        ],
      };
    },
  });
}

const isN3 = (id: NodeId) => id === "n3";

/** n3 pauses, as in a long garbage collection. */
export const obituary: Scenario<MemberExports> = buildFalsePositive({
  name: "17/refutation",
  ids: nodeNames(5),
  holdMs: 100,
  begin(sim) {
    sim.note("n3", "pauses", { lacksSubject: true });
    sim.pause("n3");
  },
  end(sim) {
    sim.note("n3", "resumes", { lacksSubject: true });
    sim.resume("n3");
  },
  isBetween: (id, other) => isN3(other) && !isN3(id),
});

const isLeft = (id: NodeId) => id < "n4";

/** Calls `change` for each link, in either direction, between a group and the other members. */
function forEachLink(
  ids: readonly NodeId[],
  isInGroup: (id: NodeId) => boolean,
  change: (from: NodeId, to: NodeId) => void,
): void {
  for (const from of ids) for (const to of ids) if (isInGroup(from) !== isInGroup(to)) change(from, to);
}

/** A partition splits the cluster in half, and each side declares the other dead. */
export const twoHalves: Scenario<MemberExports> = buildFalsePositive({
  name: "17/two-halves",
  ids: nodeNames(6),
  // Long enough for every member to start a new round, so that no round predates the partition.
  holdMs: 6 * defaultConfig.periodMs,
  begin: (sim) => forEachLink(sim.ids, isLeft, (from, to) => sim.blockLink(from, to)),
  end: (sim) => forEachLink(sim.ids, isLeft, (from, to) => sim.unblockLink(from, to)),
  isBetween: (id, other) => isLeft(id) !== isLeft(other),
});

/** n3 is isolated, so from its point of view every other member is unresponsive. */
export const cutOff: Scenario<MemberExports> = buildFalsePositive({
  name: "17/isolated",
  ids: nodeNames(5),
  localHealth: true,
  holdMs: 10 * defaultConfig.periodMs,
  begin: (sim) => forEachLink(sim.ids, isN3, (from, to) => sim.blockLink(from, to)),
  end: (sim) => forEachLink(sim.ids, isN3, (from, to) => sim.unblockLink(from, to)),
  isBetween: (id, other) => isN3(other) && !isN3(id),
});

/** A fault-free run for the chapter's figure, to which the reader adds faults. */
export const five: Scenario<MemberExports> = scenario<MemberExports>({
  name: "17/five",
  faultsMs: 6_000,
  healMs: 0,
  build: () => new MemberCluster({ ids: nodeNames(5), maxPiggybacked: 4 }).cluster(),
});
