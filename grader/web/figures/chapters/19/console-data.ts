/*
 * A session of the console is a list of actions. The simulator is deterministic, so the worker keeps no cluster alive:
 * it repeats the whole session, and returns the steps that follow the last action.
 */

import type { Json } from "#lib/sim";
import type { Statement } from "#lib/sql";
import type { Chip } from "../../../../stage/chip.ts";

export const nodeIds = ["n1", "n2", "n3"];
export const groupIds = ["tso", "s1", "s2"];
export const linkIds = ["n1–n2", "n1–n3", "n2–n3"];
export const toLinkId = (a: string, b: string) => [a, b].sort().join("–");

/** How long the console waits for a reply, in virtual time. */
export const timeoutMs = 4_000;

export const setupSql = `CREATE TABLE accounts (id TEXT PRIMARY KEY, balance INT);
INSERT INTO accounts (id, balance) VALUES ('A', 500), ('B', 500);`;

export interface ConsoleAction {
  readonly type: "run" | "crash" | "restart" | "cut" | "repair";
  /** A node, or a link. */
  readonly target: string;
  readonly statements?: readonly Statement[];
  /** The step of the previous action at which this one happens. @default its last */
  readonly step?: number;
}

/** What the client knows about a transaction. One that has timed out may still be answered. */
export interface ConsoleOutcome {
  readonly node: string;
  readonly statements: readonly Statement[];
  readonly status: "running" | "done" | "aborted" | "refused" | "disconnected" | "timedOut";
  readonly results?: readonly Json[];
  /** The fault that explains a timeout, if any. */
  readonly obstacle?: string | undefined;
}

export interface ConsoleFlight {
  readonly from: string;
  readonly to: string;
  readonly chip: Chip;
  readonly isLost: boolean;
}

/** The last entry of one replica's log. */
export interface ConsoleLog {
  readonly group: string;
  readonly index: number;
  readonly text: string;
  readonly isOnMajority: boolean;
}

/** The cluster at one instant. */
export interface ConsoleStep {
  readonly ms: number;
  readonly caption: string;
  /** The nodes that are down, and the links that are cut. */
  readonly broken: readonly string[];
  readonly leaders: { readonly [group: string]: string };
  readonly logs: { readonly [node: string]: readonly ConsoleLog[] };
  readonly flights: readonly ConsoleFlight[];
  readonly outcomes: readonly ConsoleOutcome[];
  /** The type of the latest request of the latest transaction, such as "Prewrite", and the group that it is for. */
  readonly request: { readonly type: string; readonly group: string | undefined } | undefined;
}

export interface ConsoleRun {
  /** There is at least one. */
  readonly steps: readonly ConsoleStep[];
  /** The error that stopped the cluster at the last step. */
  readonly failure: string | undefined;
}

/** Returns the step at which only the leader has the entry that will commit the transaction, or else the last one. */
export function findCommitStep({ steps, failure }: ConsoleRun): number {
  const index = steps.findIndex(
    ({ request, logs }) =>
      request?.type === "Commit" &&
      Object.values(logs).some((tails) =>
        tails.some((log) => log.group === request.group && !log.isOnMajority),
      ),
  );
  return index < 0 || failure ? steps.length - 1 : index;
}
