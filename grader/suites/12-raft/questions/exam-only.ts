import type { QuestionTemplate } from "#engine/course/question.ts";
import type { AnyNode } from "#lib/sim";
import type { Exercise, RaftMessage } from "#protocol/12-raft";
import { QuestionRun } from "#quiz/question-run.ts";
import { config, numberedIds } from "../scenarios/config.ts";
import { command, createLoneServer, drawTerms, readLog, seedLog } from "./servers.ts";

const members = numberedIds(3);

/** Asks what a follower keeps when a snapshot is old, matches its log, or conflicts with it. */
const installs: QuestionTemplate<Exercise> = {
  name: "12.4/installs",
  needsCourse: true,
  make(work, draw) {
    const { random } = draw;
    const terms = drawTerms(random, random.between(6, 8), 3);
    const commitIndex = random.between(2, 4);
    const index = random.between(1, terms.length - 1);
    if (index === commitIndex) return undefined;
    // A snapshot can't contradict a committed entry.
    const isConflict = index > commitIndex && random.chance(0.5);
    const term = isConflict ? 4 : (terms[index - 1] as number);
    const play = createLoneServer(work, draw, "n2", members);
    const entries = terms.map((each, i) => command(each, String(i + 1)));
    const start = { prevLogIndex: 0, prevLogTerm: 0 };
    play.send("n3", { type: "AppendEntries", term: 3, ...start, entries, leaderCommit: commitIndex }, "n2");
    play.advance(40);
    const snapshot = { lastIncludedIndex: index, lastIncludedTerm: term, members, data: "state" };
    play.send("n1", { type: "InstallSnapshot", term: 4, snapshot }, "n2");
    play.advance(40);
    let applied = 0;
    for (const { message } of play.received("n2")) {
      if (message.type === "Apply") applied = message.index;
      if (message.type === "Restore") applied = message.lastIncludedIndex;
    }
    const hasLast = readLog(play, "n2").some(
      (entry) => entry.type === "Command" && entry.command === String(terms.length),
    );
    const describe = (at: number, isKept: boolean) =>
      `Its state machine is at index ${at}, and it ${isKept ? "retains" : "deletes"} entry ${terms.length}.`;
    return {
      setting: `The follower n2 is in term 3, and has committed and applied its log up to index ${commitIndex}.`,
      run: [`index  ${terms.map((_, i) => i + 1).join(" ")}`, `term   ${terms.join(" ")}`],
      question:
        `The leader of term 4 sends it a snapshot with lastIncludedIndex = ${index} and lastIncludedTerm = ${term}. ` +
        "What is true of n2 afterward?",
      answer: describe(applied, hasLast),
      distractors: [index, commitIndex].flatMap((at) => [describe(at, true), describe(at, false)]),
      next: [],
      explanation:
        index < commitIndex
          ? "n2 has already applied more than the snapshot covers, so installing it would roll the state machine back."
          : isConflict
            ? "The snapshot is ahead of n2's state machine. Its last entry conflicts with n2's, so the rest of the log is invalid too."
            : "The snapshot is ahead of n2's state machine. Its last entry matches n2's, so later entries may be committed, and must stay.",
    };
  },
};

/** Asks which batches a leader sends when acknowledgments are duplicated and reordered. */
const batches: QuestionTemplate<Exercise> = {
  name: "12.5/batches",
  needsCourse: true,
  make(work, draw) {
    const { random } = draw;
    const maxEntries = random.between(2, 5);
    const first = random.between(2, 9);
    const timeouts = { heartbeatMs: 2_000, electionMinMs: 5_000, electionMaxMs: 5_100 };
    const play = new QuestionRun<RaftMessage>(draw, {
      nodes: { n1: () => new work.Raft({ ...config, ...timeouts, maxEntries, members }) as AnyNode },
      clients: ["n2", "n3"],
      delayMs: 10,
    });
    seedLog(play, "n3", "n1", 1, Array(40).fill(1));
    play.runUntil(() => play.received("n2").length > 0, 6_000);
    const formatRange = (after: number, count = maxEntries) => `${after + 1}–${after + count}`;
    /** Delivers a reply, and returns the batches that n1 sends in response. */
    const reply = (message: RaftMessage) => {
      const before = play.received("n2").length;
      play.send("n2", message, "n1");
      play.advance(40);
      return play
        .received("n2")
        .slice(before)
        .flatMap(({ message: sent }) =>
          sent.type === "AppendEntries" && sent.entries.length > 0
            ? formatRange(sent.prevLogIndex, sent.entries.length)
            : [],
        );
    };
    reply({ type: "RequestVoteReply", term: 2, voteGranted: true });
    reply({ type: "AppendEntriesReply", term: 2, success: false, matchIndex: 0, hintIndex: first });
    const acks = [first + maxEntries];
    while (acks.length < 4)
      acks.push(random.chance(0.5) ? random.pick(acks) : Math.max(...acks) + maxEntries);
    const fresh = [...new Set(acks)];
    if (fresh.length === 1 || fresh.length === acks.length) return undefined;
    const responses = acks.map((matchIndex) =>
      reply({ type: "AppendEntriesReply", term: 2, success: true, matchIndex, hintIndex: 0 }),
    );
    // Pipelining is correct too, but the setting rules it out.
    if (responses.some((response) => response.length > 1)) return undefined;
    return {
      setting:
        `The leader n1 has 40 entries, and sends at most ${maxEntries} per message, with the chapter's flow control and no pipelining. ` +
        `It has just sent the entries ${formatRange(first)} to n2, which had ${first}.`,
      run: [],
      question:
        `Before its next heartbeat, n1 gets successful replies from n2 with matchIndex ${acks.join(", then ")}. ` +
        "Which entries does it send to n2 in response?",
      answer: responses.flat().join("; ") || "none",
      distractors: [acks.map((ack) => formatRange(ack)).join("; "), formatRange(Math.max(...acks)), "none"],
      next: [],
      explanation:
        "Only a reply that raises matchIndex triggers the next batch. Responding to a duplicate would start a second stream of batches.",
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [installs, batches];
