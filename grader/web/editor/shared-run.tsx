import { useState } from "preact/hooks";
import type { FailureReport } from "../../replay/failure-report.ts";
import { tell } from "./runner.ts";
import type { SentRun } from "./share-link.ts";
import { Picture } from "./viewer-frame.tsx";
import type { WorkspaceFiles } from "./workspace-files.ts";

/** What a reader sees first who followed a link to a failing run. Nothing of the sender's runs before they ask for it. */
export function SharedRunPrompt({ run, work }: { run: SentRun; work: WorkspaceFiles }) {
  const [told, setTold] = useState<FailureReport>();
  const [said, setSaid] = useState("");
  const look = async () => {
    setSaid("Making the run again…");
    const found = await tell(work.written(), run.replay);
    setTold(found);
    setSaid(found ? "" : "This run breaks no promise here: the course may have changed since.");
  };
  const goBack = () => {
    location.href = location.href.split("#")[0] ?? "";
    location.reload();
  };
  return (
    <article class="sent">
      <h4>This is somebody else's code, with a run that fails.</h4>
      <p>
        {run.part}: {run.test}. To look at the run, your browser runs their code. Your own work stays as it
        is.
      </p>
      <p class="again">
        {told ? (
          <Picture run={told} part={run.part} test={run.test} isOpen />
        ) : (
          <button type="button" class="main" onClick={look}>
            Look at the run
          </button>
        )}
        <button type="button" onClick={goBack}>
          Back to my own work
        </button>
        <span role="status">{said}</span>
      </p>
    </article>
  );
}
