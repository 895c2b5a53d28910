/* The part of chapter 13's scene that draws 13.7. It relies on messages, since the disk layouts are the learner's own. */

import { type Chip, getTone } from "../chip.ts";
import type { ActorFace, ActorState, Scene, SceneData, SceneEvent } from "../scene.ts";
import { toTextRow } from "./records.ts";
import { findLatest } from "./values.ts";

/** Returns whether an actor is the lock service, the store, a worker, or a worker's application. */
export function isLockActor({ id, kind, host }: ActorState): boolean {
  return id === "locks" || id === "store" || (kind !== "client" && /^w\d+$/.test(host ?? id));
}

/** Everything that is done under one token shares a hue. */
function toTokenChip(token: unknown, text = `token ${token}`): Chip {
  return { text, tone: getTone(Number(token)) };
}

const formatToken = (token: unknown) => `{${getTone(Number(token))}:token ${token}}`;
const formatList = (items: unknown) => `[${Array.isArray(items) ? items.join(",") : ""}]`;

function showService({ sent, received, memory }: ActorState): ActorFace {
  const grant = findLatest(sent, "Granted");
  const isReleased = received.some(
    ({ type, key, token }) => type === "Release" && key === grant?.key && token === grant?.token,
  );
  const lease = memory.leaseMs === undefined ? [] : [toTextRow(`${memory.leaseMs} ms lease`)];
  return {
    timer: isReleased ? undefined : "LeaseExpiry",
    memory: isReleased ? [toTextRow("released")] : lease,
    disk: [grant ? [toTokenChip(grant.token, `${grant.key}: token ${grant.token}`)] : toTextRow("no grants")],
  };
}

/** Returns the highest token in a record that holds one number besides its list, as the solution's does. */
function findFence(record: unknown): number | undefined {
  const numbers = Object.values(record ?? {}).filter((field) => typeof field === "number");
  return numbers.length === 1 ? numbers[0] : undefined;
}

function showStore({ sent, received, disk }: ActorState): ActorFace {
  const key = findLatest(received, "Read", "Write")?.key;
  const isFor = (type: string) => (message: SceneData) => message.type === type && message.key === key;
  const token = sent.findLast(isFor("WriteOk"))?.token;
  const write = received.findLast((message) => isFor("Write")(message) && message.token === token);
  const fence = findFence(disk[String(key)]);
  const refusal = sent.findLast(isFor("Fenced"));
  return {
    memory: refusal ? [toTextRow(`refused ${refusal.token}`)] : [],
    disk: [
      write ? [toTokenChip(token, `${key}=${formatList(write.items)}`)] : toTextRow("empty"),
      ...(fence ? [[toTokenChip(fence, `highest ${fence}`)]] : []),
    ],
  };
}

function showWorker({ sent, received, isPaused }: ActorState): ActorFace {
  const last = findLatest(sent, "Acquire", "Read", "Write", "Appended");
  const face = { isPerson: true, role: isPaused ? "paused" : undefined };
  if (!last) return face;
  if (last.type === "Appended") return { ...face, status: { text: `${last.item} done ✓`, look: "plain" } };
  if (last.type !== "Acquire") return { ...face, status: { ...toTokenChip(last.token), locked: true } };
  const isFenced = findLatest(received, "Append", "Fenced")?.type === "Fenced";
  return { ...face, status: { text: isFenced ? "starts over" : "waiting", look: "open" } };
}

function describeSend({ actor, peer, message: { type, key, token, items, item, highest } }: SceneEvent) {
  switch (type) {
    case "Acquire":
      return `${actor} asks for the lock on ${key}.`;
    case "Granted":
      return `The service grants ${peer} the lock, with ${formatToken(token)}.`;
    case "Busy":
      return `The service tells ${peer} that the lock is taken.`;
    case "Read":
      return `${actor} reads ${key} with ${formatToken(token)}.`;
    case "ReadOk":
      return `The store sends ${peer} the list \`${formatList(items)}\`.`;
    case "Write":
      return `${actor} writes \`${formatList(items)}\` with ${formatToken(token)}.`;
    case "WriteOk":
      return `The store accepts ${peer}’s write with ${formatToken(token)}.`;
    case "Fenced":
      return `The store refuses ${formatToken(token)}, and reports that it has seen ${formatToken(highest)}.`;
    case "Appended":
      return `${actor} reports that \`${item}\` is in the list.`;
  }
  return false;
}

/** Shows the latest grant, the store's list and highest token, and the token that each worker believes in. */
export const lockScene = {
  show(actor) {
    if (actor.host !== undefined) return null;
    if (actor.id === "locks") return showService(actor);
    return actor.id === "store" ? showStore(actor) : showWorker(actor);
  },
  pill({ message: { type, token, items } }) {
    if (type === "Renew" || type === "Release") return { tone: getTone(Number(token)), text: "" };
    if (type === "Fenced") return { text: "Fenced", tone: "fault" };
    if (token === undefined) return { text: String(type) };
    if (type === "Granted") return toTokenChip(token);
    return toTokenChip(token, items ? formatList(items) : type === "Read" ? "read" : "OK");
  },
  say(event) {
    if (event.kind === "send") return describeSend(event);
    const { type, key } = event.message;
    const isExpiry = event.kind === "timer" && type === "LeaseExpiry";
    return isExpiry && findLatest(event.before.received, "Acquire", "Release")?.type !== "Release"
      ? `The service’s timer for the lease on ${key} fires.`
      : false;
  },
} satisfies Scene;
