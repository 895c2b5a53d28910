/* The loads under which a workload runs. */
import { slowLoad } from "#engine/report/cost-figures.ts";

/** What a run asks of a cluster. `slowed` counts the replicas that don't lead, from 1, and slows that one. */
export type CostLoad =
  | { readonly kind: "alone"; readonly slowed?: number }
  | { readonly kind: "failover" }
  | { readonly kind: "slow"; readonly slowed: number }
  /** Requests arrive at random times, and a sustained load lasts longer. A steady one has even intervals. */
  | { readonly kind: "at" | "steady" | "sustained"; readonly perSecond: number };

/** Returns the last words of a scenario's name, such as "at-400". */
export function nameLoad(load: CostLoad): string {
  return Object.values(load).join("-");
}

/** Lists every load whose name could end with this number, or with none. */
export function listLoads(number: number | undefined): CostLoad[] {
  if (number === undefined) return [{ kind: "alone" }, { kind: "failover" }];
  return [
    { kind: "alone", slowed: number },
    { kind: "slow", slowed: number },
    { kind: "at", perSecond: number },
    { kind: "steady", perSecond: number },
    { kind: "sustained", perSecond: number },
  ];
}

/** Returns the rate at which requests arrive, unless there is only one. */
export function getRate(load: CostLoad): number | undefined {
  if (load.kind === "slow") return slowLoad.perSecond;
  return "perSecond" in load ? load.perSecond : undefined;
}

/** Returns the size of a JSON value, as the number of strings, numbers, booleans and nulls in it. */
export function countValues(value: unknown): number {
  if (typeof value !== "object" || value === null) return 1;
  return Object.values(value).reduce((sum: number, each) => sum + countValues(each), 0);
}
