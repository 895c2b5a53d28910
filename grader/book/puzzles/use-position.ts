import { useEffect, useRef, useState } from "preact/hooks";
import type { CompiledSubmission } from "#engine/compiler/submission.ts";
import type { Move } from "#lib/harness";
import type { PuzzlePosition } from "#puzzles/play-compiled.ts";
import { PuzzleClient } from "./puzzle-client.ts";

/** A version of the reader's code that can be played. */
export interface LoadedRepair {
  readonly text: string;
  readonly compiled: CompiledSubmission;
  /** The seed of the nodes' random numbers. */
  readonly seed: number;
}

/** Keeps the position of a game, and the repair that it is played on, if any. A worker computes each new position. */
export function usePosition(slug: string, name: string, createStart: () => PuzzlePosition) {
  const [shown, setShown] = useState<{ position: PuzzlePosition; repair?: LoadedRepair | undefined }>(() => ({
    position: createStart(),
  }));
  const [error, setError] = useState("");
  const [client] = useState(() => new PuzzleClient());
  const [isMoving, setMoving] = useState(false);
  const wanted = useRef<{ repair?: LoadedRepair | undefined; moves: readonly Move[] }>({ moves: [] });
  const request = () => {
    const { repair, moves } = wanted.current;
    setError("");
    client.send({ slug, name, moves, repair: repair?.compiled, seed: repair?.seed }, (reply) => {
      setMoving(client.isBusy);
      if ("error" in reply) setError(reply.error);
      else if ("position" in reply) setShown({ position: reply.position, repair });
    });
  };
  const load = (repair: LoadedRepair | undefined, moves: readonly Move[]) => {
    wanted.current = { repair, moves };
    setMoving(true);
    request();
  };
  useEffect(() => () => client.stop(), []);
  return {
    ...shown,
    error,
    /** Whether another position is on its way. A click on this one might then mean another message, and must be ignored. */
    isMoving,
    /** Starts the worker, so that the first move needn't wait for it. After an error, it repeats the request. */
    prepare: () => client.isStarted || request(),
    /** Changes the code, which is the puzzle's own if `repair` is undefined. */
    load,
    goTo: (moves: readonly Move[]) => load(wanted.current.repair, moves),
  };
}

/** The value of `usePosition`. */
export type PositionModel = ReturnType<typeof usePosition>;
