import type { Entry } from "#protocol/12-raft";

/** The promises about the logs of all servers together. */
export const claimNames = {
  appendOnly: "a leader only adds to its log (invariant 2)",
  matching: "two logs with an entry of the same index and term are equal up to that entry (invariant 3)",
  completeness: "the leader of every later term has all committed entries (invariant 4)",
  majority: "a committed entry is in the logs of a majority (invariant 4)",
  kept: "a server never removes a committed entry (invariant 4)",
  order: "a server applies its log in order, without a gap and without a repeat (invariant 5)",
  durable: "a server tells others only what is safe on its disk (invariant 8)",
} as const;

export type LogClaim = keyof typeof claimNames;

/** How a promise was broken, in a sentence, and the words that the story of the run is about. */
export interface Objection {
  readonly claim: LogClaim;
  readonly text: string;
  readonly about?: readonly string[];
}

/** The story of a command is about that command. The story of a configuration is about all changes, and about the leaders. */
export function storyOf(...entries: readonly Entry[]): { readonly about?: readonly string[] } {
  const about = entries.flatMap((entry) => {
    if (entry.type === "Command") return [String(entry.command)];
    return entry.type === "NoOp" ? [] : changeWords;
  });
  return about.length === 0 ? {} : { about };
}

const changeWords = ["AddServer", "RemoveServer", "Configuration", "ApplyConfiguration", "BecameLeader"];

/** The entry in a sentence. */
export function worded(entry: Entry | undefined): string {
  if (!entry) return "nothing";
  if (entry.type === "Command") return JSON.stringify(entry.command);
  return entry.type === "NoOp" ? "a NoOp" : `the configuration ${entry.members.join(", ")}`;
}
