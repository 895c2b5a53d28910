/**
 * A tombstone is purged a grace period after every replica has acknowledged it.
 * The removal joins the current batch, like any other write.
 */
import type { NodeId } from "#lib/sim";
import type { PurgeTombstone, ReplicaConfig, Row, Version } from "#protocol/04-quorum-store";
import { isSameVersion } from "./quorum.ts";
import { type Batch, loadRow, type ReplicaContext, rowDiskKey } from "./storage.ts";

export function purgeIfReplicated(
  ctx: ReplicaContext,
  { replicas, fallbacks, graceMs }: ReplicaConfig,
  { key, version }: Row,
  ackedBy: readonly NodeId[],
): void {
  // A hint can outlive any grace period, so with hints the tombstones stay.
  if (graceMs === null || fallbacks.length > 0) return;
  if (!replicas.every((node) => ackedBy.includes(node))) return;
  for (const to of replicas) ctx.send(to, { type: "PurgeTombstone", key, version });
}

export function startGracePeriod(
  ctx: ReplicaContext,
  { graceMs }: ReplicaConfig,
  { key, version }: PurgeTombstone,
): void {
  if (graceMs !== null) ctx.setTimer({ type: "GraceExpired", key, version }, graceMs);
}

export function endGracePeriod(ctx: ReplicaContext, batch: Batch, key: string, version: Version): void {
  const row = loadRow(ctx, key);
  if (row?.value === null && isSameVersion(row.version, version))
    batch.write(ctx, { [rowDiskKey(key)]: undefined });
}
