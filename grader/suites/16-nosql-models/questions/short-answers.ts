/* Questions for exams, with their model answers. No handout has this file. */

import type { ShortAnswerTemplate } from "#quiz/short-answer.ts";

const chooseEngine: ShortAnswerTemplate = {
  name: "16.1/choose-engine",
  points: 2,
  make({ random }) {
    const often = `${1000 * random.between(20, 90)} times a second`;
    const isWriteHeavy = random.chance(0.5);
    return {
      setting: `A store on an LSM tree is written ${isWriteHeavy ? often : "a few times a second"}, and read
        ${isWriteHeavy ? "a few times a second" : often}. Its disk's time is scarce, but there is plenty of space.`,
      tasks: [
        {
          ask: `Say where a write goes before it is acknowledged, and where a read looks, in order.`,
          answer: `A write is synced to the write-ahead log, and put in the memtable. A read tries the memtable, and
            then the SSTables from newest to oldest, until it finds a value or a tombstone.`,
          marks: [`The log and the memtable for a write, and newest first for a read.`],
        },
        {
          ask: `Should this store compact eagerly or lazily? Defend your choice by what each costs.`,
          answer: `${isWriteHeavy ? "Lazily" : "Eagerly"}. Eager compaction rewrites the same data again and again,
            which is write amplification. Lazy compaction leaves more files for each read to search.`,
          marks: [`The choice, with both costs.`],
        },
      ],
      mistakes: `Reads that search the log. Updates that change an SSTable in place.`,
    };
  },
};

export const templates = [chooseEngine];
