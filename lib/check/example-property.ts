import type { SafetyProperty } from "./invariants.ts";

/** A claim about a few calls of the work: what has to come of them. */
export interface ExampleProperty {
  /** A sentence: "a server votes for only one candidate in each term". */
  readonly name: string;
  /** Makes the calls, and says whether they did what they have to. */
  holds(): boolean;
}

export function example(name: string, holds: () => boolean): ExampleProperty {
  return { name, holds };
}

/** What must hold for every right design of a chapter. */
export type PropertyList = readonly (ExampleProperty | SafetyProperty)[];
