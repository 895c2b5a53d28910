import type { InjectedFault } from "#lib/nemesis";
import type { Effect } from "#lib/sim";

/** What a figure wants to know. */
export interface FigureRequest {
  /** The chapter whose work is asked: "12-raft". */
  readonly slug: string;
  /** Who asks, by the name in the text: "12/cut-leader". */
  readonly figure: string;
  /** `run` for a run of a scenario, or the name of a function in the chapter's `-compute.ts`. */
  readonly name: string;
  /** What the reader has chosen, as plain data. */
  readonly input: unknown;
  /** The name of one of the chapter's wrong answers, if that is to be asked instead of the reader's work. */
  readonly wrong?: string | undefined;
}

/** A question of a figure that knows its place. */
export type FigureQuery = Omit<FigureRequest, "slug" | "figure">;

export interface FigureResult {
  readonly value: unknown;
  /** Whose code gave it. */
  readonly by: "yours" | "solution" | "recording";
  /** Why it was not the reader's. */
  readonly why: string;
}

/** Which run a figure shows: a replay string, so that the run opens in the terminal too, and how much of the run. */
export interface RunParams {
  readonly replay: string;
  readonly untilMs: number;
}

export interface MessageFlight {
  /** n1, or "n1's app" for the program beside it. */
  readonly from: string;
  readonly to: string;
  readonly message: { readonly type?: string; readonly [field: string]: unknown };
  /** The how-manieth from one to the other, from 0, as replay strings count. */
  readonly count: number;
  readonly sentMs: number;
  readonly endMs: number;
  readonly isLost: boolean;
  /** True if it was lost while its receiver was down. */
  readonly isReceiverDown?: boolean;
  /** The handler that sent it, and which effect of that handler it was, from 0. */
  readonly sentBy: readonly [handler: number, effect: number];
  /** The handler that took it; undefined if none did. */
  readonly receivedBy: number | undefined;
}

/** Something that a node did, or that befell it, at one moment. */
export interface NodeStep {
  readonly ms: number;
  readonly node: string;
  readonly kind: "start" | "message" | "timer" | "crash" | "restart";
  /** The how-manieth handler of the node, as `crash(n1,5)` counts. */
  readonly count: number;
  /** What it did, one effect after another. A crash may have cut them short. */
  readonly effects: readonly Effect["effect"][];
}

/** One thing that a node remembers, in memory or on its disk, from this moment on. */
export interface FieldChange {
  readonly ms: number;
  readonly node: string;
  readonly field: string;
  /** Its value as people read it; undefined if it is gone. */
  readonly text: string | undefined;
}

/** How long a node waits for something. */
export interface TimerSpan {
  readonly node: string;
  readonly name: string;
  readonly fromMs: number;
  readonly dueMs: number;
  readonly endMs: number;
}

/** A run as plain data, ready to be drawn at any of its moments. */
export interface RecordedRun {
  readonly nodes: readonly string[];
  readonly endMs: number;
  readonly hash: string;
  readonly eventCount: number;
  readonly deviations: readonly InjectedFault[];
  readonly flights: readonly MessageFlight[];
  readonly steps: readonly NodeStep[];
  readonly changes: readonly FieldChange[];
  readonly timers: readonly TimerSpan[];
  readonly claims: readonly string[];
  readonly failure: { readonly claim: string; readonly message: string; readonly ms: number } | undefined;
}

/** By what a recorded answer is found again. */
export function toRecordingKey({ name, input, wrong }: FigureQuery): string {
  return JSON.stringify([name, input, wrong]);
}
