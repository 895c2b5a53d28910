import { readShortcutKey } from "../client/shortcut-key.ts";
import type { CodeEditor } from "./code-mirror.ts";
import { isWorkbenchOpen } from "./layout.ts";
import type { WorkspaceFiles } from "./storage/workspace-files.ts";

/** Makes the shortcuts for grading, saving and finding work wherever the focus is, as long as the workbench is open. */
export function listenForShortcuts(
  workspace: WorkspaceFiles,
  editor: CodeEditor,
  submit: (wholeChapter: boolean) => void,
): void {
  const handleKey = (event: KeyboardEvent) => {
    const key = readShortcutKey(event);
    const target = event.target as Element;
    // An editor in the text, such as a puzzle's, has these shortcuts for its own code.
    if (!isWorkbenchOpen() || target.closest("main :is(.cm-editor, textarea)")) return;
    // On a link, Ctrl+Enter opens a new tab.
    if (key === "enter" && target.closest("a[href]")) return;
    if (key === "enter" || (key === "s" && !event.shiftKey)) {
      event.preventDefault();
      event.stopPropagation();
      if (event.repeat) return;
      workspace.flush();
      submit(event.shiftKey);
    } else if (key === "f" && !event.shiftKey) {
      event.stopPropagation();
      // The browser's own Find is for the lesson, so it gets the second press, and any while the code is covered.
      if (target.closest(".cm-search, dialog") || !editor.isVisible) return;
      event.preventDefault();
      editor.openSearch();
    }
  };
  addEventListener("keydown", handleKey, { capture: true });
}
