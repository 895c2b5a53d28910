/* The pane in which the reader plays the network in a run of their own code. */

import { useEffect, useLayoutEffect, useMemo } from "preact/hooks";
import { startSentence } from "#drawing/start-sentence.ts";
import type { MoveReplay } from "#engine/replay/move-replay.ts";
import { formatRule } from "#lib/trace";
import { isStale } from "../grading/saved-verdict.ts";
import { type RunLink, RunView } from "../results/run-view.tsx";
import { LinkedText } from "../results/test-lists.tsx";
import type { FileContents } from "../storage/file-storage.ts";
import type { ShownKeyframe } from "../use-keyframe-marks.ts";
import { listMoveEvents, undoMove } from "./compare-runs.ts";
import { describeCleanFinish, type PositionRequest, type TakeoverPosition } from "./position.ts";
import { SavedTest } from "./saved-test.tsx";
import { TakeoverStage } from "./takeover-stage.tsx";
import { type TakeoverStart, useTakeover } from "./use-takeover.ts";

interface TakeoverPaneProps {
  readonly start: TakeoverStart;
  readonly link: RunLink;
  /** Called with the latest moves, so that they aren't lost when the pane closes. */
  onChange(played: MoveReplay): void;
  onLeave(): void;
}

/** Shows the stage of a run that was taken over, or else the finished run in the player. */
export function TakeoverPane({ start, link, onChange, onLeave }: TakeoverPaneProps) {
  const { request, setRequest, isBusy, position, texts, problem, editNote } = useTakeover(
    start,
    link.workspace,
  );
  const current = problem === undefined ? position : undefined;
  const isEdited = isStale({ texts }, link.workspace);
  const played = current?.played ?? request.played;
  const isOnStage = request.mode !== "finish";
  const ask = (mode: PositionRequest["mode"], next = played) => isBusy || setRequest({ played: next, mode });
  const undone = isOnStage ? undoMove(played, current) : played;
  const eventCount = current?.next && current.failingEventCount;
  const canFinish = current && current.stage.actions.length > 0 && played.moves.length > 0;
  useLayoutEffect(() => onChange(played), [played]);
  // A passive effect would clean up only after the run that takes this pane's place has set its own keyframe.
  useLayoutEffect(() => () => link.onKeyframe(undefined), []);
  useEffect(() => {
    // After an edit, new marks would take the reader away from what they are typing.
    if (position && isOnStage && editNote === undefined) link.onKeyframe(toShownKeyframe(position, texts));
  }, [position]);
  const renderButton = (text: string, onClick: () => void, isEnabled = true) => (
    <button type="button" aria-disabled={!isEnabled} onClick={() => isEnabled && onClick()}>
      {text}
    </button>
  );
  return (
    <section class="takeover" aria-label="Your moves" aria-busy={isBusy}>
      <div class="takeover-bar">
        {renderButton("Undo", () => ask("play", undone), position !== undefined && undone !== undefined)}
        {renderButton("Save as a test", () => ask("save"), current !== undefined)}
        {eventCount !== undefined &&
          renderButton("Skip to the failure", () => ask("play", { ...played, eventCount }))}
        {canFinish && renderButton("Finish without faults", () => ask("finish"))}
        <button type="button" class="plain" onClick={onLeave}>
          Back
        </button>
      </div>
      {problem !== undefined && (
        <article class="error">
          <p role="alert">{problem}</p>
        </article>
      )}
      {isBusy && !(position && isOnStage) && <p class="failure-details">Running your code…</p>}
      {current && (
        <p class="takeover-checks" role="status">
          <b>{Math.round(current.recording.endMs)} ms.</b>{" "}
          {isEdited ? "Running your edited code…" : current.checks}
        </p>
      )}
      {position?.savedOutcome && request.mode === "save" && !isBusy && (
        <SavedTest
          slug={link.workspace.slug}
          part={start.part}
          position={position}
          isEdited={isEdited}
          replacedLayers={start.replacedLayers ?? []}
        />
      )}
      {current && !isEdited && (isOnStage || !isBusy) && (
        <Outcome position={current} isFinished={request.mode === "finish"} editNote={editNote} link={link} />
      )}
      {position && isOnStage && (
        <TakeoverStage position={position} isSimilar={start.isSimilar} onPlay={(next) => ask("play", next)} />
      )}
      {current && !isOnStage && !isBusy && <Playback position={current} texts={texts} link={link} />}
    </section>
  );
}

/** Selects the handler of the latest move, whose lines the editor marks. */
function toShownKeyframe(position: TakeoverPosition, texts: FileContents): ShownKeyframe {
  const { recording, handlerIndex } = position;
  const mainEvent =
    listMoveEvents(position).find(({ interrupted }) => interrupted) ?? recording.events[handlerIndex];
  return { recording, mainEvent, texts, isInitial: false, cause: undefined };
}

interface OutcomeProps {
  readonly position: TakeoverPosition;
  readonly isFinished: boolean;
  readonly editNote: string | undefined;
  readonly link: RunLink;
}

function Outcome({ position, isFinished, editNote, link: { onGoTo } }: OutcomeProps) {
  const { failure, brokenAssumption, moveRows, skipped } = position;
  const onMove = moveRows.length === 0 ? "" : `, on your move ${moveRows.length}`;
  const name =
    failure?.status === "not-started" ? "A todo was reached" : failure?.anomaly?.name || "The run fails";
  const rule = formatRule(failure?.anomaly?.rule);
  const notes = [editNote ?? [], skipped.map(({ text }) => text)].flat();
  return (
    <div aria-live="polite">
      {failure && (
        <article class="failed" tabindex={0}>
          <h3>{name + (isFinished ? ", when the simulator finished" : onMove)}</h3>
          <p>
            <LinkedText
              text={`${startSentence(failure.description ?? failure.message)} ${failure.where ?? ""}`}
              onGoTo={onGoTo}
            />
          </p>
          {rule && (
            <p>
              <b>Rule:</b> {rule}
            </p>
          )}
        </article>
      )}
      {brokenAssumption && (
        <article tabindex={0}>
          <h3>You broke a timing assumption</h3>
          <p>{brokenAssumption} Correct code can end up here too.</p>
        </article>
      )}
      {!failure && !brokenAssumption && isFinished && (
        <article class={position.checksLiveness ? "passed" : undefined}>
          <h3>{describeCleanFinish(position)}</h3>
        </article>
      )}
      {notes.length > 0 && (
        <p class="takeover-notes" tabindex={0}>
          {notes.join("\n")}
        </p>
      )}
    </div>
  );
}

/** Plays the finished run from the last move. */
function Playback({
  position,
  texts,
  link,
}: {
  position: TakeoverPosition;
  texts: FileContents;
  link: RunLink;
}) {
  const { recording, failure } = position;
  const run = useMemo(() => ({ recording, keyEvents: [] }), [position]);
  const event = failure ? undefined : listMoveEvents(position).find(({ number }) => number)?.number;
  return <RunView run={run} texts={texts} link={link} event={event} />;
}
