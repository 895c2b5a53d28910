import { todo } from "#lib/exercise";
import type { ReadResponse, Repair } from "#protocol/04-quorum-store";

/**
 * Returns a repair for each stale replica: one whose row is missing, or older
 * than the newest in `responses`. Every repair carries that newest row, with
 * its original version. `responses` has at most one entry per node.
 *
 * In replica.ts, when `config.readRepair` is true:
 * - Once a Get has R responses, it sends a ReplicaWrite to each stale replica,
 *   the coordinator included. It replies without waiting for the acks.
 * - Every later response to that Get, until `timeoutMs`, is compared too, and
 *   may trigger more repairs.
 * - One Get sends a given repair at most once, even if no ack comes. The next
 *   Get sends it again. A write-back (04.7) doesn't count as a repair.
 * - Replicas that aren't stale, or haven't responded, get no repair.
 * - The read phase of a write triggers no repairs.
 */
export function planRepairs(responses: readonly ReadResponse[]): Repair[] {
  return todo("04.3");
}
