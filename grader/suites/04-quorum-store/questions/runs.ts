import type { NodeId } from "#lib/sim";
import type { Exercise } from "#protocol/04-quorum-store";
import type { QuestionTemplate } from "../../../course/question.ts";
import { formatList } from "../../../practice/quiz/choices.ts";
import { plain, row } from "../cluster/rows.ts";
import { bring, names, read, store } from "./store.ts";

/** A write has lost some messages, and then replicas crash. */
export const told: QuestionTemplate<Exercise> = {
  name: "04.2/told",
  make(work, draw) {
    const { random } = draw;
    const { replicas } = plain;
    const [w, r] = [random.pick([2, 2, 3]), 2];
    const play = store(work, draw, { ...plain, w, r }, { hide: /timer|→ n\d {2}Fetch/ });
    const lost = new Map(replicas.map((id) => [id, random.pick(["Fetch", "Store", "StoreReply", null])]));
    play.shouldDrop = (from, to, { type }) => type === lost.get(from === "k" ? to : from);
    play.send("k", { type: "Put", id: 1, key: "x", value: "b" });
    play.advance(50);
    if (play.received("k").length > 0) return undefined;
    play.stop();
    play.shouldDrop = undefined;
    const down = random
      .shuffle(replicas)
      .slice(0, w === 2 ? 2 : random.between(1, 2))
      .sort();
    for (const id of down) play.sim.crash(id);
    play.advance(1_000);
    const reply = play.received("k")[0]?.message;
    if (reply?.type !== "WriteReply") return undefined;
    const sent = (type: string) =>
      formatList(
        replicas.filter((id) => play.delivered.some((it) => it.from === id && it.message.type === type)),
      );
    const said = {
      ok: "ok: it is written",
      info: "info: it may be written, or not",
      fail: "fail: it isn't written, and never will be",
    };
    return {
      setting: `The coordinator k writes x = b to the replicas ${formatList(replicas)}. First k needs the versions of R = ${r} replicas, and then the confirmations of W = ${w}. k asks silent replicas again until its deadline.`,
      run: play.run,
      question: `Now ${down.join(" and ")} ${down.length > 1 ? "crash" : "crashes"} for good, and the network loses nothing more. What is k's client told?`,
      answer: said[reply.outcome],
      distractors: Object.values(said),
      next: play.next(6),
      explanation: {
        ok: `In the end, k has confirmations from ${sent("StoreReply")}. A confirmation still counts after a crash, because the row is on the replica's disk.`,
        info: `k gets versions from ${sent("FetchReply")}, so k sends b, and a later read may find b. But k needs ${w} confirmations, and the replicas that confirm are too few: ${sent("StoreReply")}.`,
        fail: `k needs ${r} versions, and hears only ${sent("FetchReply")}. So k never sends b to any replica.`,
      }[reply.outcome],
    };
  },
};

/** A write stops halfway. Can a client read the new value, and then the old one? */
export const thenOld: QuestionTemplate<Exercise> = {
  name: "04.7/then-old",
  make(work, draw) {
    const { random } = draw;
    const replicas = names(random.pick([3, 5]));
    const majority = (replicas.length + 1) / 2;
    const writeBack = random.chance(0.5);
    const config = { ...plain, replicas, w: majority, r: majority, writeBack };
    const play = store(work, draw, config, {
      hide: /timer|old|Get|Fetch$|StoreReply|→ j {2}Fetch|k → n\d {2}Store value = a/,
    });
    bring(play, new Map(replicas.map((id) => [id, row("x", 1, "n1", "a")])));
    const some = (count: number) => random.shuffle(replicas).slice(0, count).sort();
    const [reached, first, second] = [some(random.between(1, majority - 1)), some(majority), some(majority)];
    const meets = (heard: readonly NodeId[]) => heard.some((id) => reached.includes(id));
    // If both reads meet the write, there is little to think about.
    if (
      formatList(first) === formatList(second) ||
      (meets(second) && random.chance(meets(first) ? 0.9 : 0.5))
    )
      return undefined;
    play.shouldDrop = (_from, to, { type }) => type === "Store" && !reached.includes(to);
    play.send("j", { type: "Put", id: 1, key: "x", value: "b" });
    play.advance(50);
    play.sim.crash("j");
    play.stop();
    const said = (one: string, other: string) => `first ${one} and then ${other}`;
    return {
      setting: `All ${replicas.length} replicas have x = a, and W = R = ${majority}. j and k only coordinate. Read repair is off, and write-back is ${writeBack ? "on" : "off"}.`,
      run: play.run,
      question: `Now k reads x, and hears ${formatList(first)}. Then k reads again, and hears ${formatList(second)}. What does k's client get?`,
      answer: said(read(play, 1, first), read(play, 2, second)),
      distractors: [said("a", "a"), said("a", "b"), said("b", "a"), said("b", "b")],
      next: play.next(20),
      explanation: `The write has reached only ${formatList(reached)}. ${
        !meets(first)
          ? `The first read doesn't hear of b, so it can't spread b. The second read ${meets(second) ? "hears b, which is newer than a" : "misses b, too"}.`
          : writeBack
            ? "The first read finds b, and stores b on W replicas before it answers. So every later read finds b."
            : `The first read finds b, but stores nothing. ${meets(second) ? "The second read finds b only by luck" : "So the second read misses b, although W + R > N"}.`
      }`,
    };
  },
};
