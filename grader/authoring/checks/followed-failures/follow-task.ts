/* Does what a learner would with a failure: takes the controls, and follows the original run. */
import { TakeoverSession } from "#book/editor/takeover/session.ts";
import { diagnosePart } from "#engine/replay/diagnosis/diagnose-part.ts";
import type { DiagnosisRequest } from "#engine/replay/diagnosis/request.ts";
import type { FailureReport } from "#engine/replay/failure-report.ts";
import type { MoveReplay } from "#engine/replay/move-replay.ts";
import { canTakeOver, isInput } from "#engine/replay/takeover/original-moves.ts";
import { defineTask } from "#engine/runner/task.ts";
import { importSubmission } from "#engine/runner/worker/chapter-modules.ts";
import type { Recording } from "#lib/trace";

/** The result of taking over one failure. */
export interface FollowedFailure {
  readonly isOffered: boolean;
  /** How the takeover went wrong, if it did. */
  readonly problem?: string | undefined;
}

/** Each position repeats the run from its start, so the middle of a longer run is skipped. */
const maxMovesAtEachEnd = 8;

/** Shrinks a failure, and follows it if the workbench would offer that. */
export const followTask = defineTask<DiagnosisRequest, FollowedFailure>(
  import.meta.filename,
  async (request, { chapter }) => {
    let report: FailureReport | undefined;
    for await (const diagnosis of diagnosePart(request)) report = diagnosis.report;
    if (!report?.viewerData) return { isOffered: false };
    const { recording, simulatedRun } = report.viewerData;
    const replay = simulatedRun?.replay ?? (canTakeOver(recording) ? recording.takeover : undefined);
    if (replay === undefined) return { isOffered: false };
    const session = new TakeoverSession(chapter, await importSubmission(chapter));
    const problem = await follow(session, replay, report).catch((error) => String(error));
    return { isOffered: true, problem };
  },
);

async function follow(
  session: TakeoverSession,
  replay: string,
  report: FailureReport,
): Promise<string | undefined> {
  const visit = async (eventCount: number, moves: MoveReplay["moves"] = []) => {
    const result = await session.getPosition({ played: { replay, eventCount, moves }, mode: "play" });
    if ("refusal" in result) throw new Error(`refused at ${eventCount}: ${result.refusal}`);
    return result;
  };
  let position = await visit(0);
  if (!position.next) return "the original run has no move";
  const nearEnd = (position.failingEventCount ?? 0) - maxMovesAtEachEnd;
  for (let count = 1; position.next; count++) {
    const { next, played } = position;
    if (next.to === position.failingEventCount && next.move) {
      const [skipped] = (await visit(played.eventCount, [next.move])).skipped;
      if (skipped) return skipped.text;
    }
    position = await visit(count < maxMovesAtEachEnd ? next.to : Math.max(next.to, nearEnd));
  }
  const { failure } = position;
  const { recording, simulatedRun } = report.viewerData ?? {};
  // The run that stands in for a model checker's path has only the anomaly in common with it.
  const isSame =
    failure?.anomaly?.name === report.anomaly?.name &&
    (simulatedRun || failure?.description === report.description);
  if (!failure || !isSame) return `expected "${report.message}", got "${failure?.message}"`;
  if (simulatedRun || !recording) return undefined;
  const shown = listInputs(recording);
  const followed = listInputs(position.recording);
  return followed.startsWith(shown)
    ? undefined
    : `the verdict's run ends with ${shown.slice(-100)}, but the takeover's with ${followed.slice(-100)}`;
}

function listInputs(recording: Recording): string {
  return recording.events
    .flatMap((event) => (isInput(event) ? `${event.actor} ${event.kind}` : []))
    .join(", ");
}
