/*
 * Keeps a chapter's last verdict across reloads. It is in sessionStorage, whose quota is separate from localStorage's,
 * so that a large trace can never take the room that the reader's code needs.
 */
import type { Rubric } from "../../course/rubric.ts";
import type { GradingState } from "./results-pane.tsx";
import type { WorkspaceFiles } from "./workspace-files.ts";

/** Returns a string that changes whenever the code that would be graded does. */
export function snapshotCode(workspace: WorkspaceFiles): string {
  return workspace
    .toSource()
    .files.map(({ file, text }) => `${file}\0${text}`)
    .join("\0");
}

/** Saves a final verdict. If its trace viewers don't fit, it is saved without them. */
export function saveVerdict(state: GradingState): void {
  if (state.kind !== "done" || !state.isFinal) return;
  const { verdict, reports } = state.result;
  const key = `verdict/${verdict.rubric.chapter}`;
  for (const entries of [[...reports], []]) {
    try {
      sessionStorage.removeItem(key);
      sessionStorage.setItem(
        key,
        JSON.stringify({ ...state, result: { ...state.result, reports: entries } }),
      );
      return;
    } catch {
      // Storage is full or disabled. Grading again brings the verdict back.
    }
  }
}

/** Returns the saved verdict, unless there is none or it comes from an edition with another rubric. */
export function loadVerdict(rubric: Rubric): GradingState {
  try {
    const state = JSON.parse(sessionStorage.getItem(`verdict/${rubric.chapter}`) ?? "");
    const { verdict, reports } = state.result;
    if (JSON.stringify(verdict.rubric) !== JSON.stringify(rubric)) return { kind: "idle" };
    return { ...state, result: { ...state.result, reports: new Map(reports) } };
  } catch {
    return { kind: "idle" };
  }
}
