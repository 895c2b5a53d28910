import type { ComponentEvent } from "#lib/sim";
import { formatMessage, formatValue } from "./format-value.ts";

/**
 * Formats an event inside a node.
 *
 * @param format Formats a message or a timer. Defaults to {@link formatMessage}.
 * @example
 * formatComponentEvent(event); // "s1 emits BecameLeader term = 2"
 */
export function formatComponentEvent(
  { component, action, peer, payload, result }: ComponentEvent,
  format: (message: unknown) => string = formatMessage,
): string {
  const address = peer === "app" ? "" : ` ${action === "emit" ? "to" : "from"} ${peer}:`;
  if (action === "start") return `${component} starts`;
  if (action === "timer") return `${component} gets its timer ${format(payload)}`;
  if (action !== "call") return `${component} ${action}s${address} ${format(payload)}`;
  const args = [payload].flat().map((value) => formatValue(value, 120));
  return `${component}(${args.join(", ")})${result === undefined ? "" : ` = ${formatValue(result, 120)}`}`;
}

/** Returns whether a host only relayed a timer or a message between `nodes`, which has its own line in a trace. */
export function isRelayed({ action, peer = "" }: ComponentEvent, nodes: ReadonlySet<string>): boolean {
  return action === "timer" || nodes.has(peer);
}
