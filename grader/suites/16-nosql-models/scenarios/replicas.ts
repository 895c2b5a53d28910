import { History, SequentialClient } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Random } from "#lib/random";
import { canonical, type Json, type NodeId, type Violation } from "#lib/sim";
import type { Exercise, ReplicaMessage, Revision, RevisionId } from "#protocol/16-nosql-models";
import { anomalies } from "../rules.ts";

const devices: readonly NodeId[] = ["n1", "n2", "n3"];
const documents = ["bob", "tea"];

type UserOperation =
  | { readonly type: "open"; readonly id: string }
  | {
      readonly type: "edit";
      readonly id: string;
      readonly parent: RevisionId | null;
      readonly isDeleted: boolean;
      readonly body: Json;
    };

/** The user of one device, who makes `editCount` edits to what it shows and then only reads. */
class User {
  readonly self: NodeId;
  /** The leaves of each document, as of the latest read. */
  readonly seen = new Map<string, readonly Revision[]>();
  readonly acknowledged: { readonly id: string; readonly revision: RevisionId }[] = [];
  readonly client: SequentialClient<UserOperation, Json, ReplicaMessage>;
  isDone = false;
  readonly #editCount: number;

  constructor(
    self: NodeId,
    context: ScenarioContext,
    history: History<UserOperation, Json>,
    editCount: number,
  ) {
    this.self = self;
    this.#editCount = editCount;
    this.client = new SequentialClient({
      process: self,
      history,
      random: context.random(self),
      next: (index, random) => this.#next(index, random),
      shouldIssue: (index) => !this.#isEdit(index) || context.shouldIssue(self, index),
      request({ id: seq, input }) {
        const { type, ...rest } = input;
        return {
          to: self,
          message: { type: type === "open" ? "GetDoc" : "Edit", seq, ...rest } as ReplicaMessage,
        };
      },
      response: (message, { id, input }) => this.#onReply(message, id, input),
      thinkMs: 60,
      // Requests sent while the device is down are lost.
      timeoutMs: 300,
    });
  }

  #isEdit(index: number): boolean {
    return index % 2 === 1 && index < 2 * this.#editCount;
  }

  /** Alternates between reading a document and editing it. */
  #next(index: number, random: Random): UserOperation {
    const id = documents[(index >> 1) % documents.length]!;
    const actionRoll = random.next();
    const bodyRoll = random.next();
    this.isDone = index >= 2 * this.#editCount;
    if (!this.#isEdit(index)) return { type: "open", id };
    const leaves = this.seen.get(id) ?? [];
    // Usually edit the winner, but sometimes resolve a conflict by deleting a losing leaf.
    const other = leaves.findLast(({ isDeleted }, i) => i > 0 && !isDeleted);
    const edited = other && actionRoll < 0.3 ? other : leaves[0];
    const isDeleted = edited !== undefined && !edited.isDeleted && (edited === other || actionRoll > 0.8);
    // Occasionally two users make identical edits, which get the same revision ID.
    const body = isDeleted ? null : bodyRoll < 0.2 ? "same" : `${this.self}.${index}`;
    return { type: "edit", id, parent: edited?.history[0] ?? null, isDeleted, body };
  }

  #onReply(
    message: ReplicaMessage,
    seq: number,
    { id }: UserOperation,
  ): { outcome: "ok" | "fail" } | undefined {
    if (!("seq" in message) || message.seq !== seq) return undefined;
    if (message.type === "GetDocReply") this.seen.set(id, message.leaves);
    if (message.type === "Edited") this.acknowledged.push({ id, revision: message.revision });
    return { outcome: message.type === "Conflict" ? "fail" : "ok" };
  }
}

/** Builds three replicas, whose users edit the same two documents whether or not they are connected. */
export function replicaCluster(context: ScenarioContext, editCount: number): Cluster<Exercise> {
  const history = new History<UserOperation, Json>();
  const users = devices.map((self) => new User(self, context, history, editCount));
  return {
    nodes: Object.fromEntries(
      devices.map((self) => [
        self,
        ({ Replica }: Exercise) =>
          new Replica({ peers: devices.filter((peer) => peer !== self), syncMs: 80 }) as never,
      ]),
    ),
    applications: Object.fromEntries(users.map(({ self, client }) => [self, client as never])),
    history: history as never,
    eventually: [
      {
        anomaly: anomalies.strandedRevision,
        check: () => {
          const busy = users.find(({ isDone }) => !isDone);
          return busy
            ? `the application on ${busy.self} hasn't finished its edits.`
            : (findStrandedEdit(users) ?? true);
        },
      },
      {
        anomaly: anomalies.noConvergence,
        check: () => findDivergence(users) ?? true,
      },
    ],
    completed: () => history.count("ok"),
  };
}

function findStrandedEdit(users: readonly User[]): Violation | undefined {
  for (const { self, acknowledged } of users)
    for (const { id, revision } of acknowledged)
      for (const other of users) {
        const leaves = other.seen.get(id) ?? [];
        if (!leaves.some(({ history }) => history.includes(revision)))
          return {
            anomaly: anomalies.strandedRevision
              .citing({ type: "Edited", revision })
              .of(id, revision, other.self),
            text: `${self} acknowledged revision ${revision} of ${id}, but it isn't in the history of any leaf at ${other.self}.`,
          };
      }
  return undefined;
}

function findDivergence([first, ...others]: readonly User[]): Violation | undefined {
  for (const id of documents)
    for (const other of others) {
      const [here, there] = [first!, other].map(({ seen }) => seen.get(id) ?? []);
      if (serializeLeaves(here!) !== serializeLeaves(there!))
        return {
          text:
            `the replicas of ${id} have diverged: ${first!.self} has the leaves ${formatLeaves(here!)}, ` +
            `but ${other.self} has ${formatLeaves(there!)} (each lists its winner first).`,
          about: [id, first!.self, other.self],
        };
    }
  return undefined;
}

/** Serializes leaves for comparison. The winner must come first, but the order of the rest doesn't matter. */
function serializeLeaves([best, ...others]: readonly Revision[]): string {
  return canonical([best ?? null, ...others.map((leaf) => canonical(leaf)).sort()]);
}

function formatLeaves(leaves: readonly Revision[]): string {
  return (
    leaves.map(({ history, isDeleted }) => `${history[0]}${isDeleted ? " (deleted)" : ""}`).join(", ") ||
    "none"
  );
}
