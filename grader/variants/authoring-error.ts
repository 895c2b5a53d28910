import { UsageError } from "../course/chapters.ts";

/** What is wrong with a file that an author wrote, and where: "grader/suites/12-raft/wrong/1-election.md:23". */
export interface AuthoringProblem {
  readonly location: string;
  readonly message: string;
}

/** All faults that were found, so that an author can mend them in one go. */
export class AuthoringError extends UsageError {
  readonly problems: readonly AuthoringProblem[];

  constructor(problems: readonly AuthoringProblem[]) {
    super(formatProblems(problems));
    this.problems = problems;
  }
}

export function createAuthoringError(at: string, message: string): AuthoringError {
  return new AuthoringError([{ location: at, message }]);
}

/** Does the same with every item, and only then throws the faults of all of them. */
export function mapCollectingErrors<Item, Result>(
  items: readonly Item[],
  use: (item: Item, index: number) => Result,
): Result[] {
  const results: Result[] = [];
  const problems: AuthoringProblem[] = [];
  for (const [i, item] of items.entries()) {
    try {
      results.push(use(item, i));
    } catch (error) {
      if (!(error instanceof AuthoringError)) throw error;
      problems.push(...error.problems);
    }
  }
  if (problems.length > 0) throw new AuthoringError(problems);
  return results;
}

/** A line for each fault. If one changed line of a solution spoils many edits, its sentence is said once, below their places. */
function formatProblems(problems: readonly AuthoringProblem[]): string {
  const places = new Map<string, string[]>();
  for (const { location: at, message } of problems) places.set(message, [...(places.get(message) ?? []), at]);
  return [...places]
    .map(([message, ats]) => (ats.length === 1 ? `${ats[0]}: ${message}` : `${ats.join(",\n")}: ${message}`))
    .join("\n");
}
