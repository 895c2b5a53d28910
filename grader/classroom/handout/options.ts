import type { SuiteMode } from "#engine/course/chapters.ts";
import type { PathDefinition } from "#engine/course/learning-path.ts";

/** Selects the contents of a handout. */
export interface HandoutOptions
  extends Pick<PathDefinition, "readings" | "shortCourse" | "deadlines" | "latePolicy"> {
  /** The slugs of the chapters to include, such as "05-partitioning". */
  readonly chapters: readonly string[];
  /** The parts that count, by slug, wherever they aren't the required ones. The others become stretch parts. */
  readonly assignedParts?: ReadonlyMap<string, readonly string[]>;
  /** The parts that count, with one list for each chapter, in the order of their deadlines. It replaces the main path. */
  readonly assignment?: readonly (readonly string[])[];
  readonly suites: SuiteMode;
}
