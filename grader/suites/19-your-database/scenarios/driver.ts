import { History } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { Anomaly, AnyApplication, Invariant, NodeId, SimEvent, Simulation } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type {
  DatabaseConfig,
  DatabaseReply,
  DatabaseRequest,
  Elected,
  Exercise,
  GroupId,
  RangeSplit,
  SplitRange,
} from "#protocol/19-your-database";
import { anomalies } from "../rules.ts";
import type { Feature } from "./account/ablation.ts";
import type { RequestedSplit } from "./account/splits.ts";
import { type Task, TaskScheduler } from "./tasks.ts";

/** A request or reply of any part, including 19.8. */
export type ClientRequest = DatabaseRequest | SplitRange;
type ClientReply = DatabaseReply | RangeSplit;

/** For each kind of request, the types of its replies and the time that database.ts allows for one. */
const contracts = {
  Call: { replies: ["CallResult"], deadlineMs: 3_000 },
  GetTimestamp: { replies: ["TimestampReply"], deadlineMs: 3_000 },
  Execute: { replies: ["Executed", "SerializationFailure"], deadlineMs: 10_000 },
  Transact: { replies: ["Transacted"], deadlineMs: 10_000 },
  MoveReplica: { replies: ["ReplicaMoved"], deadlineMs: 10_000 },
  SplitRange: { replies: ["RangeSplit"], deadlineMs: 10_000 },
};

const stalls: { readonly [type: string]: typeof anomalies.unanswered } = {
  MoveReplica: anomalies.stalledMove,
  SplitRange: anomalies.stalledSplit,
};

/** A reply, and the node and event at which a client received it. */
export interface Received<Reply = ClientReply> {
  readonly reply: Reply;
  readonly node: NodeId;
  readonly eventIndex: number;
}

interface AwaitedReply {
  readonly request: ClientRequest;
  readonly askedNodes: Set<NodeId>;
  received?: Received;
  resume?: () => void;
}

/**
 * Plays the clients of every node, like Jepsen's control node. It knows which faults it has caused, and so when the
 * database owes it an answer, but it never looks inside a message between nodes.
 */
export class Driver extends TaskScheduler {
  readonly config: DatabaseConfig;
  readonly context: ScenarioContext;
  readonly random: Random;
  readonly history = new History<unknown, unknown>();
  /** The checks of the history, which run at the end. */
  readonly invariants: Invariant[] = [];
  readonly observers = new Set<(event: SimEvent) => void>();
  /** The winner of each group's latest election, with the index of the event that reported it. */
  readonly leaders = new Map<
    GroupId,
    { readonly node: NodeId; readonly term: number; readonly index: number }
  >();
  /** The nodes that needn't answer, each with its condition, such as "down". */
  readonly faultyNodes = new Map<NodeId, string>();
  /** The time from which deadlines count. It is in the future while the faults allow no guarantee. */
  stableFromMs = 0;
  /** Request IDs start with each of these in turn. */
  idPrefixes: readonly string[] = ["r"];
  /** The transactions that each operation of the history sent, by the name of its process. */
  readonly requestsByOperation = new Map<string, ClientRequest[]>();
  /** The feature that this run does without, if it is a rerun for a diagnosis. */
  without: Feature | undefined;
  /** The splits that have been requested, by child. */
  readonly splits = new Map<GroupId, RequestedSplit>();
  /** The half of a split whose majority is down, while clients use only the other. */
  stoppedRelative: GroupId | undefined;
  /** A sentence for failure messages, which says what fault was last injected, and at what moment. */
  injectedFault = "";
  /** The busy nodes and the groups that this sentence names, which the trace should show even if the failure is elsewhere. */
  bystanders: readonly (NodeId | GroupId)[] = [];
  /** The time between a client's retries. */
  retryMs: number;
  /** Makes waiting clients ask a leader as soon as it is elected, before it can have committed anything. */
  asksNewLeaders = false;
  /** Until the given time, this node's clients ask no other node, and no other clients ask it. */
  pin: { readonly node: NodeId; readonly untilMs: number } | undefined;
  sim!: Simulation;
  readonly #pending = new Map<string, AwaitedReply>();
  readonly #outboxes = new Map<NodeId, ClientRequest[]>();
  readonly #crashCounts = new Map<NodeId, number>();
  /** The index of the event at which each node last restarted. */
  readonly #restartIndexes = new Map<NodeId, number>();
  #requestCount = 0;
  /** Lower timestamps are left to the scripts that spell out their commands. */
  #nextTs = 10;
  #completedCount = 0;

  constructor(context: ScenarioContext, config: DatabaseConfig) {
    super();
    this.config = config;
    this.context = context;
    this.retryMs = config.retryMs;
    this.random = context.random("faults");
  }

  /** Returns a cluster that runs until `main` has finished. */
  toCluster(createNode: Cluster<Exercise>["nodes"][NodeId], main: Task): Cluster<Exercise> {
    let isDone = false;
    function* runMain(): Task {
      yield* main;
      isDone = true;
    }
    const application: AnyApplication = {
      onMessage() {},
      onTimer: (ctx) => {
        for (const request of this.#outboxes.get(ctx.self)!.splice(0)) ctx.send(ctx.self, request);
      },
    };
    const { nodes } = this.config;
    return {
      nodes: Object.fromEntries(nodes.map((id) => [id, createNode])),
      applications: Object.fromEntries(nodes.map((id) => [id, application])),
      history: this.history,
      invariants: this.invariants,
      eventually: [
        { anomaly: anomalies.unanswered, check: () => isDone || "the clients never finished their work." },
      ],
      completed: () => this.#completedCount,
      script: (sim, event) => {
        if (!this.sim) sim.at(1, () => this.spawn(runMain()));
        this.sim = sim;
        this.#onEvent(event);
      },
    };
  }

  *sleep(ms: number): Task {
    yield (resume) => this.sim.at(this.sim.now + ms, resume);
  }

  /** Waits for an event that satisfies `isWanted`, but for no longer than `maxMs`. */
  *waitFor(isWanted: (event: SimEvent) => boolean, maxMs: number): Task {
    yield (resume) => {
      const finish = () => this.observers.delete(observer) && resume();
      const observer = (event: SimEvent) => isWanted(event) && finish();
      this.observers.add(observer);
      this.sim.at(this.sim.now + maxMs, finish);
    };
  }

  /** Fails the run, and never resumes. `earlier` lists the replies that the trace should show. */
  *fail(anomaly: Anomaly, text: string, ...earlier: readonly (Received<unknown> | undefined)[]): Task<never> {
    return yield* this.#report(anomaly, text, earlier);
  }

  /** Fails the run because something hasn't happened in the last `waitedMs`, which may be due to unlucky elections. */
  *missDeadline(anomaly: Anomaly, text: string, waitedMs: number): Task<never> {
    return yield* this.#report(anomaly, text, [], this.sim.now - waitedMs);
  }

  *#report(
    anomaly: Anomaly,
    text: string,
    earlier: readonly (Received<unknown> | undefined)[],
    waitStartMs?: number,
  ): Task<never> {
    // A wrong answer that is already in the history matters more than a stall.
    if (anomaly.rule.class !== "safety") this.sim.finish();
    const indexes = earlier.flatMap((received) => received?.eventIndex ?? []);
    const since = this.#describeChangesSince(Math.min(...indexes));
    this.sim.reportViolation(anomaly, {
      text: `${text}${since.text} ${this.injectedFault}`.trimEnd(),
      about: anomaly.subjects,
      earlier: [...indexes, ...since.indexes],
      waitStartMs,
    });
    for (;;) yield () => {};
  }

  /** If two replies contradict each other, a restart or an election between them is usually the occasion. */
  #describeChangesSince(eventIndex: number): { text: string; indexes: number[] } {
    const restarts = [...this.#restartIndexes].filter(([, index]) => index > eventIndex);
    const elections = [...this.leaders].filter(([, { index }]) => index > eventIndex);
    const changes = [
      ...(restarts.length > 0 ? [`${restarts.map(([node]) => node).join(", ")} restarted`] : []),
      ...elections.map(([group, { node }]) => `${group} elected ${node}`),
    ];
    return {
      text: changes.length > 0 ? ` In between, ${changes.join(", and ")}.` : "",
      indexes: [...restarts.map(([, index]) => index), ...elections.map(([, { index }]) => index)],
    };
  }

  /** Records a change in a node's health, which restarts the deadlines. */
  setCondition(node: NodeId, condition?: string): void {
    if (this.sim.isDestroyed(node)) return;
    if (condition) this.faultyNodes.set(node, condition);
    else this.faultyNodes.delete(node);
    this.stableFromMs = Math.max(this.stableFromMs, this.sim.now);
  }

  createRequestId(): string {
    return `${this.idPrefixes[this.#requestCount % this.idPrefixes.length]}${++this.#requestCount}`;
  }

  /** Reserves `count` timestamps for clients that call a shard directly, and returns the first. */
  issueTimestamp(count = 1): number {
    this.#nextTs += count;
    return this.#nextTs - count;
  }

  /** Sends a request once, without waiting for a reply. */
  send(node: NodeId, request: ClientRequest): void {
    this.#outboxes.set(node, [...(this.#outboxes.get(node) ?? []), request]);
    this.sim.wakeApplication(node, "request");
  }

  /**
   * Sends a request to the nodes that `chooseNodes` returns, every `retryMs`, and returns the first reply. An Execute is
   * sent only once, and gets `undefined` if its node crashes.
   */
  *request(
    request: ClientRequest,
    chooseNodes: () => readonly NodeId[],
    operation = "",
  ): Task<Received | undefined> {
    if (request.type === "MoveReplica" && this.without === "moves") return undefined;
    if ("sql" in request)
      this.requestsByOperation.set(operation, [...(this.requestsByOperation.get(operation) ?? []), request]);
    const id = identify(request);
    const { replies, deadlineMs } = contracts[request.type];
    const pending: AwaitedReply = { request, askedNodes: new Set() };
    const sentMs = this.sim.now;
    let nodes = chooseNodes();
    const crashCount = this.#crashCounts.get(nodes[0]!);
    this.#pending.set(id, pending);
    while (!pending.received) {
      const isOnce = request.type === "Execute";
      if (isOnce && (!this.sim.isUp(nodes[0]!) || this.#crashCounts.get(nodes[0]!) !== crashCount))
        return undefined;
      const owing = nodes.filter((node) => !this.faultyNodes.has(node));
      if (owing.length > 0 && this.sim.now - Math.max(sentMs, this.stableFromMs) > deadlineMs)
        yield* this.#failUnanswered(request, owing, sentMs);
      // The first choice is empty if it was a leader that clients must avoid, and whose successor isn't elected yet.
      if (!isOnce && this.sim.now > sentMs) nodes = chooseNodes();
      for (const node of isOnce && pending.askedNodes.size > 0 ? [] : nodes) {
        pending.askedNodes.add(node);
        this.send(node, request);
      }
      yield (resume) => {
        pending.resume = resume;
        this.sim.at(this.sim.now + this.retryMs, resume);
      };
    }
    this.#pending.delete(id);
    const { reply, node } = pending.received;
    if (!replies.includes(reply.type))
      yield* this.fail(
        anomalies.malformedReply.of(id),
        `${node} answered ${request.type} ${id}. Expected ${replies.join(" or ")}, got ${formatValue(reply)}.`,
      );
    this.#completedCount++;
    return pending.received;
  }

  *#failUnanswered(request: ClientRequest, nodes: readonly NodeId[], sentMs: number): Task {
    const faults = [...this.faultyNodes].map(([node, condition]) => `${node} is ${condition}`);
    const anomaly = this.stoppedRelative
      ? anomalies.dependentGroup
      : (stalls[request.type] ?? anomalies.unanswered);
    const aside = this.stoppedRelative
      ? ` ${this.stoppedRelative} has no majority, but doesn't own that key.`
      : "";
    const since = Math.max(sentMs, this.stableFromMs);
    const state = faults.length > 0 ? faults.join(", ") : "every node is up";
    yield* this.missDeadline(
      anomaly.of("requestId" in request ? request.requestId : request.client),
      `${describeRequest(request)} got no reply from ${nodes.join(", ")} between ${since} ` +
        `and ${this.sim.now} ms, although a majority was reachable all that time (${state}).${aside}`,
      this.sim.now - since,
    );
  }

  #resendTo(node: NodeId): void {
    for (const { request, askedNodes } of this.#pending.values()) {
      if ("sql" in request) continue;
      askedNodes.add(node);
      this.send(node, request);
    }
  }

  #onEvent(event: SimEvent): void {
    const { kind, node, inApp, index } = event;
    if (kind === "crash") this.#crashCounts.set(node, (this.#crashCounts.get(node) ?? 0) + 1);
    if (kind === "restart") this.#restartIndexes.set(node, index);
    const message = inApp ? (event.message as ClientReply | Elected | undefined) : undefined;
    const missing = message && findMissingField(message);
    if (missing) {
      const text = `${node} sent its application a message without a valid ${missing}: ${formatValue(message)}.`;
      return void this.spawn(this.fail(anomalies.malformedReply.of(node), text));
    }
    if (message?.type === "Elected" && message.term > (this.leaders.get(message.group)?.term ?? -1))
      this.leaders.set(message.group, { node, term: message.term, index });
    if (message?.type === "Elected" && this.asksNewLeaders) this.#resendTo(node);
    if (this.observers.size > 0) for (const observer of [...this.observers]) observer(event);
    if (!message || message.type === "Elected") return;
    const pending = this.#pending.get(identify(message));
    if (!pending?.askedNodes.has(node)) return;
    pending.received ??= { reply: message, node, eventIndex: index };
    pending.resume?.();
  }
}

/** Returns a field that a client needs in order to tell what a message is about. Unknown types of messages are ignored. */
function findMissingField(message: ClientReply | Elected): string | undefined {
  if (message.type === "Elected")
    return typeof message.group === "string" && typeof message.term === "number"
      ? undefined
      : "group and term";
  if (message.type === "Transacted")
    return typeof message.client === "string" && typeof message.seq === "number"
      ? undefined
      : "client and seq";
  if (typeof message.requestId === "string") return undefined;
  return Object.values(contracts).some(({ replies }) => replies.includes(message.type))
    ? "requestId"
    : undefined;
}

/** Returns the ID that pairs a reply with its request. */
function identify(message: ClientRequest | ClientReply): string {
  if (message.type !== "Transact" && message.type !== "Transacted") return message.requestId;
  return `${formatValue(message.seq)} of ${formatValue(message.client)}`;
}

function describeRequest(request: ClientRequest): string {
  const name = `${request.type} ${identify(request)}`;
  if (request.type === "Call") return `${name} (${request.command.type} ${request.command.key})`;
  if (request.type === "SplitRange") return `${name} (at ${request.key})`;
  return request.type === "MoveReplica"
    ? `${name} (${request.group}, from ${request.from} to ${request.to})`
    : name;
}
