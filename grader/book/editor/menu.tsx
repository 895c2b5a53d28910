import { useEffect, useRef, useState } from "preact/hooks";
import type { FileBackup } from "#engine/course/backups.ts";
import { isLocalServer } from "../client/local-api.ts";
import { exportWork, importWork } from "./storage/transfer.ts";
import type { WorkspaceFiles } from "./storage/workspace-files.ts";

const timeFormat = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });

/** Renders the editor's overflow menu, with commands to export, import, reset and restore files. */
export function FileMenu({ workspace, file }: { readonly workspace: WorkspaceFiles; readonly file: string }) {
  const input = useRef<HTMLInputElement>(null);
  const [isOpen, setOpen] = useState(false);
  const menu = useRef<HTMLDetailsElement>(null);
  useEffect(() => {
    const close = () => menu.current?.removeAttribute("open");
    addEventListener("keydown", ({ key }) => key === "Escape" && close());
    addEventListener("pointerdown", ({ target }) => menu.current?.contains(target as Node) || close());
  }, []);
  const [backups, setBackups] = useState<{ file: string; list: FileBackup[] }>();
  useEffect(() => {
    if (isOpen) workspace.listBackups(file).then((list) => setBackups({ file, list }));
  }, [isOpen, file]);
  const canReset = workspace.files.includes(file) || (file === "index.ts" && workspace.isChanged(file));
  const upload = ({ currentTarget }: { currentTarget: HTMLInputElement }) => {
    importWork(workspace, [...(currentTarget.files ?? [])]);
    // Otherwise, choosing the same file again would fire no event.
    currentTarget.value = "";
  };
  const restore = ({ text }: FileBackup) => workspace.replace(file, text, "before restoring a backup");
  const renderCommand = (label: string, detail: string, run: () => void) => {
    const onClick = () => {
      setOpen(false);
      run();
    };
    return (
      <button type="button" onClick={onClick}>
        {label}
        <small>{detail}</small>
      </button>
    );
  };
  return (
    <details
      class="menu"
      ref={menu}
      open={isOpen}
      onToggle={({ currentTarget }) => setOpen(currentTarget.open)}
    >
      <summary aria-label="More">⋯</summary>
      <div>
        {!isLocalServer && [
          renderCommand("Export your work", "All chapters. In a clone: npm run unpack FILE", exportWork),
          renderCommand("Import work", "An exported or packed .zip, or .ts files", () =>
            input.current?.click(),
          ),
        ]}
        {canReset &&
          renderCommand(`Reset ${file} to its stub`, "Your version is kept in this menu", () =>
            workspace.reset(file),
          )}
        {!canReset && <small>{file} is read-only, so there is nothing to reset.</small>}
        {(backups?.file === file ? backups.list : []).map((backup) =>
          renderCommand(`Restore the version of ${timeFormat.format(backup.time)}`, backup.reason, () =>
            restore(backup),
          ),
        )}
        <input ref={input} type="file" multiple accept=".ts,.zip" hidden onChange={upload} />
      </div>
    </details>
  );
}
