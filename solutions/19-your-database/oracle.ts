import type { GetTimestamp, Timestamp, TimestampReply } from "#protocol/14-distributed-sql";

/** A replicated counter. Every timestamp passes through the log, so a deposed leader can't issue one. */
export class OracleState {
  #lastTs: Timestamp;

  constructor(snapshot: Timestamp = 0) {
    this.#lastTs = snapshot;
  }

  apply({ requestId }: GetTimestamp): TimestampReply {
    return { type: "TimestampReply", requestId, ts: ++this.#lastTs };
  }

  takeSnapshot(): Timestamp {
    return this.#lastTs;
  }
}
