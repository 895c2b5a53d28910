import { useState } from "preact/hooks";
import { createShareLink, type SharedRun } from "./share-link.ts";

/**
 * Renders a button that copies a link to the failing run. It isn't offered under `npm start`, where the link wouldn't
 * work on another machine and code from a link could write local files.
 */
export function ShareButton({ run }: { run: SharedRun }) {
  const [label, setLabel] = useState("Copy a link");
  const copy = async () => {
    const link = await createShareLink(run);
    try {
      await navigator.clipboard.writeText(link);
      setLabel("Copied");
    } catch {
      prompt("Copy this link to share the run and your code:", link); // The Clipboard API needs a secure context.
    }
  };
  return (
    <button type="button" onClick={copy}>
      {label}
    </button>
  );
}
