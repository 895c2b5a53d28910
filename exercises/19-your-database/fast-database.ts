/*
 * 19.7 Challenge: fast transactions
 *
 * Goal: keep every guarantee of 19.1 to 19.6, under the same faults, and commit
 * a transaction sooner and with fewer messages.
 *
 * The benchmark has three groups on four nodes, and no faults. Twelve clients
 * on two other nodes send `Execute`, with a pause of up to 20 ms in between.
 * Each transfers money between its own two accounts, which are in different
 * groups. Measurement starts once the accounts exist.
 *
 *   mean latency                                     at most 195 ms
 *   messages between nodes, per transaction          at most 40
 *
 * Heartbeats count as messages, and a message may be of any size.
 * Time spent batching counts toward the latency. So does your Raft: if it holds
 * new entries until the last ones are acknowledged, you may have to improve it.
 */
import { todo } from "#lib/exercise";
import type { DatabaseConfig } from "#protocol/19-your-database";
import { Database } from "./database.ts";

/** Extend `Database`, wrap it, or start afresh. */
export class FastDatabase extends Database {
  constructor(config: DatabaseConfig) {
    super(config);
    todo("19.7");
  }
}
