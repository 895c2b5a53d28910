/*
 * 19.3 A timestamp oracle that survives failover
 *
 * Goal: answer `GetTimestamp` on any node, using only the group
 * `config.oracle`.
 *
 *   GetTimestamp a, at n1    TimestampReply a, 41
 *   (the leader is partitioned away, and replaced)
 *   GetTimestamp b, at n2    TimestampReply b, 57
 *   GetTimestamp c, at n1    more than 57, or no reply
 *
 * Cost: every transaction comes here twice, so batch the requests. When 100
 * reach one node at once, the whole cluster syncs at most 60 times.
 */
import { todo } from "#lib/exercise";
import type {
  GetTimestamp,
  Timestamp,
  TimestampReply,
} from "#protocol/14-distributed-sql";

/** The oracle's replicated state, whose size must not grow with use. */
export class OracleState {
  constructor(snapshot: Timestamp = 0) {
    todo("19.3");
  }

  /**
   * Issues a positive timestamp. Gaps are fine, and so is a different timestamp
   * for each duplicate of a request.
   *
   * Safety: no two requests get the same timestamp.
   * Safety: a timestamp is greater than every one that any client had received
   * when the request was first sent.
   */
  apply({ requestId }: GetTimestamp): TimestampReply {
    return todo("19.3");
  }

  takeSnapshot(): Timestamp {
    return todo("19.3");
  }
}
