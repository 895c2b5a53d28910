import { UsageError } from "../course/chapters.ts";

/** What is wrong with a file that an author wrote, and where: "grader/suites/12-raft/wrong/1-election.md:23". */
export interface AuthoringError {
  readonly at: string;
  readonly sentence: string;
}

/** All faults that were found, so that an author can mend them in one go. */
export class Faults extends UsageError {
  readonly faults: readonly AuthoringError[];

  constructor(faults: readonly AuthoringError[]) {
    super(told(faults));
    this.faults = faults;
  }
}

export function fault(at: string, sentence: string): Faults {
  return new Faults([{ at, sentence }]);
}

/** Does the same with every item, and only then throws the faults of all of them. */
export function together<Item, Result>(
  items: readonly Item[],
  use: (item: Item, index: number) => Result,
): Result[] {
  const results: Result[] = [];
  const faults: AuthoringError[] = [];
  for (const [i, item] of items.entries()) {
    try {
      results.push(use(item, i));
    } catch (error) {
      if (!(error instanceof Faults)) throw error;
      faults.push(...error.faults);
    }
  }
  if (faults.length > 0) throw new Faults(faults);
  return results;
}

/** A line for each fault. If one changed line of a solution spoils many edits, its sentence is said once, below their places. */
function told(faults: readonly AuthoringError[]): string {
  const places = new Map<string, string[]>();
  for (const { at, sentence } of faults) places.set(sentence, [...(places.get(sentence) ?? []), at]);
  return [...places]
    .map(([sentence, ats]) =>
      ats.length === 1 ? `${ats[0]}: ${sentence}` : `${ats.join(",\n")}: ${sentence}`,
    )
    .join("\n");
}
