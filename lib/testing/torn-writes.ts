/*
 * Writes are torn if a crash keeps some of those that belong together, and loses the rest. We take a handler's writes to belong
 * together, along with any earlier ones that are still unsynced. Random crashes almost never fall between them.
 */
import type { CrashAim, Scenario } from "#lib/nemesis";
import type { Effect, SimEvent, Simulation } from "#lib/sim";
import type { ResolvedSpec } from "./resolve-spec.ts";

/** The probability of crashing a handler whose writes can be torn. Each crash leaves an outcome unknown, so many would hide the damage. */
const tearChance = 0.35;

/** Returns a scenario that also crashes nodes between their writes. */
export function aimAtWrites(spec: ResolvedSpec, scenario: Scenario<unknown>): Scenario<unknown> {
  return {
    ...scenario,
    build(context) {
      const random = context.random("the torn writes");
      const aimCrash: CrashAim = (effects, unsyncedCount) => {
        const points = listTearPoints(spec, effects, unsyncedCount);
        return points.length > 0 && random.chance(tearChance) ? random.pick(points) : undefined;
      };
      return { ...scenario.build(context), aimCrash };
    },
  };
}

/** Lists the numbers of a handler's effects after which a crash could tear writes. */
function listTearPoints(
  { faults }: ResolvedSpec,
  effects: readonly Effect[],
  unsyncedCount: number,
): number[] {
  const total = unsyncedCount + countWrites(effects);
  if (total < 2) return [];
  const canSurvive = faults.includes("disk");
  const points: number[] = [];
  let written = unsyncedCount;
  let synced = 0;
  for (const [i, { effect }] of effects.entries()) {
    if (effect === "write") written++;
    else if (effect === "sync") synced = written;
    // Once this handler has written, a crash may also follow a send, so that another node has heard of work that is only partly durable.
    else if (effect !== "send" || written === unsyncedCount) continue;
    if (synced < total && (canSurvive || synced > 0)) points.push(i + 1);
  }
  return points;
}

function countWrites(effects: readonly Effect[]): number {
  return effects.reduce((count, { effect }) => count + (effect === "write" ? 1 : 0), 0);
}

/** Counts the crashes that tore writes, over all the runs of a search. */
export class TearCounter {
  count = 0;
  /** Whether one of the description's crashes could have torn the writes of some handler. */
  isPossible = false;
  readonly #spec: ResolvedSpec;
  /** The number of writes that belong together in the latest handler that could crash. */
  #total = 0;
  /** How many of those have been made. */
  #written = 0;

  constructor(spec: ResolvedSpec) {
    this.#spec = spec;
  }

  /** Must be called for every handler that may crash, before its effects are applied. */
  observeHandler(effects: readonly Effect[], unsyncedCount: number): void {
    if (this.#spec.faults.includes("crash"))
      this.isPossible ||= listTearPoints(this.#spec, effects, unsyncedCount).length > 0;
    this.#total = unsyncedCount + countWrites(effects);
    this.#written = unsyncedCount;
  }

  /** Must be called for every event. A crash directly follows the event whose handler it interrupts. */
  observe({ kind, node, effects }: SimEvent, sim: Simulation): void {
    this.#written += countWrites(effects);
    if (kind !== "crash") return;
    const kept = this.#written - sim.lostWrites(node).length;
    if (kept > 0 && kept < this.#total) this.count++;
  }
}
