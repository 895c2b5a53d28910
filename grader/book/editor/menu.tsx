import { useEffect, useRef, useState } from "preact/hooks";
import { getFileLayer, listLayerSlugs, toExercisePath } from "#engine/course/layers.ts";
import { isLocalServer } from "../client/local-api.ts";
import { type FileBackup, listBackups } from "./storage/backups.ts";
import { packTar, unpackTar } from "./storage/tar.ts";
import type { WorkspaceFiles } from "./storage/workspace-files.ts";

const timeFormat = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });

/** Downloads a chapter's files, including unsaved edits and the work on its layers, as a tar archive. */
export function exportFiles(workspace: WorkspaceFiles): void {
  const names = [...workspace.files, ...Object.keys(workspace.changedWithLayers).filter(getFileLayer)];
  const texts = names.map((name) => [toExercisePath(workspace.slug, name), workspace.text(name)]);
  const tar = new Blob([packTar(Object.fromEntries(texts)) as BlobPart], { type: "application/x-tar" });
  const link = document.createElement("a");
  link.href = URL.createObjectURL(tar);
  link.download = `${workspace.slug}.tar`;
  link.click();
  URL.revokeObjectURL(link.href);
}

/** Replaces the chapter's files with the uploaded ones, and tells the reader about any that don't belong to it. */
async function importFiles(workspace: WorkspaceFiles, uploads: readonly File[]): Promise<void> {
  const skipped: string[] = [];
  for (const upload of uploads) {
    const texts = await readUpload(upload).catch(() => ({}));
    if (Object.keys(texts).length === 0) skipped.push(upload.name);
    for (const [path, text] of Object.entries<string>(texts)) {
      const name = path.replace(`exercises/${workspace.slug}/`, "");
      if (workspace.files.includes(name)) workspace.replace(name, text, "before the import");
      else skipped.push(path);
    }
  }
  // An export includes the chapter's layers, but the reader may have newer work on those, so they aren't replaced from here.
  const layers = listLayerSlugs(workspace.slug).filter((slug) =>
    skipped.some((path) => path.startsWith(`exercises/${slug}/`)),
  );
  const advice =
    layers.length > 0 ? ` To restore ${layers.join(", ")}, import the same file in each one's editor.` : "";
  if (skipped.length > 0)
    alert(
      `Not imported: ${skipped.join(", ")}.\n\nThis chapter's files are ${workspace.files.join(", ")}.${advice}`,
    );
}

async function readUpload(upload: File) {
  if (upload.name.endsWith(".tar")) return unpackTar(new Uint8Array(await upload.arrayBuffer()));
  return { [upload.name]: await upload.text() };
}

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
  const upload = ({ currentTarget }: { currentTarget: HTMLInputElement }) => {
    importFiles(workspace, [...(currentTarget.files ?? [])]);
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
          renderCommand("Export files", `Extract them in a clone: tar -xf ${workspace.slug}.tar`, () =>
            exportFiles(workspace),
          ),
          renderCommand("Import files", ".ts files, or an exported .tar", () => input.current?.click()),
        ]}
        {workspace.files.includes(file) &&
          renderCommand(`Reset ${file} to its stub`, "Your version is kept in this menu", () =>
            workspace.reset(file),
          )}
        {!workspace.files.includes(file) && <small>{file} is read-only, so there is nothing to reset.</small>}
        {listBackups(workspace.slug, file).map((backup) =>
          renderCommand(`Restore the version of ${timeFormat.format(backup.time)}`, backup.reason, () =>
            restore(backup),
          ),
        )}
        <input ref={input} type="file" multiple accept=".ts,.tar" hidden onChange={upload} />
      </div>
    </details>
  );
}
