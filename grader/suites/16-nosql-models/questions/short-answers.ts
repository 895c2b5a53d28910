/* Questions for exams, with their model answers. No handout has this file. */

import type { ShortAnswerTemplate } from "#quiz/short-answer.ts";

const chooseEngine: ShortAnswerTemplate = {
  name: "16.1/choose-engine",
  points: 2,
  make({ random }) {
    const often = `${1000 * random.between(20, 90)} times a second`;
    const isWriteHeavy = random.chance(0.5);
    const compactions = random.between(3, 6);
    const choice = isWriteHeavy
      ? `Compact lazily: each compaction rewrites a flood of data, and only a few reads pay for the extra files.`
      : `Compact eagerly: there is little data to rewrite, and a flood of reads gains from having fewer files.`;
    return {
      setting: `Chapter 16's LSM tree runs on one machine. It is written
        ${isWriteHeavy ? often : "a few times a second"}, and read ${isWriteHeavy ? "a few times a second" : often}. Its
        disk's time is scarce, but there is plenty of space.`,
      tasks: [
        {
          ask: `A key is deleted. When may a compaction drop the last trace of it, and what could go wrong if it did so
            sooner?`,
          answer: `The delete is a tombstone, which may go only when no older SSTable outside the compaction has a
            value for the key. Otherwise a read, which goes from the newest file to the oldest, would find that value
            again.`,
          marks: [
            `No older file outside the compaction may hold the key, or else the old value comes back. Also accept that
              the compaction must include all the older files. Half a point for either form of the condition.`,
          ],
        },
        {
          ask: `How many times is a value written to disk if it survives ${compactions} compactions? Which reads must
            search every SSTable? Argue from both answers how often this store should compact.`,
          answer: `${compactions + 2} times: to the write-ahead log, in the flush, and in each compaction. A slice must
            search every SSTable, and so must a read of a key that isn't in the memtable, and is in no SSTable or only
            in the oldest. ${choice}`,
          marks: [
            `The count, one such kind of read, and ${isWriteHeavy ? "lazy" : "eager"} compaction, with a reason that weighs
              the two costs for this workload. Half a point
              for the count, with both the log and the flush.`,
          ],
        },
      ],
      mistakes: `Dropping a tombstone at its first compaction, or after a fixed time. Forgetting the write-ahead log.`,
    };
  },
};

export const templates = [chooseEngine];
