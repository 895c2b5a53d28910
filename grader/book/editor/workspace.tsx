import { render } from "preact";
import { useErrorBoundary } from "preact/hooks";
import type { EditorTarget } from "../client/editor-target.ts";
import { showsExercise } from "../client/paging.ts";
import { RetryNotice } from "../client/retry-notice.tsx";
import { CodeBar } from "./code-bar.tsx";
import { Divider } from "./divider.tsx";
import { fetchRubric } from "./grading/chapters.ts";
import { discardVerdict } from "./grading/saved-verdict.ts";
import { followText, openWorkbench, revealLinkedBlock } from "./layout.ts";
import { openBesideLesson } from "./lesson.ts";
import { Panel, WorkbenchHeading } from "./panel.tsx";
import { Outcome } from "./results/outcome.tsx";
import { StorageNotices } from "./storage/storage-notices.tsx";
import { WorkspaceFiles } from "./storage/workspace-files.ts";
import { useWorkbench, type WorkbenchProps } from "./use-workbench.ts";
import "./workspace.css";
import "./results/checklist.css";
import "./results/costs.css";
import "./results/outcome.css";
import "./results/results.css";
import "./code-mirror.css";

let chapter: Pick<WorkbenchProps, "workspace" | "rubric"> | undefined;

/**
 * Opens the workbench.
 * `isRestored` says that the reader didn't ask for the editor, but had left it open on an earlier page.
 */
export async function openWorkspace(
  container: HTMLElement,
  slug: string,
  target: EditorTarget,
  isRestored: boolean,
): Promise<void> {
  if (!chapter) {
    const [workspace, rubric] = await Promise.all([WorkspaceFiles.open(slug), fetchRubric(slug)]);
    if (!rubric) return;
    chapter = { workspace, rubric };
    followText();
  }
  if (!isRestored) openBesideLesson(chapter.rubric, target);
  // The reader may have turned the page while the editor was loading.
  else if (showsExercise()) openWorkbench(revealLinkedBlock());
  render(<GuardedWorkspace {...chapter} target={isRestored ? undefined : target} />, container);
}

/** A verdict comes from a worker, and may be malformed. It must not stand between the reader and their code after a reload. */
function GuardedWorkspace(props: WorkbenchProps) {
  const [error] = useErrorBoundary((thrown) => {
    // The render that failed has yet to run its effects, one of which saves the verdict.
    addEventListener("pagehide", () => discardVerdict(props.rubric));
    reportError(thrown);
  });
  if (!error) return <Workspace {...props} />;
  return (
    <RetryNotice
      message="The editor has stopped, and will reopen without its last result."
      onRetry={() => location.reload()}
    />
  );
}

function Workspace(props: WorkbenchProps) {
  const model = useWorkbench(props);
  return (
    <>
      <Panel {...model} />
      <Divider />
      <section id="code" aria-label="Code">
        {!model.panel && <WorkbenchHeading part={model.selection.part} />}
        <CodeBar {...model} />
        <StorageNotices {...model} />
        <div class="editor" ref={model.container} />
      </section>
      <Outcome {...model} />
    </>
  );
}
