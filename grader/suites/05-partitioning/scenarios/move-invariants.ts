import { SentHighWaterMark } from "#lib/check";
import type { Operation } from "#lib/history";
import { canonical, type Invariant, type NodeId, type SimEvent, type Violation } from "#lib/sim";
import {
  type Command,
  type ControllerMessage,
  type Request,
  type ServerMessage,
  type ShardId,
  type ShardMap,
  shardOf,
} from "#protocol/05-partitioning";
import { anomalies } from "../rules.ts";

export type MoveMessage = ControllerMessage | ServerMessage;
export type KeyOperation = Operation<Command, string | null>;

interface Sent {
  readonly to: NodeId;
  readonly message: MoveMessage;
}

let lastEvent: SimEvent | undefined;
let lastSent: readonly Sent[] = [];

/**
 * Returns the messages sent in an event. Every invariant calls this in turn, so the last result is cached.
 */
function listSent(event: SimEvent): readonly Sent[] {
  if (event === lastEvent) return lastSent;
  const sent: Sent[] = [];
  for (const effect of event.effects) {
    if (effect.effect === "send") sent.push({ to: effect.to, message: effect.message as MoveMessage });
  }
  lastEvent = event;
  lastSent = sent;
  return sent;
}

function hasWrite({ effects }: SimEvent): boolean {
  return effects.some(({ effect }) => effect === "write");
}

export function formatStored(value: string | null | undefined): string {
  return value ?? "null";
}

export function formatCommand({ op, key, value }: Command): string {
  return op === "put" ? `put ${key} = ${value}` : `${op} ${key}`;
}

/** Checks that a version always identifies the same map, and that the directory's versions never regress. */
export function monotonicMapVersions(directory: NodeId): Invariant {
  const seen = new Map<number, ShardMap>();
  const returned = new SentHighWaterMark();
  return {
    anomaly: anomalies.wrongMap,
    onEvent(event) {
      if (event.node !== directory || event.inApp) return undefined;
      returned.onEvent(event);
      const newest = returned.binding;
      for (const { message } of listSent(event)) {
        if (message.type !== "MapReply") continue;
        const { map } = message;
        const before = seen.get(map.version);
        if (before && canonical(before.owners) !== canonical(map.owners)) {
          const text =
            `${directory} issued two different maps as version ${map.version}. ` +
            `The first had ${formatMap(before)}, and the second has ${formatMap(map)}.`;
          return {
            anomaly: anomalies.reusedVersion.citing({ map: before }).of(directory),
            text,
            about: mapMessageTypes,
          };
        }
        if (map.version < newest) {
          const text = `${directory} returned version ${map.version} of the map after it had already returned version ${newest}.`;
          return {
            anomaly: anomalies.lostMapUpdate.citing({ map: { version: newest } }).of(directory),
            text,
            about: mapMessageTypes,
          };
        }
        seen.set(map.version, map);
        returned.onSend(map.version, event.ms);
      }
      return undefined;
    },
  };
}

/** The messages that reveal or change the map, at either the directory or the controller. */
const mapMessageTypes = ["MapReply", "Assign", "AssignReply", "Copied", "Activate"];

function formatMap({ owners }: ShardMap): string {
  return Object.entries(owners)
    .map(([shard, node]) => `${shard} on ${node}`)
    .join(", ");
}

/** Checks that a write is applied at most once, so that every reply to it reports the same previous value. */
export function appliedAtMostOnce(): Invariant {
  const replies = new Map<string, { node: NodeId; value: string | null }>();
  /** The highest `seq` acknowledged for each client in each shard. */
  const newest = new Map<string, number>();
  return {
    anomaly: anomalies.unrecognizedDuplicate,
    onEvent(event) {
      const request = event.message as Request | undefined;
      if (request?.type !== "Request" || request.op === "get") return undefined;
      for (const { to, message } of listSent(event)) {
        if (message.type !== "Done" || message.seq !== request.seq || to !== request.client) continue;
        const { client, seq, key } = request;
        const name = `${client} ${seq}`;
        const session = `${client} ${shardOf(key)}`;
        const last = newest.get(session) ?? 0;
        const first = replies.get(name);
        if (first && first.value !== message.value) {
          const once =
            `${first.node} applied ${client}'s ${formatCommand(request)} (seq ${seq}) ` +
            `and reported the previous value as ${formatStored(first.value)}.`;
          const wasReapplied = hasWrite(event);
          // The client has moved on, so the reply alone misleads nobody.
          if (last > seq && !wasReapplied) continue;
          const what = `${event.node} ${wasReapplied ? "applied it again and " : ""}reported it as ${formatStored(message.value)}`;
          const text =
            last > seq
              ? `${once} A stale duplicate arrived after ${client}'s seq ${last}, and ${what}. Expected no reply.`
              : `${once} When a duplicate arrived, ${what}.`;
          const anomaly = wasReapplied ? anomalies.appliedTwice : anomalies.unrecognizedDuplicate;
          const proof = [seq, last].map((seq) => ({ receiver: client, type: "Done", seq }));
          return {
            anomaly: anomaly.citing(...proof).of(key, client),
            text,
            about: [key, "Handover", "Activate"],
          };
        }
        replies.set(name, { node: event.node, value: message.value });
        newest.set(session, Math.max(seq, last));
      }
      return undefined;
    },
  };
}

/** Checks that only the most recently activated owner of a shard serves it. */
export function singleOwner(owners: ShardMap["owners"]): Invariant {
  const activated = new Map<ShardId, { node: NodeId; version: number }>();
  for (const [shard, node] of Object.entries(owners)) activated.set(shard, { node, version: 1 });
  return {
    anomaly: anomalies.secondOwner,
    onEvent(event) {
      const message = event.message as MoveMessage | undefined;
      if (message?.type === "Activate" && event.kind === "message") {
        const before = activated.get(message.shard);
        if (!before || message.version > before.version) {
          activated.set(message.shard, { node: event.node, version: message.version });
        }
      }
      if (message?.type !== "Request") return undefined;
      // A handler that flushes a batch also answers earlier requests, which may be for other shards.
      const isReply = ({ to, message: reply }: Sent) =>
        to === message.client && reply.type === "Done" && reply.seq === message.seq;
      if (!listSent(event).some(isReply)) return undefined;
      // A former owner may answer a duplicate write from its session.
      if (message.op !== "get" && !hasWrite(event)) return undefined;
      const shard = shardOf(message.key);
      const owner = activated.get(shard);
      if (!owner || owner.node === event.node) return undefined;
      const since =
        owner.version === 1
          ? "has owned it from the start"
          : `was activated as its owner in map version ${owner.version}`;
      const text = `${event.node} served ${message.client}'s ${formatCommand(message)} in shard ${shard}, but ${owner.node} ${since}.`;
      return {
        anomaly: anomalies.secondOwner
          .citing({ type: "Activate", shard, version: owner.version })
          .of(shard, event.node, owner.node),
        text,
        about: [message.key, "Handover", "Activate", "Drop"],
      };
    },
  };
}

/** Checks that neither the map nor an Activate names a target until that target has sent HandoverOk. */
export function durableBeforeCutover(controller: NodeId, initial: ShardMap): Invariant {
  const durable = new Set<string>();
  let known = initial;
  return {
    anomaly: anomalies.prematureCutover,
    onEvent(event) {
      for (const { to, message } of event.inApp ? [] : listSent(event)) {
        if (message.type === "HandoverOk") durable.add(`${event.node} ${message.shard} ${message.version}`);
        if (event.node !== controller) continue;
        if (message.type === "Activate" && !durable.has(`${to} ${message.shard} ${message.version}`)) {
          const text =
            `${controller} sent ${to} an Activate for ${message.shard} in map version ${message.version}, ` +
            `before ${to} had acknowledged the Handover.`;
          return { anomaly: anomalies.prematureCutover.of(message.shard, to), text, about: moveMessageTypes };
        }
        if (message.type !== "MapReply" || message.map.version <= known.version) continue;
        const { map } = message;
        for (const [shard, node] of Object.entries(map.owners)) {
          if (known.owners[shard] === node || wasDurable(node, shard, map.version)) continue;
          const text =
            `${controller} published map version ${map.version}, ` +
            `with ${shard} on ${node}, before ${node} had acknowledged the Handover.`;
          return {
            anomaly: anomalies.prematureCutover.of(shard, node),
            text,
            about: [...moveMessageTypes, "MapReply"],
          };
        }
        known = map;
      }
      return undefined;
    },
  };

  /** Also considers earlier versions that no MapReply has revealed. */
  function wasDurable(node: NodeId, shard: ShardId, version: number): boolean {
    for (let v = known.version + 1; v <= version; v++) if (durable.has(`${node} ${shard} ${v}`)) return true;
    return false;
  }
}

const moveMessageTypes = ["Move", "BeginMove", "Handover", "HandoverOk", "Copied", "Activate", "Drop"];

/** The history of a key that has one writer and any number of readers. */
interface KeyHistory {
  /** The key's successive values, starting with null, each with the time at which its write was invoked. */
  readonly values: {
    readonly value: string | null;
    readonly invokedAt: number;
    readonly operation?: KeyOperation;
  }[];
  /** The completed reads, each with the index in `values` that it observed and the time it returned. */
  readonly reads: { readonly index: number; readonly returnedAt: number; readonly operation: KeyOperation }[];
}

/**
 * Checks each reply as it arrives. Every key has a single, sequential writer, so its order of values is
 * known. A write must return the preceding value. A read must return a value that was current at some point
 * during the read, and no older than what an earlier read returned.
 */
export class AcknowledgedValues implements Invariant {
  readonly anomaly = anomalies.lostWrite;
  readonly #keys = new Map<string, KeyHistory>();
  #violation: Violation | undefined;

  onEvent(): Violation | undefined {
    return this.#violation;
  }

  invoked(operation: KeyOperation): void {
    const { op, value } = operation.input;
    if (op === "get") return;
    this.#getEntry(operation).values.push({
      value: op === "put" ? value : null,
      invokedAt: operation.invokedAt,
      operation,
    });
  }

  answered(operation: KeyOperation, value: string | null): void {
    const written = this.#getEntry(operation);
    if (operation.input.op === "get") this.#checkRead(operation, written, value);
    else this.#checkWrite(operation, written, value);
  }

  #checkWrite(operation: KeyOperation, { values }: KeyHistory, value: string | null): void {
    const before = values.at(-2);
    if (!before || before.value === value) return;
    const cause = before.operation
      ? `${operation.process}'s ${formatCommand(before.operation.input)} had already been acknowledged`
      : "no client had written the key";
    const text =
      `${operation.process}'s ${formatCommand(operation.input)} reported the previous value ` +
      `as ${formatStored(value)}, but ${cause}. Expected ${formatStored(before.value)}.`;
    this.#report(text, operation, before.operation);
  }

  #checkRead(operation: KeyOperation, { values, reads }: KeyHistory, value: string | null): void {
    const { invokedAt, process, input } = operation;
    let first = 0;
    let evidence = "";
    let witness: KeyOperation | undefined;
    for (const [i, { operation: change }] of values.entries()) {
      if (change?.returnedAt === undefined || change.returnedAt > invokedAt) continue;
      first = i;
      witness = change;
      evidence = `${change.process}'s ${formatCommand(change.input)} was acknowledged before the read began`;
    }
    for (const read of reads) {
      if (read.returnedAt > invokedAt || read.index <= first) continue;
      first = read.index;
      witness = read.operation;
      evidence = `${read.operation.process} had read ${formatStored(values[first]?.value)} before this read began`;
    }
    const index = values.findIndex((entry, i) => i >= first && entry.value === value);
    if (index === -1) {
      const text =
        `${process}'s ${formatCommand(input)} returned ${formatStored(value)}, ` +
        `but ${evidence || "no client had written that value"}.`;
      this.#report(text, operation, witness);
      return;
    }
    reads.push({ index, returnedAt: operation.returnedAt as number, operation });
  }

  #report(text: string, wrong: KeyOperation, against: KeyOperation | undefined): void {
    const operations = [wrong, against].flatMap((operation) => (operation ? [operation.id] : []));
    this.#violation ??= {
      anomaly: anomalies.lostWrite.of(wrong.input.key),
      text,
      about: [wrong.input.key, "Activate"],
      operations,
    };
  }

  #getEntry({ input }: KeyOperation): KeyHistory {
    let written = this.#keys.get(input.key);
    if (!written) {
      written = { values: [{ value: null, invokedAt: -1 }], reads: [] };
      this.#keys.set(input.key, written);
    }
    return written;
  }
}
