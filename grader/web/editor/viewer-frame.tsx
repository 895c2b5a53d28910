import { useEffect, useState } from "preact/hooks";
import type { FailureReport } from "../../replay/failure-report.ts";
import { packViewerData } from "../../replay/viewer/serialize.ts";

/** A frame of its own has no storage, and the picture asks it for light or dark. */
const noStorage =
  'Object.defineProperty(window, "localStorage", { value: { getItem: () => null, setItem() {} } });';

function showModal(dialog: HTMLDialogElement | null): void {
  if (dialog && !dialog.open) dialog.showModal();
}

interface PictureProps {
  readonly run: FailureReport;
  readonly part: string;
  readonly test: string;
  /** Whether it is to be seen at once. */
  readonly isOpen?: boolean;
}

/** The page that the command writes, in a frame that nothing leaves. */
export function Picture({ run, part, test, isOpen = false }: PictureProps) {
  const [page, setPage] = useState("");
  const draw = async () => {
    const { parts } = await import("virtual:picture");
    const data = { part, test, ...run.picture };
    setPage(`<!doctype html><meta charset="utf-8"><meta name="color-scheme" content="light dark"><style>${parts.style}</style>
<body><script>${noStorage}</script><script type="application/json" id="data">${packViewerData(data)}</script><script>${parts.script}</script>`);
  };
  useEffect(() => {
    if (isOpen) draw();
  }, []);
  return (
    <>
      <button type="button" onClick={draw}>
        Look at the run
      </button>
      {page !== "" && (
        <dialog class="picture" ref={showModal} onClose={() => setPage("")}>
          <form method="dialog">
            <button type="submit">Back to the code</button>
          </form>
          <iframe title="The run" sandbox="allow-scripts" srcdoc={page} />
        </dialog>
      )}
    </>
  );
}
