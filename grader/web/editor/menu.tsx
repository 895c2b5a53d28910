import { useRef } from "preact/hooks";
import { isLocalServer } from "../client/local-api.ts";
import { packTar, unpackTar } from "./tar.ts";
import type { WorkspaceFiles } from "./workspace-files.ts";

interface MenuProps {
  readonly workspace: WorkspaceFiles;
  readonly file: string;
  readonly onChange: () => void;
}

/** Renders the editor's overflow menu, with commands to export, import and reset files. */
export function FileMenu({ workspace, file, onChange }: MenuProps) {
  const input = useRef<HTMLInputElement>(null);
  const folder = `exercises/${workspace.slug}/`;
  const importFiles = async () => {
    for (const upload of input.current?.files ?? []) {
      const texts = upload.name.endsWith(".tar")
        ? unpackTar(new Uint8Array(await upload.arrayBuffer()))
        : { [upload.name]: await upload.text() };
      for (const [path, text] of Object.entries(texts)) {
        const name = path.replace(folder, "");
        if (workspace.files.includes(name)) workspace.write(name, text);
      }
    }
    onChange();
  };
  const exportFiles = () => {
    const texts = workspace.files.map((name) => [folder + name, workspace.text(name)]);
    const tar = new Blob([packTar(Object.fromEntries(texts)) as BlobPart], { type: "application/x-tar" });
    const link = document.createElement("a");
    link.href = URL.createObjectURL(tar);
    link.download = `${workspace.slug}.tar`;
    link.click();
    URL.revokeObjectURL(link.href);
  };
  const reset = () => {
    if (!confirm(`Reset ${file} to its stub? Your changes will be lost.`)) return;
    workspace.reset(file);
    onChange();
  };
  return (
    <details class="menu">
      <summary aria-label="More">⋯</summary>
      <div>
        {!isLocalServer && (
          <>
            <button type="button" onClick={exportFiles}>
              Export files
              <small>Extract them in a clone: tar -xf {workspace.slug}.tar</small>
            </button>
            <button type="button" onClick={() => input.current?.click()}>
              Import files
              <small>.ts files, or an exported .tar</small>
            </button>
          </>
        )}
        <button type="button" onClick={reset}>
          Reset to stub
        </button>
        <input ref={input} type="file" multiple accept=".ts,.tar" hidden onChange={importFiles} />
      </div>
    </details>
  );
}
