import { countBefore } from "../binary-search.ts";
import { getOrAdd } from "../map-key.ts";
import type { SessionEvent } from "./session-history.ts";
import type { SessionGuarantee } from "./sessions.ts";

/**
 * The puts that a replica must know, in two numbers for each session: all that it put before one event, and, so many places
 * further on, all that it saw before another. Whatever is promised, what must be known has this form.
 */
type Clock = Int32Array;

function merge(clock: Clock, other: Clock): void {
  for (let i = 0; i < other.length; i++) if (other[i]! > clock[i]!) clock[i] = other[i]!;
}

/** Events of one key, by their sessions: earliest first. */
type BySession = (SessionEvent[] | undefined)[];

/** Follows a history event by event, and tells of which puts a replica had to know when it answered a get. */
export class SessionClocks {
  readonly #readYourWrites: boolean;
  readonly #monotonicReads: boolean;
  readonly #monotonicWrites: boolean;
  readonly #writesFollowReads: boolean;
  /** For each session, what a replica must know to answer its next get. */
  readonly #forGets: Clock[];
  /** For each session, what a replica must know if it knows the next put. */
  readonly #forPuts: Clock[];
  /** What each put rests on, by its index. */
  readonly #ofPut: Clock[] = [];
  readonly #sessionCount: number;
  readonly #puts = new Map<string, BySession>();
  /** Gets that returned something. */
  readonly #gets = new Map<string, BySession>();

  constructor(sessionCount: number, promised: readonly SessionGuarantee[]) {
    this.#readYourWrites = promised.includes("read-your-writes");
    this.#monotonicReads = promised.includes("monotonic-reads");
    this.#monotonicWrites = promised.includes("monotonic-writes");
    this.#writesFollowReads = promised.includes("writes-follow-reads");
    this.#sessionCount = sessionCount;
    this.#forGets = Array.from({ length: sessionCount }, () => new Int32Array(2 * sessionCount));
    this.#forPuts = Array.from({ length: sessionCount }, () => new Int32Array(2 * sessionCount));
  }

  /** Notes a put. */
  put(event: SessionEvent): void {
    const { session, index, isDone } = event;
    const forPuts = this.#forPuts[session]!;
    const clock = forPuts.slice();
    this.#ofPut[index] = clock;
    if (!isDone) return;
    if (this.#readYourWrites) merge(this.#forGets[session]!, clock);
    // Without this promise, of a session's puts only its own gets know: see OwnPuts.
    if (!this.#monotonicWrites) return;
    note(this.#puts, event);
    forPuts[session] = index + 1;
    if (this.#readYourWrites) this.#forGets[session]![session] = index + 1;
  }

  /**
   * Notes a get, and returns the puts of its key that the answering replica had to know: of a chain only the last, and not
   * those that the put which was returned rests on itself.
   */
  get(event: SessionEvent): SessionEvent[] {
    const { session, index, key, source } = event;
    const before = this.#forGets[session]!;
    const known = this.#monotonicReads ? before : before.slice();
    if (source) this.#learn(known, source);
    const puts = this.#putsKnown(known, key, source && this.#ofPut[source.index]);
    if (!source) return puts;
    if (this.#monotonicReads || this.#writesFollowReads) note(this.#gets, event);
    if (this.#monotonicReads) known[this.#sessionCount + session] = index + 1;
    if (!this.#writesFollowReads) return puts;
    this.#learn(this.#forPuts[session]!, source);
    this.#forPuts[session]![this.#sessionCount + session] = index + 1;
    return puts;
  }

  /** A replica that knows a put also knows what the put rests on. */
  #learn(clock: Clock, put: SessionEvent): void {
    merge(clock, this.#ofPut[put.index]!);
    if (!this.#monotonicWrites || !put.isDone) return;
    clock[put.session] = Math.max(clock[put.session]!, put.index + 1);
  }

  #putsKnown(clock: Clock, key: string, older: Clock | undefined): SessionEvent[] {
    const known: SessionEvent[] = [];
    this.#puts.get(key)?.forEach((events = [], session) => {
      const last = countBefore(events, ({ index }) => index < clock[session]!) - 1;
      if (last >= 0 && events[last]!.index >= (older?.[session] ?? 0)) known.push(events[last]!);
    });
    this.#gets.get(key)?.forEach((events = [], session) => {
      const place = this.#sessionCount + session;
      const from = older?.[place] ?? 0;
      for (
        let i = countBefore(events, ({ index }) => index < clock[place]!) - 1;
        i >= 0 && events[i]!.index >= from;
        i--
      ) {
        known.push(events[i]!.source!);
        // What a session saw is in order only if this is promised.
        if (this.#monotonicReads) break;
      }
    });
    return known;
  }
}

function note(events: Map<string, BySession>, event: SessionEvent): void {
  const ofKey = getOrAdd(events, event.key, (): BySession => []);
  const ofSession = ofKey[event.session];
  if (ofSession) ofSession.push(event);
  else ofKey[event.session] = [event];
}
