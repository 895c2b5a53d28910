import type { QuestionDraw, QuestionTemplate } from "#engine/course/question.ts";
import type { AnyNode } from "#lib/sim";
import { pluralize } from "#lib/text";
import type { Exercise, ReadRouterMessage, StreamMessage } from "#protocol/03-leader-follower";
import { type EventMask, QuestionRun } from "#quiz/question-run.ts";

const followers = ["n2", "n3"];

/** Starts a leader, a read router, and two followers that won't retransmit before the run ends. */
function startCluster(work: Exercise, draw: QuestionDraw, syncFollowers: number, hide: EventMask) {
  const follower = () => new work.Follower({ leader: "n1", retryMs: 5_000 }) as AnyNode;
  const play = new QuestionRun<StreamMessage | ReadRouterMessage>(draw, {
    nodes: {
      n1: () => new work.Leader({ syncFollowers, retainedEntries: 10, entriesPerMessage: 4 }) as AnyNode,
      n2: follower,
      n3: follower,
      r: () => new work.ReadRouter({ leader: "n1", followers, retryMs: 60 }) as AnyNode,
    },
    clients: ["w"],
    show: ["value", "flushed", "behind"],
    hide: ["timer", "StartReplication", { type: "Entries", entries: [] }, ...hide],
  });
  play.advance(50);
  return play;
}

/** Asks what a follower holds when the leader is lost after some dropped messages. */
export const leaderLoss: QuestionTemplate<Exercise> = {
  name: "03.3/leader-loss",
  make(work, draw) {
    const { random } = draw;
    const syncFollowers = random.pick([0, 1, 1, 1, 2]);
    const play = startCluster(work, draw, syncFollowers, ["WriteAck"]);
    const values = ["a", "b", "c"].slice(0, random.between(2, 3));
    for (const [id, value] of values.entries()) {
      const affected = followers.filter(() => random.chance(0.15 + 0.3 * id));
      const lost = random.pick(["Entries", "Entries", "Status"]);
      play.shouldDrop = (from, to, { type }) => type === lost && affected.includes(from === "n1" ? to : from);
      play.send("w", { type: "Write", id, key: "x", value }, "n1");
      play.advance(60);
    }
    play.stop();
    if (draw.isTraced && (play.run.length > 12 || !play.run.join().includes("✗"))) return undefined;
    const ackedCount = play.received("w").length;
    const successor = random.pick(followers);
    play.sim.crash("n1");
    play.send("w", { type: "Read", id: 9, key: "x", minLsn: 0 }, successor);
    play.advance(60);
    const reply = play.received("w").at(-1)?.message;
    if (reply?.type !== "ReadReply") return undefined;
    const less = `${successor} lacks a write that n1 has acknowledged.`;
    const same = `${successor} has all acknowledged writes, and no others.`;
    const more = `${successor} has a write that n1 never acknowledged.`;
    const [answer, reason] =
      reply.lsn < ackedCount
        ? [less, `n1 didn't have to wait for ${successor}, so promoting it would lose an acknowledged write.`]
        : reply.lsn > ackedCount
          ? [more, "A write that was never acknowledged may still have taken effect."]
          : [same, `Promoting ${successor} loses nothing that was acknowledged.`];
    const ackCondition =
      syncFollowers === 0
        ? "without waiting for any follower"
        : `once ${pluralize(syncFollowers, "follower has", "followers have")} flushed it`;
    return {
      setting:
        `The client w writes x. The leader n1 acknowledges a write ${ackCondition}, ` +
        "and ships a follower the next entry only after that follower has acknowledged the previous one. " +
        "The trace omits n1's replies to w.",
      run: play.run,
      question: `Now n1 fails permanently, and ${successor} is about to be promoted. Which statement is true?`,
      answer,
      distractors: [less, same, more],
      next: play.next(),
      explanation: `n1 has acknowledged ${pluralize(ackedCount, "write")}, and ${successor} has ${reply.lsn}. ${reason}`,
    };
  },
};

/** Asks which server will serve a session's read when the followers lag. */
export const session: QuestionTemplate<Exercise> = {
  name: "03.5/session",
  make(work, draw) {
    const { random } = draw;
    const clients = [{ receiver: "w" }, { sender: "r's app" }, { type: "WriteAck", sender: "r" }];
    const play = startCluster(work, draw, 0, ["Status", ...clients, { type: "Read", kind: "message" }]);
    const get = (id: number) => {
      play.send("r", { type: "Get", id, key: "x", maxLag: null });
      play.advance(200);
    };
    const values = ["a", "b", "c"];
    const n2Has = random.between(1, 2);
    const n3Has = random.between(1, 3);
    const readsAfter = random.between(1, 3);
    for (const [id, value] of values.entries()) {
      play.shouldDrop = (_from, to, { type }) =>
        type === "Entries" ? id >= (to === "n2" ? n2Has : n3Has) : type === "Read" && to === "n2";
      const writer = random.pick(["r", "w", "w"]);
      play.send(writer, { type: "Write", id, key: "x", value }, writer === "r" ? "r" : "n1");
      play.advance(50);
      if (id === readsAfter) get(8);
    }
    play.shouldDrop = (_from, _to, { type }) => type === "Entries";
    play.stop();
    if (play.run.length > 12) return undefined;
    const sessionLsn = Math.max(
      0,
      ...play.received("r").map(({ message }) => ("lsn" in message ? message.lsn : 0)),
    );
    get(9);
    const reply = play.received("r").at(-1)?.message;
    const server = play.delivered.findLast(({ message }) => message.type === "ReadReply")?.from;
    if (reply?.type !== "GetReply" || reply.id !== 9) return undefined;
    return {
      setting:
        "n1 is the leader, and every write goes to x. The read router r provides read-your-writes " +
        "and monotonic reads, trying n2, then n3, then n1. w is another client.",
      run: play.run,
      question:
        "r's application now reads x, before any follower catches up. No Read is lost. What does it get?",
      answer: `${reply.value} from ${server}`,
      distractors: [`${values[n2Has - 1]} from n2`, `${values[n3Has - 1]} from n3`, "c from n1"],
      next: play.next(),
      explanation:
        sessionLsn === 0
          ? "The application hasn't written or read anything, so even n2's stale table satisfies its session."
          : `The newest value that the application has written or read is ${values[sessionLsn - 1]}, ` +
            `so r sets minLsn to ${sessionLsn}. ${server} is the first server to have reached it.`,
    };
  },
};
