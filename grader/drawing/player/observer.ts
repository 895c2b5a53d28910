/* Reduces a run to what is true of it whatever the design of its nodes. Scenes and figures see nothing else. */

import { isEffect, type RecordedActor, type RecordedEvent, type Recording } from "#lib/trace";
import { attempt } from "#support/attempt.ts";
import { listStrings } from "../find-strings.ts";
import type { ActorState, FixedState, RunOutline, Scene, SceneData, SceneEvent } from "../scene.ts";
import { type ReplayedEvent, type ReplayedState, replayEvents } from "./actor-states.ts";

/** An event at which a figure has asked a spare instance of the node what its disk means. */
export interface QueriedEvent extends RecordedEvent {
  readonly queried?: SceneData;
}

/** The private state that a scene may see of one actor. */
interface Access {
  readonly fields: readonly string[];
  readonly keys: RegExp | undefined;
  readonly hasLog: boolean;
}

/** The state that is kept about an actor while its events are observed in order. */
interface ActorHistory {
  readonly access: Access;
  readonly requests: SceneData[];
  readonly replies: SceneData[];
  queried: SceneData | undefined;
}

/** Observes the events of one run. */
export class RunObserver {
  /** The events, at the same indexes as in the recording. */
  readonly events: SceneEvent[] = [];
  readonly #recording: Recording;
  readonly #replayed: readonly ReplayedEvent[];
  readonly #run: RunOutline;
  readonly #histories = new Map<string, ActorHistory>();
  readonly #states = new WeakMap<ReplayedState, ActorState>();
  /** The messages that each handler sends, by the index of its event. */
  readonly #sends = new Map<number | undefined, SceneData[]>();

  constructor(recording: Recording, { findFixedState }: Pick<Scene, "findFixedState"> = {}) {
    this.#recording = recording;
    this.#replayed = replayEvents(recording);
    const sends = this.#replayed.filter(({ kind }) => kind === "send");
    for (const { cause, message } of sends) {
      if (!this.#sends.has(cause)) this.#sends.set(cause, []);
      this.#sends.get(cause)?.push(message);
    }
    this.#run = createOutline(recording.actors, sends);
    for (const actor of recording.actors) {
      const fixed = actor.kind === "server" ? findFixedState?.(actor, this.#run) : undefined;
      this.#histories.set(actor.id, createHistory(fixed, sends));
    }
    for (const event of this.#replayed) this.events.push(this.#observeEvent(event));
  }

  /** Returns what a scene may see of a state. */
  observe(state: ReplayedState): ActorState {
    // Every state that follows an event is known already, so this must be an initial one.
    return this.#states.get(state) ?? this.#addState(state, createHistory(), () => undefined);
  }

  #observeEvent(event: ReplayedEvent): SceneEvent {
    const { index, kind, ms, actor, peer, cause, reason, links, trigger, isDuplicate } = event;
    const history = this.#histories.get(actor) ?? createHistory();
    const isWithClient = this.#recording.actors.some(({ id, kind }) => id === peer && kind !== "server");
    if (kind === "message" && isWithClient) history.requests.push(event.message);
    if (kind === "send" && isWithClient) history.replies.push(event.message);
    history.queried = (event as QueriedEvent).queried ?? history.queried;
    const handler = (isEffect(event) && this.#replayed[cause ?? -1]) || event;
    const isLogWrite = kind === "write" && !("records" in event.message);
    const isPublic = /^(send|message|lost)$/.test(kind) || (isLogWrite && history.access.hasLog);
    const before = this.observe(event.before);
    return {
      index,
      kind,
      ms,
      actor,
      peer,
      cause,
      reason,
      links,
      trigger,
      isDuplicate,
      before,
      message: isPublic ? event.message : {},
      request: handler.kind === "message" ? handler.message : {},
      sends: this.#sends.get(handler.index) ?? [],
      isTorn: event.disk !== undefined,
      now: kind === "lost" ? before : this.#addState(event.now, history, () => this.events[index]),
      getState: (id) => this.observe(event.getState(id)),
    };
  }

  #addState(
    state: ReplayedState,
    history: ActorHistory,
    getLatest: () => SceneEvent | undefined,
  ): ActorState {
    const { id, kind, host, isUp, isPaused, operation, sentBeforeCrash, receivedBeforeCrash } = state;
    const { access, requests, replies, queried } = history;
    const requestCount = requests.length;
    const replyCount = replies.length;
    const observed: ActorState = {
      id,
      kind,
      isUp,
      isPaused,
      operation,
      sentBeforeCrash,
      receivedBeforeCrash,
      queried,
      ...(host !== undefined && { host }),
      run: this.#run,
      findOnDisk: (text) => findOnDisk(state, text),
      isInMemory: (text) => listStrings(state.memory).has(text),
      get latest() {
        return getLatest();
      },
      get sent() {
        return state.sent;
      },
      get received() {
        return state.received;
      },
      get requests() {
        return requests.slice(0, requestCount);
      },
      get replies() {
        return replies.slice(0, replyCount);
      },
      get fixed() {
        return selectFixedState(state, access);
      },
    };
    this.#states.set(state, observed);
    return observed;
  }
}

function createOutline(actors: readonly RecordedActor[], sends: readonly ReplayedEvent[]): RunOutline {
  const lists = new Map<string, SceneData[]>();
  return {
    actors,
    listMessages(...types) {
      const list =
        lists.get(String(types)) ??
        sends.map(({ message }) => message).filter(({ type }) => types.includes(String(type)));
      lists.set(String(types), list);
      return list;
    },
  };
}

/** A field is visible only if it agrees with every message that any server sends, since they all run the same code. */
function createHistory(fixed: FixedState = {}, sends: readonly ReplayedEvent[] = []): ActorHistory {
  const fields = Object.entries(fixed.fields ?? {}).flatMap(([name, agrees]) =>
    sends.every(
      ({ now, message }) => now.kind !== "server" || attempt(() => agrees(now.memory[name], message)),
    )
      ? [name]
      : [],
  );
  const access = { fields, keys: fixed.keys, hasLog: fixed.hasLog ?? false };
  return { access, requests: [], replies: [], queried: undefined };
}

function selectFixedState(state: ReplayedState, { fields, keys, hasLog }: Access): ActorState["fixed"] {
  const records = keys ? Object.entries(state.disk).filter(([key]) => keys.test(key)) : [];
  return {
    fields: Object.fromEntries(fields.map((name) => [name, state.memory[name]])),
    records: Object.fromEntries(records),
    log: hasLog ? state.log : [],
    logStart: hasLog ? state.logStart : 0,
    get durableLogLength() {
      return hasLog ? state.durableLogLength : 0;
    },
  };
}

function findOnDisk({ written, durable }: ReplayedState, text: string): ReturnType<ActorState["findOnDisk"]> {
  const [isWritten, isDurable] = [written, durable].map(
    ({ records, log }) => listStrings(records).has(text) || listStrings(log).has(text),
  );
  if (!isWritten) return undefined;
  return isDurable ? "durable" : "unsynced";
}
