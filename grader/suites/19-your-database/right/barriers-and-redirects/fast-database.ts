import { Database } from "./database.ts";

/**
 * Serves reads and timestamps under a lease, which saves three of a transfer's five rounds of consensus.
 *
 * Each committed batch is a lease that runs from the moment it was proposed. Any successor that commits an
 * entry had that batch when it was elected, so its election came after that moment. It waits for the length
 * of a lease before it serves anything. The argument doesn't depend on Raft's timeouts or messages.
 */
export class FastDatabase extends Database {
  protected override readonly leaseMs = 150;
}
