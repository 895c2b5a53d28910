import type { Anomaly, Invariant, MessageCitation, NodeId, Violation } from "#lib/sim";
import { pluralize } from "#lib/text";
import type { Append, BrokerReply, BrokerRequest, Fetch, Poll } from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";

const replyTypes = { Append: "Appended", Poll: "Polled", Commit: "Committed", Fetch: "Fetched" } as const;

/** A request, with what the clients knew when it was first sent. */
export interface Call {
  readonly client: NodeId;
  readonly request: BrokerRequest;
  /** The lowest offset that the reply to an append or a fetch may have. */
  readonly minOffset: number;
  /** The call whose reply revealed `minOffset`. */
  readonly predecessor: Call | undefined;
  /** The offset with which an append was acknowledged. */
  offset?: number;
}

/** The requests for one partition, and the replies that clients have received. */
class PartitionHistory {
  /** The revealed records by offset. The array has holes where nothing has been revealed. */
  readonly slots: {
    readonly value: string;
    readonly source: string;
    readonly revealedBy: Call;
    owner?: Call;
  }[] = [];
  /** For each value, how many more records may have it. */
  readonly unplaced = new Map<string, number>();
  readonly groups = new Map<
    string,
    { revealed: number; revealedBy?: Call; readonly requested: Set<number> }
  >();
  appendCount = 0;

  getGroup(name: string) {
    const group = this.groups.get(name) ?? { revealed: 0, requested: new Set([0]) };
    this.groups.set(name, group);
    return group;
  }
}

const quote = JSON.stringify;

/** Cites the request of each call, and its reply. */
function citeCalls(...calls: readonly (Call | undefined)[]): MessageCitation[] {
  return calls
    .filter((call) => call !== undefined)
    .flatMap(({ client, request: { type, id } }) => [
      { sender: client, type, id },
      { receiver: client, type: replyTypes[type], id },
    ]);
}

/** Judges each reply as a client receives it, including late and duplicate ones. It never sees the brokers. */
export class LogChecker {
  readonly invariant: Invariant = { anomaly: anomalies.malformedMessage, onEvent: () => this.#violation };
  readonly #partitions: PartitionHistory[] = [];
  #violation: Violation | undefined;

  /** Returns the offset after the last record that any client has seen. */
  getEnd(partition: number): number {
    return this.#getPartition(partition).slots.length;
  }

  /** Records that a request is being sent for the first time. */
  invoke(client: NodeId, request: BrokerRequest): Call {
    const history = this.#getPartition(request.partition);
    const isAppend = request.type === "Append";
    if (isAppend) {
      history.appendCount++;
      history.unplaced.set(request.value, (history.unplaced.get(request.value) ?? 0) + 1);
    }
    if (request.type === "Commit") history.getGroup(request.group).requested.add(request.offset);
    const minOffset = "group" in request ? history.getGroup(request.group).revealed : history.slots.length;
    const latest = "group" in request ? history.getGroup(request.group) : history.slots.at(-1);
    return { client, request, minOffset, predecessor: latest?.revealedBy };
  }

  /** Checks a reply, and returns whether the run may go on. `call` is undefined if the client never used that ID. */
  check(call: Call | undefined, from: NodeId, reply: BrokerReply, brokers: readonly NodeId[]): boolean {
    if (!call || !isWellFormed(call.request, reply, brokers)) {
      const context = call
        ? `in reply to ${quote(call.request)}`
        : "to a client that has no request with that ID";
      this.#fail(
        anomalies.malformedMessage
          .citing(...(call ? [{ ...call.request, sender: call.client }] : []))
          .of(from),
        `${from} sent ${quote(reply).slice(0, 200)} ${context}.`,
      );
      return false;
    }
    const { request } = call;
    if (reply.type === "Appended") this.#checkAppend(call, request as Append, reply.offset);
    if (reply.type === "Fetched") this.#checkFetch(call, request as Fetch, reply.offset);
    if (reply.type === "Polled") {
      const { offset } = request as Poll;
      for (const [i, value] of reply.values.entries())
        this.#reveal(call, offset + i, value, `${call.client} polled`);
    }
    if (reply.type === "Committed" && request.type === "Commit") {
      const group = this.#getPartition(request.partition).getGroup(request.group);
      if (request.offset > group.revealed) {
        group.revealed = request.offset;
        group.revealedBy = call;
      }
    }
    return this.#violation === undefined;
  }

  #checkAppend(call: Call, { id, partition, value }: Append, offset: number): void {
    const subject = `${call.client}'s append ${id} of ${quote(value)} to partition ${partition}`;
    if (call.offset !== undefined && call.offset !== offset)
      this.#fail(
        anomalies.twoOffsets.citing(...citeCalls(call)).of(call.client, id, value),
        `${subject} was acknowledged at offset ${call.offset}, and again at ${offset}.`,
      );
    call.offset = offset;
    this.#reveal(call, offset, value, `${call.client} was told that it had appended`);
    const slot = this.#getPartition(partition).slots[offset];
    if (!slot) return;
    slot.owner ??= call;
    if (slot.owner !== call) {
      const other = `${slot.owner.client}'s append ${slot.owner.request.id}`;
      this.#fail(
        anomalies.sharedOffset.citing(...citeCalls(slot.owner, call)).of(call.client, id, value),
        `${subject} got offset ${offset}, which already belongs to ${other}.`,
      );
    }
    if (offset < call.minOffset) {
      const reason = `offset ${call.minOffset - 1} was revealed before it was sent`;
      this.#fail(
        anomalies.reorderedAppend.citing(...citeCalls(call.predecessor, call)).of(call.client, id, value),
        `${subject} got offset ${offset}, although ${reason}.`,
      );
    }
  }

  #reveal(call: Call, offset: number, value: string, source: string): void {
    const { partition } = call.request;
    const { slots, unplaced, appendCount } = this.#getPartition(partition);
    const slot = slots[offset];
    if (slot?.value === value) return;
    const claim = `${source} ${quote(value)} at offset ${offset} of partition ${partition}`;
    const remaining = unplaced.get(value);
    if (slot) {
      this.#fail(
        anomalies.changedRecord.citing(...citeCalls(slot.revealedBy, call)).of(value, slot.value),
        `${claim}, but earlier ${slot.source} ${quote(slot.value)} there.`,
      );
    } else if (remaining === undefined) {
      this.#fail(anomalies.unknownRecord.of(value), `${claim}, but nobody appended that value to it.`);
    } else if (remaining === 0) {
      const earlier = slots.findIndex((other) => other?.value === value);
      this.#fail(
        anomalies.duplicateRecord.citing(...citeCalls(slots[earlier]?.revealedBy, call)).of(value),
        `${claim}, but that record is already at offset ${earlier}.`,
      );
    } else if (offset >= appendCount) {
      this.#fail(
        anomalies.gap.of(value),
        `${claim}, which has been sent only ${pluralize(appendCount, "append")}.`,
      );
    } else {
      unplaced.set(value, remaining - 1);
      slots[offset] = { value, source, revealedBy: call };
    }
  }

  #checkFetch(call: Call, { partition, group: name }: Fetch, offset: number): void {
    const { client, minOffset } = call;
    const group = this.#getPartition(partition).getGroup(name);
    const claim = `${client} fetched ${offset} for group ${quote(name)} in partition ${partition}`;
    if (!group.requested.has(offset))
      this.#fail(
        anomalies.unknownOffset.of(client, name),
        `${claim}, but nobody committed that offset there.`,
      );
    if (offset < minOffset)
      this.#fail(
        anomalies.regressedOffset.citing(...citeCalls(call.predecessor, call)).of(client, name),
        `${claim}, but ${minOffset} was acknowledged or fetched before it asked.`,
      );
    if (offset > group.revealed) {
      group.revealed = offset;
      group.revealedBy = call;
    }
  }

  #getPartition(index: number): PartitionHistory {
    this.#partitions[index] ??= new PartitionHistory();
    return this.#partitions[index];
  }

  #fail(anomaly: Anomaly, text: string): void {
    this.#violation ??= { anomaly, text };
  }
}

function isWellFormed(request: BrokerRequest, reply: BrokerReply, brokers: readonly NodeId[]): boolean {
  if (reply.type === "Redirect") return brokers.includes(reply.broker);
  if (reply.type !== replyTypes[request.type]) return false;
  if (reply.type === "Polled")
    return Array.isArray(reply.values) && reply.values.length <= (request as Poll).limit;
  return reply.type === "Committed" || (Number.isInteger(reply.offset) && reply.offset >= 0);
}
