/* Draws the brokers of 03.8. Their messages and disk layouts are the learner's own, so only the client API is assumed. */

import type { Chip } from "../chip.ts";
import type { ActorFace, ActorState, SceneEvent } from "../scene.ts";
import { listRecords, toTextRow } from "./records.ts";

const isBroker = (id: string | undefined) => /^b\d$/.test(id ?? "");

/** Returns whether a message is sent by or to a broker. */
export function involvesBroker({ actor, peer }: SceneEvent): boolean {
  return isBroker(actor) || isBroker(peer);
}

/** Finds the records in any structure, assuming that they keep the field name `value` from their `Append`. */
function findValues(data: unknown): string[] {
  if (typeof data !== "object" || data === null) return [];
  const { value } = data as { value?: unknown };
  return typeof value === "string" ? [value] : Object.values(data).flatMap(findValues);
}

/** Gives a record a short label, and a color that is the same wherever it appears. */
function toChip(value: string, look?: Chip["look"]): Chip {
  const tones = ["v3", "v1", "v2"] as const;
  return { text: value.slice(0, 3), tone: tones[((value.codePointAt(0) ?? 0) % 4) % 3] ?? "v1", look };
}

/** Shows the newest records on a broker's disk, and whether it has been told of a loss. */
export function showBroker(actor: ActorState): ActorFace {
  const chips = [
    ...listRecords(actor).flatMap(({ value, look }) => findValues(value).map((text) => toChip(text, look))),
    ...actor.log.flatMap((entry, i) =>
      findValues(entry).map((text) => toChip(text, i < actor.durableLogLength ? undefined : "ghost")),
    ),
  ];
  const notice = actor.received.find(({ type }) => type === "BrokerLost");
  return {
    memory: [toTextRow(notice ? `${notice.broker} is lost` : "broker")],
    disk: [chips.length > 0 ? chips.slice(-3) : [{ text: "", look: "slot" }]],
  };
}

/** Labels a message with its records or its offset. Any other message between brokers is a dot. */
export function describeLogMessage({ actor, peer, message }: SceneEvent): Partial<Chip> {
  const { type, offset, broker } = message;
  const values = findValues(message);
  if (values.length > 1) return { text: `${values.length} records` };
  if (values[0] !== undefined) return toChip(values[0]);
  if (isBroker(actor) && isBroker(peer)) return {};
  if (type === "Appended") return { text: `offset ${offset}` };
  return { text: type === "BrokerLost" ? `${broker} lost` : [type, offset ?? broker].join(" ").trim() };
}

/** Returns the caption for sending a message. */
export function sayLogMessage({ actor, peer, message }: SceneEvent): string | false | undefined {
  const { type, value, offset, broker } = message;
  if (isBroker(actor) && isBroker(peer)) {
    const values = findValues(message);
    return (
      values.length > 0 &&
      `${actor} sends \`${values.slice(0, 3).join(", ")}\`${values.length > 3 ? " and more" : ""} to ${peer}.`
    );
  }
  if (type === "Append") return `${actor} asks ${peer} to append \`${value}\`.`;
  if (type === "Appended") return `${actor} tells ${peer} that its record has offset ${offset}.`;
  if (type === "Redirect") return `${actor} redirects ${peer} to ${broker}.`;
  return type === "BrokerLost" ? `The operator tells ${peer} that ${broker} is lost.` : undefined;
}
