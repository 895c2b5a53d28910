/*
 * Plays the whole database around 19.9's controller, so that a run is cheap and a fault can be aimed at any stage of a move.
 * `RepairLedger` judges what the controller sends, and this file judges what it fails to send.
 */
import { commonAnomalies } from "#engine/course/rules.ts";
import { assertThat, type CrashHooks, fail, type RunContext, varyNumber } from "#engine/testkit/index.ts";
import { type Effect, NodeHarness, type NodeId, type SentMessage } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type {
  ControllerConfig,
  ControllerMessage,
  Exercise,
  GroupId,
  Ping,
} from "#protocol/19-your-database";
import { anomalies } from "../rules.ts";
import { controllerId, createController } from "../scenarios/controller-host.ts";
import { RepairEvidence } from "./repair-evidence.ts";
import {
  describeMove,
  hasMajority,
  isSafeToAdd,
  RepairLedger,
  type SentMove,
  type TrackedGroup,
} from "./repair-ledger.ts";

/** The states of a node, each with the words in which a run's account reports it. */
export const conditions = {
  up: "came back",
  down: "went down",
  slow: "began to take a few rounds to answer",
  lossy: "began to miss every other Ping",
  partitioned: "lost touch with the other nodes, but not with the controller",
  overloaded: "began to take longer than suspectMs to answer, but less than deadMs",
  flapping: "began to answer only now and then, but within deadMs",
};
export type NodeCondition = keyof typeof conditions;

/** A message to the controller. */
export interface Delivery {
  readonly atMs: number;
  readonly from: NodeId;
  readonly message: ControllerMessage;
  /** When the request that it answers was sent. */
  readonly askedMs: number;
}

const roundTripMs = 20;
const maxBacklog = 5_000;

export class RepairWorld {
  readonly config: ControllerConfig;
  readonly ledger: RepairLedger;
  readonly harness: NodeHarness<ControllerMessage, unknown>;
  /** The messages that the controller has received, from which a script can make duplicates. */
  readonly received: Delivery[] = [];
  /** The acknowledgments that `lose` has kept from the controller, which a script can deliver late. */
  readonly withheld: Delivery[] = [];
  /** For some nodes, an old Pong that arrives again right behind each of their replies. */
  readonly echoes = new Map<NodeId, Delivery>();
  /** Decides whether the controller crashes in a handler. */
  crashHooks: CrashHooks | undefined;
  /** Runs after a crash that `crashHooks` has caused, and before the restart. */
  onCrash = () => {};
  readonly #run: RunContext | undefined;
  readonly #work: Exercise;
  readonly #evidence: RepairEvidence;
  readonly #conditions = new Map<NodeId, NodeCondition>();
  readonly #pingedMs = new Map<NodeId, number>();
  readonly #answeredMs = new Map<NodeId, number>();
  readonly #losses = new Map<GroupId, "requests" | "replies" | undefined>();
  #inbox: Delivery[] = [];
  #crash: ReturnType<CrashHooks["decide"]>;
  /** The last time at which a fault began or ended. Every deadline counts from it. */
  #stableMs = 0;
  /** The last time at which the controller may have started to count every node's silence afresh. */
  #recountMs = 0;
  readonly #changedMs = new Map<NodeId, number>();

  constructor(run: RunContext | undefined, work: Exercise, config: ControllerConfig) {
    this.#run = run;
    this.#work = work;
    this.config = { ...config, deadMs: config.deadMs + varyNumber(0, 0, 99) };
    this.#evidence = new RepairEvidence(this.config);
    this.ledger = new RepairLedger(this.config, this.#evidence);
    this.harness = new NodeHarness(createController(work, this.config), {
      self: controllerId,
      peers: config.nodes,
      startsDown: true,
      decideCrash: (effects: readonly Effect[]) => {
        this.#crash = this.crashHooks?.decide({ effects, unsyncedCount: this.harness.unsyncedCount });
        return this.#crash && effects.length - this.#crash.skippedCount;
      },
    });
  }

  get nowMs(): number {
    return this.harness.nowMs;
  }

  /** The group that scripts aim their faults at. */
  get s1(): TrackedGroup {
    return this.ledger.groups.find(({ id }) => id === "s1")!;
  }

  start(): void {
    this.#stableMs = this.nowMs;
    this.#recountMs = this.nowMs;
    this.#handle(this.harness.restart(createController(this.#work, this.config)));
  }

  /** Records a step of the run, and restarts the deadlines. */
  note(text: string): void {
    this.#run?.step(`${text} at ${this.nowMs} ms`);
    this.#stableMs = this.nowMs;
  }

  set(condition: NodeCondition, ...nodes: readonly NodeId[]): void {
    const changed = nodes.filter((node) => this.#getCondition(node) !== condition);
    for (const node of changed) {
      this.#conditions.set(node, condition);
      this.#changedMs.set(node, this.nowMs);
    }
    if (changed.length > 0) this.note(`${changed.join(", ")} ${conditions[condition]}`);
  }

  /** Loses the requests or the replies of a group's moves, or with `undefined` stops doing so. */
  lose(what: "requests" | "replies" | undefined, group: GroupId = "s1"): void {
    this.#losses.set(group, what);
    this.note(
      what
        ? `the network began to lose the ${what} of ${group}'s moves`
        : `${group}'s moves got through again`,
    );
  }

  crash(downMs = 0): void {
    this.note(`the controller crashed${downMs > 0 ? ` for ${downMs} ms` : " and restarted"}`);
    this.ledger.onCrash(this.nowMs);
    this.harness.crash();
    this.#setTime(this.nowMs + downMs);
    this.#inbox = this.#inbox.filter(({ atMs }) => atMs >= this.nowMs);
    this.start();
  }

  pause(ms: number): void {
    this.note(`the controller paused for ${ms} ms`);
    this.#setTime(this.nowMs + ms);
    this.#stableMs = this.nowMs;
    this.#recountMs = this.nowMs;
  }

  /** Schedules a message. A duplicate is no excuse for missing a deadline, so this restarts none. */
  enqueue(delivery: Delivery): void {
    this.#inbox.splice(this.#inbox.findLastIndex(({ atMs }) => atMs <= delivery.atMs) + 1, 0, delivery);
    if (this.#inbox.length > maxBacklog)
      fail(commonAnomalies.flood, "the controller has thousands of messages in flight");
  }

  /** Lets `ms` pass, or less if `isDone` returns true after one of the controller's handlers. */
  advance(ms: number, isDone?: () => boolean): void {
    const endMs = this.nowMs + ms;
    while (this.nowMs < endMs) {
      const roundEndMs = Math.min(endMs, this.nowMs + this.config.retryMs);
      for (let count = 0; this.#step(roundEndMs); count++) {
        if (isDone?.()) return;
        if (count > maxBacklog)
          fail(commonAnomalies.flood, "the controller handled thousands of events in one round");
      }
      this.#setTime(roundEndMs);
      this.#checkDeadlines();
    }
  }

  /** Waits for longer than it may take to start a move. */
  outwait(): void {
    this.advance(this.config.deadMs + 6 * this.config.retryMs);
  }

  /** Waits until the current move of s1 has been sent and has reached a stage. A deadline fails the run if it never does. */
  awaitMove(stage = 0): SentMove {
    const group = this.s1;
    const isReached = () =>
      group.latest?.acknowledgedMs === undefined && (group.latest?.stage ?? -1) >= stage;
    while (!isReached() && this.#isOwed(group)) this.advance(this.config.retryMs, isReached);
    return group.latest!;
  }

  /** Waits until the controller has made every repair that it can. */
  settle(): void {
    while (this.ledger.groups.some((group) => this.#isOwed(group))) this.advance(this.config.retryMs);
    this.advance(2 * this.config.retryMs);
  }

  #setTime(nowMs: number): void {
    this.harness.nowMs = Math.max(this.nowMs, nowMs);
    this.#evidence.advanceTo(this.nowMs);
  }

  /** Handles the next event, and returns false if there is none by `untilMs`. */
  #step(untilMs: number): boolean {
    const { harness } = this;
    const delivery = this.#inbox[0];
    const dueMs = Math.min(harness.nextTimerMs, delivery?.atMs ?? Number.POSITIVE_INFINITY);
    if (dueMs > untilMs) return false;
    this.#setTime(dueMs);
    if (delivery?.atMs !== dueMs) {
      this.#handle(harness.fire(harness.takeTimer(dueMs)!.timer));
      return true;
    }
    const { from, message, askedMs } = this.#inbox.shift()!;
    this.received.push(delivery);
    if (message.type === "ReplicaMoved") this.ledger.onAcknowledged(message.requestId, this.nowMs);
    else if (message.type === "Pong") this.#evidence.onPong(from, askedMs, message.id);
    this.#handle(harness.receive(from, message));
    return true;
  }

  #handle(sent: readonly SentMessage<ControllerMessage>[]): void {
    if (this.harness.effects.some(({ effect }) => effect === "write")) this.ledger.onWrite();
    for (const { to, message } of sent) {
      const isToNode = this.config.nodes.includes(to);
      if (isToNode && message?.type === "Ping") this.#onPing(to, message);
      else if (isToNode && message?.type === "MoveReplica")
        this.#onMove(to, this.ledger.onSend(message, this.nowMs));
      else fail(anomalies.malformedMessage, `the controller sent ${formatValue(message)} to ${to}`);
    }
    if (!this.#crash) return;
    this.note("the controller crashed in a handler and restarted");
    this.ledger.onCrash(this.nowMs);
    this.harness.crash(this.#crash.survivingWrites);
    this.onCrash();
    this.start();
  }

  #onPing(node: NodeId, { id }: Ping): void {
    const { retryMs, deadMs } = this.config;
    const minGapsMs: { [condition: string]: number } = {
      lossy: 1.5 * retryMs,
      flapping: deadMs - 5 * retryMs,
    };
    const condition = this.#getCondition(node);
    const gapMs = this.nowMs - (this.#answeredMs.get(node) ?? Number.NEGATIVE_INFINITY);
    this.#pingedMs.set(node, this.nowMs);
    if (condition === "down" || gapMs < (minGapsMs[condition] ?? 0)) return;
    this.#answeredMs.set(node, this.nowMs);
    this.#reply(node, { type: "Pong", id });
  }

  /** Like the reconciliation loop of 19.6, a move takes one step for each request that gets through. */
  #onMove(node: NodeId, move: SentMove): void {
    const loss = this.#losses.get(move.request.group);
    if (loss === "requests" || !this.#isWorking(node) || !this.#canProceed(move)) return;
    if (this.nowMs - move.stageMs < roundTripMs) return;
    if (move.stage < 2) {
      move.stage++;
      move.stageMs = this.nowMs;
      return;
    }
    const message = { type: "ReplicaMoved", requestId: move.request.requestId } as const;
    if (loss === "replies")
      this.withheld.push({ atMs: this.nowMs, from: node, message, askedMs: this.nowMs });
    else this.#reply(node, message);
  }

  #reply(from: NodeId, message: ControllerMessage): void {
    const { retryMs, deadMs } = this.config;
    const delaysMs: { [condition: string]: number } = {
      slow: 2.5 * retryMs,
      overloaded: deadMs - 4 * retryMs,
    };
    const atMs = this.nowMs + (delaysMs[this.#getCondition(from)] ?? roundTripMs);
    this.enqueue({ atMs, from, message, askedMs: this.nowMs });
    const echo = this.echoes.get(from);
    if (echo) this.enqueue({ ...echo, atMs });
  }

  #getCondition(node: NodeId): NodeCondition {
    return this.#conditions.get(node) ?? "up";
  }

  readonly #isWorking = (node: NodeId) => ["up", "slow", "lossy"].includes(this.#getCondition(node));

  /** Returns whether every controller will find a node responsive, and go on doing so. */
  readonly #isAnswering = (node: NodeId) =>
    this.#isWorking(node) || this.#getCondition(node) === "partitioned";

  #canProceed({ stage, members, request }: SentMove): boolean {
    return stage === 2 || hasMajority([...members, request.to], this.#isWorking);
  }

  #mustSend({ members, request }: SentMove): boolean {
    return isSafeToAdd(members, request.to, this.#isAnswering);
  }

  #mustFinish(move: SentMove): boolean {
    const hasRelay =
      hasMajority([...move.members, move.request.to], this.#isWorking) || this.#isWorking(move.request.to);
    return (
      this.#mustSend(move) && this.#canProceed(move) && hasRelay && !this.#losses.get(move.request.group)
    );
  }

  /** Returns a member that the controller must start to replace. */
  #findDueMember({ members, spares, latest, plans }: TrackedGroup): NodeId | undefined {
    if (
      latest &&
      (latest.acknowledgedMs === undefined || (latest.mayBeForgotten && !this.#mustFinish(latest)))
    )
      return undefined;
    // The controller may be holding back a move that it has recorded, but never sent.
    if (plans.some(({ to }) => !isSafeToAdd(members, to, this.#isAnswering))) return undefined;
    if (!hasMajority(members, this.#isAnswering) || !spares.some(this.#isAnswering)) return undefined;
    return members.find((node) => this.#getCondition(node) === "down");
  }

  #isOwed(group: TrackedGroup): boolean {
    const { latest } = group;
    if (latest && latest.acknowledgedMs === undefined) return this.#mustFinish(latest);
    return this.#findDueMember(group) !== undefined;
  }

  /** Returns a sentence to append to a verdict if a finished move is still being sent, or else "". */
  #describeIgnoredAcknowledgment(move: SentMove | undefined): string {
    if (move?.acknowledgedMs === undefined) return "";
    if (move.lastSentMs - move.acknowledgedMs <= 3 * this.config.retryMs) return "";
    return `. The controller kept sending the move of ${describeMove(move.request)} after its ReplicaMoved had arrived`;
  }

  #checkDeadlines(): void {
    const { nodes, retryMs, deadMs } = this.config;
    const measure = (sinceMs = 0) => this.nowMs - Math.max(sinceMs, this.#stableMs);
    if (!this.#evidence.isSurelyConnected()) this.#recountMs = this.nowMs;
    for (const node of nodes) {
      const gapMs = measure(this.#pingedMs.get(node));
      if (gapMs > 3 * retryMs)
        fail(
          anomalies.missingPing.of(node),
          `${node} has had no Ping for ${gapMs} ms (retryMs is ${retryMs})`,
        );
    }
    for (const group of this.ledger.groups) {
      const { id, latest, spares } = group;
      const due = this.#findDueMember(group);
      const waitMs = measure(latest?.acknowledgedMs);
      const silenceMs = this.nowMs - Math.max(this.#changedMs.get(due ?? "") ?? 0, this.#recountMs);
      if (due !== undefined && waitMs > 10 * retryMs && Math.max(waitMs, silenceMs) > deadMs + 10 * retryMs)
        fail(
          anomalies.missingRepair
            .citing(
              { type: "Pong", sender: due, isLast: true },
              { type: "ReplicaMoved", requestId: latest?.request.requestId },
            )
            .of(latest?.request.requestId),
          `${due} has been down for ${this.nowMs - this.#changedMs.get(due)!} ms (deadMs is ${deadMs}), but is still in ${id}, ` +
            `although a majority and the spare ${spares.find(this.#isAnswering)} have answered for the last ${waitMs} ms` +
            this.#describeIgnoredAcknowledgment(latest),
        );
      if (!latest || latest.acknowledgedMs !== undefined) continue;
      const abandoned = anomalies.abandonedMove.of(latest.request.requestId);
      const name = `the move of ${describeMove(latest.request)}`;
      assertThat(
        !this.#mustSend(latest) || measure(latest.lastSentMs) <= 8 * retryMs,
        abandoned,
        `${name} is unacknowledged and safe to send, but was last sent ${this.nowMs - latest.lastSentMs} ms ago`,
      );
      assertThat(
        !this.#mustFinish(latest) || measure(latest.firstSentMs) <= 100 * retryMs,
        abandoned,
        `${name} is unfinished after ${measure(latest.firstSentMs)} ms, because its requests go to nodes that can't reach the group`,
      );
    }
  }
}
