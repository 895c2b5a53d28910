/* Helpers for scenes whose runs carry arbitrary values. */

import { type Chip, getTone } from "../chip.ts";
import type { ActorState, SceneData } from "../scene.ts";
import { listRecords } from "./records.ts";

/** Returns a chip for a value, whose hue depends only on the value, so that equal values look alike on every node. */
export function toValueChip(value: unknown, prefix = ""): Chip {
  if (value === null || value === undefined) return { text: `${prefix}null`, look: "open" };
  const text = typeof value === "string" ? value : JSON.stringify(value);
  const hash = [...text].reduce((sum, char) => sum + char.charCodeAt(0), 0);
  return { text: prefix + text, tone: getTone(hash + 1) };
}

/** Returns the objects in an array, or nothing if the learner's code produced something else. */
export function listObjects(value: unknown): SceneData[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === "object" && item !== null) : [];
}

/** Returns the latest message that has one of these types. */
export function findLatest(messages: readonly SceneData[], ...types: string[]): SceneData | undefined {
  return messages.findLast(({ type }) => types.includes(String(type)));
}

/** Returns the requests of these types that a node has received but not answered. `idField` pairs them with replies. */
export function listPending(
  { received, sent }: ActorState,
  requestTypes: readonly string[],
  replyTypes: readonly string[],
  idField: string,
): SceneData[] {
  const answered = new Set(
    sent.filter(({ type }) => replyTypes.includes(String(type))).map((reply) => reply[idField]),
  );
  const open = received.filter(
    (message) => requestTypes.includes(String(message.type)) && !answered.has(message[idField]),
  );
  return [...new Map(open.map((request) => [request[idField], request])).values()];
}

/** Returns one row per chip that `toChips` finds in the records on a disk. Those of unsynced records are dashed. */
export function listRecordRows(
  actor: ActorState,
  toChips: (record: SceneData, key: string) => readonly Chip[],
): Chip[][] {
  return listRecords(actor).flatMap(({ key, value, look }) =>
    toChips(value as SceneData, key).map((chip) => [{ ...chip, look: look ?? chip.look }]),
  );
}
