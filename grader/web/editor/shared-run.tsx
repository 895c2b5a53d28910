import { useState } from "preact/hooks";
import type { FailureReport } from "../../replay/failure-report.ts";
import { explainRun } from "./runner.ts";
import type { SharedRun } from "./share-link.ts";
import { ViewerButton } from "./viewer-frame.tsx";
import type { WorkspaceFiles } from "./workspace-files.ts";

/** Renders the prompt shown after following a shared link. The sender's code doesn't run until the reader agrees. */
export function SharedRunPrompt({ run, workspace }: { run: SharedRun; workspace: WorkspaceFiles }) {
  const [report, setReport] = useState<FailureReport>();
  const [status, setStatus] = useState("");
  const replay = async () => {
    setStatus("Replaying…");
    try {
      const result = await explainRun(workspace.toSource(), run.replay);
      setReport(result);
      setStatus(
        result
          ? ""
          : "This run no longer violates an invariant. The course may have changed since it was shared.",
      );
    } catch (error) {
      setStatus(`The grader didn't finish. ${(error as Error).message} Choose “View the trace” to retry.`);
    }
  };
  const goBack = () => {
    location.href = location.href.split("#")[0] ?? "";
    location.reload();
  };
  return (
    <article class="shared-run">
      <h4>This link contains someone else's code and a failing run.</h4>
      <p>
        {run.part}: {run.test}. Viewing the trace runs their code in your browser. Your own code is not
        affected.
      </p>
      <p class="run-actions">
        {report?.viewerData ? (
          <ViewerButton run={report.viewerData} part={run.part} test={run.test} isOpen />
        ) : (
          <button type="button" class="main" onClick={replay}>
            View the trace
          </button>
        )}
        <button type="button" onClick={goBack}>
          Back to my code
        </button>
        <span role="status">{status}</span>
      </p>
    </article>
  );
}
