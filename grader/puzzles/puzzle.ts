import type { StageLook } from "#drawing/stage/describe-stage.ts";
import type { GlobalStateView } from "#lib/explore";
import type { ClusterHarnessOptions } from "#lib/harness";

/** The file of a puzzle's folder that the reader sees next to the stage, and repairs. */
export const puzzleCodeFile = "code.ts";

/**
 * What a run has done so far. As in the model checker, each list has only distinct messages, and in no particular order.
 * To tell two reports apart, or to order them, give them numbers.
 */
export type PuzzleFacts = Omit<GlobalStateView, "node" | "history">;

/** A run in which one node neither sends nor receives anything, and nothing else goes wrong. */
export interface PuzzleOutage {
  readonly node: string;
  /** A person who must first have an answer, which is a report to `app`. By default, the node is silent from the start. */
  readonly afterAnswerTo?: string;
  /** Replaces the puzzle's own, if only some of the work can be done without the node. */
  findUnfinishedWork?(facts: PuzzleFacts): string | undefined;
}

/** A small protocol that looks right, and a harm that the reader must bring about by playing the network. */
export interface Puzzle<Code = object> {
  /** The goal, as one command that names the harm to a person: "Make Ann pay twice for one seat." */
  readonly goal: string;
  /** The exports of its code.ts. A repair takes their place. */
  readonly code: Code;
  /**
   * Returns the cluster. `nodes` are drawn as servers, and `clients` as people. Nodes must not send to themselves, and
   * must keep their state in public fields.
   */
  build(
    code: Code,
  ): Pick<ClusterHarnessOptions, "nodes" | "clients" | "requests" | "clockErrorsMs" | "uncertaintyMs">;
  /** The order of the columns, if it isn't the people followed by the servers. */
  readonly order?: readonly string[];
  /** The moves that the reader has besides delivering, firing timers and starting requests. */
  readonly allows?: readonly "duplicate"[];
  /**
   * The nodes that may crash, and how often each. The reader is offered the kinds of crash that the solution has: between
   * two moves, or partway through one.
   */
  readonly crashes?: { readonly [node: string]: number };
  /**
   * Makes time part of the puzzle. The reader can let these amounts of it pass, in ms, and can't fire a timer in any other
   * way. The model checker has no clock, so it doesn't apply.
   */
  readonly waitsMs?: readonly number[];
  /**
   * The number of timeouts per run within which the model checker looks for a flaw in a repair.
   *
   * @default 2
   */
  readonly maxTimeouts?: number;
  /** Says what harm has been done, as a sentence with real values, or returns undefined. Once done, it must stay so. */
  findHarm(facts: PuzzleFacts): string | undefined;
  /**
   * Says what is missing from a run without faults, in which the requests start in order, or returns undefined. This keeps
   * code that does nothing from passing as a repair.
   */
  findUnfinishedWork(facts: PuzzleFacts): string | undefined;
  /**
   * Harmless faults after which the work must still get finished, each in the notation of `formatMoves`. They rule out a
   * repair that is safe only because it gives up, such as one that never retries.
   */
  readonly setbacks?: readonly string[];
  /**
   * The nodes that the protocol is meant to do without, one at a time. They rule out a repair that is safe only because it
   * waits for everyone.
   */
  readonly outages?: readonly PuzzleOutage[];
  /** A question about one concrete moment, and then the idea. */
  readonly hints: readonly [string, string];
  /** A question that leads to the intended repair, without its code. Only a puzzle that has `waitsMs` can do without. */
  readonly repairHint?: string;
  /** A shortest way to win, in the notation of `formatMoves`. Its length is the par. Write it as one string literal. */
  readonly solution: string;
  /** The standard name of what happens, in lowercase unless it is a proper name. */
  readonly anomaly: string;
  /** Why the protocol fails, and which part cures it, in two or three sentences. It must not give away a part's code. */
  readonly explanation: string;
  /** Marks one of the book's first three puzzles, which luck may win. */
  readonly isWarmUp?: true;
  readonly look?: StageLook;
}

/** Our repair of a puzzle, as the book shows it. */
export interface IntendedRepair {
  /** What the repaired code does, as a sentence without its subject or period. */
  readonly summary: string;
  /** The changed lines and those around them, each preceded by "+", "-" or a space. */
  readonly diff: readonly string[];
}

/** Checks the types of a puzzle's definition, and then forgets those of its code. */
export function definePuzzle<Code extends object>(puzzle: Puzzle<Code>): Puzzle {
  return puzzle as unknown as Puzzle;
}

/** Returns whether the model checker applies to a puzzle, which is so unless time is part of it. */
export function isCheckable({ waitsMs }: Puzzle): boolean {
  return waitsMs === undefined;
}

/** Splits a code.ts into its leading imports and types, which the stage leaves out, and the rest. */
export function splitPuzzleCode(text: string): { readonly hiddenLineCount: number; readonly shown: string } {
  const blocks = text.trimEnd().split(/(?<=\n\n)/);
  const first = blocks.findIndex((block) => !/^(import|type|export type) /.test(block));
  return {
    hiddenLineCount: blocks.slice(0, first).join("").split("\n").length - 1,
    shown: blocks.slice(first).join(""),
  };
}
