import type { Invariant, MessageCitation, NodeId, SimEvent, Violation } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type { GetReply, Siblings, StoreMessage, Version } from "#protocol/08-clocks";
import { anomalies } from "../rules.ts";
import { isVector } from "./timestamp-checks.ts";

/** The history of one value. Each value belongs to a single Put, which may be delivered more than once. */
interface WriteRecord {
  readonly key: string;
  /** The values that its client had read, and transitively all that those superseded. */
  readonly ancestors: ReadonlySet<string>;
  /** The number of times that its Put was delivered. */
  arrivals: number;
  /** The reply to its Put, once the Put has been delivered. */
  reply?: MessageCitation;
  /** The replicas that have acknowledged it. */
  readonly acknowledgedBy: Set<NodeId>;
}

/** Tracks which writes supersede which, from what the clients actually read rather than from contexts. */
export class WriteTracker {
  readonly #written = new Map<string, WriteRecord>();

  put(key: string, value: string, read: readonly string[]): void {
    const ancestors = new Set(read);
    for (const other of read)
      for (const older of this.#written.get(other)?.ancestors ?? []) ancestors.add(older);
    this.#written.set(value, { key, ancestors, arrivals: 0, acknowledgedBy: new Set() });
  }

  get(value: string): WriteRecord | undefined {
    return this.#written.get(value);
  }

  knew(value: string, other: string): boolean {
    return this.#written.get(value)?.ancestors.has(other) ?? false;
  }

  /** Returns a key's acknowledged values, optionally only those that the replica `by` acknowledged. */
  listAcknowledged(key: string, by?: NodeId): string[] {
    return [...this.#written]
      .filter(
        ([, record]) =>
          record.key === key && (by ? record.acknowledgedBy.has(by) : record.acknowledgedBy.size > 0),
      )
      .map(([value]) => value);
  }

  /** Finds an acknowledged value that is neither in `values` nor superseded by one of them. */
  findLost(acknowledged: readonly string[], values: readonly string[]): string | undefined {
    return acknowledged.find(
      (value) => !values.includes(value) && !values.some((other) => this.knew(other, value)),
    );
  }
}

/** A Get, with the values that its replica had acknowledged when it arrived. */
interface PendingRead {
  readonly key: string;
  readonly acknowledged: readonly string[];
}

type ObservedRead = PendingRead & { readonly reply: GetReply };

/** Matches replies with their requests, which may have arrived in an earlier event. It must precede its users. */
class RequestTracker implements Invariant {
  readonly anomaly = anomalies.noReply;
  /** The Gets that the current event answered. */
  reads: ObservedRead[] = [];
  readonly #writes: WriteTracker;
  readonly #puts = new Map<string, WriteRecord>();
  readonly #gets = new Map<string, PendingRead[]>();

  constructor(writes: WriteTracker) {
    this.#writes = writes;
  }

  onEvent(event: SimEvent): undefined {
    this.reads = [];
    if (event.inApp) return;
    if (event.kind === "message") this.#onRequest(event);
    if (event.kind === "crash")
      for (const id of this.#gets.keys()) if (id.startsWith(`${event.node} `)) this.#gets.delete(id);
    for (const effect of event.effects) {
      if (effect.effect !== "send") continue;
      const reply = effect.message as StoreMessage;
      if (reply.type !== "PutReply" && reply.type !== "GetReply") continue;
      const id = `${event.node} ${effect.to} ${reply.requestId}`;
      if (reply.type === "PutReply") this.#puts.get(id)?.acknowledgedBy.add(event.node);
      const read = reply.type === "GetReply" && this.#takeRead(id, reply);
      if (read) this.reads.push({ ...read, reply: reply as GetReply });
    }
  }

  /** The replies to a Get and its duplicates may leave in any order, so each counts for the latest that it satisfies. */
  #takeRead(id: string, { values }: GetReply): PendingRead | undefined {
    const reads = this.#gets.get(id) ?? [];
    const index = reads.findLastIndex(
      ({ acknowledged }) => this.#writes.findLost(acknowledged, values) === undefined,
    );
    return reads.splice(Math.max(0, index), 1)[0];
  }

  #onRequest({ node, from, message }: SimEvent): void {
    const request = message as StoreMessage;
    if (request.type !== "Put" && request.type !== "Get") return;
    const id = `${node} ${from} ${request.requestId}`;
    if (request.type === "Get") {
      const read = { key: request.key, acknowledged: this.#writes.listAcknowledged(request.key, node) };
      this.#gets.set(id, [...(this.#gets.get(id) ?? []), read]);
      return;
    }
    const written = this.#writes.get(request.value);
    if (!written) return;
    written.arrivals++;
    written.reply ??= { receiver: from as NodeId, type: "PutReply", requestId: request.requestId };
    this.#puts.set(id, written);
  }
}

const formatValues = (values: readonly string[]) => values.join(" and ") || "nothing";

function noLostWrites(writes: WriteTracker, requests: RequestTracker): Invariant {
  return {
    anomaly: anomalies.lostWrite,
    onEvent(event): Violation | undefined {
      for (const { key, acknowledged, reply } of requests.reads) {
        const lost = writes.findLost(acknowledged, reply.values);
        if (lost === undefined) continue;
        const text =
          `${event.node} acknowledged ${key} = ${lost}, but now returns ${formatValues(reply.values)}. ` +
          `No client that wrote a returned value had read ${lost}.`;
        return {
          anomaly: anomalies.lostWrite
            .citing({ type: "Put", value: lost }, { type: "PutReply", ...writes.get(lost)?.reply })
            .of(event.node, key, lost),
          text,
          about: [key],
        };
      }
      return undefined;
    },
  };
}

function noResurrection(writes: WriteTracker, requests: RequestTracker): Invariant {
  return {
    anomaly: anomalies.resurrection,
    onEvent(event): Violation | undefined {
      for (const { key, reply } of requests.reads) {
        for (const value of reply.values) {
          const written = writes.get(value);
          if (!written || written.key !== key) {
            const text = `${event.node} returned ${value} for ${key}, but no client wrote that value to that key.`;
            return { anomaly: anomalies.phantomValue.of(event.node, key, value), text, about: [key] };
          }
          // A duplicated Put creates two versions, and a later write may have superseded only one.
          if (written.arrivals > 1) continue;
          const newer = reply.values.find((other) => writes.knew(other, value));
          if (newer === undefined) continue;
          const text = `${event.node} returned ${formatValues(reply.values)} for ${key}, but ${newer} superseded ${value}.`;
          return {
            anomaly: anomalies.resurrection
              .citing({ type: "Put", value }, { type: "Put", value: newer })
              .of(event.node, key, value),
            text,
            about: [key],
          };
        }
      }
      return undefined;
    },
  };
}

/** Checks that a dot has the same value in every Gossip. */
function uniqueDots(): Invariant {
  const values = new Map<string, string>();
  return {
    anomaly: anomalies.reusedDot,
    onEvent(event): Violation | undefined {
      for (const effect of event.effects) {
        const message = effect.effect === "send" ? (effect.message as StoreMessage) : undefined;
        if (message?.type !== "Gossip") continue;
        for (const { dot, value } of message.siblings.versions) {
          const name = `${message.key} ${dot.node} ${dot.counter}`;
          const other = values.get(name);
          if (other !== undefined && other !== value) {
            const text =
              `(${dot.node}, ${dot.counter}) of ${message.key} identified ${other}, ` +
              `but ${event.node} now gossips it with ${value}.`;
            return {
              anomaly: anomalies.reusedDot.of(message.key, other, value),
              text,
              about: [other, value],
            };
          }
          values.set(name, value);
        }
      }
      return undefined;
    },
  };
}

/** Checks the shape of messages, which the clients and the other invariants rely on. */
function wellFormed(): Invariant {
  return {
    anomaly: anomalies.malformedMessage,
    onEvent(event): Violation | undefined {
      for (const effect of event.inApp ? [] : event.effects) {
        if (effect.effect !== "send" || isWellFormed(effect.message as StoreMessage)) continue;
        return { text: `${event.node} sent ${formatMessage(effect.message)}.`, about: [] };
      }
      return undefined;
    },
  };
}

export function isWellFormed(message: StoreMessage): boolean {
  if (message?.type === "GetReply") return isStringArray(message.values) && isVector(message.context);
  return message?.type === "Gossip" ? isSiblings(message.siblings) : typeof message?.type === "string";
}

function isStringArray(values: unknown): boolean {
  return Array.isArray(values) && values.every((value) => typeof value === "string");
}

export function isSiblings(siblings: unknown): boolean {
  const { versionVector, versions } = (siblings ?? {}) as Partial<Siblings>;
  return (
    isVector(versionVector) &&
    Array.isArray(versions) &&
    versions.every(
      (version?: Partial<Version>) =>
        Number.isSafeInteger(version?.dot?.counter) && typeof version?.value === "string",
    )
  );
}

export function createStoreInvariants(writes: WriteTracker): Invariant[] {
  const requests = new RequestTracker(writes);
  return [
    wellFormed(),
    requests,
    uniqueDots(),
    noLostWrites(writes, requests),
    noResurrection(writes, requests),
  ];
}
