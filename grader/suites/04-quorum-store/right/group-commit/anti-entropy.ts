/**
 * Anti-entropy over a sparse Merkle tree, in which a path is a string of base-4
 * digits. Received rows join the batch, and rows are sent only once they are
 * durable. Hashes promise nothing, so they go out at once.
 */
import type { NodeId } from "#lib/sim";
import {
  digest,
  type MerkleHashes,
  type MerkleRows,
  type ReplicaConfig,
  type Row,
} from "#protocol/04-quorum-store";
import { isNewer } from "./quorum.ts";
import { type Batch, loadAllRows, type ReplicaContext, rowDiskKey, storeIfNewer } from "./storage.ts";

const DIGITS = ["0", "1", "2", "3"];
const DEPTH = 5;

/** The hash of a subtree that has no rows. */
const EMPTY = "";

function leafOf(key: string): string {
  const index = Number.parseInt(digest(key).slice(0, 8), 16);
  const leafCount = DIGITS.length ** DEPTH;
  return (index % leafCount).toString(DIGITS.length).padStart(DEPTH, "0");
}

function childrenOf(path: string): string[] {
  return DIGITS.map((digit) => path + digit);
}

export function merkleTree(rows: readonly Row[]): {
  readonly [path: string]: string;
} {
  const leaves = new Map<string, string[]>();
  for (const { key, version, value } of rows) {
    const leaf = leafOf(key);
    const entry = JSON.stringify([key, version.counter, version.node, value]);
    leaves.set(leaf, [...(leaves.get(leaf) ?? []), entry]);
  }

  const tree: Record<string, string> = { "": EMPTY };
  for (const [leaf, entries] of leaves) tree[leaf] = digest(entries.sort().join());
  let level = [...leaves.keys()];
  for (let depth = DEPTH - 1; depth >= 0; depth--) {
    level = [...new Set(level.map((path) => path.slice(0, depth)))];
    for (const path of level) {
      const hashes = childrenOf(path).map((child) => tree[child] ?? EMPTY);
      tree[path] = digest(hashes.join());
    }
  }
  return tree;
}

export function scheduleAntiEntropy(ctx: ReplicaContext, { antiEntropyMs, replicas }: ReplicaConfig): void {
  if (antiEntropyMs !== null && replicas.includes(ctx.self))
    ctx.setTimer({ type: "AntiEntropy" }, antiEntropyMs);
}

export function startAntiEntropyRound(ctx: ReplicaContext, config: ReplicaConfig): void {
  const peers = config.replicas.filter((node) => node !== ctx.self);
  if (peers.length > 0) {
    const peer = peers[ctx.random.int(peers.length)]!;
    const root = merkleTree(loadAllRows(ctx))[""]!;
    ctx.send(peer, { type: "MerkleHashes", hashes: { "": root } });
  }
  scheduleAntiEntropy(ctx, config);
}

export function onMerkleHashes(ctx: ReplicaContext, batch: Batch, from: NodeId, message: MerkleHashes): void {
  const tree = merkleTree(loadAllRows(ctx));
  const hashes: Record<string, string> = {};
  const leaves: string[] = [];
  for (const [path, hash] of Object.entries(message.hashes)) {
    if ((tree[path] ?? EMPTY) === hash) continue;
    if (path.length === DEPTH) leaves.push(path);
    else for (const child of childrenOf(path)) hashes[child] = tree[child] ?? EMPTY;
  }
  if (Object.keys(hashes).length > 0) ctx.send(from, { type: "MerkleHashes", hashes });
  if (leaves.length > 0) sendRows(ctx, batch, from, leaves, rowsIn(ctx, leaves));
}

export function onMerkleRows(
  ctx: ReplicaContext,
  batch: Batch,
  from: NodeId,
  { paths, rows }: MerkleRows,
): void {
  for (const row of rows) storeIfNewer(ctx, batch, row);
  const theirs = new Map(rows.map(({ key, version }) => [key, version]));
  const missing = rowsIn(ctx, paths).filter(({ key, version }) => isNewer(version, theirs.get(key) ?? null));
  if (missing.length > 0) sendRows(ctx, batch, from, [], missing);
}

function rowsIn(ctx: ReplicaContext, leaves: readonly string[]): Row[] {
  const wanted = new Set(leaves);
  return loadAllRows(ctx).filter(({ key }) => wanted.has(leafOf(key)));
}

function sendRows(
  ctx: ReplicaContext,
  batch: Batch,
  to: NodeId,
  paths: readonly string[],
  rows: readonly Row[],
): void {
  const diskKeys = rows.map(({ key }) => rowDiskKey(key));
  batch.sendWhenDurable(ctx, diskKeys, to, { type: "MerkleRows", paths, rows });
}
