import type { InjectedFault } from "#lib/nemesis";
import type { FailureTrace } from "./failure-trace.ts";
import { describeFaults } from "./fault-text.ts";
import type { Recording } from "./recording/recording.ts";
import type { Trace } from "./trace.ts";

/** A scenario's own explanation of a failure. */
export interface RunAccount {
  /** The events that prove it, in order, each with its number in the whole run. Several lines may share a number. */
  readonly lines: readonly {
    readonly number: number;
    readonly ms: number;
    readonly who: string;
    readonly text: string;
  }[];
  /** Sentences that follow the events. */
  readonly remarks: readonly string[];
}

/** Explains a failure with knowledge of the protocol. It is consulted after the run, and never affects points. */
export interface RunNarrator {
  /** Returns the account of the failure, or undefined if `buildFailureTrace` should select the events. */
  explain(recording: Recording): RunAccount | undefined;
  /** Runs variations of the scenario, which may take seconds, and returns further remarks. */
  experiment(): string[];
}

/** Returns an account in the form that `buildFailureTrace` returns its own selection. */
export function toFailureTrace(
  account: RunAccount,
  trace: Trace,
  faults: readonly InjectedFault[] = [],
): FailureTrace {
  return {
    faults: describeFaults(trace, faults, new Set()).map(({ text }) => text),
    lines: formatAccount(account),
    events: [...new Set(account.lines.map(({ number }) => number))],
  };
}

/** Lays out an account in the columns of a failure trace. */
export function formatAccount({ lines, remarks }: RunAccount): string[] {
  const measure = (column: "number" | "ms" | "who") =>
    Math.max(3, ...lines.map((line) => String(line[column]).length));
  const rows = lines.map(
    ({ number, ms, who, text }) =>
      `${String(number).padStart(measure("number"))}  ${String(ms).padStart(measure("ms"))} ms  ${who && `${who.padEnd(measure("who"))}  `}${text}`,
  );
  return [
    ...rows,
    ...(rows.length > 0 && remarks.length > 0 ? [""] : []),
    ...remarks.map((remark) => `  ${remark}`),
  ];
}
