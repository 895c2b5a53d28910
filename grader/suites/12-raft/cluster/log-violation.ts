import type { Entry } from "#protocol/12-raft";

/** The descriptions of the invariants that span the logs of all servers. */
export const logInvariants = {
  appendOnly: "a leader only appends to its log (invariant 2)",
  matching: "logs that share an entry's index and term are identical through that entry (invariant 3)",
  completeness: "every committed entry is in the logs of all later leaders (invariant 4)",
  majority: "a committed entry is stored on a majority (invariant 4)",
  kept: "a server never truncates a committed entry (invariant 4)",
  order: "a server applies its log in order, without gaps or repeats (invariant 5)",
  durable:
    "a server's term, vote and entries are durable before it sends a message that depends on them (invariant 8)",
} as const;

export type LogInvariantKey = keyof typeof logInvariants;

/** A violation of a log invariant. `about` lists keywords that select the relevant events for the failure trace. */
export interface LogViolation {
  readonly rule: LogInvariantKey;
  readonly text: string;
  readonly about?: readonly string[];
}

/** Selects the events for a failure trace: those of a command, or for a configuration, all changes and elections. */
export function traceFilter(...entries: readonly Entry[]): { readonly about?: readonly string[] } {
  const about = entries.flatMap((entry) => {
    if (entry.type === "Command") return [String(entry.command)];
    return entry.type === "NoOp" ? [] : membershipKeywords;
  });
  return about.length === 0 ? {} : { about };
}

const membershipKeywords = [
  "AddServer",
  "RemoveServer",
  "Configuration",
  "ApplyConfiguration",
  "BecameLeader",
];

/** Formats an entry for a failure message. */
export function describeEntry(entry: Entry | undefined): string {
  if (!entry) return "nothing";
  if (entry.type === "Command") return JSON.stringify(entry.command);
  return entry.type === "NoOp"
    ? "a NoOp"
    : `the configuration ${entry.members.join(", ") || "with no members"}`;
}
