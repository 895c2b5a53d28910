import { useEffect, useRef, useState } from "preact/hooks";
import { replaceLayers } from "#engine/compiler/add-layers.ts";
import type { MoveReplay } from "#engine/replay/move-replay.ts";
import { startReplayWorker } from "../grading/runner.ts";
import { snapshotCode } from "../grading/saved-verdict.ts";
import type { WorkerClient } from "../grading/worker-client.ts";
import type { FileContents } from "../storage/file-storage.ts";
import type { WorkspaceFiles } from "../storage/workspace-files.ts";
import { describeEdit } from "./compare-runs.ts";
import { hashForLink } from "./export-moves.ts";
import type { PositionRequest, PositionResult, TakeoverPosition } from "./position.ts";

/** The run to take over, and any moves that come with it. */
export interface TakeoverStart {
  readonly played: MoveReplay;
  readonly replacedLayers?: readonly string[] | undefined;
  /** The hash of the setup that a link was made for. */
  readonly setupHash?: string;
  /** The part whose test made the run, such as "04.2". */
  readonly part?: string | undefined;
  /** Whether the run only stands in for the one in the verdict, which came from the model checker. */
  readonly isSimilar?: boolean;
  /** Whether the reader is returning to this position, which must then open exactly as they left it. */
  readonly isResumed?: boolean;
}

/** The answer to a request. If there is a problem, the position is the last one that could be reached. */
export interface TakeoverAnswer {
  readonly request?: PositionRequest;
  readonly position?: TakeoverPosition | undefined;
  /** The code that produced the position. */
  readonly texts: FileContents;
  readonly problem?: string | undefined;
  /** What has changed, if the same request was repeated after an edit. */
  readonly editNote?: string | undefined;
}

/** The time to wait for further keystrokes before the moves run again. */
const editDelayMs = 800;

/** Has a worker compute each position that is requested, and compute it again whenever the code changes. */
export function useTakeover(start: TakeoverStart, workspace: WorkspaceFiles) {
  const [request, setRequest] = useState<PositionRequest>({
    played: start.played,
    mode: start.isResumed ? "play" : "open",
  });
  const [answer, setAnswer] = useState<TakeoverAnswer>({ texts: {} });
  const worker = useRef<{ readonly code: string; readonly client: WorkerClient }>(undefined);
  // An edit is compared with the position at which the reader began it, and not with the previous keystroke's.
  const baseline = useRef<{ readonly request: PositionRequest; readonly position: TakeoverPosition }>(
    undefined,
  );
  const texts = snapshotCode(workspace);
  const code = JSON.stringify(texts);
  const stopWorker = () => {
    worker.current?.client.terminate();
    worker.current = undefined;
  };
  useEffect(() => stopWorker, []);
  useEffect(() => {
    const old = baseline.current?.request === request ? baseline.current.position : undefined;
    let isRunning = false;
    const compute = async () => {
      if (worker.current?.code !== code || worker.current.client.hasFailed) stopWorker();
      worker.current ??= { code, client: startWorker(start, workspace) };
      isRunning = true;
      // Opening may have moved the point of takeover, which an edit must not move again.
      const sent = old && request.mode === "open" ? ({ played: old.played, mode: "play" } as const) : request;
      const result = await worker.current.client
        .getPosition({ ...sent, isSimilar: start.isSimilar })
        .catch(({ message }) => ({ refusal: String(message) }));
      isRunning = false;
      const checked = checkLink(result, start);
      if ("refusal" in checked)
        return setAnswer((last) => ({ ...last, request, problem: checked.refusal, editNote: undefined }));
      if (!old) baseline.current = { request, position: checked };
      setAnswer({ request, texts, position: checked, editNote: old && describeEdit(old, checked) });
    };
    const timer = answer.request === request ? setTimeout(compute, editDelayMs) : void compute();
    return () => {
      clearTimeout(timer);
      // Its late answer would be taken for the next request's.
      if (isRunning) stopWorker();
    };
  }, [request, code]);
  return { ...answer, isBusy: answer.request !== request, request, setRequest };
}

function startWorker({ replacedLayers }: TakeoverStart, workspace: WorkspaceFiles): WorkerClient {
  return startReplayWorker({
    ...replaceLayers(workspace.toSource(), replacedLayers),
    lineTracking: workspace.lineTracking,
  });
}

function checkLink(result: PositionResult, { setupHash }: TakeoverStart): PositionResult {
  if (setupHash === undefined) return result;
  if ("refusal" in result) return { refusal: `This link's moves can't be played. ${result.refusal}` };
  if (hashForLink(result.setup) === setupHash) return result;
  return {
    refusal: "This link is outdated: its test has other nodes or faults in this edition of the book.",
  };
}
