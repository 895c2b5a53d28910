import { useEffect, useRef } from "preact/hooks";
import { isLocalServer } from "../client/local-api.ts";
import { closeWorkbench } from "./layout.ts";
import { foldRules } from "./steps/step-view.ts";
import { exportWork, importWork } from "./storage/transfer.ts";
import type { WorkbenchModel } from "./use-workbench.ts";

function renderCommand(label: string, detail: string, run: () => void) {
  return (
    <button type="button" onClick={run}>
      {label}
      <small>{detail}</small>
    </button>
  );
}

/** Renders the menu that holds whatever a step doesn't usually need. `otherFiles` are those without a tab. */
export function WorkbenchMenu(model: WorkbenchModel & { readonly otherFiles: readonly string[] }) {
  const menu = useRef<HTMLDetailsElement>(null);
  const close = () => {
    if (menu.current?.matches(":focus-within")) menu.current.querySelector("summary")?.focus();
    menu.current?.removeAttribute("open");
  };
  const unfoldRules = () => model.editor.current && foldRules(model.editor.current.view, []);
  useEffect(() => {
    addEventListener("keydown", ({ key }) => key === "Escape" && close());
    addEventListener("pointerdown", ({ target }) => menu.current?.contains(target as Node) || close());
  }, []);
  return (
    <details class="menu" ref={menu}>
      <summary aria-label="More">⋯</summary>
      <div onClickCapture={close}>
        {renderCommand("All tests", "", () => model.showPanel("tests"))}
        {renderCommand("Grade the whole chapter", "", () => model.submit(true))}
        {renderCommand("Find and replace", "", () => model.editor.current?.openSearch())}
        {renderCommand("Show the rules of other steps", "", unfoldRules)}
        {renderCommand("Close the editor", "", closeWorkbench)}
        <hr />
        {model.otherFiles.map((name) => renderCommand(`Open ${name}`, "", () => model.navigation.open(name)))}
        <hr />
        <FileCommands {...model} />
        {!model.workspace.saver.failure && (
          <small>Your code is saved in {isLocalServer ? "exercises/" : "this browser"} as you type.</small>
        )}
      </div>
    </details>
  );
}

function FileCommands({ workspace, file, showPanel }: WorkbenchModel) {
  const input = useRef<HTMLInputElement>(null);
  const canReset = workspace.files.includes(file) || (file === "index.ts" && workspace.isChanged(file));
  const upload = ({ currentTarget }: { currentTarget: HTMLInputElement }) => {
    importWork(workspace, [...(currentTarget.files ?? [])]);
    // Otherwise, choosing the same file again would fire no event.
    currentTarget.value = "";
  };
  const choose = (isFolder: boolean) => {
    input.current?.toggleAttribute("webkitdirectory", isFolder);
    input.current?.click();
  };
  return (
    <>
      {!isLocalServer && [
        renderCommand("Export your work", "All chapters. In a clone: npm run unpack FILE", exportWork),
        renderCommand("Import work", "An exported or packed .zip, or .ts files", () => choose(false)),
        renderCommand("Import a folder", "An archive that has been extracted", () => choose(true)),
      ]}
      {!file.includes("/") &&
        renderCommand(`History of ${file}`, "See and restore earlier versions", () => showPanel("history"))}
      {canReset &&
        renderCommand(`Reset ${file} to its stub`, "Your version is kept in its history", () =>
          workspace.reset(file),
        )}
      <input ref={input} type="file" multiple accept=".ts,.zip" hidden onChange={upload} />
    </>
  );
}
