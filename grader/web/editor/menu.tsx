import { useRef } from "preact/hooks";
import { isLocalServer } from "../client/local-api.ts";
import { packTar, unpackTar } from "./tar.ts";
import type { WorkspaceFiles } from "./workspace-files.ts";

interface MenuProps {
  readonly work: WorkspaceFiles;
  readonly file: string;
  readonly onChange: () => void;
}

/** What is needed now and then: work goes out and comes in as the files that exercises/ has. */
export function Menu({ work, file, onChange }: MenuProps) {
  const input = useRef<HTMLInputElement>(null);
  const folder = `exercises/${work.slug}/`;
  const take = async () => {
    for (const one of input.current?.files ?? []) {
      const texts = one.name.endsWith(".tar")
        ? unpackTar(new Uint8Array(await one.arrayBuffer()))
        : { [one.name]: await one.text() };
      for (const [path, text] of Object.entries(texts)) {
        const name = path.replace(folder, "");
        if (work.files.includes(name)) work.write(name, text);
      }
    }
    onChange();
  };
  const give = () => {
    const texts = work.files.map((name) => [folder + name, work.text(name)]);
    const tar = new Blob([packTar(Object.fromEntries(texts)) as BlobPart], { type: "application/x-tar" });
    const link = document.createElement("a");
    link.href = URL.createObjectURL(tar);
    link.download = `${work.slug}.tar`;
    link.click();
    URL.revokeObjectURL(link.href);
  };
  const reset = () => {
    if (!confirm(`Bring back the stub of ${file}? What you wrote there is gone then.`)) return;
    work.reset(file);
    onChange();
  };
  return (
    <details class="menu">
      <summary aria-label="More">⋯</summary>
      <div>
        {!isLocalServer && (
          <>
            <button type="button" onClick={give}>
              Save as files
              <small>Unpack them in a clone: tar -xf {work.slug}.tar</small>
            </button>
            <button type="button" onClick={() => input.current?.click()}>
              Take from files
              <small>.ts files, or such a .tar</small>
            </button>
          </>
        )}
        <button type="button" onClick={reset}>
          Bring back the stub
        </button>
        <input ref={input} type="file" multiple accept=".ts,.tar" hidden onChange={take} />
      </div>
    </details>
  );
}
