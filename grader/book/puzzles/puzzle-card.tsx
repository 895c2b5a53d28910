/* A puzzle as a live figure: the stage, the code next to it, and the controls of the game. */

import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Card, Gauge, IconButton, Prose } from "#drawing/card.tsx";
import { useViewport } from "#drawing/hooks.ts";
import { minColumnWidth, Stage } from "#drawing/stage/stage.tsx";
import type { StageView } from "#drawing/stage/stage-view.ts";
import { findHandlingNode, type Move, parseMoves } from "#lib/harness";
import { pluralize } from "#lib/text";
import type { PuzzlePosition } from "#puzzles/play-compiled.ts";
import { isCheckable, type Puzzle } from "#puzzles/puzzle.ts";
import { PuzzleGame } from "#puzzles/puzzle-game.ts";
import { hasOurCode } from "../client/local-api.ts";
import { findWayOn } from "../client/path-pages.ts";
import { findNextPuzzle, readPuzzleProgress } from "../client/puzzle-progress.ts";
import { RetryNotice } from "../client/retry-notice.tsx";
import type { Figure } from "../figures/frame.tsx";
import { OurRepair } from "./our-repair.tsx";
import { keepFocusClear, useReveal } from "./use-reveal.ts";
import "../figures/puzzle.css";
import { onProgress, readProgress, updateProgress } from "../client/progress-store.ts";
import { CodePane } from "./code-pane.tsx";
import { importPuzzle } from "./puzzle-modules.ts";
import { RepairPane } from "./repair-pane.tsx";
import { usePlayback } from "./use-playback.ts";
import { usePosition } from "./use-position.ts";
import { type PuzzleSource, useRepair } from "./use-repair.ts";

const codeTexts = import.meta.glob<string>("../../suites/[0-9][0-9]-*/puzzles/*/code.ts", {
  query: "?raw",
  import: "default",
});

/** Loads a puzzle as a figure. It needs no precomputed results, because its code is no secret. */
export async function loadPuzzleFigure(slug: string, name: string): Promise<Figure> {
  const [puzzle, text = ""] = await Promise.all([
    importPuzzle(slug, name),
    codeTexts[`../../suites/${slug}/puzzles/${name}/code.ts`]?.(),
  ]);
  const original = text.replaceAll("\r\n", "\n");
  return {
    queries: [],
    View: (props) => <PuzzleCard {...props} name={name} puzzle={puzzle} original={original} />,
  };
}

interface PuzzleCardProps extends PuzzleSource {
  readonly puzzle: Puzzle;
}

/** The width of the code's pane, in pixels, which puzzle.css also has. It shows 64 columns. */
const codeWidth = 484;
const padding = 16;

/** Holds the state of both sides of a puzzle, and records wins. */
function usePuzzle(props: PuzzleCardProps) {
  const { slug, name, figure, puzzle } = props;
  const start = (): PuzzlePosition => ({ stage: new PuzzleGame(puzzle).describe(), moves: [], lines: [] });
  const game = usePosition(slug, name, start);
  const playback = usePlayback(game);
  const repair = useRepair(props, game, playback);
  const [isDefending, setDefending] = useState(false);
  const [showsOurs, setShowsOurs] = useState(false);
  // A check plays its attack on the stage, whose place our repair takes.
  useLayoutEffect(() => setShowsOurs(false), [isDefending, repair.check?.state]);
  const { harm, moves } = game.position;
  const isWon = harm !== undefined && !game.repair;
  const solution = parseMoves(puzzle.solution);
  /** Whether the moves are those of `showSolution`, which don't count as a win. */
  const isShown = useRef(false);
  useEffect(() => {
    if (isWon && !isShown.current) updateProgress({ type: "puzzle-won", id: figure, moves: moves.length });
  }, [game.position]);
  const hasWon = isWon || readPuzzleProgress(figure).fewestMoves !== undefined;
  const switchSides = () => {
    // The winning move's lines must not stay marked, since the flaw is seldom where the harm is done.
    repair.leave();
    setDefending(!isDefending);
  };
  const play = (next: readonly Move[]) => {
    playback.pause();
    setShowsOurs(false);
    if (next.length === 0) isShown.current = false;
    if (!game.isMoving) game.goTo(next);
  };
  const showSolution = (moveCount: number) => {
    playback.pause();
    isShown.current = true;
    game.goTo(solution.slice(0, moveCount));
  };
  const toggleOurs = () => {
    playback.pause();
    setShowsOurs(!showsOurs);
  };
  const canSwitch = hasWon && isCheckable(puzzle);
  return {
    game,
    playback,
    repair,
    isDefending,
    isWon,
    canSwitch,
    switchSides,
    showsOurs,
    toggleOurs,
    play,
    showSolution,
    par: solution.length,
  };
}

type PartProps = PuzzleCardProps & { readonly model: ReturnType<typeof usePuzzle> };

function PuzzleCard(props: PuzzleCardProps) {
  const { puzzle, original } = props;
  const model = usePuzzle(props);
  const { game, playback, repair, isDefending, play } = model;
  const { ref, width, isVisible } = useViewport();
  useEffect(() => void (isVisible && game.prepare()), [isVisible]);
  // A presentation plays the winning moves, one for each press of the clicker.
  useLayoutEffect(
    () =>
      ref.current?.addEventListener("show-solution", (event) =>
        model.showSolution((event as CustomEvent).detail),
      ),
    [],
  );
  const { stage, moves, harm, error, lines } = game.position;
  const isBeside = width - codeWidth - padding >= stage.actors.length * minColumnWidth;
  const gauge = isDefending ? (
    <Gauge label="Moves" value={String(moves.length)} />
  ) : (
    <Gauge label={`${pluralize(moves.length, "move")} · can be won in`} value={String(model.par)} />
  );
  return (
    <Card
      class={`puzzle ${isBeside ? "is-wide" : ""}`}
      title={isDefending ? `The model checker's goal: ${puzzle.goal}` : puzzle.goal}
      header={gauge}
      footer={<Controls {...props} model={model} card={ref.current} />}
      cardRef={ref}
    >
      <p class="puzzle-story">
        {[...original.matchAll(/\/\*\* (.*) \*\/\nexport class/g)].map(([, sentence]) => `${sentence} `)}
      </p>
      <div class="puzzle-body" onFocusIn={keepFocusClear}>
        {model.showsOurs && <OurRepair {...props} />}
        <div hidden={model.showsOurs} class={game.isMoving ? "puzzle-play is-moving" : "puzzle-play"}>
          <Stage
            view={stage}
            width={width - padding - (isBeside ? codeWidth : 0)}
            onMove={(move) => play([...moves, move])}
            onReplaceMove={(move) => play([...moves.slice(0, -1), move])}
          />
          <p class="puzzle-caption" aria-live={playback.isPlaying ? "off" : "polite"}>
            <Prose text={error ?? (stage.caption || (playback.isPlaying ? "" : introduce(stage, puzzle)))} />
            {isDefending && harm !== undefined && <b class="word fault"> {harm}</b>}
            {harm === undefined && isStuck(stage) && " Nothing else can happen, so undo or start over."}
          </p>
        </div>
        <div class="puzzle-side">
          {isDefending ? (
            <RepairPane repair={repair} playedText={game.repair?.text ?? original} lines={lines} />
          ) : (
            <>
              <CodePane text={original} lines={game.repair ? [] : lines} />
              <div role="status">
                {model.isWon && <Victory {...props} model={model} card={ref.current} />}
              </div>
            </>
          )}
        </div>
      </div>
      {game.error && <RetryNotice message={game.error} onRetry={game.prepare} />}
    </Card>
  );
}

function Controls(props: PartProps & { readonly card: Element | null }) {
  const { model } = props;
  const { game, playback, isDefending, isWon, play } = model;
  const { moves } = game.position;
  const { isRepaired } = readPuzzleProgress(props.figure);
  return (
    <>
      <button type="button" disabled={moves.length === 0} onClick={() => play(moves.slice(0, -1))}>
        Undo
      </button>
      <button type="button" disabled={moves.length === 0} onClick={() => play([])}>
        Start over
      </button>
      {isDefending && playback.hasRun && !model.showsOurs && (
        <>
          <IconButton
            name={playback.isPlaying ? "Pause" : "Play"}
            onClick={playback.isPlaying ? playback.pause : playback.play}
          />
          <IconButton name="Next step" onClick={playback.step} />
        </>
      )}
      {isDefending ? <RepairControls {...props} /> : !isWon && <AttackControls {...props} />}
      {model.canSwitch && (
        <button type="button" onClick={model.switchSides}>
          {isDefending
            ? "Switch back"
            : isWon && !isRepaired
              ? "Switch sides, and repair it"
              : "Switch sides"}
        </button>
      )}
      {(isDefending ? model.repair.holds : isRepaired && !isWon) && (
        <p class="puzzle-next">
          {!isDefending && "✓ Repaired"}
          <WayOn card={props.card} />
        </p>
      )}
    </>
  );
}

const isRevealed = (id: string, key: string) => readProgress().hints[id]?.includes(key) ?? false;
const revealHint = (id: string, key: string) => updateProgress({ type: "hint-revealed", id, key });

function AttackControls({ puzzle, figure, model: { game, playback } }: PartProps) {
  const { moves, forced = [] } = game.position;
  const hintCount = puzzle.hints.filter((_, i) => isRevealed(figure, `attack ${i + 1}`)).length;
  const playForced = (button: HTMLElement) => {
    if (game.isMoving) return;
    // The button is about to disappear, and the focus would go back to the start of the page.
    button.closest(".puzzle")?.querySelector<HTMLElement>(".stage")?.focus({ preventScroll: true });
    playback.show([...moves, ...forced], moves.length + 1);
  };
  return (
    <>
      <button
        type="button"
        disabled={hintCount === puzzle.hints.length}
        onClick={() => revealHint(figure, `attack ${hintCount + 1}`)}
      >
        Hint
      </button>
      {forced.length > 1 && !playback.isPlaying && (
        <button type="button" onClick={({ currentTarget }) => playForced(currentTarget)}>
          Play {forced.length} forced moves
        </button>
      )}
      <Hints text={puzzle.hints.slice(0, hintCount).join(" ")} />
    </>
  );
}

function Hints({ text }: { readonly text: string }) {
  return (
    <p class="puzzle-hints" aria-live="polite">
      {text && <Prose text={text} />}
    </p>
  );
}

function RepairControls({
  figure,
  puzzle: { repairHint = "" },
  model: { repair, showsOurs, toggleOurs },
}: PartProps) {
  const { check, holds, isEdited, canUndoReset } = repair;
  const isRunning = check?.state === "running";
  const isHinted = isRevealed(figure, "repair");
  const needsNoHint = isHinted || holds || repairHint === "";
  return (
    <>
      {hasOurCode && needsNoHint ? (
        <button type="button" onClick={toggleOurs}>
          {showsOurs ? "Hide our repair" : "Our repair"}
        </button>
      ) : (
        <button type="button" disabled={needsNoHint} onClick={() => revealHint(figure, "repair")}>
          Hint
        </button>
      )}
      <Hints text={isHinted && !holds && !showsOurs ? repairHint : ""} />
      <button
        type="button"
        class={holds ? "puzzle-check" : "primary puzzle-check"}
        onClick={isRunning ? repair.stop : repair.start}
      >
        {isRunning ? "Stop" : "Check my repair"}
      </button>
      {(isEdited || canUndoReset) && (
        <button type="button" onClick={repair.toggleReset}>
          {canUndoReset ? "Undo the reset" : "Reset the code"}
        </button>
      )}
      {repair.restoreOldest && (
        <button
          type="button"
          title="Go through the versions of your code that were replaced"
          onClick={repair.restoreOldest}
        >
          Other version
        </button>
      )}
    </>
  );
}

const invitations = {
  message: "a message to deliver it",
  timer: "a timer to fire it",
  request: "a task to start it",
} as const;

/** Says how to play each kind of item that the first position offers. */
function introduce({ actors, actions }: StageView, { solution }: Puzzle): string {
  const items = actors.flatMap((actor) => actor.items).filter((item) => item.actions.length > 0);
  const offers = Object.entries(invitations).filter(([kind]) => items.some((item) => item.kind === kind));
  const clicks = offers.map(([, text]) => text).join(", or ") || "what should happen first";
  const controlsTime = actions.some(({ move }) => move.kind === "advance");
  const interrupted = parseMoves(solution).find((move) => "crashAfter" in move);
  const victim = interrupted && findHandlingNode(interrupted);
  const sentences = [
    `You are the network. Click ${clicks}.`,
    controlsTime && "Time stands still until you let it pass.",
    victim && `After any move of ${victim}, you can go back and crash it partway through.`,
  ];
  return sentences.filter(Boolean).join(" ");
}

function isStuck({ actors, actions, interruptions }: StageView): boolean {
  const canAct = actors.some((actor) => [actor, ...actor.items].some((each) => each.actions.length > 0));
  return !canAct && actions.length === 0 && interruptions.length === 0;
}

/** Renders the button that follows a puzzle. On the cover it repeats Continue, which changes with the progress. */
function WayOn({ card }: { readonly card: Element | null }) {
  const [, rerender] = useState({});
  useEffect(() => onProgress(() => rerender({})), []);
  const onward = findWayOn(card);
  return onward ? (
    <a class="button" href={onward.href}>
      {onward.text}
    </a>
  ) : null;
}

function Victory({ figure, puzzle, model, card }: PartProps & { readonly card: Element | null }) {
  const { par, canSwitch } = model;
  const { harm, moves } = model.game.position;
  const count = moves.length;
  const score =
    count > par
      ? `, and it can be done in ${par}`
      : count === par
        ? ", the fewest possible"
        : ", fewer than we did";
  const isOnCover = document.querySelector("main.cover") !== null;
  const next = findNextPuzzle(figure);
  const ref = useReveal();
  return (
    <div class="puzzle-victory" ref={ref}>
      <p class="puzzle-anomaly">
        <span>
          <b>You win:</b> {puzzle.anomaly}
        </span>
      </p>
      <p>
        <b>{harm}</b> You did it in {pluralize(count, "move")}
        {score}.
      </p>
      <p>
        <Prose text={puzzle.explanation} />
      </p>
      {!canSwitch && <small>You can't switch sides here, because the model checker has no clocks.</small>}
      <p class="puzzle-next">
        <WayOn card={card} />
        {!isOnCover && next && (
          <a href={next.href} title={next.title}>
            Another puzzle, from chapter {next.id.slice(0, 2)}
          </a>
        )}
      </p>
    </div>
  );
}
