import { useEffect, useRef, useState } from "preact/hooks";
import type { PartRubric, Rubric } from "../../course/rubric.ts";
import { writeStored } from "../client/storage.ts";
import { CodeEditor } from "./code-mirror.ts";
import type { GradingState } from "./results-pane.tsx";
import { grade } from "./runner.ts";
import type { WorkspaceFiles } from "./workspace-files.ts";

/** The file that defines a chapter's types. The editor shows it read-only. */
export const protocolFile = "protocol.ts";

/** Returns the state of grading, and a function that grades the given parts. */
export function useGrading(
  workspace: WorkspaceFiles,
  rubric: Rubric,
): [GradingState, (parts: readonly PartRubric[]) => void] {
  const [state, setState] = useState<GradingState>({ kind: "idle" });
  const gradeParts = async (parts: readonly PartRubric[]) => {
    const start = performance.now();
    setState({ kind: "running", parts: [] });
    const result = await grade({
      notStarted: workspace.notStarted,
      source: workspace.toSource(),
      rubric,
      parts,
      onProgress: (progress) => setState({ kind: "running", parts: progress.map((part) => ({ ...part })) }),
      onVerdict: (verdict) => {
        const ms = performance.now() - start;
        setState({ kind: "done", result: { verdict, reports: new Map() }, ms, isFinal: false });
      },
    });
    if (!result) return;
    // The page listens for this event to save the scores and rerun its figures.
    dispatchEvent(new CustomEvent("graded", { detail: result.verdict }));
    setState((current) => ({
      kind: "done",
      result,
      ms: current.kind === "done" ? current.ms : 0,
      isFinal: true,
    }));
  };
  return [state, gradeParts];
}

/** Mounts a code editor in the element that `container` is attached to, and keeps it in sync with the workspace. */
export function useCodeEditor(
  workspace: WorkspaceFiles,
  file: string,
  onSubmit: (wholeChapter: boolean) => void,
) {
  const container = useRef<HTMLDivElement>(null);
  const editor = useRef<CodeEditor>(undefined);
  const [, setVersion] = useState(0);
  const rerender = () => setVersion((version) => version + 1);
  // The listeners below are registered once, so they read the current arguments through a ref.
  const latest = useRef({ file, onSubmit });
  latest.current = { file, onSubmit };

  const reload = (name: string) => {
    rerender();
    if (name === latest.current.file) editor.current?.show(name, workspace.text(name), false);
  };
  useEffect(() => {
    const onChange = (name: string, text: string) => {
      const wasChanged = workspace.isChanged(name);
      if (name !== protocolFile) workspace.write(name, text);
      if (wasChanged !== workspace.isChanged(name)) rerender();
    };
    const submit = (wholeChapter: boolean) => latest.current.onSubmit(wholeChapter);
    editor.current = new CodeEditor(container.current as HTMLElement, onChange, submit);
    workspace.onExternalChange(reload);
    // The shortcut also works when the focus is outside the editor.
    addEventListener("keydown", (event) => {
      if (event.defaultPrevented || event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
      submit(event.shiftKey);
    });
  }, []);
  useEffect(() => {
    const isReadOnly = file === protocolFile;
    editor.current?.show(file, isReadOnly ? workspace.protocol : workspace.text(file), isReadOnly);
    editor.current?.focus();
    document
      .querySelector("#workspace [aria-selected=true]")
      ?.scrollIntoView({ block: "nearest", inline: "nearest" });
    writeStored(`file/${workspace.slug}`, file);
  }, [file]);
  return { container, editor };
}
