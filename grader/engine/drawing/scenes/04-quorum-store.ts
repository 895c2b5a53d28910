import { type Chip, getTone } from "../chip.ts";
import type { Scene } from "../scene.ts";
import { countItems, listRecords, toTextRow } from "./records.ts";

interface RowData {
  readonly key?: string;
  readonly value?: string | null;
  readonly version?: { readonly counter?: number } | null;
}

interface Message extends RowData {
  readonly type?: string;
  readonly outcome?: string;
  readonly row?: RowData | null;
  readonly intendedReplica?: string;
}

/** Shows a row in the color of its version. */
function showRow({ key, value, version }: RowData): Chip {
  const text = value === null ? `${key} deleted` : `${key} = ${value}`;
  return { text, tone: version?.counter === undefined ? undefined : getTone(version.counter) };
}

/** Returns a row in the markup of `Prose`. */
function formatRow(row: RowData): string {
  const { text, tone = "ink" } = showRow(row);
  return `{${tone}:${text}}`;
}

/** Draws each replica's rows and hints. Colors stand for version counters. */
export const scene: Scene = {
  show(actor) {
    if (actor.kind !== "server") return undefined;
    const rows = listRecords(actor, "row/").map(({ key, value, look }) => [
      { ...showRow({ ...(value as RowData), key }), look },
    ]);
    const hints = listRecords(actor, "hint/").map(({ key, value, look }): Chip[] => [
      { text: `hint ${key}`, tone: showRow(value as RowData).tone, look: look ?? "open" },
    ]);
    const pending =
      actor.received.filter(({ type }) => type === "Put" || type === "Get" || type === "Delete").length -
      actor.sent.filter(({ type }) => type === "WriteReply" || type === "ReadReply").length;
    // A crash forgets the pending requests, which only the node's own fields reveal.
    const isCoordinating = pending > 0 && countItems(actor.memory.operations) !== 0;
    return {
      memory: [toTextRow(isCoordinating ? "coordinator" : "idle")],
      disk: rows.length + hints.length > 0 ? [...rows, ...hints] : [toTextRow("no rows")],
    };
  },

  pill(send) {
    const message = send.message as Message;
    const { type, key, value, row, outcome, intendedReplica } = message;
    const { tone } = showRow(message);
    if (type === "Put" || type === "ReplicaWrite") return showRow(message);
    if (type === "ReplicaReadReply")
      return row ? { ...showRow(row), look: "open" } : { text: "no row", look: "open" };
    if (type === "Get" || type === "Delete") return { text: `${type} ${key}` };
    if (type === "ReplicaRead") return { text: `${key}?` };
    if (type === "ReplicaWriteAck" || type === "HintAck") return { text: "ack", tone, look: "open" };
    if (type === "ReadReply" && outcome === "ok") return { text: `read ${value}`, tone };
    if (type === "Hint") return { text: `hint ${intendedReplica}/${key}`, tone };
    if (type === "PurgeTombstone") return { text: `purge ${key}`, tone };
    return outcome === undefined ? undefined : { text: outcome, tone };
  },

  say({ kind, actor, peer, message }) {
    if (kind !== "send") return undefined;
    const { type, key, value, row, outcome } = message as Message;
    const { tone = "ink" } = showRow(message);
    if (type === "Put") return `A client asks ${peer} to write \`${key} = ${value}\`.`;
    if (type === "Get" || type === "Delete")
      return `A client asks ${peer} to ${type === "Get" ? "read" : "delete"} \`${key}\`.`;
    if (type === "ReplicaWrite") return `${actor} replicates ${formatRow(message)}.`;
    if (type === "ReplicaReadReply")
      return row ? `${actor} responds with ${formatRow(row)}.` : `${actor} reports no row for \`${key}\`.`;
    if (type === "ReadReply" && outcome === "ok")
      return `${actor} returns {${tone}:${value ?? "nothing"}} to its client.`;
    return outcome && `${actor} reports the outcome \`${outcome}\` to its client.`;
  },
};
