/*
 * Schedules an animation that has one keyframe for each numbered event, like the lines of a printed trace. A keyframe has two moments:
 * the approach, in which the message travels and omitted events take effect, and the event itself with all its effects.
 */

import { isEffect } from "#lib/trace";
import { summarizeMessage } from "../summarize.ts";
import type { ReplayedEvent } from "./actor-states.ts";
import { describeEvent } from "./captions.ts";
import type { AnimationKeyframe } from "./keyframes.ts";
import type { Moment } from "./moments.ts";
import type { NarratedRun } from "./narrated-run.ts";

const approachSeconds = 0.8;
const eventSeconds = 2.2;
/** A keyframe rests this long after its event, by which time a crash has drained the server's memory. */
const restSeconds = 0.8;

/** Returns the event that each number stands for. A message that never arrives is represented by its send. */
export function findNumberedEvents(events: readonly ReplayedEvent[]): Map<number, ReplayedEvent> {
  const numbered = new Map<number, ReplayedEvent>();
  for (const event of events) {
    const { number, kind } = event;
    if (number !== undefined && (kind === "send" ? !numbered.has(number) : !isEffect(event)))
      numbered.set(number, event);
  }
  return numbered;
}

/** Returns the events with these numbers, in the order in which they happened. */
export function listMainEvents(
  events: readonly ReplayedEvent[],
  numbers: readonly number[],
): ReplayedEvent[] {
  const numbered = findNumberedEvents(events);
  return numbers.flatMap((number) => numbered.get(number) ?? []).sort((a, b) => a.index - b.index);
}

/** Returns the moments of an animation that shows the events in `mainEvents`, and the moment of every event. */
export function groupByEvent(events: readonly ReplayedEvent[], mainEvents: readonly ReplayedEvent[]) {
  const moments: Moment[] = [];
  const addMoment = (ms: number, duration: number) => {
    const { time = 0, duration: elapsed = 0 } = moments.at(-1) ?? {};
    moments.push({ ms, phase: 0, events: [], index: moments.length, time: time + elapsed, duration });
  };
  for (const [i, { ms }] of mainEvents.entries()) {
    addMoment((mainEvents[i - 1] ?? mainEvents[i])?.ms ?? 0, approachSeconds);
    addMoment(ms, eventSeconds);
  }
  // The last moment holds the final frame.
  addMoment(mainEvents.at(-1)?.ms ?? 0, 0.001);
  const momentOf: Moment[] = [];
  let next = 0;
  for (const event of events) {
    const isMainEvent = event === mainEvents[next];
    const own = moments[2 * next + Number(isMainEvent)] as Moment;
    const moment = isEffect(event) ? (momentOf[event.cause ?? -1] ?? own) : own;
    moment.events.push(event);
    momentOf.push(moment);
    if (isMainEvent) next++;
  }
  return { moments, momentOf };
}

/** Returns a keyframe for each event in `mainEvents`, which must be those that the animation's moments were grouped by. */
export function listEventKeyframes(
  animation: NarratedRun,
  mainEvents: readonly ReplayedEvent[],
): AnimationKeyframe[] {
  return mainEvents.map((mainEvent, i) => {
    const moment = animation.moments[2 * i] as Moment;
    const rest = moment.time + approachSeconds + restSeconds;
    return { caption: describeMainEvent(animation, mainEvent), moment, mainEvent, isBrief: false, rest };
  });
}

/** Prefers what the scene says about the event, then about what its handler stored, and then about the send. */
export function describeMainEvent(animation: NarratedRun, mainEvent: ReplayedEvent): string {
  const stored = animation
    .getMoment(mainEvent)
    .events.filter(({ cause, kind }) => cause === mainEvent.index && kind !== "send");
  const send =
    mainEvent.kind === "message" && !mainEvent.isDuplicate
      ? animation.events[mainEvent.cause ?? -1]
      : undefined;
  for (const event of [mainEvent, ...stored.filter(isEffect), ...(send ? [send] : [])]) {
    const caption = animation.say(event);
    if (caption) return caption;
  }
  if (mainEvent.kind === "message" && mainEvent.now.host === mainEvent.peer)
    return `${mainEvent.peer} reports \`${summarizeMessage(mainEvent.message, 44)}\` to its application.`;
  const note = mainEvent.note ?? "";
  return (
    describeEvent(mainEvent, [mainEvent], animation.recording) ??
    `${note.charAt(0).toUpperCase()}${note.slice(1)}.`
  );
}
