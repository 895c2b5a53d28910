/**
 * Hinted handoff, with one record per replica and key. Hints share the batch
 * with rows, and a HintAck waits until its record is durable.
 */
import type { NodeId } from "#lib/sim";
import type { FallbackAssignment, Hint, ReplicaConfig, Version } from "#protocol/04-quorum-store";
import { isNewer } from "./quorum.ts";
import { type Batch, type ReplicaContext, toRow } from "./storage.ts";

const HINT_PREFIX = "hint/";

export function hintDiskKey(intendedReplica: NodeId, key: string): string {
  return `${HINT_PREFIX}${intendedReplica}/${key}`;
}

export function assignFallbacks(
  replicas: readonly NodeId[],
  responded: readonly NodeId[],
  fallbacks: readonly NodeId[],
): FallbackAssignment[] {
  return replicas
    .filter((node) => !responded.includes(node))
    .slice(0, fallbacks.length)
    .map((intendedReplica, i) => ({
      fallback: fallbacks[i]!,
      intendedReplica,
    }));
}

export function storeHint(
  ctx: ReplicaContext,
  batch: Batch,
  config: ReplicaConfig,
  from: NodeId,
  hint: Hint,
): void {
  const { intendedReplica, key, version } = hint;
  const diskKey = hintDiskKey(intendedReplica, key);
  // While there are hints, the timer is already running.
  if (ctx.disk.keys(HINT_PREFIX).length === 0) ctx.setTimer({ type: "Handoff" }, config.handoffMs);
  if (isNewer(version, ctx.disk.get<Hint>(diskKey)?.version ?? null)) batch.write(ctx, { [diskKey]: hint });
  batch.sendWhenDurable(ctx, [diskKey], from, {
    type: "HintAck",
    intendedReplica,
    key,
    version,
  });
}

export function loadHints(ctx: ReplicaContext): Hint[] {
  return ctx.disk.keys(HINT_PREFIX).map((diskKey) => ctx.disk.get<Hint>(diskKey)!);
}

/** A handoff promises nothing about this disk, so it never waits for a sync. */
export function handOffHints(ctx: ReplicaContext, config: ReplicaConfig): void {
  const hints = loadHints(ctx);
  for (const hint of hints) ctx.send(hint.intendedReplica, { type: "ReplicaWrite", ...toRow(hint) });
  if (hints.length > 0) ctx.setTimer({ type: "Handoff" }, config.handoffMs);
}

export function deleteHint(
  ctx: ReplicaContext,
  batch: Batch,
  intendedReplica: NodeId,
  key: string,
  version: Version,
): void {
  const diskKey = hintDiskKey(intendedReplica, key);
  const hint = ctx.disk.get<Hint>(diskKey);
  if (hint && !isNewer(hint.version, version)) batch.write(ctx, { [diskKey]: undefined });
}
