import { assertThat, fail } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { ControllerConfig, GroupId, MoveReplica } from "#protocol/19-your-database";
import { anomalies } from "../rules.ts";
import type { RepairEvidence } from "./repair-evidence.ts";

/** A move that the controller has sent. */
export interface SentMove {
  readonly request: MoveReplica;
  /** The group's members before the move. */
  readonly members: readonly NodeId[];
  readonly firstSentMs: number;
  lastSentMs: number;
  /** The steps that the database has taken: 1 once `to` is added, and 2 once `from` is removed. */
  stage: number;
  stageMs: number;
  /** When the controller first received `ReplicaMoved`, or first did so again after `mayBeForgotten`. */
  acknowledgedMs?: number;
  /** Set if the controller crashed before it had time to record the acknowledgment. */
  mayBeForgotten?: boolean;
}

/** A group, as of the last acknowledgment that the controller has received. */
export interface TrackedGroup {
  readonly id: GroupId;
  members: readonly NodeId[];
  spares: readonly NodeId[];
  latest?: SentMove;
  /** The moves that were justified when the controller wrote to its disk. It may have recorded any of them. */
  plans: { readonly from: NodeId; readonly to: NodeId }[];
}

type NodeTest = (node: NodeId) => boolean;

export function hasMajority(nodes: readonly NodeId[], isCounted: NodeTest): boolean {
  return nodes.filter(isCounted).length > nodes.length / 2;
}

/** Returns whether adding `to` can't cost the group its majority. */
export function isSafeToAdd(members: readonly NodeId[], to: NodeId, isResponsive: NodeTest): boolean {
  return isResponsive(to) || hasMajority([...members, to], isResponsive);
}

export function describeMove({ group, from, to }: MoveReplica): string {
  return `${group} from ${from} to ${to}`;
}

/** Follows the groups through the controller's moves, and checks each `MoveReplica` against invariants 9 to 11. */
export class RepairLedger {
  readonly groups: readonly TrackedGroup[];
  readonly moves = new Map<string, SentMove>();
  readonly #config: ControllerConfig;
  readonly #evidence: RepairEvidence;
  readonly #isResponsive: NodeTest;

  constructor(config: ControllerConfig, evidence: RepairEvidence) {
    this.#config = config;
    this.#evidence = evidence;
    this.#isResponsive = (node) => evidence.isResponsive(node);
    this.groups = Object.entries(config.groups).map(([id, members]) => {
      const used = [...members, ...config.formerMembers[id]!];
      return { id, members, spares: config.nodes.filter((node) => !used.includes(node)), plans: [] };
    });
  }

  onWrite(): void {
    for (const { members, spares, latest, plans } of this.groups) {
      if (latest && latest.acknowledgedMs === undefined) continue;
      if (!hasMajority(members, this.#isResponsive)) continue;
      for (const from of members.filter((node) => this.#evidence.isDead(node)))
        for (const to of spares.filter(this.#isResponsive))
          if (!plans.some((plan) => plan.from === from && plan.to === to)) plans.push({ from, to });
    }
  }

  onSend(request: MoveReplica, nowMs: number): SentMove {
    const { requestId, from, to } = request;
    const group = this.groups.find(({ id }) => id === request.group);
    const { nodes } = this.#config;
    if (
      !group ||
      !nodes.includes(from) ||
      !nodes.includes(to) ||
      typeof requestId !== "string" ||
      requestId[0] === "$"
    )
      fail(anomalies.malformedMessage, `the controller sent ${formatValue(request)}`);
    const known = this.moves.get(requestId);
    if (known && describeMove(known.request) !== describeMove(request))
      fail(
        anomalies.reusedId.of(requestId),
        `the move of ${describeMove(request)} has the requestId "${requestId}", ` +
          `as did the move of ${describeMove(known.request)}`,
      );
    if (!known) this.#checkValid(group, request);
    if (known?.acknowledgedMs === undefined) this.#checkHarmless(group, request);
    if (!known && !group.plans.some((plan) => plan.from === from && plan.to === to))
      this.#checkJustified(group, request);
    const move = known ?? {
      request,
      members: group.members,
      firstSentMs: nowMs,
      lastSentMs: nowMs,
      stage: 0,
      stageMs: 0,
    };
    if (!known) group.latest = move;
    move.lastSentMs = nowMs;
    this.moves.set(requestId, move);
    return move;
  }

  onAcknowledged(requestId: string, nowMs: number): void {
    const move = this.moves.get(requestId)!;
    if (move.acknowledgedMs === undefined) {
      const { from, to } = move.request;
      const group = this.groups.find(({ latest }) => latest === move)!;
      group.members = [...group.members.filter((node) => node !== from), to];
      group.spares = group.spares.filter((node) => node !== to);
      group.plans = [];
    } else if (!move.mayBeForgotten) return;
    move.acknowledgedMs = nowMs;
    move.mayBeForgotten = false;
  }

  onCrash(nowMs: number): void {
    for (const { latest } of this.groups)
      if (latest?.acknowledgedMs !== undefined && nowMs - latest.acknowledgedMs <= this.#config.retryMs)
        latest.mayBeForgotten = true;
  }

  #checkValid({ id, members, spares, latest }: TrackedGroup, request: MoveReplica): void {
    const { requestId, from, to } = request;
    const asked = `the controller asked to move ${describeMove(request)}`;
    if (latest && latest.acknowledgedMs === undefined)
      fail(
        anomalies.overlappingMoves.of(requestId, latest.request.requestId),
        `${asked} as "${requestId}", although "${latest.request.requestId}", ` +
          `which moves ${describeMove(latest.request)}, hasn't been acknowledged`,
      );
    const invalid = anomalies.invalidMove.of(requestId, latest?.request.requestId);
    assertThat(members.includes(from), invalid, `${asked}, but the members are ${members.join(", ")}`);
    const standing = members.includes(to) ? "is already a member of" : "is a former member of";
    assertThat(spares.includes(to), invalid, `${asked}, but ${to} ${standing} ${id}`);
  }

  #checkHarmless({ id, members }: TrackedGroup, request: MoveReplica): void {
    const { requestId, to } = request;
    if (isSafeToAdd(members, to, this.#isResponsive)) return;
    fail(
      anomalies.endangeredMajority.citing(...this.#evidence.cite(to)).of(requestId),
      `the controller asked to move ${describeMove(request)}, but ${this.#evidence.describe(to)} ` +
        `(suspectMs is ${this.#config.suspectMs}). With ${to} added, only ${members.filter(this.#isResponsive).length} ` +
        `of the ${members.length + 1} members of ${id} would be responsive`,
    );
  }

  #checkJustified({ members }: TrackedGroup, request: MoveReplica): void {
    const { requestId, from, to } = request;
    const { suspectMs, deadMs } = this.#config;
    const evidence = this.#evidence;
    const asked = `the controller asked to move ${describeMove(request)}`;
    assertThat(
      evidence.isResponsive(to),
      anomalies.unresponsiveSpare.citing(...evidence.cite(to)).of(requestId),
      `${asked}, but ${evidence.describe(to)} (suspectMs is ${suspectMs})`,
    );
    assertThat(
      evidence.isDead(from),
      anomalies.falseAlarm.citing(...evidence.cite(from)).of(requestId),
      `${asked}, but ${evidence.describeSilence(from)} (deadMs is ${deadMs})`,
    );
    assertThat(
      hasMajority(members, this.#isResponsive),
      anomalies.futileMove.of(requestId),
      `${asked}, but only ${members.filter(this.#isResponsive).length} of its ${members.length} members are responsive`,
    );
  }
}
