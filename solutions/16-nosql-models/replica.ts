import { app, type Context, type Node, type NodeId } from "#lib/sim";
import {
  type BulkDocs,
  type Changes,
  type Edit,
  type Named,
  type Open,
  type ReplicaConfig,
  type ReplicaMessage,
  type Revision,
  type RevisionId,
  type RevsDiff,
  revisionId,
} from "#protocol/16-nosql-models";
import { merge, winner } from "./revisions.ts";

type ReplicaContext = Context<ReplicaMessage, "sync">;

/** What the disk has of a document. */
interface Entry {
  readonly leaves: readonly Revision[];
  /** The number of the document's last change. */
  readonly change: number;
}

/** The disk has a cell "document/ID" for each document, and "has/PEER": the changes that the peer has confirmed. */
export class Replica implements Node<ReplicaMessage, "sync"> {
  readonly #config: ReplicaConfig;

  constructor(config: ReplicaConfig) {
    this.#config = config;
  }

  onStart(ctx: ReplicaContext): void {
    ctx.setTimer("sync", this.#config.syncMs);
  }

  onTimer(ctx: ReplicaContext): void {
    for (const peer of this.#config.peers) this.#offer(ctx, peer);
    ctx.setTimer("sync", this.#config.syncMs);
  }

  onMessage(ctx: ReplicaContext, from: NodeId, message: ReplicaMessage): void {
    switch (message.type) {
      case "Edit":
        return this.#edit(ctx, message);
      case "Open":
        return this.#open(ctx, message);
      case "Changes":
        return this.#compare(ctx, from, message);
      case "RevsDiff":
        return this.#give(ctx, from, message);
      case "BulkDocs":
        return this.#take(ctx, from, message);
      case "Checkpoint":
        // A Checkpoint may arrive late, and the peer hasn't lost anything since then.
        return ctx.disk.set(`has/${from}`, Math.max(message.upTo, this.#hasUpTo(ctx, from)));
    }
  }

  #edit(ctx: ReplicaContext, { seq, id, parent, isDeleted, body }: Edit): void {
    const leaves = this.#leaves(ctx, id);
    const edited = leaves.find(({ line }) => line[0] === parent);
    if (!edited && (parent !== null || leaves.length > 0)) return ctx.send(app, { type: "Outdated", seq });
    const revision = revisionId(parent, { isDeleted, body });
    this.#save(ctx, id, { line: [revision, ...(edited?.line ?? [])], isDeleted, body });
    ctx.disk.sync();
    ctx.send(app, { type: "Edited", seq, revision });
  }

  #open(ctx: ReplicaContext, { seq, id }: Open): void {
    const leaves = this.#leaves(ctx, id);
    const first = winner(leaves);
    const others = leaves.filter((leaf) => leaf !== first);
    ctx.send(app, { type: "Opened", seq, leaves: first ? [first, ...others] : [] });
  }

  #offer(ctx: ReplicaContext, peer: NodeId): void {
    const [from, upTo] = [this.#hasUpTo(ctx, peer), ctx.disk.get<number>("changes") ?? 0];
    if (from === upTo) return;
    const changed = ctx.disk.keys("document/").flatMap((cell): Named[] => {
      const { leaves, change } = ctx.disk.get<Entry>(cell)!;
      if (change <= from) return [];
      return [{ id: cell.slice("document/".length), revisions: leaves.map(({ line }) => line[0]!) }];
    });
    ctx.send(peer, { type: "Changes", upTo, changed });
  }

  #compare(ctx: ReplicaContext, peer: NodeId, { upTo, changed }: Changes): void {
    const missing = changed.flatMap(({ id, revisions }): Named[] => {
      const unknown = revisions.filter((revision) => !this.#knows(ctx, id, revision));
      return unknown.length > 0 ? [{ id, revisions: unknown }] : [];
    });
    ctx.send(peer, missing.length > 0 ? { type: "RevsDiff", upTo, missing } : { type: "Checkpoint", upTo });
  }

  #give(ctx: ReplicaContext, peer: NodeId, { upTo, missing }: RevsDiff): void {
    const documents = missing.flatMap(({ id, revisions }) =>
      this.#leaves(ctx, id)
        // If a revision was edited in the meantime, the next Changes names the new leaf.
        .filter(({ line }) => revisions.includes(line[0]!))
        .map((revision) => ({ id, revision })),
    );
    ctx.send(peer, { type: "BulkDocs", upTo, documents });
  }

  #take(ctx: ReplicaContext, peer: NodeId, { upTo, documents }: BulkDocs): void {
    for (const { id, revision } of documents) {
      // A repeated message brings no news, so it's no change that the peers must hear of.
      if (!this.#knows(ctx, id, revision.line[0]!)) this.#save(ctx, id, revision);
    }
    ctx.disk.sync();
    ctx.send(peer, { type: "Checkpoint", upTo });
  }

  /** The document and the number of its change are one write. Otherwise, a crash could leave a change that no peer hears of. */
  #save(ctx: ReplicaContext, id: string, revision: Revision): void {
    const change = (ctx.disk.get<number>("changes") ?? 0) + 1;
    const leaves = merge(this.#leaves(ctx, id), revision);
    ctx.disk.set({ [`document/${id}`]: { leaves, change }, changes: change });
  }

  #knows(ctx: ReplicaContext, id: string, revision: RevisionId): boolean {
    return this.#leaves(ctx, id).some(({ line }) => line.includes(revision));
  }

  #leaves(ctx: ReplicaContext, id: string): readonly Revision[] {
    return ctx.disk.get<Entry>(`document/${id}`)?.leaves ?? [];
  }

  #hasUpTo(ctx: ReplicaContext, peer: NodeId): number {
    return ctx.disk.get<number>(`has/${peer}`) ?? 0;
  }
}
