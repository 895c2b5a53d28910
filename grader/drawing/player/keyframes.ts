/* Chooses the moments that get a caption, and decides how long every moment lasts. */

import { findHandler } from "#lib/trace";
import { attempt } from "#support/attempt.ts";
import type { ReplayedEvent } from "./actor-states.ts";
import { captionOrder, describeEvent, isTurningPoint } from "./captions.ts";
import type { Moment } from "./moments.ts";
import type { Flight, NarratedRun } from "./narrated-run.ts";

/** A moment with a caption. The reader steps from one to the next. */
export interface AnimationKeyframe {
  readonly caption: string;
  readonly moment: Moment;
  /** The event that the caption is about. The opening has none. */
  readonly mainEvent: ReplayedEvent | undefined;
  /** Whether playback hurries past it, because it is routine and the run is long. */
  isBrief: boolean;
  /** The time to rest on, in seconds of playback. */
  rest: number;
}

/** In a long run, playback slows down only for faults and for this many of the last keyframes. */
const maxSlowKeyframes = 30;
/** The playback time that all the other moments of a long run share, in seconds. */
const fastForwardSeconds = 20;
const hopSeconds = 1.2;

/** Returns an animation's keyframes. With `isDetailed`, events get a generic caption even if the scene thinks they need none. */
export function listKeyframes(animation: NarratedRun, isDetailed: boolean): AnimationKeyframe[] {
  const [opening, ...moments] = animation.moments as [Moment, ...Moment[]];
  // The moments have no times yet, so the opening state is that after the opening's last event.
  const last = opening.events.at(-1);
  const getState = last
    ? animation.observeEvent(last).getState
    : (id: string) => animation.observeState(id, -1);
  const { intro: given } = animation.scene;
  const intro =
    (typeof given === "function" ? attempt(() => given(getState)) : given) ??
    (opening.ms > 0 ? `The run has reached ${opening.ms} ms.` : "The run begins.");
  const keyframes: AnimationKeyframe[] = [
    { caption: intro, moment: opening, mainEvent: undefined, isBrief: false, rest: 0 },
  ];
  const narrator = new Narrator(animation, isDetailed);
  for (const moment of moments) {
    const { caption, mainEvent } = narrator.narrate(moment) ?? {};
    if (!caption || !mainEvent) continue;
    // A scene often says the same about several nodes in a row. A detailed animation keeps those, for their source lines.
    const isRepeat = keyframes.slice(-2).some((keyframe) => keyframe.caption === caption);
    if (!isRepeat || isDetailed || isTurningPoint(mainEvent))
      keyframes.push({ caption, moment, mainEvent, isBrief: false, rest: 0 });
  }
  if (keyframes.length > 1.5 * maxSlowKeyframes)
    for (const keyframe of keyframes.slice(1, -maxSlowKeyframes))
      keyframe.isBrief = !(keyframe.mainEvent && isTurningPoint(keyframe.mainEvent));
  return keyframes;
}

/**
 * Marks the keyframe at which the run was caught, so that it doesn't read as routine. A failure that is found later, as by a
 * timeout or by a check of the whole history, has no such keyframe.
 */
export function markViolatingKeyframe(
  { events }: NarratedRun,
  keyframes: AnimationKeyframe[],
): AnimationKeyframe[] {
  const index = keyframes.findLastIndex(({ mainEvent }) => mainEvent?.kind === "violation") - 1;
  const keyframe = keyframes[index];
  const event = keyframe?.mainEvent;
  if (!keyframe || !event || isTurningPoint(event) || event.kind === "lost") return keyframes;
  // A scene may tell of a rejected message as it arrives, or in the caption of the handler that sent it.
  const caught = events.find(({ decisive }) => decisive !== undefined && decisive !== "related");
  const handler = caught && findHandler({ events }, caught.index);
  const isOtherMessage = caught?.kind === "send" && event.kind === "send" && event !== caught;
  if (handler === undefined || handler !== findHandler({ events }, event.index) || isOtherMessage)
    return keyframes;
  return keyframes.with(index, { ...keyframe, caption: `{fault:✕ The run fails here.} ${keyframe.caption}` });
}

class Narrator {
  readonly #animation: NarratedRun;
  readonly #isDetailed: boolean;
  /** The events whose handlers had an effect that gets a caption of its own. */
  readonly #productive = new Set<number | undefined>();

  constructor(animation: NarratedRun, isDetailed: boolean) {
    this.#animation = animation;
    this.#isDetailed = isDetailed;
    for (const { kind, cause } of animation.events)
      if (kind === "send" || kind === "write") this.#productive.add(cause);
  }

  narrate({ events: all }: Moment): { caption: string; mainEvent: ReplayedEvent } | undefined {
    const events = removeUndoneCuts(all);
    const said = events.map((event) => this.#animation.say(event));
    const describe = (isWanted: (event: ReplayedEvent, i: number) => boolean) => {
      const candidates = events.filter((event, i) => captionOrder.includes(event.kind) && isWanted(event, i));
      candidates.sort((a, b) => captionOrder.indexOf(a.kind) - captionOrder.indexOf(b.kind));
      for (const mainEvent of candidates) {
        const caption =
          said[events.indexOf(mainEvent)] ||
          describeEvent(mainEvent, candidates, this.#animation.recording, this.#getPill(mainEvent)?.text);
        if (caption) return { caption, mainEvent };
      }
      return undefined;
    };
    const first = said.findIndex(Boolean);
    return (
      describe(isTurningPoint) ??
      (first >= 0
        ? { caption: said[first] as string, mainEvent: events[first] as ReplayedEvent }
        : undefined) ??
      describe((event, i) => this.#isNoteworthy(event, said[i] === undefined || this.#isDetailed))
    );
  }

  #getPill({ kind, index, cause = -1 }: ReplayedEvent) {
    return this.#animation.pills.get(kind === "send" ? index : cause);
  }

  #isNoteworthy(event: ReplayedEvent, isUnclaimed: boolean): boolean {
    const { kind, index, cause = -1, reason, now, before } = event;
    const pill = this.#getPill(event);
    const hasLabel = Boolean(pill?.text);
    // The reader must see the network drop or duplicate a message, whatever the scene thinks.
    if (event.isDuplicate || reason === "drop") return hasLabel;
    if (!isUnclaimed) return false;
    if (kind === "lost") return hasLabel;
    if (kind === "send" && !this.#animation.actors.some(({ id }) => id === event.actor)) return false;
    if (kind === "send") return hasLabel || (this.#isDetailed && pill === null && now.kind === "server");
    if (kind === "sync")
      return (
        Object.keys(before.unsynced).length > 0 ||
        before.durableLogLength < before.log.length ||
        this.#productive.has(cause)
      );
    const isQuiet = now.kind === "server" && !this.#productive.has(index);
    if (kind === "message") return hasLabel && isQuiet;
    return kind !== "timer" || (isQuiet && event.memory !== undefined);
  }
}

/** A partition that lasts several fault windows is healed and cut again at each boundary, which isn't news. */
function removeUndoneCuts(events: readonly ReplayedEvent[]): readonly ReplayedEvent[] {
  const [healed, cut] = ["heal", "cut"].map((kind) => events.find((event) => event.kind === kind)?.links);
  return cut && String(cut) === String(healed) ? events.filter(({ actor }) => actor !== "") : events;
}

/** Sets each moment's time: slow while there is something to read or to follow, and fast through heartbeats and waits. */
export function scheduleMoments(
  moments: readonly Moment[],
  keyframes: readonly AnimationKeyframe[],
  flights: readonly Flight[],
): void {
  const pills = countInFlight(
    moments,
    flights.filter(({ pill }) => pill.text),
  );
  const messages = countInFlight(moments, flights);
  const hops = new Set(
    flights.filter(({ pill, start, end }) => pill.text && start.ms === end.ms).map(({ start }) => start),
  );
  for (const moment of moments) {
    const gapMs = (moments[moment.index + 1]?.ms ?? moment.ms) - moment.ms;
    const secondsPerMs = pills[moment.index] ? 0.12 : messages[moment.index] ? 0.03 : 0.008;
    moment.duration = hops.has(moment) ? hopSeconds : Math.min(hopSeconds, gapMs * secondsPerMs);
  }
  for (const { moment, caption } of keyframes)
    moment.duration = Math.max(moment.duration, 1 + caption.split(" ").length * 0.15);

  // Everything without a caption is hurried too, or a long wait full of heartbeats would take minutes.
  const slow = new Set(keyframes.flatMap(({ moment, isBrief }) => (isBrief ? [] : [moment])));
  const hurried = moments.filter((moment) => !slow.has(moment));
  const total = hurried.reduce((sum, { duration }) => sum + duration, 0);
  const scale = Math.min(1, (fastForwardSeconds + slow.size / 2) / (total || 1));
  for (const moment of hurried) moment.duration *= scale;

  let time = 0;
  for (const moment of moments) {
    moment.time = time;
    // Every moment needs a time of its own, so that seeking to it shows nothing that comes later.
    moment.duration = Math.max(moment.duration, 0.001);
    time += moment.duration;
  }
  for (const keyframe of keyframes) {
    const { time, duration, index } = keyframe.moment;
    keyframe.rest = time + (pills[index] || keyframe.isBrief ? duration / 2 : 0.9);
  }
}

/** Returns the number of these flights that are under way during each moment. */
function countInFlight(moments: readonly Moment[], flights: readonly Flight[]): number[] {
  const changes = moments.map(() => 0);
  for (const { start, end } of flights) {
    changes[start.index] = (changes[start.index] ?? 0) + 1;
    changes[end.index] = (changes[end.index] ?? 0) - 1;
  }
  let count = 0;
  return changes.map((change) => {
    count += change;
    return count;
  });
}
