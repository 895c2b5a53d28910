/* Questions for exams, with their model answers. No handout has this file. */

import type { ShortAnswerTemplate } from "#quiz/short-answer.ts";

const chooseStage: ShortAnswerTemplate = {
  name: "18.1/choose-stage",
  points: 2,
  make({ shared, random, people: [ann] }) {
    const busy = random.between(15, 35);
    const [rpo, rto, choice] = shared.pick([
      [
        "0",
        "1 minute",
        `Stage 2, replication, with a synchronous follower. A restore would miss the RTO, and an asynchronous follower
          can lose acknowledged writes, which misses the RPO.`,
      ],
      [
        "1 minute",
        "2 minutes",
        `Stage 2, replication, and an asynchronous follower will do. A restore would miss the RTO, but the RPO allows
          the loss of the last moments' writes, provided that the lag is watched.`,
      ],
      [
        "15 minutes",
        "8 hours",
        `Stage 1, a single node, with backups and an archive of the log for point-in-time recovery. A restore meets the
          RTO, and an archive that is a few minutes behind meets the RPO.`,
      ],
    ] as const);
    return {
      setting: `${ann}'s database is on one server, which is ${busy}% busy and a tenth full. Restoring it from a backup
        takes ${random.between(2, 4)} hours. If the server is destroyed, the RPO is ${rpo} and the RTO is ${rto}. A
        colleague proposes moving to the last of chapter 18's four stages.`,
      tasks: [
        {
          ask: `What would justify that stage? Which is the earliest that will do, set up how? Argue from both
            objectives.`,
          answer: `Transactions across shards are for data or writes that have outgrown a machine, when no shard key
            keeps related changes together. ${choice}`,
          marks: [
            `Related changes that no shard key keeps together, and this design, by any name, with the RPO used as a
              limit on lost data, and the RTO as one on downtime. Half a point for what would justify the last stage.`,
          ],
        },
        {
          ask: `Years later, the data does move, by dual writes. What must a gateway in the phase dualWrite do on a
            read, and which run does that prevent?`,
          answer: `It reads the old store, writes that row back to the new one with PutIfNewer, and only then replies.
            Otherwise it could show a write that is only half done, and a later read at a gateway in the phase new would
            return the older value.`,
          marks: [
            `The write-back before the reply, and a later read from the new store that goes backward. Half a point for
              writing the row back to the new store before replying.`,
          ],
        },
      ],
      mistakes: `Swapping the two objectives. Sharding for availability. Reading both stores and comparing them.`,
    };
  },
};

export const templates = [chooseStage];
