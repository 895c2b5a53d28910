import { formatValue } from "#lib/trace";
import type { Execute } from "#protocol/05-partitioning";

/** A command from the application, and what the router has done about it. */
export interface RoutedCommand {
  readonly execute: Execute;
  /** The value in every Done for it. */
  readonly result: string | null;
  sendCount: number;
  sentVersion: number;
  /** When the command arrived or was last retransmitted. Rerouting may or may not restart the timer. */
  timerStartMs: number;
  /** The times of the unused reasons to reroute it: a newer map, or a WrongShard for an older one. */
  rerouteReasonsMs: number[];
  /** When its first Done reached the router. */
  doneMs?: number;
  isReported?: true;
}

export function describeCommand({ execute: { op, key, value, seq } }: RoutedCommand): string {
  return `${op} ${formatValue(key)}${op === "put" ? ` = ${formatValue(value)}` : ""} (seq ${seq})`;
}
