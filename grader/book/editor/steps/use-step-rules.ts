import { useEffect, useMemo, useRef } from "preact/hooks";
import type { Rubric } from "#engine/course/rubric.ts";
import type { CodeEditor } from "../code-mirror.ts";
import type { ShownLesson } from "../lesson.ts";
import type { EditorPlace } from "../navigation.ts";
import type { WorkspaceFiles } from "../storage/workspace-files.ts";
import { listChapterRules } from "./step-rules.ts";
import { foldRules, showStepStart } from "./step-view.ts";

/** Keeps the editor on the step that the lesson shows. Call it after the hook that opens `place`. */
export function useStepRules(
  { workspace, rubric }: { readonly workspace: WorkspaceFiles; readonly rubric: Rubric },
  { part: { part }, step }: ShownLesson,
  place: EditorPlace,
  editor: { readonly current: CodeEditor | undefined },
): void {
  const rules = useMemo(
    () =>
      listChapterRules(
        rubric.parts,
        Object.fromEntries(workspace.files.map((file) => [file, workspace.stub(file)])),
      ),
    [],
  );
  const current = rules.filter((rule) => rule.part === part && rule.steps.includes(step ?? 0));
  /** The step for which each file was last folded. What the reader unfolds stays open until the next one. */
  const folded = useRef(new Map<string, string>());
  useEffect(() => {
    if (folded.current.get(place.file) === `${part}/${step}`) return;
    folded.current.set(place.file, `${part}/${step}`);
    const others = rules.filter((rule) => step !== undefined && !current.includes(rule));
    if (editor.current) foldRules(editor.current.view, others);
  }, [place, part, step]);
  useEffect(() => {
    // A rule that spans several steps is news only in the first.
    const added = current.filter(({ steps }) => steps[0] === step);
    if (place.isStepStart && editor.current)
      showStepStart(editor.current.view, added.length > 0 ? added : current);
  }, [place]);
}
