/* The scene of 13.8. Learners invent the messages and the disk layout, so it relies only on the client API. */

import type { Chip } from "../chip.ts";
import type { ActorState, Scene, SceneData, SceneEvent } from "../scene.ts";
import { listRecords, toTextRow } from "./records.ts";
import { listPending, toValueChip } from "./values.ts";

/** Returns whether an actor is one of the three regions' servers, or its application. */
export const isRegionActor = (id: string) => /^r\d/.test(id);

/** Returns the objects with a `value` that are nested in some data, in order. */
function findValues(data: unknown): SceneData[] {
  if (typeof data !== "object" || data === null) return [];
  const fields = data as SceneData;
  return typeof fields.value === "string" ? [fields] : Object.values(fields).flatMap(findValues);
}

function toRequestChip({ type, key, value }: SceneData): Chip {
  return type === "Read" ? { text: `read ${key}` } : toValueChip(value, `${key}=`);
}

/** Returns the newest value of each key on a server's disk, most recently written first. */
function listDiskChips(actor: ActorState): Chip[] {
  const chips = new Map<unknown, Chip>();
  const logged = actor.log.map((value, i) => ({
    key: "",
    value,
    look: i < actor.durableLogLength ? undefined : ("ghost" as const),
  }));
  for (const record of [...listRecords(actor), ...logged]) {
    for (const { key = record.key, value } of findValues(record.value)) {
      chips.delete(key);
      chips.set(key, { ...toValueChip(value, `${key}=`), look: record.look });
    }
  }
  return [...chips.values()].reverse();
}

function describeReply({ actor, message, ms, before, now }: SceneEvent): string {
  const request = now.received.find(
    ({ type, id }) => id === message.id && (type === "Read" || type === "Write"),
  );
  const { operation } = before.operation ? before : now;
  const { key, value } = (operation?.input ?? {}) as SceneData;
  // The player knows only the latest operation, which may be another one if several are outstanding.
  const isLatest = now.received.findLast(({ type }) => type === "Read" || type === "Write") === request;
  const hasLatency = operation && isLatest && key === request?.key && value === request?.value;
  const latencyMs = hasLatency ? ms - operation.invokedMs : undefined;
  const when = latencyMs === undefined ? "" : latencyMs === 0 ? " at once" : ` after ${latencyMs} ms`;
  return message.type === "ReadOk"
    ? `${actor} answers the read with \`${request?.key}=${message.value}\`${when}.`
    : `${actor} acknowledges \`${request?.key}=${request?.value}\`${when}.`;
}

/** Shows the requests that each server hasn't answered, its latest answer, and the values on its disk. */
export const regionScene: Required<Pick<Scene, "show" | "pill" | "say">> = {
  show(actor) {
    // Requests and replies take no time, so they are drawn as part of the server.
    if (actor.host !== undefined) return null;
    const requests = actor.received.filter(({ type }) => type === "Read" || type === "Write");
    const latest = requests.at(-1);
    const isWaiting = listPending(actor, ["Read", "Write"], ["ReadOk", "WriteOk"], "id").some(
      ({ id }) => id === latest?.id,
    );
    const reply = actor.sent.findLast(({ type, id }) => type === "ReadOk" && id === latest?.id);
    const status = isWaiting ? "waiting" : reply ? "returned" : "write done";
    const chip = latest && (reply ? toValueChip(reply.value, `${latest.key}=`) : toRequestChip(latest));
    const disk = listDiskChips(actor);
    return {
      memory: chip ? [toTextRow(status), [{ ...chip, look: isWaiting ? "open" : chip.look }]] : [],
      disk: disk.slice(0, 3).map((each) => [each]),
    };
  },
  pill({ message }) {
    const carried = findValues(message).at(-1);
    return carried ? toValueChip(carried.value, carried.key ? `${carried.key}=` : "") : { text: "" };
  },
  say(event) {
    const { kind, actor, message } = event;
    if (kind === "message" && message.type === "Read") return `${actor} is asked to read \`${message.key}\`.`;
    if (kind === "message" && message.type === "Write")
      return `${actor} is asked to write \`${message.key}=${message.value}\`.`;
    if (kind === "send" && (message.type === "ReadOk" || message.type === "WriteOk"))
      return describeReply(event);
    return ["send", "message", "timer", "write", "sync", "lost"].includes(kind) ? false : undefined;
  },
};
