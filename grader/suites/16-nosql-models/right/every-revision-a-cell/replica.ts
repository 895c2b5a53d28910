import { app, type Context, type Node, type NodeId } from "#lib/sim";
import {
  type ReplicaConfig,
  type ReplicaMessage,
  type Revision,
  type RevisionId,
  revisionId,
} from "#protocol/16-nosql-models";
import { winner } from "./revisions.ts";

/** A revision on the disk. Of an ancestor that came in a line, only the place is known. */
interface Kept {
  readonly id: string;
  readonly parent: RevisionId | null;
  readonly content?: { readonly isDeleted: boolean; readonly body: Revision["body"] };
  /** The number of the change that brought it. */
  readonly change: number;
}

type Tree = ReadonlyMap<RevisionId, Kept>;

/** Keeps each revision in a cell of its own, as a tree, and looks for the leaves when they are needed. It asks at its start, too. */
export class Replica implements Node<ReplicaMessage, { readonly at: NodeId }> {
  readonly #config: ReplicaConfig;
  readonly #confirmed = new Map<NodeId, number>();

  constructor(config: ReplicaConfig) {
    this.#config = config;
  }

  onStart(ctx: Context<ReplicaMessage, { readonly at: NodeId }>): void {
    for (const at of this.#config.peers) this.onTimer(ctx, { at });
  }

  /** Each peer has its own timer. What a peer has confirmed is forgotten in a crash, and offered again. */
  onTimer(ctx: Context<ReplicaMessage, { readonly at: NodeId }>, { at }: { readonly at: NodeId }): void {
    ctx.setTimer({ at }, this.#config.syncMs);
    const all = keptOn(ctx);
    const upTo = all.reduce((most, { change }) => Math.max(most, change), 0);
    const from = this.#confirmed.get(at) ?? 0;
    const ids = new Set(all.filter(({ change }) => change > from).map(({ id }) => id));
    if (ids.size === 0) return;
    const changed = [...ids].map((id) => ({
      id,
      revisions: leavesOf(treeOf(ctx, id)).map(({ line }) => line[0]!),
    }));
    ctx.send(at, { type: "Changes", upTo, changed });
  }

  onMessage(ctx: Context<ReplicaMessage, never>, from: NodeId, message: ReplicaMessage): void {
    if (message.type === "Edit") {
      const { seq, id, parent, isDeleted, body } = message;
      const leaves = leavesOf(treeOf(ctx, id));
      const old = leaves.find(({ line }) => line[0] === parent);
      if (parent === null ? leaves.length > 0 : !old) return ctx.send(app, { type: "Outdated", seq });
      const revision = revisionId(parent, message);
      this.#add(ctx, id, { line: [revision, ...(old?.line ?? [])], isDeleted, body });
      ctx.disk.sync();
      ctx.send(app, { type: "Edited", seq, revision });
    }
    if (message.type === "Open") {
      const leaves = leavesOf(treeOf(ctx, message.id));
      const best = winner(leaves);
      leaves.sort((a, b) => Number(b === best) - Number(a === best));
      ctx.send(app, { type: "Opened", seq: message.seq, leaves });
    }
    if (message.type === "Changes") {
      const { upTo, changed } = message;
      const missing = changed
        .map(({ id, revisions }) => {
          const tree = treeOf(ctx, id);
          return { id, revisions: revisions.filter((it) => !tree.has(it)) };
        })
        .filter(({ revisions }) => revisions.length > 0);
      ctx.send(
        from,
        missing.length === 0 ? { type: "Checkpoint", upTo } : { type: "RevsDiff", upTo, missing },
      );
    }
    if (message.type === "RevsDiff") {
      const documents = message.missing.flatMap(({ id, revisions }) =>
        leavesOf(treeOf(ctx, id)).flatMap((revision) =>
          revisions.includes(revision.line[0]!) ? [{ id, revision }] : [],
        ),
      );
      ctx.send(from, { type: "BulkDocs", upTo: message.upTo, documents });
    }
    if (message.type === "BulkDocs") {
      for (const { id, revision } of message.documents) this.#add(ctx, id, revision);
      ctx.disk.sync();
      ctx.send(from, { type: "Checkpoint", upTo: message.upTo });
    }
    if (message.type === "Checkpoint")
      this.#confirmed.set(from, Math.max(message.upTo, this.#confirmed.get(from) ?? 0));
  }

  /** The whole line is one write. */
  #add(ctx: Context<ReplicaMessage, never>, id: string, { line, isDeleted, body }: Revision): void {
    const tree = treeOf(ctx, id);
    if (tree.has(line[0]!)) return;
    const change = 1 + keptOn(ctx).reduce((most, it) => Math.max(most, it.change), 0);
    const cells: { [cell: string]: Kept } = {};
    for (const [i, revision] of line.entries()) {
      if (tree.has(revision)) continue;
      const content = i === 0 ? { content: { isDeleted, body } } : {};
      cells[`${revision}/${id}`] = { id, parent: line[i + 1] ?? null, change, ...content };
    }
    ctx.disk.set(cells);
  }
}

function keptOn({ disk }: Context<ReplicaMessage, never>): Kept[] {
  return disk.keys().map((cell) => disk.get<Kept>(cell)!);
}

function treeOf({ disk }: Context<ReplicaMessage, never>, id: string): Tree {
  const own = disk.keys().filter((cell) => disk.get<Kept>(cell)!.id === id);
  return new Map(own.map((cell) => [cell.slice(0, cell.indexOf("/")), disk.get<Kept>(cell)!]));
}

function leavesOf(tree: Tree): Revision[] {
  const parents = new Set([...tree.values()].map(({ parent }) => parent));
  return [...tree].flatMap(([first, { content }]) => {
    if (parents.has(first) || !content) return [];
    const line: RevisionId[] = [];
    for (let id: RevisionId | null = first; id !== null; id = tree.get(id)?.parent ?? null) line.push(id);
    return [{ line, ...content }];
  });
}
