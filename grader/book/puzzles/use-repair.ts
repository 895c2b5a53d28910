/* The state of a reader who has switched sides: their code, and what the model checker makes of it. */

import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { listRepairBackups } from "#engine/progress/merge-records.ts";
import type { SearchProgress } from "#lib/explore";
import { formatMoves } from "#lib/harness";
import { hashString } from "#lib/random";
import type { RepairVerdict } from "#puzzles/check-repair.ts";
import { stageSeed } from "#puzzles/puzzle-game.ts";
import { isRepairSaved, onProgress, readProgress, updateProgress } from "../client/progress-store.ts";
import type { FigureProps } from "../figures/frame.tsx";
import { PuzzleClient } from "./puzzle-client.ts";
import type { PlaybackModel } from "./use-playback.ts";
import type { LoadedRepair, PositionModel } from "./use-position.ts";

/** Identifies a puzzle, and has the contents of its code.ts. */
export interface PuzzleSource extends FigureProps {
  readonly name: string;
  readonly original: string;
}

/** The latest check of the code in `text`. It has no progress while the compiler is loading. */
export type RepairCheck = { readonly text: string } & (
  | { readonly state: "running" | "stopped"; readonly progress?: SearchProgress | undefined }
  | { readonly state: "done"; readonly verdict: RepairVerdict }
  | { readonly state: "error"; readonly error: string }
);

/** Saves the reader's code at every change, and follows other tabs, so that none of them overwrites newer work. */
function useSavedText({ figure: id, original }: PuzzleSource) {
  const [, setShown] = useState("");
  useLayoutEffect(
    () =>
      onProgress(() => {
        const { repairs, puzzles, hints } = readProgress();
        setShown(JSON.stringify([repairs[id], puzzles[id], hints[id], isRepairSaved(id)]));
      }),
    [],
  );
  const saved = readProgress().repairs[id];
  const { text = original, beforeReset } = saved ?? {};
  const edit = (next: string, backup = beforeReset) => {
    const repair = { text: next === original ? undefined : next, beforeReset: backup, timeMs: Date.now() };
    updateProgress({ type: "repair-edited", id, repair });
  };
  const canUndoReset = text === original && beforeReset !== undefined;
  /** Restores the puzzle's code or, if that is what the editor has, the code from before the last reset. */
  const toggleReset = () => (canUndoReset ? edit(beforeReset) : edit(original, text));
  // What a restore replaces becomes the newest backup, so taking the oldest each time visits them all.
  const oldest = listRepairBackups(saved).findLast((each) => each !== (canUndoReset ? beforeReset : text));
  const restoreOldest =
    oldest === undefined ? undefined : () => edit(oldest, text === original ? beforeReset : text);
  return { text, isSaved: isRepairSaved(id), edit, toggleReset, canUndoReset, restoreOldest };
}

/** Keeps the reader's code, and checks it on request. That has its own worker, so the stage stays playable meanwhile. */
export function useRepair(source: PuzzleSource, game: PositionModel, playback: PlaybackModel) {
  const { slug, name, figure, original } = source;
  const saved = useSavedText(source);
  const [check, setCheck] = useState<RepairCheck>();
  const [client] = useState(() => new PuzzleClient());
  useEffect(() => () => client.stop(), []);
  const stop = () => {
    // An idle worker is kept, since it has loaded the compiler.
    if (client.isBusy) client.stop();
    setCheck((old) => (old?.state === "running" ? { ...old, state: "stopped" } : old));
  };
  /** The code of the latest check, as the stage got it. An attack from the check is played on a copy. */
  const loaded = useRef<LoadedRepair | undefined>(undefined);
  const conclude = (text: string, verdict: RepairVerdict, attack?: string) => {
    setCheck({ text, state: "done", verdict });
    const isRepaired = verdict.outcome === "holds";
    updateProgress({ type: "repair-checked", id: figure, codeHash: hashString(text), attack, isRepaired });
  };
  // The reader may find an attack that the check misses. It overrules the verdict, and later checks try it first.
  useLayoutEffect(() => {
    const { harm, error, moves } = game.position;
    const problem = error ?? harm;
    if (problem === undefined || !check || !game.repair || game.repair !== loaded.current) return;
    // Code that fails on starting is for the check to report.
    if (moves.length === 0) return;
    stop();
    const message = `${problem} You found this attack yourself, and the next check will try it too.`;
    conclude(check.text, { outcome: error === undefined ? "beaten" : "failed", message }, formatMoves(moves));
  }, [game.position]);
  const start = () => {
    const knownAttack = readProgress().puzzles[figure]?.attack;
    loaded.current = undefined;
    const { text } = saved;
    stop();
    playback.show([]);
    setCheck({ text, state: "running" });
    client.send({ slug, name, original, text, knownAttack }, (reply) => {
      if ("progress" in reply) setCheck({ text, state: "running", progress: reply.progress });
      else if ("compiled" in reply) {
        loaded.current = { text, compiled: reply.compiled, seed: stageSeed };
        game.load(loaded.current, []);
      } else if ("error" in reply) setCheck({ text, state: "error", error: reply.error });
      else if ("verdict" in reply) {
        const { attack } = reply.verdict;
        conclude(text, reply.verdict);
        if (loaded.current && attack) game.load({ ...loaded.current, seed: attack.seed }, []);
        playback.show(attack?.moves ?? []);
      }
    });
  };
  /** Gives the stage back to the puzzle's own code, at its start. */
  const leave = () => {
    stop();
    setCheck(undefined);
    playback.show([]);
    game.load(undefined, []);
  };
  const { isRepaired, repairHash, laterRepairHash } = readProgress().puzzles[figure] ?? {};
  /** Whether the code in the editor has held, in this visit or an earlier one. */
  const holds =
    check?.text === saved.text
      ? check.state === "done" && check.verdict.outcome === "holds"
      : isRepaired === true && [repairHash, laterRepairHash].includes(hashString(saved.text));
  return { ...saved, isEdited: saved.text !== original, holds, check, start, stop, leave };
}

/** The value of `useRepair`. */
export type RepairModel = ReturnType<typeof useRepair>;
