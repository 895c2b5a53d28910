import { listPartFiles, type PartRubric, type Rubric } from "#engine/course/rubric.ts";

/** A place where valid JavaScript doesn't do what its author must have meant. Warnings cost no points. */
export interface TrapWarning {
  /** The file's path or, in the workbench, its name. */
  readonly file: string;
  /** The line's number, from 1. */
  readonly line: number;
  /** The line's text, without its indentation. */
  readonly code: string;
  /** What the code does, and what to write instead. */
  readonly message: string;
}

/** Lists the files in which a trap can explain a failure of the given parts, apart from the files that those import. */
export function listFilesToInspect(rubric: Rubric, parts: readonly PartRubric[]): string[] {
  const isInvolved = ({ part: name }: PartRubric) =>
    parts.some(({ part, spreads }) => name === part || (spreads && name < part));
  return [...new Set([...parts, ...rubric.parts.filter(isInvolved)].flatMap(listPartFiles))];
}
