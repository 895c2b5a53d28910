import { History, SequentialClient } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Random } from "#lib/random";
import { canonical, type Json, type NodeId } from "#lib/sim";
import type { Exercise, ReplicaMessage, Revision, RevisionId } from "#protocol/16-nosql-models";

const devices: readonly NodeId[] = ["n1", "n2", "n3"];
const documents = ["bob", "tea"];

type Asked =
  | { readonly type: "open"; readonly id: string }
  | {
      readonly type: "edit";
      readonly id: string;
      readonly parent: RevisionId | null;
      readonly isDeleted: boolean;
      readonly body: Json;
    };

/** A person with a device, who edits what the device shows. Afterwards, this person only reads. */
class Person {
  readonly self: NodeId;
  /** The leaves of each document, as the device has shown them last. */
  readonly seen = new Map<string, readonly Revision[]>();
  readonly confirmed: { readonly id: string; readonly revision: RevisionId }[] = [];
  readonly client: SequentialClient<Asked, Json, ReplicaMessage>;
  isDone = false;
  readonly #editCount: number;

  constructor(self: NodeId, setting: ScenarioContext, history: History<Asked, Json>, editCount: number) {
    this.self = self;
    this.#editCount = editCount;
    this.client = new SequentialClient({
      process: self,
      history,
      random: setting.random(self),
      next: (index, random) => this.#next(index, random),
      shouldIssue: (index) => !this.#isEdit(index) || setting.shouldIssue(self, index),
      request({ id: seq, input }) {
        const { type, ...rest } = input;
        return {
          to: self,
          message: { type: type === "open" ? "Open" : "Edit", seq, ...rest } as ReplicaMessage,
        };
      },
      response: (message, { id, input }) => this.#hear(message, id, input),
      thinkMs: 60,
      // While a device is down, it hears nothing.
      timeoutMs: 300,
    });
  }

  #isEdit(index: number): boolean {
    return index % 2 === 1 && index < 2 * this.#editCount;
  }

  /** First the document is opened, and then it's edited. */
  #next(index: number, random: Random): Asked {
    const id = documents[(index >> 1) % documents.length]!;
    const [drawn, place] = [random.next(), random.next()];
    this.isDone = index >= 2 * this.#editCount;
    if (!this.#isEdit(index)) return { type: "open", id };
    const leaves = this.seen.get(id) ?? [];
    // Mostly what the person sees: the winner. Sometimes a conflict, which is deleted.
    const other = leaves.findLast(({ isDeleted }, i) => i > 0 && !isDeleted);
    const edited = other && drawn < 0.3 ? other : leaves[0];
    const isDeleted = edited !== undefined && !edited.isDeleted && (edited === other || drawn > 0.8);
    // Two people may make the same edit.
    const body = isDeleted ? null : place < 0.2 ? "same" : `${this.self}.${index}`;
    return { type: "edit", id, parent: edited?.line[0] ?? null, isDeleted, body };
  }

  #hear(message: ReplicaMessage, seq: number, { id }: Asked): { outcome: "ok" | "fail" } | undefined {
    if (!("seq" in message) || message.seq !== seq) return undefined;
    if (message.type === "Opened") this.seen.set(id, message.leaves);
    if (message.type === "Edited") this.confirmed.push({ id, revision: message.revision });
    return { outcome: message.type === "Outdated" ? "fail" : "ok" };
  }
}

/** Three devices, each with a person who edits two documents, online or not. */
export function replicaCluster(setting: ScenarioContext, editCount: number): Cluster<Exercise> {
  const history = new History<Asked, Json>();
  const people = devices.map((self) => new Person(self, setting, history, editCount));
  return {
    nodes: Object.fromEntries(
      devices.map((self) => [
        self,
        ({ Replica }: Exercise) =>
          new Replica({ peers: devices.filter((it) => it !== self), syncMs: 80 }) as never,
      ]),
    ),
    applications: Object.fromEntries(people.map(({ self, client }) => [self, client as never])),
    history: history as never,
    eventually: {
      "a confirmed edit reaches every replica (invariant 4)": () => {
        const busy = people.find(({ isDone }) => !isDone);
        return busy ? `The application of ${busy.self} still has edits.` : (lostEdit(people) ?? true);
      },
      "all replicas have the same leaves (invariant 5)": () => difference(people) ?? true,
    },
    completed: () => history.count("ok"),
  };
}

function lostEdit(people: readonly Person[]): string | undefined {
  for (const { self, confirmed } of people)
    for (const { id, revision } of confirmed)
      for (const other of people) {
        const leaves = other.seen.get(id) ?? [];
        if (!leaves.some(({ line }) => line.includes(revision)))
          return `${self} confirmed the revision ${revision} of ${id}, but ${other.self} has no leaf with this revision in its line.`;
      }
  return undefined;
}

function difference([first, ...others]: readonly Person[]): string | undefined {
  for (const id of documents)
    for (const other of others) {
      const [here, there] = [first!, other].map(({ seen }) => seen.get(id) ?? []);
      if (textOf(here!) !== textOf(there!))
        return `${first!.self} has the leaves ${names(here!)} of ${id}, and ${other.self} has ${names(there!)}.`;
    }
  return undefined;
}

/** The winner, and the others in any order. */
function textOf([best, ...others]: readonly Revision[]): string {
  return canonical([best ?? null, ...others.map((it) => canonical(it)).sort()]);
}

function names(leaves: readonly Revision[]): string {
  return (
    leaves.map(({ line, isDeleted }) => `${line[0]}${isDeleted ? " (deleted)" : ""}`).join(", ") || "none"
  );
}
