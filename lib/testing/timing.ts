/*
 * A fault shows a bug in a timeout only if it outlasts that timeout, so the fuzzer runs one description under several timings.
 * The name of a run's scenario includes its timing, which lets a replay string work without the search that chose it.
 * A new kind of run must get a new name, so that the replay strings of earlier releases keep their meaning.
 */
import { type FaultKind, type FaultTuning, type Scenario, windowMs } from "#lib/nemesis";
import { hashString } from "#lib/random";
import { settleMs } from "./checks.ts";
import { requireRecovery } from "./recovery.ts";
import type { ResolvedSpec } from "./resolve-spec.ts";
import { buildScenario } from "./to-scenario.ts";
import { aimAtWrites } from "./torn-writes.ts";

/** The way in which a run uses time. */
export interface RunTiming {
  /** The factor by which the faults and the workload are stretched. It is a power of {@link scaleStep}. */
  readonly scale: number;
  /** Whether operations crowd together, and nodes restart so quickly that they get the messages of their previous incarnation. */
  readonly isRushed: boolean;
  /** Whether the run aims crashes between a handler's writes. If it is rushed, it also repeats many messages to bring out the damage. */
  readonly isTearing: boolean;
  /** Whether each node in `clients` has several callers, instead of one. */
  readonly isConcurrent: boolean;
  /** The time that a slow cluster has to settle, in seconds, or 0 for the usual time. */
  readonly patienceSeconds: number;
  /** The time within which the cluster must then serve new requests, in seconds. By default, the run ends without any. */
  readonly recoverySeconds?: number;
}

/** The ratio between one scale and the next. */
export const scaleStep = 5;
const unstretchedFaultsMs = 2000;
/** The faults of a rushed run. The others would mostly keep operations from racing. */
const rushedKinds: readonly FaultKind[] = ["delay", "reorder", "duplication", "crash"];
const rushedRates = { crash: 0.06, delay: 0.2 };
/** A node that is back this soon still gets the messages that race with the one at which it crashed. */
const quickRestartMs = 2;
/** All crashes of a rushed, tearing run are aimed. */
const tearingRates = { crash: 0, disk: 1, duplication: 0.8 };

/** Returns the longest timeout that a good share of the faults outlast at a scale, in ms. */
export function getReachMs(scale: number): number {
  return 2 * windowMs * scale;
}

/** Returns whether the faults can be stretched this far, without changing a duration that the description sets. */
export function canStretch({ hasFixedDuration, faultsMs, tuning }: ResolvedSpec, scale: number): boolean {
  if (hasFixedDuration && unstretchedFaultsMs * scale > faultsMs) return false;
  return tuning.partitionMs === undefined || Math.ceil(tuning.partitionMs / windowMs) % scale === 0;
}

/** Returns whether the description leaves the frequency and the length of its crashes to us. */
export function canRush(spec: ResolvedSpec): boolean {
  return canTear(spec) && spec.tuning.maxDownMs === undefined;
}

/** Returns whether the description leaves the frequency of its crashes to us. */
export function canTear({ faults, tuning }: ResolvedSpec): boolean {
  return faults.includes("crash") && tuning.rates?.crash === undefined;
}

/** Returns the length of the fault phase at a scale, in ms. */
export function getFaultsMs({ hasFixedDuration, faultsMs }: ResolvedSpec, scale: number): number {
  return hasFixedDuration ? faultsMs : faultsMs * scale;
}

/** Builds the scenario of a reader's own test. Its name changes with everything that gives a replay string its meaning. */
export function buildOwnScenario(spec: ResolvedSpec, timing: RunTiming): Scenario<unknown> {
  const { scale, isRushed, isTearing, isConcurrent, patienceSeconds } = timing;
  const tuning = {
    ...(isRushed || isTearing ? { maxDownMs: quickRestartMs } : {}),
    ...spec.tuning,
    boundsSlowNodes: spec.tuning.maxDelayMs !== undefined,
  };
  const timed = isRushed ? rush({ ...spec, tuning }, isTearing) : stretch({ ...spec, tuning }, scale);
  const pace = isRushed ? "rush" : timed.faultsMs > unstretchedFaultsMs ? "bursts" : undefined;
  const untorn = buildScenario(nameScenario(spec, timing), timed, {
    settleMs: Math.max(settleMs * scale, patienceSeconds * 1000),
    // A rushed, tearing run has many faults for each operation, so it shrinks well only if it is short.
    pace: isRushed && isTearing ? undefined : pace,
    isConcurrent,
  });
  const scenario = isTearing ? aimAtWrites(spec, untorn) : untorn;
  return timing.recoverySeconds ? requireRecovery(spec, scenario, timing.recoverySeconds) : scenario;
}

/** Returns the timing in the name of a scenario, or undefined if the name belongs to another description. */
export function parseTiming(spec: ResolvedSpec, name: string): RunTiming | undefined {
  const timing = {
    scale: Number(/-x([1-9]\d*)\b/.exec(name.replace(/^00\/own-\w+/, ""))?.[1] ?? 1),
    isRushed: name.includes("-rushed"),
    isTearing: name.includes("-tearing"),
    isConcurrent: name.includes("-concurrent"),
    recoverySeconds: Number(/-recover(\d+)/.exec(name)?.[1] ?? 0),
    patienceSeconds: Number(/-wait(\d+)$/.exec(name)?.[1] ?? 0),
  };
  return nameScenario(spec, timing) === name ? timing : undefined;
}

function nameScenario(
  spec: ResolvedSpec,
  { scale, isRushed, isTearing, isConcurrent, patienceSeconds, recoverySeconds }: RunTiming,
): string {
  const { ids, clients, maxOperations, timeoutMs, faults, immuneNodes, faultsMs, tuning } = spec;
  const limits = [maxOperations, timeoutMs, spec.hasFixedTimeout, faultsMs, spec.hasFixedDuration];
  const hash = hashString(JSON.stringify([ids, clients, limits, faults, immuneNodes, tuning]), 0);
  const parts = [
    scale > 1 && `x${scale}`,
    isRushed && "rushed",
    isTearing && "tearing",
    isConcurrent && "concurrent",
    recoverySeconds && `recover${recoverySeconds}`,
    patienceSeconds > 0 && `wait${patienceSeconds}`,
  ];
  return [`00/own-${(hash >>> 12).toString(36)}`, ...parts.filter(Boolean)].join("-");
}

function stretch(spec: ResolvedSpec, scale: number): ResolvedSpec {
  return {
    ...spec,
    faultsMs: getFaultsMs(spec, scale),
    timeoutMs: spec.hasFixedTimeout ? spec.timeoutMs : spec.timeoutMs * scale,
    tuning: { ...spec.tuning, timeScale: scale },
  };
}

function rush(spec: ResolvedSpec, isTearing: boolean): ResolvedSpec {
  const { tuning } = spec;
  const rates: FaultTuning["rates"] = { ...(isTearing ? tearingRates : rushedRates), ...tuning.rates };
  return {
    ...spec,
    faults: spec.faults.filter((kind) => rushedKinds.includes(kind) || rates[kind] !== undefined),
    tuning: { maxDelayMs: 60, completesHandlers: true, ...tuning, rates },
  };
}
