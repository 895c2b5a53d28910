import type { Exercise, Offer, Range } from "#protocol/18-from-one-node-to-many";
import { failureOf, stages } from "../../../suites/18-from-one-node-to-many/cluster/stages.ts";

type Point = readonly [x: number, y: number];

/** How long each write took, by the moment when the client asked. */
export interface Outage {
  readonly kept: readonly Point[];
  readonly lost: readonly Point[];
  readonly outageMs: number;
  readonly lostWrites: number;
  readonly noAnswer: number;
}

/** One machine of a stage fails after a second. The reader's own functions say what that costs. */
function failure(
  work: Exercise,
  { stage, copyMs }: { readonly stage: number; readonly copyMs: number },
): Outage {
  const { log, failedMs, left } = failureOf(stages[stage]!, copyMs);
  const { lostWrites, rpoMs } = work.costOf(log, failedMs, left);
  const answered = log.filter(({ outcome }) => outcome === "ok");
  const isLost = (toMs: number) => rpoMs > 0 && toMs >= failedMs - rpoMs && toMs < failedMs;
  const points = (lost: boolean) =>
    answered
      .filter(({ toMs }) => isLost(toMs) === lost)
      .map(({ fromMs, toMs }): Point => [fromMs, toMs - fromMs]);
  return {
    kept: points(false),
    lost: points(true),
    outageMs: work.longestOutage(log),
    lostWrites,
    noAnswer: log.length - answered.length,
  };
}

/** Three offers, with prices that we made up. */
export const offers: readonly Offer[] = [
  {
    name: "your own machines",
    perMachine: 300,
    opsPerMachine: 4_000,
    leastMachines: 2,
    perMillionOps: 0,
    hours: 25,
  },
  {
    name: "managed machines",
    perMachine: 700,
    opsPerMachine: 5_000,
    leastMachines: 3,
    perMillionOps: 0,
    hours: 5,
  },
  {
    name: "pay for each request",
    perMachine: 0,
    opsPerMachine: 1,
    leastMachines: 0,
    perMillionOps: 0.4,
    hours: 1,
  },
];

export const mostOps = 20_000;

export interface Prices {
  /** For each offer, what it costs in a month at some loads. */
  readonly lines: readonly (readonly Point[])[];
  readonly ranges: readonly Range[];
}

function prices(work: Exercise, { perHour }: { readonly perHour: number }): Prices {
  const loads = Array.from({ length: 201 }, (_, i) => (i * mostOps) / 200);
  return {
    lines: offers.map((offer) => loads.map((ops): Point => [ops, work.monthly(offer, ops, perHour)])),
    ranges: work.cheapest(offers, perHour, mostOps),
  };
}

export const computations = { failure, prices };
