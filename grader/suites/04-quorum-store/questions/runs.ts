import type { QuestionTemplate } from "#engine/course/question.ts";
import type { NodeId } from "#lib/sim";
import type { Exercise } from "#protocol/04-quorum-store";
import { formatList } from "#quiz/choices.ts";
import { baseConfig, makeRow } from "../scenarios/rows.ts";
import { createCluster, preloadRows, readFrom, replicaIds } from "./cluster.ts";

/** Asks for the outcome of a write that loses some messages and then some replicas. */
export const writeOutcome: QuestionTemplate<Exercise> = {
  name: "04.2/told",
  make(work, draw) {
    const { random } = draw;
    const { replicas } = baseConfig;
    const w = random.pick([2, 2, 3]);
    const r = 2;
    const cluster = createCluster(
      work,
      draw,
      { ...baseConfig, w, r },
      { hide: ["timer", { type: "ReplicaRead", kind: "message" }] },
    );
    const lost = new Map(
      replicas.map((id) => [id, random.pick(["ReplicaRead", "ReplicaWrite", "ReplicaWriteAck", null])]),
    );
    cluster.shouldDrop = (from, to, { type }) => type === lost.get(from === "k" ? to : from);
    cluster.send("k", { type: "Put", id: 1, key: "x", value: "b" });
    cluster.advance(50);
    if (cluster.received("k").length > 0) return undefined;
    cluster.stop();
    cluster.shouldDrop = undefined;
    const down = random
      .shuffle(replicas)
      .slice(0, w === 2 ? 2 : random.between(1, 2))
      .sort();
    for (const id of down) cluster.sim.crash(id);
    cluster.advance(1_000);
    const reply = cluster.received("k")[0]?.message;
    if (reply?.type !== "WriteReply") return undefined;
    /** Lists the first `count` replicas from which k got a type of message. */
    const formatSenders = (type: string, count = replicas.length) => {
      const senders = cluster.delivered.flatMap(({ from, message }) => (message.type === type ? from : []));
      return formatList([...new Set(senders)].slice(0, count).sort());
    };
    const describe = {
      ok: "ok: the write is durable on a quorum",
      unknown: "unknown: the write may or may not take effect",
      fail: "fail: the write will never take effect",
    };
    return {
      setting:
        `The coordinator k writes x = b to the replicas ${formatList(replicas)}. ` +
        `It needs R = ${r} responses in the read phase, and then W = ${w} acks in the write phase. ` +
        "It retries unresponsive replicas until its timeout.",
      run: cluster.run,
      question:
        `Now ${down.join(" and ")} ${down.length > 1 ? "fail" : "fails"} permanently, ` +
        "and the network loses no more messages. What outcome does k report?",
      answer: describe[reply.outcome],
      distractors: Object.values(describe),
      next: cluster.next(6),
      explanation: {
        ok:
          `k ends up with acks from ${formatSenders("ReplicaWriteAck")}. ` +
          "An ack still counts after its sender crashes, because the row is on disk.",
        unknown:
          `k completes the read phase with ${formatSenders("ReplicaReadReply", r)} and sends b, so a later ` +
          `read may find it. But it needs ${w} acks, and gets them from ${formatSenders("ReplicaWriteAck")}.`,
        fail:
          `k needs ${r} responses in the read phase, and gets them from ${formatSenders("ReplicaReadReply")}. ` +
          "It therefore never sends b to any replica.",
      }[reply.outcome],
    };
  },
};

/** Explains the results of two reads in a row, given whether each one's quorum has the partial write of b. */
function explainReads(firstSeesWrite: boolean, secondSeesWrite: boolean, writeBack: boolean): string {
  if (!firstSeesWrite) {
    const second = secondSeesWrite ? "finds b, which is newer than a" : "misses it too";
    return `The first read misses b, so it can't spread it. The second read ${second}.`;
  }
  if (writeBack)
    return "The first read finds b and writes it back to W replicas before replying, so every later read finds it.";
  const second = secondSeesWrite
    ? "finds it only by luck"
    : "misses it, a new/old inversion, even though W + R > N";
  return `The first read finds b, but doesn't write it back. The second read ${second}.`;
}

/** Asks whether two reads after a partial write show a new/old inversion. */
export const newOldInversion: QuestionTemplate<Exercise> = {
  name: "04.3/then-old",
  make(work, draw) {
    const { random } = draw;
    const replicas = replicaIds(random.pick([3, 5]));
    const majority = (replicas.length + 1) / 2;
    const writeBack = random.chance(0.5);
    const config = { ...baseConfig, replicas, w: majority, r: majority, writeBack };
    const readReplies = { type: "ReplicaReadReply", receiver: "j" };
    const cluster = createCluster(work, draw, config, {
      hide: ["timer", "old", "Get", "ReplicaRead", "ReplicaWriteAck", readReplies],
    });
    preloadRows(cluster, new Map(replicas.map((id) => [id, makeRow("x", 1, "n1", "a")])));
    const pickReplicas = (count: number) => random.shuffle(replicas).slice(0, count).sort();
    const reached = pickReplicas(random.between(1, majority - 1));
    const first = pickReplicas(majority);
    const second = pickReplicas(majority);
    const seesWrite = (responders: readonly NodeId[]) => responders.some((id) => reached.includes(id));
    // Discard most of the dull cases, in which the second read quorum contains the write anyway.
    if (
      formatList(first) === formatList(second) ||
      (seesWrite(second) && random.chance(seesWrite(first) ? 0.9 : 0.5))
    )
      return undefined;
    cluster.shouldDrop = (_from, to, { type }) => type === "ReplicaWrite" && !reached.includes(to);
    cluster.send("j", { type: "Put", id: 1, key: "x", value: "b" });
    cluster.advance(50);
    cluster.sim.crash("j");
    cluster.stop();
    const describe = (one: string, other: string) => `first ${one} and then ${other}`;
    return {
      setting:
        `All ${replicas.length} replicas have x = a, and W = R = ${majority}. The coordinators j ` +
        `and k aren't replicas. Read repair is off, and write-back is ${writeBack ? "on" : "off"}.`,
      run: cluster.run,
      question: `Now k reads x from ${formatList(first)}, and then again from ${formatList(second)}. What do the two reads return?`,
      answer: describe(readFrom(cluster, 1, first), readFrom(cluster, 2, second)),
      distractors: [describe("a", "a"), describe("a", "b"), describe("b", "a"), describe("b", "b")],
      next: cluster.next(20),
      explanation: `The write reached only ${formatList(reached)}. ${explainReads(seesWrite(first), seesWrite(second), writeBack)}`,
    };
  },
};
