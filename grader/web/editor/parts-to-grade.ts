import { useRef } from "preact/hooks";
import { listPartFiles, type PartRubric, type Rubric } from "../../course/rubric.ts";
import { hasFullMarks } from "../client/progress.ts";
import type { WorkspaceFiles } from "./workspace-files.ts";

/** Returns the parts that are implemented in a file, and any earlier, unfinished ones that also have a stub in it. */
export function findFileParts(workspace: WorkspaceFiles, rubric: Rubric, file: string): PartRubric[] {
  const last = rubric.parts.findLastIndex((part) => listPartFiles(part).includes(file));
  const isUnfinished = ({ part }: PartRubric) =>
    workspace.hasTodo(file, part) && !hasFullMarks(rubric.chapter, part);
  return rubric.parts
    .slice(0, last + 1)
    .filter((part) => listPartFiles(part).includes(file) || isUnfinished(part));
}

/** Returns the parts that the Grade button runs. A file that has none, such as protocol.ts, keeps the previous ones. */
export function usePartsToGrade(
  workspace: WorkspaceFiles,
  rubric: Rubric,
  file: string,
): readonly PartRubric[] {
  const latest = useRef(rubric.parts.slice(0, 1));
  const parts = findFileParts(workspace, rubric, file);
  if (parts.length > 0) latest.current = parts;
  return latest.current;
}
