import { type Cluster, measurePauses } from "#lib/nemesis";
import {
  app,
  canonical,
  type Effect,
  type Failure,
  type Invariant,
  type NodeId,
  type SimEvent,
  type Simulation,
  type Violation,
} from "#lib/sim";
import type { Exercise, MemberConfig, MemberMessage } from "#protocol/17-failures-and-rebalancing";
import { anomalies } from "../rules.ts";

export type MemberExports = Pick<Exercise, "Member">;

export const defaultConfig = {
  periodMs: 200,
  ackTimeoutMs: 50,
  indirectChecks: 2,
  suspicionTimeoutMs: 1_000,
  retransmitLimit: 9,
};

/** The time in which a member may postpone reading one message, and then postpone sending the result. */
export const batchingMs = 10;

export const nodeNames = (count: number): NodeId[] => Array.from({ length: count }, (_, i) => `n${i + 1}`);

export interface MemberClusterOptions {
  readonly ids: readonly NodeId[];
  /** 0 disables gossip, leaving only the probes. */
  readonly maxPiggybacked: number;
  /** The members that crash permanently, and when. */
  readonly deaths?: ReadonlyMap<NodeId, number>;
  /** Whether the members check their own health (17.7). */
  readonly localHealth?: boolean;
}

/** A member's reports to its application. A crash clears `down`. */
interface MemberView {
  readonly down: Set<NodeId>;
  /** The time of the last failed probe of each peer. */
  readonly probeFailedMs: Map<NodeId, number>;
}

/** Builds a cluster of members, and tracks each one's view of the others. */
export class MemberCluster {
  readonly ids: readonly NodeId[];
  readonly deaths: ReadonlyMap<NodeId, number>;
  /** Every ordered pair of members whose first member survives the run. */
  readonly pairs: readonly (readonly [id: NodeId, other: NodeId])[];
  nowMs = 0;
  sentCount = 0;
  readonly #config: MemberConfig;
  readonly #views: ReadonlyMap<NodeId, MemberView>;
  #ackCount = 0;
  /** The last time that `checkViews` found a wrong view, or else the time of its first call. */
  #lastWrongMs: number | undefined;

  constructor({ ids, maxPiggybacked, deaths = new Map(), localHealth = false }: MemberClusterOptions) {
    this.ids = ids;
    this.deaths = deaths;
    const survivors = ids.filter((id) => !deaths.has(id));
    this.pairs = survivors.flatMap((id) =>
      ids.filter((other) => other !== id).map((other) => [id, other] as const),
    );
    this.#config = { ...defaultConfig, members: ids, maxPiggybacked, localHealth };
    this.#views = new Map(ids.map((id) => [id, { down: new Set(), probeFailedMs: new Map() }]));
  }

  cluster(
    invariants: readonly Invariant[] = [],
  ): Cluster<MemberExports> & Required<Pick<Cluster<MemberExports>, "script">> {
    return {
      timingAssumption: explainLongPause,
      nodes: Object.fromEntries(
        this.ids.map((id) => [id, ({ Member }: MemberExports) => new Member(this.#config)]),
      ),
      applications: Object.fromEntries(this.ids.map((id) => [id, { onMessage() {} }])),
      completed: () => this.#ackCount,
      invariants: [
        checkProbeFailures(),
        ...(this.#config.localHealth ? [checkLocalHealth()] : []),
        ...invariants,
      ],
      script: (sim, event) => this.#script(sim, event),
    };
  }

  believesDown(id: NodeId, other: NodeId): boolean {
    return this.#views.get(id)!.down.has(other);
  }

  probeFailedMs(id: NodeId, other: NodeId): number {
    return this.#views.get(id)!.probeFailedMs.get(other) ?? 0;
  }

  /** Returns true if every live member's view has been correct for `durationMs`, or else the reason why not. */
  checkViews(durationMs: number): true | Violation {
    this.#lastWrongMs ??= this.nowMs;
    for (const [id, other] of this.pairs) {
      const isDead = this.deaths.has(other);
      if (this.believesDown(id, other) === isDead) continue;
      this.#lastWrongMs = this.nowMs;
      return isDead
        ? {
            anomaly: anomalies.undetectedFailure.of(id, other),
            text: `${other} is dead, but ${id} hasn't reported it down.`,
          }
        : {
            anomaly: anomalies.falsePositive
              .citing({ sender: id, type: "Down", node: other, isLast: true })
              .of(id, other),
            text: `${other} is alive, but ${id} still lists it as dead.`,
          };
    }
    return (
      this.nowMs > this.#lastWrongMs + durationMs ||
      `the members' views have been correct only since ${this.#lastWrongMs} ms.`
    );
  }

  #script(sim: Simulation, event: SimEvent): void {
    this.nowMs = sim.now;
    if (event.index === 0) for (const [id, ms] of this.deaths) sim.at(ms, () => sim.crash(id));
    // The nemesis restarts the nodes that it crashes, but this one must stay down.
    if (event.kind === "restart" && sim.now >= (this.deaths.get(event.node) ?? Infinity))
      sim.crash(event.node);
    if (event.inApp) return;
    const { down, probeFailedMs } = this.#views.get(event.node)!;
    if (event.kind === "crash") down.clear();
    if ((event.message as MemberMessage | undefined)?.type === "Ack") this.#ackCount++;
    for (const effect of event.effects) {
      if (effect.effect !== "send") continue;
      const message = effect.message as MemberMessage;
      if (effect.to !== app) this.sentCount++;
      else if (message.type === "ProbeFailed") probeFailedMs.set(message.node, sim.now);
      else if (message.type === "Down") down.add(message.node);
      else if (message.type === "Up") down.delete(message.node);
    }
  }
}

/** Returns the messages of one type among `effects`, with their recipients. */
export function findSent<Type extends MemberMessage["type"]>(
  effects: readonly Effect[],
  type: Type,
): { readonly to: NodeId; readonly message: Extract<MemberMessage, { readonly type: Type }> }[] {
  type Sent = Effect & { to: NodeId; message: Extract<MemberMessage, { readonly type: Type }> };
  return effects.filter(
    (effect): effect is Sent => effect.effect === "send" && (effect.message as MemberMessage).type === type,
  );
}

/** Follows the timers that are short enough to end a batch, to tell how long a pause has delayed a member's messages. */
class BatchTimers {
  /** When each member's timers are due. */
  readonly #dueMs = new Map<NodeId, Map<string, number>>();

  /** Returns the time by which the event's messages would have left without a pause. */
  onEvent({ node, kind, timer, ms, effects }: SimEvent): number {
    const timers = this.#dueMs.get(node) ?? new Map<string, number>();
    this.#dueMs.set(node, timers);
    const unpausedMs = Math.min(ms, ...timers.values());
    if (kind === "crash") timers.clear();
    if (kind === "timer" && timers.size > 0) timers.delete(canonical(timer));
    for (const effect of effects) {
      if (effect.effect === "setTimer" && effect.delayMs <= batchingMs / 2)
        timers.set(canonical(effect.timer), ms + effect.delayMs);
      else if ("timer" in effect && timers.size > 0) timers.delete(canonical(effect.timer));
    }
    return unpausedMs;
  }
}

/** Checks that every reported failure is of a probe that got no Ack, direct or relayed. */
function checkProbeFailures(): Invariant {
  /** The recent probes, keyed by origin and target, as in "n1 n2". */
  const probes = new Map<string, { readonly seq: number; readonly ms: number; ackedMs?: number }[]>();
  const batchTimers = new BatchTimers();
  return {
    anomaly: anomalies.wronglyFailedProbe,
    onEvent(event) {
      const { ms, node, inApp, message, effects } = event;
      if (inApp) return undefined;
      const reportMs = batchTimers.onEvent(event);
      const received = message as MemberMessage | undefined;
      if (received?.type === "Ack" && received.origin === node) {
        for (const [pair, sent] of probes) {
          if (!pair.startsWith(`${node} `)) continue;
          for (const probe of sent) if (probe.seq === received.seq) probe.ackedMs ??= ms;
        }
      }
      for (const { message: failure } of findSent(effects, "ProbeFailed")) {
        const sent = probes.get(`${node} ${failure.node}`);
        if (!sent)
          return {
            anomaly: anomalies.wronglyFailedProbe.of(node, failure.node),
            text: `${node} reported a failed probe of ${failure.node}, which it has never probed.`,
          };
        if (sent.every(({ ackedMs = ms }) => ackedMs + batchingMs < reportMs))
          return {
            anomaly: anomalies.wronglyFailedProbe.of(node, failure.node),
            text: `${node} reported a failed probe of ${failure.node}, although its last probe had been acked.`,
          };
      }
      for (const { to, message: ping } of findSent(effects, "Ping")) {
        if (ping.origin !== node) continue;
        const recent = (probes.get(`${node} ${to}`) ?? []).filter(
          (probe) => probe.ms > ms - defaultConfig.periodMs,
        );
        probes.set(`${node} ${to}`, [...recent, { seq: ping.seq, ms }]);
      }
      return undefined;
    },
  };
}

/** Checks invariant 11. Any Ack proves that a member's messages get through, even one that it only relays. */
function checkLocalHealth(): Invariant {
  const lastAckMs = new Map<NodeId, number>();
  return {
    anomaly: anomalies.unhealthyAccuser,
    onEvent({ ms, node, inApp, message, effects }) {
      const received = message as MemberMessage | undefined;
      if (!inApp && received?.type === "Ack") lastAckMs.set(node, ms);
      const [failure] = findSent(effects, "ProbeFailed");
      const last = lastAckMs.get(node);
      // Allow two periods, because a slow clock stretches them.
      if (!failure || (last !== undefined && last > ms - 2 * defaultConfig.periodMs)) return undefined;
      return {
        anomaly: anomalies.unhealthyAccuser
          .citing({ receiver: node, type: "Ack", isLast: true })
          .of(node, failure.message.node),
        text:
          `${node} reported a failed probe of ${failure.message.node}, but it has had no Ack from any ` +
          `member ${last === undefined ? "so far" : `since ${last} ms`}, so it may itself be isolated.`,
      };
    },
  };
}

/** Explains an accusation whose health check would have been recent enough, had the accuser not been paused since. */
function explainLongPause({ anomaly, ms }: Failure, events: readonly SimEvent[]): string | undefined {
  if (anomaly.name !== anomalies.unhealthyAccuser.name) return undefined;
  const [accuser = "", accused] = anomaly.subjects;
  const ack = events.findLast(
    ({ node, message }) => node === accuser && (message as MemberMessage | undefined)?.type === "Ack",
  );
  if (!ack) return undefined;
  const pausedMs = measurePauses(accuser, events) - measurePauses(accuser, events.slice(0, ack.index));
  const { periodMs } = defaultConfig;
  if (pausedMs < periodMs / 2 || ms - ack.ms - pausedMs >= 2 * periodMs) return undefined;
  return (
    `${accuser} got an Ack at ${ack.ms} ms, was paused for at least ${pausedMs} ms, and then reported a failed probe of ${accused}. ` +
    "A health check assumes that its period ends on time, so after a long pause a member acts on stale evidence."
  );
}
