import type { NodeId } from "#lib/sim";
import type { Fallback, Hint, ReplicaConfig, Row, Version } from "#protocol/04-quorum-store";
import { isNewer, newest } from "./quorum.ts";
import type { ReplicaContext } from "./rows.ts";

/** Another design: a spare's hints are one list on its disk, and its timer never stops. */
type Kept = Omit<Hint, "type">;

const kept = (ctx: ReplicaContext): readonly Kept[] => ctx.disk.get<readonly Kept[]>("hints") ?? [];

function keep(ctx: ReplicaContext, hints: readonly Kept[]): void {
  ctx.disk.set("hints", hints);
  ctx.disk.sync();
}

export function fallbacks(
  replicas: readonly NodeId[],
  answered: readonly NodeId[],
  spares: readonly NodeId[],
): Fallback[] {
  const free = [...spares];
  return replicas.flatMap((home) => {
    // The last spare first: any order will do, if no spare stands in for two.
    const spare = answered.includes(home) ? undefined : free.pop();
    return spare === undefined ? [] : [{ home, spare }];
  });
}

export function keepHint(ctx: ReplicaContext, _config: ReplicaConfig, from: NodeId, hint: Hint): void {
  const { home, key, version, value } = hint;
  const isAlike = (it: Kept) => it.home === home && it.key === key;
  const mine = kept(ctx).find(isAlike);
  if (isNewer(version, mine?.version ?? null)) {
    const others = kept(ctx).filter((it) => !isAlike(it));
    keep(ctx, [...others, { home, key, version, value }]);
  }
  ctx.send(from, { type: "HintReply", home, key, version });
}

export function hintedRow(ctx: ReplicaContext, key: string): Row | null {
  const best = newest(kept(ctx).filter((it) => it.key === key));
  return best && { key, version: best.version, value: best.value };
}

export function handOff(ctx: ReplicaContext, config: ReplicaConfig): void {
  for (const { home, ...row } of kept(ctx)) ctx.send(home, { type: "Store", ...row });
  ctx.setTimer({ type: "HandOff" }, config.handOffMs);
}

export function dropHint(ctx: ReplicaContext, home: NodeId, key: string, version: Version): void {
  const left = kept(ctx).filter((it) => it.home !== home || it.key !== key || isNewer(it.version, version));
  if (left.length < kept(ctx).length) keep(ctx, left);
}
