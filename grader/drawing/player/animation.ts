/* Turns a recording into an animation, which knows what every actor shows and where every message is at any second of playback. */

import { isEffect, type RecordedActor, type Recording } from "#lib/trace";
import { attempt } from "#support/attempt.ts";
import type { Chip } from "../chip.ts";
import { clamp, lerp } from "../geometry.ts";
import type { ActorFace, ActorState, GaugeReading, Scene, SceneEvent } from "../scene.ts";
import { summarizeMessage } from "../summarize.ts";
import {
  createInitialState,
  findLatest,
  type ReplayedEvent,
  type ReplayedState,
  replayEvents,
} from "./actor-states.ts";
import {
  describeMainEvent,
  findNumberedEvents,
  groupByEvent,
  listEventKeyframes,
  listMainEvents,
} from "./event-keyframes.ts";
import { GenericScene } from "./generic-scene.ts";
import {
  type AnimationKeyframe,
  listKeyframes,
  markViolatingKeyframe,
  scheduleMoments,
} from "./keyframes.ts";
import { groupMoments, type Moment } from "./moments.ts";
import type { Flight } from "./narrated-run.ts";
import { RunObserver } from "./observer.ts";
import { cleanFace, toPillChip } from "./safe-scene.ts";

/** A period in which the same one-way links are blocked, in seconds of playback. */
export interface Outage {
  readonly links: readonly (readonly [from: string, to: string])[];
  readonly from: number;
  readonly to: number;
}

/** Determines which events of a recording get a keyframe. By default, the scene decides. */
export interface AnimationOptions {
  /** Whether every effect gets a keyframe, even those that the scene would skip. */
  readonly isDetailed?: boolean | undefined;
  /** The numbers of the events to show, one per keyframe, as in a printed trace. Other events only change the nodes' state. */
  readonly shown?: readonly number[] | undefined;
}

/** A recording, prepared for playback. It touches no DOM, and never changes once it is built. */
export class RunAnimation {
  readonly recording: Recording;
  readonly scene: Scene;
  readonly events: readonly ReplayedEvent[];
  readonly moments: readonly Moment[];
  /** The look of each message, by the index of its send. Null hides it. */
  readonly pills = new Map<number, Partial<Chip> | null>();
  /** The actors that must be drawn. Those that take no part in the run are left out. */
  readonly actors: readonly RecordedActor[];
  readonly flights: readonly Flight[];
  readonly keyframes: readonly AnimationKeyframe[];
  readonly outages: readonly Outage[];
  /** The length of the playback, in seconds. */
  readonly duration: number;
  /** Whether each keyframe is one numbered event, as `AnimationOptions.shown` requests. */
  readonly isByEvent: boolean;
  readonly #momentOf: readonly Moment[];
  readonly #numbered: ReadonlyMap<number, ReplayedEvent>;
  readonly #generic: GenericScene;
  readonly #observer: RunObserver;
  readonly #histories = new Map<string, ReplayedEvent[]>();
  readonly #initialStates = new Map<string, ReplayedState>();
  readonly #statuses = new Map<string, boolean>();
  readonly #faces = new WeakMap<ReplayedState, ActorFace | null>();

  constructor(recording: Recording, scene: Scene = {}, options: AnimationOptions = {}) {
    const { isDetailed = false, shown } = options;
    this.recording = recording;
    this.scene = scene;
    this.events = replayEvents(recording);
    this.#numbered = findNumberedEvents(this.events);
    this.#generic = new GenericScene(recording, this.events);
    this.#observer = new RunObserver(recording, scene);
    const fromMs = Math.min(scene.fromMs ?? 0, recording.endMs);
    const mainEvents = shown ? listMainEvents(this.events, shown) : [];
    this.isByEvent = mainEvents.length > 0;
    ({ moments: this.moments, momentOf: this.#momentOf } = this.isByEvent
      ? groupByEvent(this.events, mainEvents)
      : groupMoments(this.events, fromMs, recording.endMs));
    for (const { id } of recording.actors) this.#histories.set(id, []);
    for (const event of this.events) {
      if (event.kind !== "lost") this.#histories.get(event.actor)?.push(event);
      if (event.kind === "send") this.pills.set(event.index, this.#choosePill(event));
    }
    const flights = this.#listFlights(this.isByEvent ? mainEvents : this.events);
    this.actors = this.#listActors(flights);
    const ids = new Set(this.actors.map(({ id }) => id));
    this.flights = flights.filter(({ from, to }) => ids.has(from) && ids.has(to));
    const keyframes = this.isByEvent ? listEventKeyframes(this, mainEvents) : listKeyframes(this, isDetailed);
    this.keyframes = markViolatingKeyframe(this, keyframes);
    if (!this.isByEvent) scheduleMoments(this.moments, this.keyframes, this.flights);
    this.duration = (this.moments.at(-1) as Moment).time;
    this.outages = this.#listOutages();
  }

  /** Returns the moment in which an event is shown. */
  getMoment(event: ReplayedEvent): Moment {
    return this.#momentOf[event.index] as Moment;
  }

  /** Returns the events at an actor, in order. */
  getHistory(id: string): readonly ReplayedEvent[] {
    return this.#histories.get(id) ?? [];
  }

  /** Returns the latest event at an actor, as of a time in the playback. */
  findEvent(id: string, time: number): ReplayedEvent | undefined {
    return findLatest(this.getHistory(id), time, (event) => this.getMoment(event).time);
  }

  getState(id: string, time: number): ReplayedState {
    const state = this.findEvent(id, time)?.now ?? this.#initialStates.get(id);
    if (state) return state;
    this.#initialStates.set(id, createInitialState(this.recording, id));
    return this.getState(id, time);
  }

  /** Returns what a scene may see of an actor at a time in the playback. */
  observeState(id: string, time: number): ActorState {
    return this.#observer.observe(this.getState(id, time));
  }

  /** Returns what a scene may see of an event. */
  observeEvent({ index }: ReplayedEvent): SceneEvent {
    return this.#observer.events[index] as SceneEvent;
  }

  /** Returns what an actor shows in a state, or null if the scene leaves it out. */
  getFace(state: ReplayedState): ActorFace | null {
    if (!this.#faces.has(state)) this.#faces.set(state, this.#chooseFace(state));
    return this.#faces.get(state) ?? null;
  }

  /** Returns whether an actor is drawn as a person. */
  isPerson(id: string): boolean {
    const state = this.getState(id, -1);
    return this.getFace(state)?.isPerson ?? state.kind === "client";
  }

  /** Returns whether a person ever has a chip below it. */
  hasStatus(id: string): boolean {
    if (!this.#statuses.has(id))
      this.#statuses.set(
        id,
        this.getHistory(id).some(({ now }) => !now.isUp || this.getFace(now)?.status),
      );
    return this.#statuses.get(id) ?? false;
  }

  /** Returns the scene's caption for an event, false if it wants none, or undefined if it has no opinion. */
  say(event: ReplayedEvent): string | false | undefined {
    const caption = attempt(() => this.scene.say?.(this.observeEvent(event)));
    return typeof caption === "string" || caption === false ? caption : undefined;
  }

  readGauge(time: number): GaugeReading | undefined {
    const gauge = attempt(() =>
      this.scene.gauge?.((id) => this.observeState(id, time), this.recording.actors),
    );
    // A gauge watches only one invariant, so its check mark would contradict the violation of another.
    const hasFailed = this.getMs(time) >= (this.recording.failure?.ms ?? Infinity);
    return gauge && hasFailed ? { ...gauge, value: String(gauge.value).replace(" ✓", "") } : gauge;
  }

  /** Returns the virtual time at a time in the playback. */
  getMs(time: number): number {
    const moment = findLatest(this.moments, Math.max(0, time), (other) => other.time) as Moment;
    const nextMs = this.moments[moment.index + 1]?.ms ?? moment.ms;
    return lerp(moment.ms, nextMs, clamp((time - moment.time) / moment.duration));
  }

  /** Returns the index of the keyframe whose caption is showing. */
  getKeyframeIndex(time: number): number {
    const keyframe = findLatest(this.keyframes, Math.max(0, time), ({ moment }) => moment.time);
    return this.keyframes.indexOf(keyframe as AnimationKeyframe);
  }

  /**
   * Returns the number by which traces and the inspector know an event. An effect has its handler's. A trace numbers a
   * message when it arrives, so a send has a number of its own only if it never does.
   */
  getNumber(event: ReplayedEvent): number | undefined {
    if (this.#numbered.get(event.number ?? 0) === event) return event.number;
    return isEffect(event) ? this.events[event.cause ?? -1]?.number : undefined;
  }

  /**
   * Returns the keyframe that shows the event with this number, or the last keyframe if the run has no such event. An event that
   * has no keyframe of its own gets one that isn't among `keyframes`.
   */
  findKeyframe(number: number): AnimationKeyframe {
    const own = this.keyframes.find(({ mainEvent }) => mainEvent && this.getNumber(mainEvent) === number);
    const mainEvent = own ? undefined : this.#numbered.get(number);
    if (!mainEvent) return own ?? (this.keyframes.at(-1) as AnimationKeyframe);
    const last =
      this.events.findLast((event) => isEffect(event) && event.cause === mainEvent.index) ?? mainEvent;
    const moment = this.getMoment(last);
    if (this.isByEvent) return this.keyframes[this.getKeyframeIndex(moment.time)] as AnimationKeyframe;
    const rest = moment.time + Math.min(0.8, moment.duration / 4);
    return { caption: describeMainEvent(this, mainEvent), moment, mainEvent, isBrief: false, rest };
  }

  #chooseFace(state: ReplayedState): ActorFace | null {
    const face = attempt(() => cleanFace(this.scene.show?.(this.#observer.observe(state))));
    if (face === undefined) return this.#generic.show(state);
    if (face === null || state.kind !== "server") return face;
    if (face.memory && face.disk) return face;
    const quoted = this.#generic.show(state);
    return { ...face, memory: face.memory ?? quoted.memory, disk: face.disk ?? quoted.disk };
  }

  #choosePill(send: ReplayedEvent): Partial<Chip> | null {
    if (send.actor === send.peer) return null;
    const pill = attempt(() => toPillChip(send.message, this.scene.pill?.(this.observeEvent(send))));
    // Every message that has a keyframe of its own needs a label, even a heartbeat.
    if (this.isByEvent && !pill?.text) return { ...pill, text: summarizeMessage(send.message, 26) };
    return pill === undefined ? this.#generic.pill(send) : pill;
  }

  #listFlights(events: readonly ReplayedEvent[]): Flight[] {
    const flights: Flight[] = [];
    const pending = new Set(events.flatMap(({ kind, index }) => (kind === "send" ? [index] : [])));
    const add = (sendIndex: number, end: Moment, fate: Flight["fate"], isDuplicate: boolean) => {
      const send = this.events[sendIndex];
      const pill = this.pills.get(sendIndex);
      pending.delete(sendIndex);
      if (!send || !pill || end.index === 0) return;
      // A duplicate may arrive long after its send, and would crawl through every keyframe in between.
      const start = this.moments[
        Math.max(this.getMoment(send).index, isDuplicate ? end.index - 1 : 0)
      ] as Moment;
      flights.push({
        send,
        from: send.actor,
        to: send.peer ?? "",
        pill,
        start,
        end,
        fate,
        isDuplicate,
      });
    };
    for (const event of events) {
      const { kind, cause = -1, now, isDuplicate } = event;
      if (kind === "message") add(cause, this.getMoment(event), "delivered", isDuplicate);
      const isInstant = this.events[cause]?.ms === event.ms;
      if (kind === "lost")
        add(cause, this.getMoment(event), now.isUp || isInstant ? "dropped" : "refused", false);
    }
    for (const index of [...pending]) add(index, this.moments.at(-1) as Moment, "pending", false);
    return flights;
  }

  #listActors(flights: readonly Flight[]): RecordedActor[] {
    const shown = this.recording.actors.filter(({ id }) => this.getFace(this.getState(id, -1)) !== null);
    const servers = shown.filter(({ kind }) => kind === "server");
    const senders = new Set(flights.map(({ from }) => from));
    const receivers = new Set(flights.map(({ to }) => to));
    const apps = shown.filter(({ id, host }) => host !== undefined && (senders.has(id) || receivers.has(id)));
    const hasRoomForApps = this.isByEvent && apps.length <= 3;
    const active = shown.filter(({ id, kind, host }) => {
      if (host !== undefined && this.scene.hidesApps && !this.isByEvent) return false;
      if (senders.has(id)) return true;
      // Many protocols report to an application on every node, and drawing them all would crowd out the servers.
      if (kind !== "server")
        return receivers.has(id) && (host === undefined || servers.length === 1 || hasRoomForApps);
      const isInvolved = this.getHistory(id).some(
        ({ kind, trigger }) => kind !== "start" && trigger !== "start",
      );
      return receivers.has(id) || isInvolved || servers.length === 1;
    });
    return active.some(({ kind }) => kind === "server") ? active : [...servers, ...active];
  }

  #listOutages(): Outage[] {
    const outages: { links: Outage["links"]; from: number; to: number }[] = [];
    const blocked = new Map<string, readonly [string, string]>();
    for (const { events, time } of this.moments) {
      if (!events.some(({ links }) => links)) continue;
      for (const { kind, links = [] } of events) {
        for (const link of links) {
          if (kind === "cut") blocked.set(String(link), link);
          else blocked.delete(String(link));
        }
      }
      const links = [...blocked.values()].sort();
      const open = outages.at(-1)?.to === Number.POSITIVE_INFINITY ? outages.at(-1) : undefined;
      if (open && String(open.links) === String(links)) continue;
      if (open) open.to = time;
      if (links.length > 0) outages.push({ links, from: time, to: Number.POSITIVE_INFINITY });
    }
    return outages;
  }
}
