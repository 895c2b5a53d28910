/*
 * An acknowledgment, a vote or a decision is a *claim* that something is durable. A crash experiment can test any claim, but
 * a busy node makes thousands, and most are made in the same way. So this file samples them by the way in which they leave.
 */
import type { Anomaly, DiskWrite, Effect, Invariant, NodeId } from "#lib/sim";
import { type CrashSuspicion, confirmDurability, type DurabilityWatcher } from "./crash-experiment.ts";

/** What a message says about its sender's disk. It may be tested again later, so it must notice when it no longer binds. */
export interface DurabilityClaim<Message> extends CrashSuspicion<Message> {
  /** What the claim is about, such as "the row of x". A later claim about the same subject replaces it. */
  readonly subject: string;
  /**
   * Strings that are likely to occur in the write that backs the claim. They only help to choose the claims to test. A claim
   * without any, such as "this ID is new", isn't tested again later.
   */
  readonly clues: readonly string[];
}

/** Follows the messages of one node, across its restarts, and says what each of its own claims. */
export interface ClaimReader<Message> {
  onReceive?(from: NodeId, message: Message): void;
  /** Runs for each message that leaves the node, including those to its application. */
  onSend(to: NodeId, message: Message): DurabilityClaim<Message> | undefined;
  /** Returns a test that each request in progress takes effect whole or not at all, if a crash falls between two writes. */
  suspectTornBatch?(): CrashSuspicion<Message> | undefined;
}

/** Bounds the cost for a node whose timers or disk keys have no pattern, so that every way looks new. */
const maxExperiments = 600;
/** A write whose JSON is longer than this probably holds a batch. */
const maxRecordLength = 1000;

/**
 * Returns an invariant that crashes a copy of a node just as a claim leaves it, and asks the copy whether the claim holds.
 * It works with any layout of the disk. It tests the first few claims that are made in each way, and ever fewer later ones.
 * It also tests old claims again after syncs, since a checkpoint can destroy what was durable.
 *
 * @param peers Every ID that a node or a question may use.
 * @example
 * const invariant = checkClaims(anomalies.lostWrite, { s1: new CounterClaims("s1") }, ["c1"]);
 */
export function checkClaims<Message>(
  anomaly: Anomaly,
  readers: { readonly [node: NodeId]: ClaimReader<Message> },
  peers: readonly NodeId[],
): Invariant {
  const samplers = Object.entries(readers).map(([id, reader]) => [id, new ClaimSampler(id, reader)] as const);
  return confirmDurability(anomaly, new Map(samplers), peers);
}

class ClaimSampler<Message> implements DurabilityWatcher<Message> {
  readonly #self: NodeId;
  readonly #reader: ClaimReader<Message>;
  readonly #countsByWay = new Map<string, number>();
  readonly #claimsBySubject = new Map<string, DurabilityClaim<Message>>();
  #latestClaim: DurabilityClaim<Message> | undefined;
  #experimentCount = 0;
  /** The current handler's event, followed by the kinds of write and sync that it has made so far. */
  #path = "";
  #sendCount = 0;
  /** The unsynced writes, and those that the latest sync made durable, as JSON. */
  #unsyncedText = "";
  #syncedText = "";

  constructor(self: NodeId, reader: ClaimReader<Message>) {
    this.#self = self;
    this.#reader = reader;
  }

  onStart(): void {
    this.#unsyncedText = "";
    this.#beginHandler("start");
  }

  onReceive(from: NodeId, message: Message): void {
    this.#beginHandler(getTypeName(message));
    this.#reader.onReceive?.(from, message);
  }

  onTimer(timer: unknown): void {
    this.#beginHandler(toPattern(JSON.stringify(timer)));
  }

  #beginHandler(event: string): void {
    this.#path = event;
    this.#sendCount = 0;
  }

  onEffect(effect: Effect): CrashSuspicion<Message>[] | undefined {
    if (effect.effect === "write") return this.#onWrite(effect.change);
    if (effect.effect === "sync") return this.#onSync();
    if (effect.effect !== "send" || effect.to === this.#self || !effect.message) return undefined;
    return this.#onSend(effect.to, effect.message as Message);
  }

  #onWrite(change: DiskWrite): CrashSuspicion<Message>[] | undefined {
    const text = JSON.stringify(change);
    this.#unsyncedText += text;
    this.#extendPath(change.write === "set" ? toPattern(Object.keys(change.records)[0] ?? "") : change.write);
    if (change.write === "dropHead" || change.write === "truncate")
      return this.#testAgain("discarded part of its log")?.map((claim) => ({ ...claim, keeps: "log" }));
    // A batch that is split by size has larger writes than usual.
    const way = `${this.#path} ${Math.clz32(text.length)}`;
    const suspicion =
      this.#reader.suspectTornBatch &&
      this.#isSampled(way, text.length > maxRecordLength) &&
      this.#reader.suspectTornBatch();
    return suspicion ? [{ ...suspicion, keeps: "all" }] : undefined;
  }

  #onSync(): CrashSuspicion<Message>[] | undefined {
    this.#extendPath("sync");
    if (this.#unsyncedText === "") return undefined;
    this.#syncedText = this.#unsyncedText;
    this.#unsyncedText = "";
    return this.#testAgain("synced its disk");
  }

  #extendPath(step: string): void {
    if (!this.#path.includes(` ${step};`)) this.#path += ` ${step};`;
  }

  #onSend(to: NodeId, message: Message): CrashSuspicion<Message>[] | undefined {
    this.#sendCount++;
    const claim = this.#reader.onSend(to, message);
    if (!claim) return undefined;
    const previous = this.#claimsBySubject.get(claim.subject);
    const isRepeat =
      previous?.anomaly.name === claim.anomaly.name && previous.clues.join() === claim.clues.join();
    if (claim.clues.length > 0) {
      this.#claimsBySubject.set(claim.subject, claim);
      this.#latestClaim = claim;
    }
    const places = claim.clues.map((clue) => this.#locate(clue));
    // A clue that is unsynced, or that is nowhere because the batch is still in memory, deserves more experiments.
    const isSuspect =
      places.length === 0
        ? this.#unsyncedText !== ""
        : !isRepeat && places.some((place) => place !== "synced");
    const batchScale = Math.clz32(this.#sendCount) >> 1;
    const way = [
      this.#path,
      getTypeName(message),
      isRepeat,
      this.#unsyncedText === "",
      places,
      batchScale,
    ].join();
    return this.#isSampled(way, isSuspect) ? [claim] : undefined;
  }

  #locate(clue: string): "unsynced" | "synced" | "nowhere" {
    if (this.#unsyncedText.includes(clue)) return "unsynced";
    return this.#syncedText.includes(clue) ? "synced" : "nowhere";
  }

  /** Returns the claims about the first subject and the latest one, if the handler's path is sampled. */
  #testAgain(action: string): CrashSuspicion<Message>[] | undefined {
    const [first] = this.#claimsBySubject.values();
    if (!first || !this.#isSampled(this.#path, false)) return undefined;
    const claims = new Set([first, this.#latestClaim ?? first]);
    return [...claims].map((claim) => {
      // The claim may have been true when it was made.
      const citations = (claim.anomaly.citations ?? []).map(({ mark: _, ...citation }) => citation);
      return {
        ...claim,
        anomaly: { ...claim.anomaly, citations },
        action: `${claim.action}, and later ${action}`,
      };
    });
  }

  /** Counts an occurrence of a way, and returns whether it is number 1, 4, 16 and so on, or 1, 2, 3, 4, 8, 16 for a suspect. */
  #isSampled(way: string, isSuspect: boolean): boolean {
    const count = (this.#countsByWay.get(way) ?? 0) + 1;
    this.#countsByWay.set(way, count);
    const isPowerOfTwo = (count & (count - 1)) === 0;
    const isDue = isSuspect ? isPowerOfTwo || count === 3 : isPowerOfTwo && count % 3 === 1;
    return isDue && ++this.#experimentCount <= maxExperiments;
  }
}

function getTypeName(message: unknown): string {
  return String(Object(message).type);
}

/** Returns what the timers or the disk keys of one kind are likely to have in common. */
function toPattern(text: string): string {
  return text.slice(0, 16).replace(/\d.*/s, "");
}
