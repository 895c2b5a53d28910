/* Measures the code that has passed a part, and keeps the figures with that code's fingerprint. */
import { useEffect, useMemo, useState } from "preact/hooks";
import { checkCode } from "#book/client/code-check.ts";
import { readClaimedScore } from "#book/client/code-claims.ts";
import { readProgress, updateProgress } from "#book/client/progress-store.ts";
import { replaceLayers } from "#engine/compiler/add-layers.ts";
import { listPartFiles, type PartRubric } from "#engine/course/rubric.ts";
import { findFigures, findPreviousFigures } from "#engine/progress/saved-figures.ts";
import {
  addOpenResult,
  type MeasuredCosts,
  type MeasuredRun,
  toSavedFigures,
} from "#engine/report/cost-figures.ts";
import { hasCosts } from "#engine/runner/has-costs.ts";
import { listReplacedLayers } from "#engine/runner/layer-findings.ts";
import type { PartVerdict } from "#engine/runner/score.ts";
import { takeWorker, warmUp } from "../grading/browser-workers.ts";
import { readOwnCode } from "../grading/graded-code.ts";
import type { GradingState } from "../grading/request.ts";
import { startReplayWorker } from "../grading/runner.ts";
import { snapshotCode } from "../grading/saved-verdict.ts";
import type { WorkerClient } from "../grading/worker-client.ts";
import type { VerdictSelection } from "../selection.ts";
import type { FileContents } from "../storage/file-storage.ts";
import type { WorkspaceFiles } from "../storage/workspace-files.ts";

/** A part that passes, and the code with which it did. It is the same object for as long as that is so. */
export interface PassedCode {
  readonly workspace: WorkspaceFiles;
  readonly part: PartRubric;
  readonly texts: FileContents;
  readonly replacedLayers: readonly string[];
  /** The fingerprint of its result, if it comes from the record of progress, and not from a grading in this tab. */
  readonly fingerprint?: number | undefined;
}

/** A run that the reader has opened, and the sentences that introduce it. */
export interface OpenedRun
  extends Pick<MeasuredRun, "replay" | "endMs">,
    Partial<Pick<MeasuredRun, "events" | "marked">> {
  readonly title: string;
  readonly text: string;
}

async function findFingerprint({
  workspace,
  part,
  texts,
  fingerprint,
}: PassedCode): Promise<number | undefined> {
  if (fingerprint !== undefined) return fingerprint;
  // A substitute for an absent layer is no part of the reader's code.
  const own = readOwnCode(workspace);
  const reply = await checkCode({
    slug: workspace.slug,
    texts: Object.fromEntries(Object.entries(texts).filter(([file]) => file in own)),
    parts: [{ part: part.part, files: listPartFiles(part) }],
  });
  return reply[part.part]?.code?.fingerprint;
}

async function recordFigures(code: PassedCode, costs: MeasuredCosts): Promise<void> {
  const fingerprint = await findFingerprint(code);
  if (fingerprint !== undefined)
    updateProgress({ type: "measured", part: code.part.part, fingerprint, figures: toSavedFigures(costs) });
}

/**
 * Asks a worker about the code that passed, if any. The worker is stopped once it has answered, or isn't needed.
 *
 * @param kind Only the worker for reruns tracks lines, which a run needs if it is to be shown, and which is slow.
 */
export function useWorkerResult<Result>(
  code: PassedCode | undefined,
  kind: "recheck" | "reruns",
  ask: (worker: WorkerClient, code: PassedCode) => Promise<Result>,
) {
  const [state, setState] = useState<{ code?: PassedCode; result?: Result; error?: string }>({});
  const [attempt, setAttempt] = useState(0);
  useEffect(() => {
    if (!code) return;
    const { workspace, replacedLayers, texts } = code;
    setState({});
    const source = replaceLayers(workspace.toSource(texts), replacedLayers);
    const { lineTracking } = workspace;
    // A pass leaves this spare unused, and it has compiled most of the code already.
    const worker = startReplayWorker(
      kind === "reruns" ? { ...source, lineTracking } : source,
      takeWorker(kind),
    );
    ask(worker, code)
      .then(
        (result) => setState({ code, result }),
        ({ message }: Error) => setState({ code, error: message }),
      )
      .finally(() => {
        worker.terminate();
        warmUp({ source, lineTracking });
      });
    return () => worker.terminate();
  }, [code, attempt]);
  const { result, error } = state.code === code ? state : {};
  return { result, error, retry: () => setAttempt(attempt + 1) };
}

/** Returns the code that is to be measured. Without a verdict in this tab, that is the editor's, if the record vouches for it. */
function usePassedCode(
  workspace: WorkspaceFiles,
  grading: GradingState,
  { part, verdict }: VerdictSelection,
) {
  const texts = grading.kind === "done" && grading.isFinal ? grading.texts : undefined;
  const graded = useMemo(
    () =>
      verdict && texts && hasCosts(verdict)
        ? { workspace, part, texts, replacedLayers: listReplacedLayers(verdict) }
        : undefined,
    [verdict, texts !== undefined],
  );
  const score = readClaimedScore(part.part);
  const isVouchedFor =
    score && !score.change && (score.status === "passed" || findFigures(readProgress(), part.part, score));
  const fingerprint =
    isVouchedFor && part.workload && !verdict && grading.kind !== "running"
      ? score.code?.fingerprint
      : undefined;
  const saved = useMemo(
    () =>
      fingerprint === undefined
        ? undefined
        : { workspace, part, texts: snapshotCode(workspace), replacedLayers: [], fingerprint },
    [part, fingerprint],
  );
  return (graded ?? saved) as PassedCode | undefined;
}

/**
 * Returns the costs of the pass on display, if it has any, and the run that the reader has opened. A pass from another tab
 * or an import has its `saved` figures at once, and is measured again only for the panel.
 */
export function useCosts(
  workspace: WorkspaceFiles,
  grading: GradingState,
  selection: VerdictSelection,
  isShown: boolean,
  isVerdictOutdated: (verdict: PartVerdict | undefined) => boolean,
) {
  const [opened, setOpened] = useState<OpenedRun>();
  const code = usePassedCode(workspace, grading, selection);
  const { part, workload = "" } = selection.part;
  const request = { slug: workspace.slug, workload };
  const [wanted, setWanted] = useState<PassedCode>();
  useEffect(() => void (isShown && setWanted(code)), [isShown, code]);
  const isWanted = code?.fingerprint === undefined || wanted === code;
  const { result, error, retry } = useWorkerResult(
    isWanted ? code : undefined,
    "recheck",
    async (worker, passed) => {
      const costs = await worker.measure({ name: "costs", request });
      if (!("problem" in costs)) void recordFigures(passed, costs);
      return costs;
    },
  );
  const outcome = error === undefined ? result : { problem: error };
  const first = outcome && "figures" in outcome ? outcome : undefined;
  const open = useWorkerResult(first?.openProblem && code, "recheck", async (worker, passed) => {
    const openResult = await worker.measure({ name: "openProblem", request });
    void recordFigures(passed, addOpenResult(first as MeasuredCosts, openResult));
    return openResult;
  });
  if (!code) return undefined;
  const measured =
    first && addOpenResult(first, open.error === undefined ? open.result : { problem: open.error });
  const score = readClaimedScore(part);
  return {
    code,
    request,
    measured,
    problem: outcome && "problem" in outcome ? outcome : undefined,
    saved: score && code.fingerprint !== undefined ? findFigures(readProgress(), part, score) : undefined,
    previous: measured && findPreviousFigures(readProgress(), part, toSavedFigures(measured).values),
    isPending: isWanted && !outcome,
    isOutdated: code.fingerprint === undefined && isVerdictOutdated(selection.verdict),
    retry: first ? open.retry : retry,
    opened,
    setOpened,
  };
}
