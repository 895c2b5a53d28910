/* Says in words what one handler received and did. The book, the viewer and the terminal all use these sentences. */
import type { DiskWrite } from "#lib/sim";
import { joinWords, pluralize } from "#lib/text";
import { formatMessage, formatValue } from "../format-value.ts";
import { formatEffect } from "../lines.ts";
import type { DecisiveReason } from "./decisive-row.ts";
import type { RecordedEvent, Recording } from "./recording.ts";
import { isEffect } from "./trim-recording.ts";

/** One thing that a handler did, as in "sends", a message, and "to n2 and n3". */
export interface HandlerAction {
  readonly verb: string;
  /** The message, the timer or the write, which is best shown as code. */
  readonly value: string;
  /** The value in full, if it had to be shortened. */
  readonly wholeValue?: string;
  readonly rest: string;
  /** The effects that it stands for, such as a write and its sync. A trigger has none. */
  readonly effects?: readonly RecordedEvent[];
  /** Whether it is a message that the test rejected. */
  readonly isRejected?: boolean;
}

/** A handler, or a crash, in words. */
export interface HandlerAccount {
  /** What started it, such as "n1 receives", a message, and "from n2". */
  readonly trigger: HandlerAction;
  /** Its effects in order. A message that goes to several nodes is listed once. */
  readonly actions: readonly HandlerAction[];
  /** What else the reader should know, such as why a run opens here. Each is a sentence. */
  readonly remarks: readonly string[];
}

const maxValueLength = 90;
/** The fields that are shown with a handler have what it wrote in full. */
const maxWriteLength = 50;

/** Describes the handler or the crash with this index in a recording. */
export function describeHandler({ events }: Pick<Recording, "events">, index: number): HandlerAccount {
  const event = events[index] as RecordedEvent;
  const effects = events.filter((other) => other.cause === index && isEffect(other));
  return {
    remarks: listRemarks(events, index, effects),
    trigger: describeTrigger(events, event),
    actions: groupEffects(effects).map((group) => ({ ...describeEffects(group), effects: group })),
  };
}

const openingRemarks: { readonly [Reason in DecisiveReason]?: string } = {
  threw: "The handler didn't return, so none of its effects happened.",
  violating: "The test notices the failure right after this.",
  related: "The mistake may be elsewhere.",
};

function listRemarks(
  events: Recording["events"],
  index: number,
  effects: readonly RecordedEvent[],
): string[] {
  const {
    actor,
    effectCount,
    decisive = effects.find((effect) => effect.decisive)?.decisive,
  } = events[index] as RecordedEvent;
  const next = events.find(
    (other, i) =>
      i > index && other.actor === actor && (other.kind === "crash" || other.effectCount !== undefined),
  );
  const skippedCount = effectCount === undefined ? 0 : (next?.interrupted?.skipped.length ?? 0);
  // A test records nothing after the message that it rejects, and the model checker records no timers.
  const unrecordedCount = (effectCount ?? 0) - effects.length - skippedCount;
  const remarks = [
    effectCount === 0 && "It sends nothing, writes nothing, and sets no timer.",
    skippedCount > 0 && `A crash prevents ${skippedCount} of its ${pluralize(effectCount ?? 0, "effect")}.`,
    unrecordedCount > 0 &&
      (decisive === "rejected"
        ? `The test stops there, before the handler's ${pluralize(unrecordedCount, "remaining effect")}.`
        : `The run didn't record its ${pluralize(unrecordedCount, "other effect")}.`),
    decisive && openingRemarks[decisive],
  ];
  return remarks.filter((remark) => typeof remark === "string");
}

function describeTrigger(events: Recording["events"], event: RecordedEvent): HandlerAction {
  const { kind, actor, peer, payload, cause = -1, note } = event;
  if (kind === "message")
    return {
      verb: `${actor} receives`,
      ...quoteMessage(events[cause]?.payload),
      rest: `from ${peer}`,
    };
  if (kind === "timer") return { verb: `${actor}'s timer`, ...quoteMessage(payload), rest: "fires" };
  return { verb: `${actor} ${kind === "crash" ? "crashes" : `${kind}s`}`, value: "", rest: note ?? "" };
}

function quoteMessage(message: unknown): Pick<HandlerAction, "value" | "wholeValue"> {
  const value = formatMessage(message, maxValueLength);
  const wholeValue = formatMessage(message, Number.POSITIVE_INFINITY);
  return value === wholeValue ? { value } : { value, wholeValue };
}

/** Groups the consecutive sends of one message from one line, and a write with the sync that follows it. */
function groupEffects(effects: readonly RecordedEvent[]): [RecordedEvent, ...RecordedEvent[]][] {
  const groups: [RecordedEvent, ...RecordedEvent[]][] = [];
  const identify = ({ kind, payload, source, decisive }: RecordedEvent) =>
    JSON.stringify([kind, payload, source, decisive === "rejected"]);
  for (const effect of effects) {
    const group = groups.at(-1);
    const isRepeat = group && effect.kind === "send" && identify(group[0]) === identify(effect);
    if (isRepeat || (effect.kind === "sync" && group?.at(-1)?.kind === "write")) group?.push(effect);
    else if (effect.kind !== "log") groups.push([effect]);
  }
  return groups;
}

function describeEffects([effect, ...others]: readonly [RecordedEvent, ...RecordedEvent[]]): HandlerAction {
  const { kind, payload, note, ms, dueMs = ms, decisive } = effect;
  if (kind === "write" || kind === "sync") {
    const [verb = "", ...words] = formatEffect({ kind, payload, note }).split(" ");
    const text = words.join(" ");
    const value = text.length > maxWriteLength ? `${text.slice(0, maxWriteLength - 1)}…` : text;
    const whole = value.endsWith("…") && { wholeValue: formatWholeWrite(payload as DiskWrite) };
    return { verb, value, ...whole, rest: others.length > 0 ? "and syncs" : "" };
  }
  const quoted = quoteMessage(payload);
  if (kind === "setTimer")
    return { verb: "sets the timer", ...quoted, rest: `for ${Math.round(dueMs - ms)} ms` };
  if (kind === "cancelTimer") return { verb: "cancels the timer", ...quoted, rest: "" };
  const receivers = joinWords([effect, ...others].map(({ peer = "" }) => peer));
  return { verb: "sends", ...quoted, rest: `to ${receivers}`, isRejected: decisive === "rejected" };
}

function formatWholeWrite(change: DiskWrite): string {
  const format = (value: unknown) => formatValue(value, Number.POSITIVE_INFINITY);
  if (change.write === "delete") return `${format(change.records)} and writes ${format(change.set)}`;
  return format(change.write === "set" ? change.records : change.write === "append" ? change.entry : change);
}
