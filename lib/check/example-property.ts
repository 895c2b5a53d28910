import type { SafetyProperty } from "./invariants.ts";

/** An example-based property: it makes a few calls to the implementation and checks the results. */
export interface ExampleProperty {
  /** The property as a statement, such as "a server votes for only one candidate in each term". */
  readonly name: string;
  /** Runs the example, and returns whether the implementation behaved correctly. */
  holds(): boolean;
}

/**
 * Creates an example-based property.
 *
 * @example
 * ```ts
 * example("a majority of 5 is 3", () => majority(5) === 3);
 * ```
 */
export function example(name: string, holds: () => boolean): ExampleProperty {
  return { name, holds };
}

/** The properties that every correct implementation of a chapter must satisfy. */
export type PropertyList = readonly (ExampleProperty | SafetyProperty)[];
