import { toInvariants } from "#lib/check";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Application, Context, Json, NodeId } from "#lib/sim";
import type { Exercise, ProposerMessage } from "#protocol/11-paxos";
import { claims } from "./invariants.ts";

export const retryMs = 60;

export function names(letter: string, count: number): NodeId[] {
  return Array.from({ length: count }, (_, i) => `${letter}${i + 1}`);
}

/** Wants a value of its own in each life of its proposer, and asks for it once: a proposer that gives up has to be seen. */
class Wisher implements Application<ProposerMessage, "look"> {
  /** What it was told in this life. */
  told: { readonly value: Json } | undefined;
  readonly #self: NodeId;
  readonly #firstMs: number;
  #life = 1;
  #isWaiting = true;
  #isUp = true;

  constructor(self: NodeId, firstMs: number) {
    this.#self = self;
    this.#firstMs = firstMs;
  }

  onStart(ctx: Context<ProposerMessage, "look">): void {
    ctx.setTimer("look", this.#firstMs);
  }

  onTimer(ctx: Context<ProposerMessage, "look">): void {
    ctx.setTimer("look", 20);
    if (!this.#isWaiting || !this.#isUp) return;
    this.#isWaiting = false;
    ctx.send(this.#self, { type: "Propose", value: `${this.#self}'s ${this.#life}` });
  }

  onMessage(_ctx: unknown, _from: NodeId, message: ProposerMessage): void {
    if (message.type === "Chosen") this.told = { value: message.value };
  }

  onCrash(): void {
    this.told = undefined;
    this.#isUp = false;
  }

  restarted(): void {
    this.#isUp = true;
    this.#isWaiting = true;
    this.#life++;
  }
}

/** Both are a majority, unless it is told how many are enough to accept. */
export function quorums(acceptorCount: number, phase2Count?: number) {
  const majority = Math.floor(acceptorCount / 2) + 1;
  if (phase2Count === undefined) return { phase1Count: majority, phase2Count: majority };
  return { phase1Count: acceptorCount - phase2Count + 1, phase2Count };
}

export interface SynodPlan {
  readonly acceptorCount: number;
  readonly proposerCount: number;
  /** When each proposer's application wants its value; any time within 600 ms unless told. */
  readonly wishesMs?: readonly number[];
}

/** Several proposers that want different values, and acceptors that decide for one of them. */
export function synod(setting: ScenarioContext, plan: SynodPlan): Cluster<Exercise> {
  const { acceptorCount, proposerCount, wishesMs = [] } = plan;
  const acceptors = names("a", acceptorCount);
  const config = { acceptors, ...quorums(acceptorCount), retryMs };
  const wishers = new Map(
    names("p", proposerCount).map((id, i) => [
      id,
      new Wisher(id, wishesMs[i] ?? setting.random(id).int(600)),
    ]),
  );
  const toldCount = () => [...wishers.values()].filter(({ told }) => told).length;
  return {
    nodes: {
      ...Object.fromEntries(acceptors.map((id) => [id, ({ Acceptor }: Exercise) => new Acceptor() as never])),
      ...Object.fromEntries(
        [...wishers.keys()].map((id) => [id, ({ Proposer }: Exercise) => new Proposer(config) as never]),
      ),
    },
    applications: Object.fromEntries(wishers) as never,
    invariants: toInvariants(claims(config.phase2Count), "messages"),
    script(_sim, event) {
      if (event.kind === "restart" && !event.inApp) wishers.get(event.node)?.restarted();
    },
    eventually: {
      "when nothing is wrong, every proposer learns what is chosen (invariant 8)": () => {
        const waiting = [...wishers].filter(([, { told }]) => !told).map(([id]) => id);
        return (
          waiting.length === 0 ||
          `${waiting.join(" and ")} still ${waiting.length === 1 ? "has" : "have"} no Chosen.`
        );
      },
    },
    completed: toldCount,
  };
}
