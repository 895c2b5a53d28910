/* Captions for events that the scene has none for, in the markup of `Prose`. */

import { joinWords, pluralize } from "#lib/text";
import type { Recording } from "#lib/trace";
import { formatFaultNote } from "../fault-note.ts";
import { shorten, summarize, summarizeMessage } from "../summarize.ts";
import type { ReplayedEvent } from "./actor-states.ts";

type Links = NonNullable<ReplayedEvent["links"]>;

/** The kinds of events that get captions. When several happen at once, the caption goes to the kind listed first. */
export const captionOrder: readonly ReplayedEvent["kind"][] = [
  "violation",
  "crash",
  "cut",
  "heal",
  "restart",
  "fault",
  "pause",
  "resume",
  "lost",
  "sync",
  "write",
  "send",
  "log",
  "timer",
  "message",
];

/** Returns whether an event is a fault, a recovery or a violation, which must never pass without a caption. */
export function isTurningPoint({ kind }: ReplayedEvent): boolean {
  const position = captionOrder.indexOf(kind);
  return position >= 0 && position < captionOrder.indexOf("lost");
}

/** Joins names as in "n1, n2 and n3". */
export function joinNames(names: readonly string[]): string {
  const unique = [...new Set(names)];
  if (unique.length > 5) return `${unique.slice(0, 3).join(", ")} and ${unique.length - 3} others`;
  return joinWords(unique);
}

/** Returns the two sides of a partition, smaller first, if the links are exactly those between two groups. */
export function findSides(links: Links): readonly [string[], string[]] | undefined {
  const listTargets = (id: string | undefined) => links.flatMap(([from, to]) => (from === id ? [to] : []));
  const far = listTargets(links[0]?.[0]);
  const near = listTargets(far[0]);
  const crosses = ([from, to]: Links[number]) =>
    (near.includes(from) && far.includes(to)) || (far.includes(from) && near.includes(to));
  if (links.length === 0 || links.length !== 2 * near.length * far.length || !links.every(crosses))
    return undefined;
  return near.length <= far.length ? [near, far] : [far, near];
}

const maxViolationLength = 180;
const code = (text: string) => `\`${text.replaceAll("`", "'") || " "}\``;
const toSentence = (text: string) => (/[.?!…]$/.test(text) ? text : `${text}.`);

/**
 * Describes an event, together with those of the same kind that happen at the same moment. `label` is the text on its
 * message's pill, so that the caption and the drawing call the message the same.
 */
export function describeEvent(
  event: ReplayedEvent,
  moment: readonly ReplayedEvent[],
  recording: Recording,
  label?: string,
): string | undefined {
  const { kind, actor, peer = "", message, note = "" } = event;
  const alike = moment.filter((other) => other.kind === kind && other.message.type === message.type);
  const actors = joinNames(alike.map((other) => other.actor));
  const peers = joinNames(alike.map((other) => other.peer ?? ""));
  const isPlural = actors !== actor;
  const act = (verb: string) => `${actors} ${verb}${isPlural ? "" : "s"}`;
  const isUniform = alike.every((other) => JSON.stringify(other.message) === JSON.stringify(message));
  const what = code(
    isUniform ? label || summarizeMessage(message, 40) : summarizeMessage({ type: message.type }, 40),
  );
  switch (kind) {
    case "send":
      return event.trigger === "timer" && !isPlural && event.now.kind === "server"
        ? `A timer fires, and ${act("send")} ${what} to ${peers}.`
        : `${act("send")} ${what} to ${peers}.`;
    case "message":
      if (event.isDuplicate) return `${actor} receives a {fault:duplicate} of ${what} from ${peer}.`;
      return `${act("receive")} ${what} from ${peers}.`;
    case "lost": {
      const isExplained = event.reason === "blockedLink" || event.reason === "receiverDown";
      return `${what} from ${peers} to ${actors} is {fault:lost}${isExplained ? `, because ${note}` : ""}.`;
    }
    case "timer":
      return `The ${what} timer fires on ${actors}.`;
    case "write":
      return isPlural
        ? `${actors} write to their disks, but nothing is durable yet.`
        : `${actor} ${describeWrite(event)}, which isn't durable yet.`;
    case "sync":
      return `${act("call")} fsync, and ${isPlural ? "their" : "its"} writes are durable.`;
    case "log":
      return event.cause === undefined
        ? toSentence(`${actor} ${note}`)
        : `${actor} logs ${code(shorten(note, 90))}.`;
    default:
      return describeTurningPoint(event, recording);
  }
}

function describeTurningPoint(event: ReplayedEvent, { failure }: Recording): string | undefined {
  const { kind, actor, note = "", links = [] } = event;
  switch (kind) {
    case "crash":
      return describeCrash(event);
    case "restart":
      return `${actor} restarts with only what is on its disk.`;
    case "cut":
      return describeCut(links);
    case "heal":
      return links.length > 2
        ? "The partition heals."
        : `The link between ${joinNames(links.flat())} works again.`;
    case "pause":
      return `${actor} {fault:pauses}. Its messages and timers have to wait.`;
    case "resume":
      return `${actor} resumes, unaware that any time has passed.`;
    case "fault":
      // The simulator announces the end of the fault phase even if there were no faults.
      if (event.reason === "noFaults" || event.reason === "faultsEnd") return undefined;
      return `{fault:Fault:} ${toSentence(formatFaultNote(event))}`;
    case "violation": {
      const { anomalyName, caption } = failure ?? {};
      const text = caption === "" ? "" : ` ${toSentence(caption ?? keepFirstSentences(note))}`;
      if (!anomalyName) return `{fault:The test fails.}${text}`;
      // A message names its anomaly itself.
      return `{fault:${caption === undefined ? "✕" : `${anomalyName}.`}}${text}`;
    }
    default:
      return undefined;
  }
}

/** A verdict can run to several paragraphs, and is printed in full next to the player. */
function keepFirstSentences(text: string): string {
  const [line = ""] = text.split("\n");
  const end = line.length <= maxViolationLength ? -1 : line.lastIndexOf(". ", maxViolationLength);
  return shorten(end > 0 ? line.slice(0, end) : line, maxViolationLength);
}

function describeCrash({ actor, interrupted, before, disk }: ReplayedEvent): string {
  const when = interrupted ? " in the middle of a handler" : "";
  const unsyncedCount = Object.keys(before.unsynced).length + before.log.length - before.durableLogLength;
  if (unsyncedCount === 0) return `${actor} {fault:crashes}${when}, and loses everything in memory.`;
  const writes = disk
    ? ", though some unsynced data reached the disk"
    : ` and ${pluralize(unsyncedCount, "unsynced record")}`;
  return `${actor} {fault:crashes}${when}. It loses its memory${writes}.`;
}

function describeCut(links: Links): string {
  const [smaller, larger] = findSides(links) ?? [];
  if (smaller && larger) {
    return links.length === 2
      ? `The link between ${smaller[0]} and ${larger[0]} is {fault:cut}.`
      : `A {fault:network partition} separates ${joinNames(smaller)} from ${joinNames(larger)}.`;
  }
  const senders = links.map(([from]) => from);
  const receivers = links.map(([, to]) => to);
  return senders.some((id) => receivers.includes(id))
    ? `Several links between ${joinNames(senders)} are {fault:cut}.`
    : `Messages from ${joinNames(senders)} to ${joinNames(receivers)} are {fault:cut off}, in that direction only.`;
}

function describeWrite({ message: { write, records, set, entry, index } }: ReplayedEvent): string {
  if (write === "append") return `appends ${code(summarize(entry, 36))} to its log`;
  if (write === "truncate") return `truncates its log from index ${index}`;
  if (write === "dropHead") return `drops its log before index ${index}`;
  const written = Object.entries((write === "set" ? records : set) as object);
  const [first] = written;
  if (!first) return `deletes ${code(shorten(Object.values(records as object).join(", "), 36))}`;
  const others = written.length > 1 ? ` and ${written.length - 1} more` : "";
  return `writes ${code(`${shorten(first[0], 24)} = ${summarize(first[1], 24)}`)}${others}`;
}
