import { toInvariants } from "#lib/check";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Application, Context, Json, NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, LeaderMessage } from "#protocol/11-paxos";
import { anomalies } from "../rules.ts";
import { createSafetyProperties } from "./invariants.ts";
import { createNodeIds, getQuorumSizes, retryMs } from "./synod.ts";

/** Compares what the leaders apply. No-ops are never applied, so only a comparison shows whether a skipped slot held a command. */
class ApplyOrderChecker {
  /** The commands that each leader has applied since its last restart, by slot. */
  readonly byLeader = new Map<NodeId, Map<number, Json>>();
  readonly #commands = new Map<number, Json>();
  readonly #skipped = new Map<number, NodeId>();
  #violation: string | undefined;

  reset(leader: NodeId): void {
    this.byLeader.set(leader, new Map());
  }

  apply(leader: NodeId, slot: number, value: Json): void {
    const commands = this.byLeader.get(leader)!;
    const last = Math.max(0, ...commands.keys());
    if (slot <= last) this.#report(`${leader} applied slot ${slot} after slot ${last}.`);
    for (let skipped = last + 1; skipped < slot; skipped++) {
      if (this.#commands.has(skipped)) {
        this.#report(
          `${leader} skipped slot ${skipped}, which holds ${formatValue(this.#commands.get(skipped))}.`,
        );
      }
      this.#skipped.set(skipped, leader);
    }
    const skippedBy = this.#skipped.get(slot);
    if (skippedBy) this.#report(`${leader} applied slot ${slot}, which ${skippedBy} had skipped.`);
    this.#commands.set(slot, value);
    commands.set(slot, value);
  }

  #report(text: string): void {
    this.#violation ??= text;
  }

  getViolation(): string | undefined {
    return this.#violation;
  }
}

export interface LogPlan {
  readonly acceptorCount: number;
  readonly leaderCount: number;
  readonly phase2Quorum?: number;
  /** When the faults stop. After that, only l1 gets BecomeLeader. */
  readonly healedMs: number;
}

/** Creates a Multi-Paxos cluster whose applications propose constantly, and often start a takeover for no reason. */
export function createLogCluster(setting: ScenarioContext, plan: LogPlan): Cluster<Exercise> {
  const { acceptorCount, leaderCount, healedMs } = plan;
  const acceptors = createNodeIds("a", acceptorCount);
  const leaders = createNodeIds("l", leaderCount);
  const config = { acceptors, leaders, ...getQuorumSizes(acceptorCount, plan.phase2Quorum), retryMs };
  const checker = new ApplyOrderChecker();
  const isAfterFaults = (value: Json) => String(value).endsWith("!");
  const createApplication = (self: NodeId): Application<LeaderMessage, "propose" | "lead"> => {
    const random = setting.random(self);
    let count = 0;
    return {
      onStart(ctx: Context<LeaderMessage, "propose" | "lead">) {
        checker.reset(self);
        ctx.setTimer("propose", 20);
        ctx.setTimer("lead", random.int(400));
      },
      onTimer(ctx, timer) {
        const isHealed = ctx.now >= healedMs;
        if (timer === "propose") {
          ctx.send(self, { type: "Propose", value: `${self}.${++count}${isHealed ? "!" : ""}` });
          return ctx.setTimer("propose", 40 + random.int(60));
        }
        if (!isHealed || self === "l1") ctx.send(self, { type: "BecomeLeader" });
        return ctx.setTimer("lead", isHealed ? 300 : 50 + random.int(600));
      },
      onMessage(_ctx, _from, message) {
        if (message.type === "Apply") checker.apply(self, message.slot, message.value);
      },
      onCrash: () => checker.reset(self),
    };
  };
  /** Counts the commands that were proposed after the faults stopped and that every leader has applied. */
  const countAppliedEverywhere = () => {
    const logs = [...checker.byLeader.values()].map(
      (log) => new Set([...log.values()].filter(isAfterFaults)),
    );
    return [...(logs[0] ?? [])].filter((value) => logs.every((log) => log.has(value))).length;
  };
  const findSlowestLearner = () => {
    const countApplied = (id: NodeId) => checker.byLeader.get(id)?.size ?? 0;
    return leaders.toSorted((a, b) => countApplied(a) - countApplied(b)).slice(0, 1);
  };
  return {
    nodes: {
      ...Object.fromEntries(acceptors.map((id) => [id, ({ Acceptor }: Exercise) => new Acceptor() as never])),
      ...Object.fromEntries(leaders.map((id) => [id, ({ Leader }: Exercise) => new Leader(config) as never])),
    },
    applications: Object.fromEntries(leaders.map((id) => [id, createApplication(id)])) as never,
    invariants: [
      ...toInvariants(createSafetyProperties(config.phase2Quorum), "messages"),
      {
        anomaly: anomalies.outOfOrder,
        onEvent: () => checker.getViolation(),
      },
    ],
    eventually: [
      {
        anomaly: anomalies.stalledConsensus,
        check: () =>
          countAppliedEverywhere() >= 3 || {
            text:
              "of the commands proposed after the faults stopped, " +
              `expected at least 3 to be applied by every learner, got ${countAppliedEverywhere()}.`,
            about: findSlowestLearner(),
          },
      },
    ],
    completed: () => Math.max(0, ...[...checker.byLeader.values()].map((log) => log.size)),
  };
}
