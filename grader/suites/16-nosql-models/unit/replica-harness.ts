import { app, type Json, type NodeId } from "#lib/sim";
import type { Exercise, Named, ReplicaMessage, Revision, RevisionId } from "#protocol/16-nosql-models";
import { assertThat, RestartableHarness } from "../../../testkit/index.ts";

export type ReplicaClass = Exercise["Replica"];
const syncMs = 50;

type Kind = ReplicaMessage["type"];
type Of<K extends Kind> = Extract<ReplicaMessage, { type: K }>;

/** One replica of the work, n1. The test plays its application and the other replicas. */
export class ReplicaHarness extends RestartableHarness<ReplicaMessage> {
  #seq = 0;

  constructor(Replica: ReplicaClass, peers: readonly NodeId[] = ["n2", "n22"]) {
    super(() => new Replica({ peers, syncMs }), { self: "n1", peers });
  }

  edit(id: string, parent: RevisionId | null, body: Json, isDeleted = false): ReplicaMessage | undefined {
    const seq = ++this.#seq;
    return this.#answer(seq, { type: "Edit", seq, id, parent, isDeleted, body });
  }

  /** An edit that must succeed. Gives its revision. */
  edited(id: string, parent: RevisionId | null, body: Json, isDeleted = false): RevisionId {
    const answer = this.edit(id, parent, body, isDeleted);
    assertThat(
      answer?.type === "Edited",
      `An edit of the document ${JSON.stringify(id)} had the parent ${parent ?? "null, because the document is new"}. n1 should answer Edited, but it answered ${answer?.type ?? "nothing"} (invariant 6)`,
    );
    return answer.revision;
  }

  open(id: string): readonly Revision[] {
    const seq = ++this.#seq;
    const answer = this.#answer(seq, { type: "Open", seq, id });
    assertThat(answer?.type === "Opened", `n1 was asked to Open ${JSON.stringify(id)}, but gave no answer`);
    return answer.leaves;
  }

  #answer(seq: number, message: ReplicaMessage): ReplicaMessage | undefined {
    const sent = this.node.receive(app, message);
    return sent.find(({ to, message: it }) => to === app && "seq" in it && it.seq === seq)?.message;
  }

  /** Lets a few syncs pass. Gives what n1 last offered to a peer. */
  offered(peer: NodeId): Of<"Changes"> | undefined {
    return this.last(this.node.advance(3 * syncMs), peer, "Changes");
  }

  /** A message of a peer arrives. Gives the answer of this type. */
  hear<K extends Kind>(peer: NodeId, message: ReplicaMessage, kind: K): Of<K> | undefined {
    return this.last(this.node.receive(peer, message), peer, kind);
  }

  last<K extends Kind>(
    sent: readonly { readonly to: NodeId; readonly message: ReplicaMessage }[],
    peer: NodeId,
    kind: K,
  ): Of<K> | undefined {
    return sent.findLast(({ to, message }) => to === peer && message.type === kind)?.message as
      | Of<K>
      | undefined;
  }
}

/** The same for any order of the documents and revisions. */
export function sorted(named: readonly Named[] = []): Named[] {
  return named
    .map(({ id, revisions }) => ({ id, revisions: [...revisions].sort() }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}
