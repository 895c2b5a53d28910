import { useState } from "preact/hooks";
import { Prose } from "#drawing/card.tsx";
import { useViewport } from "#drawing/hooks.ts";
import { NodeFields } from "#drawing/node-fields.tsx";
import { Stage } from "#drawing/stage/stage.tsx";
import { toVisibleText } from "#drawing/visible-text.ts";
import type { MoveReplay } from "#engine/replay/move-replay.ts";
import { formatMoves, type Move } from "#lib/harness";
import type { TakeoverPosition } from "./position.ts";

interface TakeoverStageProps {
  readonly position: TakeoverPosition;
  readonly isSimilar?: boolean | undefined;
  /** Called with the run that a click leads to. */
  onPlay(played: MoveReplay): void;
}

const sideMargins = 16;
const introduction = "You are the network. Click a message to deliver it, or a timer to fire it.";

/** Shows a position on the puzzles' stage, below the original run's next move and above the fields of one node. */
export function TakeoverStage({ position, isSimilar, onPlay }: TakeoverStageProps) {
  const { stage, played, previous, next, failure } = position;
  const { ref, width } = useViewport();
  const [picked, setPicked] = useState<{
    readonly node: string | undefined;
    readonly position: TakeoverPosition;
  }>();
  const pick = (node: string | undefined) => setPicked({ node, position });
  const follow = (eventCount: number) => {
    // The button stays, so that Enter repeats it, until the last move takes it away and the focus with it.
    if (next?.isLast) ref.current?.querySelector<HTMLElement>(".stage")?.focus({ preventScroll: true });
    onPlay({ ...played, eventCount });
  };
  const append = (run: MoveReplay, move: Move) => onPlay({ ...run, moves: [...run.moves, move] });
  const play = (move: Move) =>
    next?.move && formatMoves([move]) === formatMoves([next.move]) ? follow(next.to) : append(played, move);
  return (
    <div class="takeover-stage figure-card" ref={ref}>
      {next && (
        <button
          type="button"
          class="primary takeover-next"
          title={toVisibleText(next.contents)}
          onClick={() => follow(next.to)}
        >
          <small>Next in the {isSimilar ? "similar" : "original"} run:</small>{" "}
          {toVisibleText(next.description)}
        </button>
      )}
      <Stage
        view={stage}
        width={width - sideMargins}
        isDense
        onInspect={pick}
        onMove={play}
        onReplaceMove={(move) => append(previous, move)}
      />
      <p class="card-caption" aria-live="polite">
        <Prose text={stage.caption || (failure ? "" : introduction)} />
      </p>
      <Fields
        position={position}
        picked={picked?.position === position ? picked.node : undefined}
        onPick={pick}
      />
    </div>
  );
}

interface FieldsProps {
  readonly position: TakeoverPosition;
  /** The node that the reader has asked to see since the latest move. */
  readonly picked: string | undefined;
  onPick(node: string): void;
}

function Fields({ position: { recording, handlerIndex, hasHistory, stage }, picked, onPick }: FieldsProps) {
  const servers = stage.actors.flatMap(({ id, isPerson }) => (isPerson ? [] : id));
  const node = picked ?? stage.activeId ?? servers[0];
  if (node === undefined) return null;
  // No event has this index, so another node shows only what it holds now.
  const index = node === stage.activeId ? handlerIndex : recording.events.length;
  return (
    <div class="takeover-fields">
      <select
        aria-label="The node whose fields are shown"
        value={node}
        onChange={({ currentTarget }) => onPick(currentTarget.value)}
      >
        {servers.map((id) => (
          <option value={id}>{toVisibleText(id)}</option>
        ))}
      </select>
      <NodeFields recording={recording} node={node} index={index} />
      {!hasHistory && (
        <p class="takeover-history">
          This run is long, so some of the changes before the latest move are listed later than they happened,
          or not at all.
        </p>
      )}
    </div>
  );
}
