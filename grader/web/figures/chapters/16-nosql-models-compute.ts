import type { Exercise, Segment } from "#protocol/16-nosql-models";
import { type Costs, costsOf } from "../../../suites/16-nosql-models/unit/costs.ts";
import { type Burden, burdenOf, leveled } from "../../../suites/16-nosql-models/unit/levels.ts";

/** What putting 40 keys again and again costs, with so many segments. */
function costs(work: Exercise, { mostSegments }: { readonly mostSegments: number }): Costs {
  return costsOf(work.Store, mostSegments);
}

/** What Puts and Gets cost if each level may have `growth` times as many pairs as the level above it. */
function levels(work: Exercise, { growth }: { readonly growth: number }): Burden {
  return burdenOf(leveled(work, growth));
}

/** The segments of a store, with the newest first. Alice has deleted her phone number since the oldest one was written. */
const segments: readonly Segment[] = [
  [
    ["city", "Rome"],
    ["phone", null],
  ],
  [
    ["email", "alice@x"],
    ["theme", "dark"],
  ],
  [
    ["city", "NYC"],
    ["phone", "555"],
  ],
];

export interface Merge {
  readonly count: number;
  readonly keepsTombstones: boolean;
}

/** The segments after the newest ones were merged. */
function merged(work: Exercise, { count, keepsTombstones }: Merge): readonly Segment[] {
  if (count < 2) return segments;
  const hasOlder = keepsTombstones && count < segments.length;
  return [work.mergeSegments(segments.slice(0, count), hasOlder), ...segments.slice(count)];
}

export const computations = { costs, levels, merged };
