import { app, type Context, type Node, type NodeId } from "#lib/sim";
import {
  type BulkDocs,
  type Changes,
  type Edit,
  type Named,
  type ReplicaConfig,
  type ReplicaMessage,
  type Revision,
  revisionId,
} from "#protocol/16-nosql-models";
import { merge, winner } from "./revisions.ts";

type ReplicaContext = Context<ReplicaMessage, "sync">;

/** An entry of the log. The first entry is change 1. */
interface Change {
  readonly id: string;
  readonly revision: Revision;
}

/** The disk's log has every revision in the order in which this replica learned it. The documents are in memory. */
export class Replica implements Node<ReplicaMessage, "sync"> {
  readonly #config: ReplicaConfig;
  readonly #leavesOf = new Map<string, readonly Revision[]>();
  readonly #lastChange = new Map<string, number>();

  constructor(config: ReplicaConfig) {
    this.#config = config;
  }

  onStart(ctx: ReplicaContext): void {
    const { log } = ctx.disk;
    for (let i = log.first; i < log.end; i++) this.#apply(log.get<Change>(i)!, i + 1);
    ctx.setTimer("sync", this.#config.syncMs);
  }

  onTimer(ctx: ReplicaContext): void {
    ctx.setTimer("sync", this.#config.syncMs);
    const upTo = ctx.disk.log.end;
    for (const peer of this.#config.peers) {
      const confirmed = this.#confirmedBy(ctx, peer);
      if (confirmed >= upTo) continue;
      const changed: Named[] = [];
      for (const [id, change] of this.#lastChange)
        if (change > confirmed) changed.push({ id, revisions: this.#known(id).map(({ line }) => line[0]!) });
      ctx.send(peer, { type: "Changes", upTo, changed });
    }
  }

  onMessage(ctx: ReplicaContext, from: NodeId, message: ReplicaMessage): void {
    if (message.type === "Edit") this.#edit(ctx, message);
    if (message.type === "Open") {
      const leaves = this.#known(message.id);
      const best = winner(leaves);
      const winnerFirst = [...leaves].sort((a, b) => Number(b === best) - Number(a === best));
      ctx.send(app, { type: "Opened", seq: message.seq, leaves: winnerFirst });
    }
    if (message.type === "Changes") this.#compare(ctx, from, message);
    if (message.type === "RevsDiff") {
      const documents = message.missing.flatMap(({ id, revisions }) =>
        revisions.flatMap((wanted) => {
          const revision = this.#known(id).find(({ line }) => line[0] === wanted);
          return revision ? [{ id, revision }] : [];
        }),
      );
      ctx.send(from, { type: "BulkDocs", upTo: message.upTo, documents });
    }
    if (message.type === "BulkDocs") this.#take(ctx, from, message);
    if (message.type === "Checkpoint" && message.upTo > this.#confirmedBy(ctx, from))
      ctx.disk.set(`confirmed by ${from}`, message.upTo);
  }

  #edit(ctx: ReplicaContext, { seq, id, parent, isDeleted, body }: Edit): void {
    const leaves = this.#known(id);
    const read = leaves.find(({ line }) => line[0] === parent);
    const isFirst = parent === null && leaves.length === 0;
    if (!read && !isFirst) return ctx.send(app, { type: "Outdated", seq });
    const name = revisionId(parent, { isDeleted, body });
    this.#learn(ctx, id, { line: read ? [name, ...read.line] : [name], isDeleted, body });
    ctx.disk.sync();
    ctx.send(app, { type: "Edited", seq, revision: name });
  }

  #compare(ctx: ReplicaContext, peer: NodeId, { upTo, changed }: Changes): void {
    const missing: Named[] = [];
    for (const { id, revisions } of changed) {
      const known = new Set(this.#known(id).flatMap(({ line }) => line));
      const unknown = revisions.filter((revision) => !known.has(revision));
      if (unknown.length > 0) missing.push({ id, revisions: unknown });
    }
    if (missing.length > 0) ctx.send(peer, { type: "RevsDiff", upTo, missing });
    else ctx.send(peer, { type: "Checkpoint", upTo });
  }

  #take(ctx: ReplicaContext, peer: NodeId, { upTo, documents }: BulkDocs): void {
    for (const { id, revision } of documents) {
      const isKnown = this.#known(id).some(({ line }) => line.includes(revision.line[0]!));
      if (!isKnown) this.#learn(ctx, id, revision);
    }
    ctx.disk.sync();
    ctx.send(peer, { type: "Checkpoint", upTo });
  }

  #learn(ctx: ReplicaContext, id: string, revision: Revision): void {
    ctx.disk.log.append({ id, revision });
    this.#apply({ id, revision }, ctx.disk.log.end);
  }

  #apply({ id, revision }: Change, number: number): void {
    this.#leavesOf.set(id, merge(this.#known(id), revision));
    this.#lastChange.set(id, number);
  }

  #known(id: string): readonly Revision[] {
    return this.#leavesOf.get(id) ?? [];
  }

  #confirmedBy(ctx: ReplicaContext, peer: NodeId): number {
    return ctx.disk.get<number>(`confirmed by ${peer}`) ?? 0;
  }
}
