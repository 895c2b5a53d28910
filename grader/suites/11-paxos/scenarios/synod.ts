import { toInvariants } from "#lib/check";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Application, Context, Json, NodeId } from "#lib/sim";
import type { Exercise, ProposerMessage } from "#protocol/11-paxos";
import { anomalies } from "../rules.ts";
import { createSafetyProperties } from "./invariants.ts";

export const retryMs = 60;

export function createNodeIds(prefix: string, count: number): NodeId[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${i + 1}`);
}

/** Proposes a new value after each restart of its proposer. It never retries, so a proposer that gives up is caught. */
class ProposerApp implements Application<ProposerMessage, "poll"> {
  /** The value reported as chosen since the last restart. */
  learned: { readonly value: Json } | undefined;
  readonly #self: NodeId;
  readonly #firstMs: number;
  #incarnation = 1;
  #shouldPropose = true;
  #isUp = true;

  constructor(self: NodeId, firstMs: number) {
    this.#self = self;
    this.#firstMs = firstMs;
  }

  onStart(ctx: Context<ProposerMessage, "poll">): void {
    ctx.setTimer("poll", this.#firstMs);
  }

  onTimer(ctx: Context<ProposerMessage, "poll">): void {
    ctx.setTimer("poll", 20);
    if (!this.#shouldPropose || !this.#isUp) return;
    this.#shouldPropose = false;
    ctx.send(this.#self, { type: "Propose", value: `${this.#self}'s ${this.#incarnation}` });
  }

  onMessage(_ctx: unknown, _from: NodeId, message: ProposerMessage): void {
    if (message.type === "Chosen") this.learned = { value: message.value };
  }

  onCrash(): void {
    this.learned = undefined;
    this.#isUp = false;
  }

  onRestart(): void {
    this.#isUp = true;
    this.#shouldPropose = true;
    this.#incarnation++;
  }
}

/** Returns majority quorums, or, given a phase 2 size, the smallest phase 1 size that intersects it. */
export function getQuorumSizes(acceptorCount: number, phase2Quorum?: number) {
  const majority = Math.floor(acceptorCount / 2) + 1;
  if (phase2Quorum === undefined) return { phase1Quorum: majority, phase2Quorum: majority };
  return { phase1Quorum: acceptorCount - phase2Quorum + 1, phase2Quorum };
}

export interface SynodPlan {
  readonly acceptorCount: number;
  readonly proposerCount: number;
  /** When each application proposes. The default is a random time in the first 600 ms. */
  readonly proposeAtMs?: readonly number[];
}

/** Creates a cluster for single-decree Paxos, Lamport's Synod protocol, in which each proposer has a different value. */
export function createSynodCluster(setting: ScenarioContext, plan: SynodPlan): Cluster<Exercise> {
  const { acceptorCount, proposerCount, proposeAtMs = [] } = plan;
  const acceptors = createNodeIds("a", acceptorCount);
  const config = { acceptors, ...getQuorumSizes(acceptorCount), retryMs };
  const apps = new Map(
    createNodeIds("p", proposerCount).map((id, i) => [
      id,
      new ProposerApp(id, proposeAtMs[i] ?? setting.random(id).int(600)),
    ]),
  );
  const countLearned = () => [...apps.values()].filter(({ learned }) => learned).length;
  return {
    nodes: {
      ...Object.fromEntries(acceptors.map((id) => [id, ({ Acceptor }: Exercise) => new Acceptor() as never])),
      ...Object.fromEntries(
        [...apps.keys()].map((id) => [id, ({ Proposer }: Exercise) => new Proposer(config) as never]),
      ),
    },
    applications: Object.fromEntries(apps) as never,
    invariants: toInvariants(createSafetyProperties(config.phase2Quorum), "messages"),
    script(_sim, event) {
      if (event.kind === "restart" && !event.inApp) apps.get(event.node)?.onRestart();
    },
    eventually: [
      {
        anomaly: anomalies.stalledConsensus,
        check: () => {
          const waiting = [...apps].filter(([, { learned }]) => !learned).map(([id]) => id);
          return (
            waiting.length === 0 || {
              text: `${waiting.join(" and ")} never reported a chosen value.`,
              about: waiting,
            }
          );
        },
      },
    ],
    completed: countLearned,
  };
}
