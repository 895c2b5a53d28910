import type { QuestionTemplate } from "#engine/course/question.ts";
import type { NodeId } from "#lib/sim";
import type { Exercise } from "#protocol/12-raft";
import { numberedIds } from "../scenarios/config.ts";
import {
  command,
  createCluster,
  createLoneServer,
  drawTerms,
  forceTimeout,
  type RaftRun,
  readLog,
  seedLog,
} from "./servers.ts";

/** Asks whether a partly replicated entry survives the leader's crash. */
export const survives: QuestionTemplate<Exercise> = {
  name: "12.2/survives",
  make(work, draw) {
    const { random } = draw;
    const ids = numberedIds(random.chance(0.3) ? 3 : 5);
    const value = 4;
    const reached = random
      .shuffle(ids.slice(1))
      .slice(0, random.between(0, ids.length - 2))
      .sort();
    const alsoDown = ids.length === 5 && random.chance(0.5) ? [random.pick(ids.slice(1))] : [];
    const left = ids.slice(1).filter((id) => !alsoDown.includes(id));
    const votesAndReplies = ["RequestVote", "RequestVoteReply", "AppendEntriesReply"];
    const outcomes = new Set<string>();
    let shown: Pick<RaftRun, "run"> & { next: string[] } = { run: [], next: [] };
    for (const next of left) {
      const play = createCluster(work, draw, ids, {
        show: ["term", "command", "success"],
        hide: ["timer", "app", "old", ...votesAndReplies, { entries: [] }],
      });
      const end = runFailover(play, ids, { next, reached, alsoDown, text: `put x ${value}` });
      if (end === undefined) continue;
      outcomes.add(end);
      if (shown.next.length === 0)
        shown = {
          run: play.run,
          next: [`If ${next} is elected, x = ${value} ${end === "kept" ? "survives" : "is lost"}`],
        };
      else shown.next.push(`If ${next} is elected, x = ${value} ${end === "kept" ? "survives" : "is lost"}`);
    }
    const all = "It survives, whoever is elected.";
    const none = "It is lost, whoever is elected.";
    const some = "It depends on who is elected.";
    const answer = outcomes.size === 2 ? some : outcomes.has("kept") ? all : none;
    const crashed = ["n1", ...alsoDown].sort();
    if (outcomes.size === 0) return undefined;
    return {
      setting: `There are ${ids.length} servers. n1 is the leader, and its client has proposed x = ${value}.`,
      run: shown.run,
      question:
        `Now ${crashed.join(" and ")} ${crashed.length > 1 ? "crash" : "crashes"} permanently, ` +
        `before n1 receives any acknowledgment. What happens to x = ${value}?`,
      answer,
      distractors: [all, none, some],
      next: shown.next,
      explanation:
        answer === some
          ? "Only some of the electable servers have the entry, and a leader without it will overwrite it."
          : answer === all
            ? "The election restriction lets only servers that have the entry win."
            : "No surviving server has the entry.",
    };
  },
};

interface FailoverPlan {
  readonly next: NodeId;
  readonly reached: readonly NodeId[];
  readonly alsoDown: readonly NodeId[];
  readonly text: string;
}

/** Replicates n1's command to some servers, crashes n1, lets `next` campaign, and reports the command's fate. */
function runFailover(
  play: RaftRun,
  ids: readonly NodeId[],
  { next, reached, alsoDown, text }: FailoverPlan,
): "kept" | "lost" | undefined {
  const leads = (id: NodeId) => play.received(id).some(({ message }) => message.type === "BecameLeader");
  forceTimeout(play, "n1", ids, 0);
  if (!play.runUntil(() => leads("n1"), 160)) return undefined;
  play.sim.clock("n1").correct(play.sim.now);
  play.advance(40);
  play.shouldDrop = (from, to, message) =>
    (message.type === "AppendEntries" && message.entries.length > 0 && !reached.includes(to)) ||
    (from !== "n1" && to === "n1");
  play.send("n1", { type: "Propose", command: text });
  play.advance(20);
  play.stop();
  for (const id of ["n1", ...alsoDown]) play.sim.crash(id);
  play.shouldDrop = undefined;
  play.advance(20);
  forceTimeout(play, next, ids, 1);
  if (!play.runUntil(() => leads(next), 160)) return undefined;
  play.sim.clock(next).correct(play.sim.now);
  play.send(next, { type: "Propose", command: "put y 1" });
  play.advance(300);
  const applied = play
    .received(next)
    .flatMap(({ message }) => (message.type === "Apply" ? [message.command] : []));
  if (!applied.includes("put y 1")) return undefined;
  return applied.includes(text) ? "kept" : "lost";
}

/** Asks what a follower's log contains after an AppendEntries from a new leader. */
export const overwritten: QuestionTemplate<Exercise> = {
  name: "12.2/overwritten",
  make(work, draw) {
    const { random } = draw;
    const play = createLoneServer(work, draw, "n2", numberedIds(3), { show: ["none"] });
    const own = drawTerms(random, random.between(2, 6), 3);
    seedLog(play, "n1", "n2", 4, own);
    play.advance(25);
    const prevLogIndex = random.between(0, Math.min(own.length + 1, 5));
    const isMatch = random.chance(0.75);
    const prevLogTerm = prevLogIndex === 0 ? 0 : (own[prevLogIndex - 1] ?? 3) + (isMatch ? 0 : 1);
    const same = own.slice(prevLogIndex, prevLogIndex + random.int(3));
    const fresh = random.chance(0.7) ? Array.from({ length: random.between(1, 2) }, () => 5) : [];
    const terms = [...same, ...fresh];
    // Terms never decrease within a log.
    if (terms.length === 0 || terms.some((term) => term < prevLogTerm)) return undefined;
    const entries = terms.map((term, i) => command(term, `put x ${prevLogIndex + i + 1}`));
    play.stop();
    play.send(
      "n3",
      { type: "AppendEntries", term: 5, prevLogIndex, prevLogTerm, entries, leaderCommit: 0 },
      "n2",
    );
    play.advance(60);
    const log = (logTerms: readonly number[]) => (logTerms.length === 0 ? "empty" : logTerms.join(" "));
    const after = readLog(play, "n2").map(({ term }) => term);
    const where =
      prevLogIndex === 0 ? "at the start of the log" : `after entry ${prevLogIndex} from term ${prevLogTerm}`;
    const reply = play.received("n3").at(-1)?.message;
    if (reply?.type !== "AppendEntriesReply") return undefined;
    return {
      setting: `The terms in n2's log are ${log(own)}. n3 is the leader of term 5.`,
      run: [],
      question:
        `n3 sends n2 ${terms.length === 1 ? "an entry from term" : "entries with the terms"} ${log(terms)}, ` +
        `to go ${where}. What are the terms in n2's log afterward?`,
      answer: log(after),
      distractors: [log([...own.slice(0, prevLogIndex), ...terms]), log(own), log([...own, ...terms])],
      next: [
        `n2 ${reply.success ? `replies with matchIndex = ${reply.matchIndex}` : "rejects the request"}. Its log is ${log(after)}.`,
      ],
      explanation: !reply.success
        ? "The consistency check fails: n2 has no entry with that index and term."
        : log(after) === log(own)
          ? "n2 already has these entries, and a follower truncates its log only at a conflict."
          : "n2 truncates its log at the first conflict, if there is one, and appends the entries that it is missing.",
    };
  },
};

/** Asks which entries a leader commits, given its followers' acknowledgments. */
export const committed: QuestionTemplate<Exercise> = {
  name: "12.2/committed",
  make(work, draw) {
    const { random } = draw;
    const ids = numberedIds(5);
    const play = createLoneServer(work, draw, "n1", ids, { show: ["none"] });
    const old = drawTerms(random, random.between(2, 4), 2);
    play.sim.clock("n1").drift(0, 6);
    seedLog(play, "n5", "n1", 2, old);
    const isAsked = () => play.received("n2").some(({ message }) => message.type === "RequestVote");
    if (!play.runUntil(isAsked, 60)) return undefined;
    play.sim.clock("n1").correct(play.sim.now);
    for (const id of ["n2", "n3"])
      play.send(id, { type: "RequestVoteReply", term: 3, voteGranted: true }, "n1");
    if (!play.runUntil(() => play.received("n1").some(({ message }) => message.type === "BecameLeader"), 60))
      return undefined;
    const own = random.between(1, 3);
    for (let i = 0; i < own; i++) play.send("n1", { type: "Propose", command: `put y ${i}` });
    play.advance(30);
    const terms = readLog(play, "n1").map(({ term }) => term);
    // An implementation that appends a no-op would have one more entry than the question shows.
    if (terms.length !== old.length + own) return undefined;
    const matches = ids.slice(1).map(() => random.between(1, terms.length));
    play.stop();
    for (const [i, matchIndex] of matches.entries())
      play.send(
        ids[i + 1] as NodeId,
        { type: "AppendEntriesReply", term: 3, success: true, matchIndex, hintIndex: 0 },
        "n1",
      );
    play.advance(60);
    const applied = play
      .received("n1")
      .flatMap(({ message }) => (message.type === "Apply" ? [message.index] : []));
    const upTo = Math.max(0, ...applied);
    const formatEntries = (index: number) =>
      index === 0 ? "none of them" : index === 1 ? "entry 1" : `entries 1 to ${index}`;
    const counted = [terms.length, ...matches].sort((a, b) => b - a)[2] as number;
    return {
      setting: `n1 is the leader of term 3 in a cluster of five. The terms in its log are ${terms.join(" ")}. Nothing is committed yet.`,
      run: matches.map(
        (match, i) => `${ids[i + 1]} → n1  AppendEntriesReply success = true, matchIndex = ${match}`,
      ),
      question: "Which entries does n1 commit?",
      answer: formatEntries(upTo),
      distractors: [
        formatEntries(counted),
        formatEntries(Math.max(...matches)),
        formatEntries(Math.min(...matches)),
        formatEntries(terms.length),
        formatEntries(0),
      ],
      next: [upTo === 0 ? "n1 applies nothing." : `n1 applies ${formatEntries(upTo)}.`],
      explanation:
        upTo === counted
          ? `A majority has entry ${upTo}, which is from n1's own term, so it is committed along with everything before it.`
          : `A majority has entry ${counted}, but it is from term ${terms[counted - 1]}. ` +
            "A leader counts replicas only for entries from its own term.",
    };
  },
};
