import { useEffect, useState } from "preact/hooks";
import type { RunViewerData } from "../../replay/viewer/data.ts";
import { packViewerData } from "../../replay/viewer/serialize.ts";

/** A sandboxed frame has no localStorage, but the viewer reads its theme from there. */
const storageStub =
  'Object.defineProperty(window, "localStorage", { value: { getItem: () => null, setItem() {} } });';

function showModal(dialog: HTMLDialogElement | null): void {
  if (dialog && !dialog.open) dialog.showModal();
}

interface ViewerButtonProps {
  readonly run: RunViewerData;
  readonly part: string;
  readonly test: string;
  /** Whether to open the viewer immediately. */
  readonly isOpen?: boolean;
}

/** Renders a button that opens the trace viewer in a sandboxed frame. */
export function ViewerButton({ run, part, test, isOpen = false }: ViewerButtonProps) {
  const [html, setHtml] = useState("");
  const openViewer = async () => {
    const { assets } = await import("virtual:viewer-assets");
    const data = { part, test, ...run };
    setHtml(`<!doctype html><meta charset="utf-8"><meta name="color-scheme" content="light dark"><style>${assets.style}</style>
<body><script>${storageStub}</script><script type="application/json" id="data">${packViewerData(data)}</script><script>${assets.script}</script>`);
  };
  useEffect(() => {
    if (isOpen) openViewer();
  }, []);
  return (
    <>
      <button type="button" onClick={openViewer}>
        View the trace
      </button>
      {html !== "" && (
        <dialog class="viewer" ref={showModal} onClose={() => setHtml("")}>
          <form method="dialog">
            <button type="submit">Back to the code</button>
          </form>
          <iframe title="Trace viewer" sandbox="allow-scripts" srcdoc={html} />
        </dialog>
      )}
    </>
  );
}
