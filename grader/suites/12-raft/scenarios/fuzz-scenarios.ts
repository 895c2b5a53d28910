import { type FaultKind, faultKinds, type Scenario, scenario } from "#lib/nemesis";
import type { Invariant } from "#lib/sim";
import type { Exercise, RaftMessage } from "#protocol/12-raft";
import { anomalies } from "../rules.ts";
import { config, serverIds } from "./config.ts";
import { MessageBudget } from "./message-budget.ts";
import { type ClusterPlan, drawWorkload, RaftCluster } from "./raft-cluster.ts";

/** The faults that leave a server's memory intact. */
const withoutCrashes = faultKinds.filter((kind) => kind !== "crash" && kind !== "disk");

/**
 * Changes leaders with every network fault, and gives each at most one command. As in Figure 8, a majority may then
 * hold an old entry while the new leader has none from its own term.
 */
const figure8Unreliable = scenario<Exercise>({
  name: "12/figure-8-unreliable",
  faults: ["partition", "one-way", "partial", "slow"],
  faultsMs: 2_500,
  healMs: 10_000,
  build(context) {
    const thinkMs = [150, 250, 350][Math.floor(context.random("mixture").at(0) * 3)] as number;
    const workload = { thinkMs, maxInFlight: 9, keyCount: 1, compactEvery: 0, changeEvery: 0 };
    const fast = { electionMinMs: 80, electionMaxMs: 160, heartbeatMs: 60 };
    return new RaftCluster(context, {
      members: serverIds(5),
      isDurable: true,
      faultsMs: 2_500,
      config: fast,
      workload,
    }).build();
  },
});

interface FuzzPlan extends Omit<ClusterPlan, "faultsMs"> {
  readonly snapshots?: boolean;
  readonly changes?: boolean;
}

/** Builds a scenario in which applications send random requests while the nemesis injects these faults. */
function fuzzScenario(
  name: string,
  faults: readonly FaultKind[],
  faultsMs: number,
  plan: FuzzPlan,
): Scenario<Exercise> {
  return scenario<Exercise>({
    name: `12/${name}`,
    faults,
    faultsMs,
    healMs: 10_000,
    build(context) {
      const { snapshots = false, changes = false, ...rest } = plan;
      const workload = drawWorkload(context, { snapshots, changes });
      const cluster = new RaftCluster(context, { workload, ...rest, faultsMs }).build();
      const { maxEntries } = rest.config ?? {};
      if (!maxEntries) return cluster;
      const budget = new MessageBudget(config.heartbeatMs).invariant();
      return { ...cluster, invariants: [...cluster.invariants, batchSizeInvariant(maxEntries), budget] };
    },
  });
}

/** Checks that no AppendEntries carries more than maxEntries entries. */
function batchSizeInvariant(maxEntries: number): Invariant {
  return {
    anomaly: anomalies.oversizedBatch,
    onEvent({ node, inApp, effects }) {
      for (const effect of inApp ? [] : effects) {
        if (effect.effect !== "send") continue;
        const message = effect.message as RaftMessage;
        if (message.type !== "AppendEntries" || message.entries.length <= maxEntries) continue;
        return `${node} sent ${effect.to} an AppendEntries with ${message.entries.length} entries, but maxEntries = ${maxEntries}.`;
      }
      return undefined;
    },
  };
}

/** Builds a scenario that combines every kind of fault with snapshots and small batches. */
function allFaultsScenario(name: string, count: number, plan: Partial<FuzzPlan> = {}): Scenario<Exercise> {
  return fuzzScenario(name, faultKinds, 2_000, {
    members: serverIds(count),
    minMembers: Math.min(3, count),
    config: { maxEntries: 4 },
    isDurable: true,
    snapshots: true,
    ...plan,
  });
}

/** A workload in which no application sends a request. */
const noRequests = { thinkMs: 1e9, maxInFlight: 1, keyCount: 1, compactEvery: 0, changeEvery: 0 };

/** Runs elections only, so the logs stay empty. */
const elections = scenario<Exercise>({
  name: "12/elections",
  faults: withoutCrashes,
  faultsMs: 1_500,
  healMs: 10_000,
  build(context) {
    // With three members one vote decides the election. It takes five to expose a vote that is counted twice.
    const members = serverIds(context.random("size").at(0) < 0.5 ? 3 : 5);
    const raft = new RaftCluster(context, { members, isDurable: false, workload: noRequests });
    let electionCount = 0;
    let isHealed = false;
    return {
      ...raft.build(),
      completed: () => electionCount,
      script(sim, event) {
        if (event.inApp && (event.message as { type?: string } | undefined)?.type === "BecameLeader")
          electionCount++;
        if (sim.now > 1_500) isHealed = true;
      },
      eventually: [
        {
          anomaly: anomalies.stalledCluster,
          check: () => {
            const mirrors = [...raft.observer.servers.values()];
            const term = Math.max(...mirrors.map((mirror) => mirror.term));
            if (
              isHealed &&
              mirrors.some(({ leaderTerm: leads }) => leads === term) &&
              mirrors.every((mirror) => mirror.term === term)
            )
              return true;
            const terms = mirrors.map((mirror) => `${mirror.id} in term ${mirror.term}`).join(", ");
            return {
              text: `no leader is recognized by every server: ${terms}.`,
              about: mirrors.filter((mirror) => mirror.term < term).map(({ id }) => id),
            };
          },
        },
      ],
    };
  },
});

export const fuzzScenarios = {
  elections,
  replication: fuzzScenario("replication", withoutCrashes, 1_200, {
    members: serverIds(3),
    isDurable: false,
  }),
  unreliableAgreement: fuzzScenario(
    "unreliable-agreement",
    ["loss", "delay", "reorder", "duplication"],
    1_200,
    {
      members: serverIds(5),
      isDurable: false,
    },
  ),
  figure8Unreliable,
  churn: fuzzScenario("churn", ["crash", "disk", "reorder", "partition"], 1_500, {
    members: serverIds(5),
    isDurable: true,
  }),
  unreliableChurn: fuzzScenario(
    "unreliable-churn",
    ["crash", "disk", "partition", "loss", "delay", "reorder", "duplication"],
    1_500,
    {
      members: serverIds(5),
      isDurable: true,
    },
  ),
  snapshots: fuzzScenario(
    "snapshots",
    ["loss", "reorder", "duplication", "partition", "crash", "disk"],
    1_200,
    {
      members: serverIds(3),
      isDurable: true,
      snapshots: true,
    },
  ),
  membership: fuzzScenario("membership", ["loss", "reorder", "partition", "partial", "crash"], 1_200, {
    members: serverIds(4),
    joining: serverIds(2, 5),
    minMembers: 2,
    isDurable: true,
    changes: true,
  }),
  nemesisThree: allFaultsScenario("nemesis-three", 3),
  nemesisFive: allFaultsScenario("nemesis-five", 5),
  nemesisSeven: allFaultsScenario("nemesis-seven", 7),
  changingThree: allFaultsScenario("changing-three", 3, { changes: true, joining: serverIds(1, 4) }),
  changingFive: allFaultsScenario("changing-five", 5, { changes: true, joining: serverIds(2, 6) }),
  changingSeven: allFaultsScenario("changing-seven", 7, { changes: true }),
};
