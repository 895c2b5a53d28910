import type { Choices } from "#engine/testkit/index.ts";
import type { LogSummary, Lsn } from "#protocol/03-leader-follower";

export const getEnd = (log: LogSummary): Lsn => log.at(-1)?.end ?? 0;

/** Returns the epoch of the entry at `lsn`, or undefined if the log is too short. */
export const getEpochAt = (log: LogSummary, lsn: Lsn) => log.find(({ end }) => end >= lsn)?.epoch;

/** Returns a number that is higher for a more up-to-date log. */
export const rankLog = (log: LogSummary): number => (log.at(-1)?.epoch ?? 0) * 2 ** 36 + getEnd(log);

export function formatLog(log: LogSummary): string {
  return log.map(({ epoch, end }) => `epoch ${epoch} up to ${end}`).join(", ") || "an empty log";
}

/**
 * Draws the logs of `count` servers after a number of epochs. In each epoch, some server appends entries, and some of
 * the others copy a prefix of its log.
 */
export function drawLogs(random: Choices, count: number, maxEpochs: number): LogSummary[] {
  const logs = Array.from({ length: count }, (): LogSummary => []);
  const maxEntries = random.pick([3, 12, 5000, 2 ** 28]);
  let epoch = random.pick([0, 0, 7, 97]);
  const runEpoch = () => {
    const leader = random.int(count);
    epoch += random.between(1, 2);
    const log = [...logs[leader]!, { epoch, end: getEnd(logs[leader]!) + random.size(1, maxEntries) }];
    for (let i = 0; i < count; i++) {
      if (i === leader) logs[i] = log;
      else if (random.chance(0.5)) logs[i] = truncate(log, getEnd(log) - random.size(0, getEnd(log)));
    }
  };
  random.list(1, maxEpochs, runEpoch, "logarithmic");
  return logs;
}

function truncate(log: LogSummary, lsn: Lsn): LogSummary {
  const kept = log.filter((_, i) => (log[i - 1]?.end ?? 0) < lsn);
  return kept.map(({ epoch, end }) => ({ epoch, end: Math.min(end, lsn) }));
}
