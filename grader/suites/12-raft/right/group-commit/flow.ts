/* A backlog goes out in batches, each sent when the last is acknowledged. */

/** Returns the last entry to send in a request that follows `prevLogIndex`. */
export function batchEndIndex(prevLogIndex: number, last: number, maxEntries: number): number {
  return Math.min(last, prevLogIndex + maxEntries);
}
