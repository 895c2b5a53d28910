import type { QuestionTemplate } from "#engine/course/question.ts";
import type { NodeId } from "#lib/sim";
import type { Exercise } from "#protocol/12-raft";
import { formatList } from "#quiz/choices.ts";
import { numberedIds } from "../scenarios/config.ts";
import {
  createCluster,
  createLoneServer,
  drawTerms,
  forceTimeout,
  type RaftRun,
  seedLog,
} from "./servers.ts";

/** Asks how a server replies to a RequestVote, after a few earlier ones and optionally a crash. */
export function createVoteQuestion(part: string, crashes: boolean): QuestionTemplate<Exercise> {
  return {
    name: `${part}/vote`,
    make(work, draw) {
      const { random } = draw;
      const play = createLoneServer(work, draw, "n2", numberedIds(crashes ? 3 : 5), {
        show: ["term", "votedFor", "voteGranted"],
      });
      const others = crashes ? ["n1", "n3"] : ["n1", "n3", "n4"];
      let term = random.between(2, 6);
      const requestVote = (from: NodeId, requestTerm: number) =>
        play.send(from, { type: "RequestVote", term: requestTerm, lastLogIndex: 0, lastLogTerm: 0 }, "n2");
      for (let i = random.between(1, 2); i >= 0; i--) {
        requestVote(random.pick(others), term);
        play.advance(25);
        if (random.chance(0.3)) term++;
      }
      if (crashes) {
        play.sim.crash("n2");
        play.advance(20);
        play.sim.restart("n2");
        play.advance(10);
      }
      const candidate = random.pick(others);
      const askedTerm = Math.max(1, term - (random.chance(0.2) ? 1 : 0));
      play.stop();
      const before = play.received(candidate).length;
      requestVote(candidate, askedTerm);
      if (!play.runUntil(() => play.received(candidate).length > before, 100)) return undefined;
      const reply = play.received(candidate).at(-1)?.message;
      if (reply?.type !== "RequestVoteReply") return undefined;
      const formatReply = (yes: boolean, requestTerm: number) =>
        `${yes ? "granted" : "denied"}, with term ${requestTerm}`;
      return {
        setting: `n2 is one of ${crashes ? "three" : "five"} servers. All logs are empty.`,
        run: play.run,
        question: `Now ${candidate} requests n2's vote in term ${askedTerm}. What does n2 reply?`,
        answer: formatReply(reply.voteGranted, reply.term),
        distractors: [
          formatReply(!reply.voteGranted, reply.term),
          formatReply(false, reply.term + 1),
          formatReply(true, askedTerm),
        ],
        next: play.next(2),
        explanation: reply.voteGranted
          ? `n2 hasn't voted for anyone else in term ${askedTerm}${crashes ? ", according to its persistent state" : ""}.`
          : askedTerm < reply.term
            ? `Term ${askedTerm} is stale: n2 is already in term ${reply.term}.`
            : "n2 has already voted for another candidate in term " +
              `${askedTerm}${crashes ? ", and the vote was durable, so it survived the crash" : ""}.`,
      };
    },
  };
}

/** Asks which servers the election restriction allows to win. */
export const whoCanWin: QuestionTemplate<Exercise> = {
  name: "12.2/who-can-win",
  make(work, draw) {
    const { random } = draw;
    const ids = numberedIds(random.chance(0.3) ? 3 : 5);
    const latest = random.between(2, 4);
    // Each log is a prefix of a common one, sometimes followed by entries of its own.
    const trunk = drawTerms(random, 5, latest);
    const logs = ids.map(() => {
      const shared = trunk.slice(0, random.between(2, 5));
      const own = random.chance(0.4)
        ? Array.from({ length: random.between(1, 3) }, () => shared.at(-1) as number)
        : [];
      return [...shared, ...own].slice(0, 7);
    });
    const down = ids.length === 5 && random.chance(0.6) ? random.pick(ids) : undefined;
    const up = ids.filter((id) => id !== down);
    const term = latest + 1;
    const tries = up.map((candidate) => {
      const play = createCluster(work, draw, ids);
      return { candidate, ...runElection(play, candidate, ids, logs, term, down) };
    });
    const winners = tries.filter(({ isLeader }) => isLeader).map(({ candidate }) => candidate);
    const longest = up.filter(
      (_, i) => logs[ids.indexOf(up[i] as NodeId)]?.length === Math.max(...logs.map((log) => log.length)),
    );
    return {
      setting:
        "Each line shows the terms of the entries in one server's log. " +
        `${down ? `${down} is down. ` : ""}There is no leader, and the next term is ${term + 1}.`,
      run: ids.map((id, i) => `${id}  ${logs[i]?.join(" ")}${id === down ? "   (down)" : ""}`),
      question: "Which servers could win the next election by timing out first?",
      answer: formatList(winners),
      distractors: [
        formatList(longest),
        formatList(up),
        formatList(winners.slice(1)),
        formatList([...winners, ...up.filter((id) => !winners.includes(id)).slice(0, 1)].sort()),
      ],
      next: tries.map(
        ({ candidate, voters, isLeader }) =>
          `${candidate} gets votes from ${formatList([candidate, ...voters].sort())}: ${isLeader ? "elected" : "no majority"}`,
      ),
      explanation:
        "Under the election restriction, a server votes only for a candidate whose log is at " +
        "least as up-to-date as its own. The higher last term wins, and length breaks ties.",
    };
  },
};

/** Runs an election in which `candidate` times out first. */
function runElection(
  play: RaftRun,
  candidate: NodeId,
  ids: readonly NodeId[],
  logs: readonly (readonly number[])[],
  term: number,
  down: NodeId | undefined,
) {
  for (const [i, id] of ids.entries()) seedLog(play, "old", id, term, logs[i] ?? []);
  play.advance(20);
  if (down) play.sim.crash(down);
  play.stop();
  forceTimeout(play, candidate, ids, term);
  const isLeader = () => play.received(candidate).some(({ message }) => message.type === "BecameLeader");
  play.runUntil(isLeader, 150);
  const voters = play.delivered.flatMap(({ from, to, message }) =>
    to === candidate && message.type === "RequestVoteReply" && message.voteGranted ? [from] : [],
  );
  return { isLeader: isLeader(), voters: [...new Set(voters)] };
}

/** Asks whether a server that rejoins after a partition disrupts the leader. */
export const rejoin: QuestionTemplate<Exercise> = {
  name: "12.7/comes-back",
  make(work, draw) {
    const { random } = draw;
    const preVote = random.chance(0.5);
    const ids = numberedIds(random.chance(0.5) ? 3 : 5);
    const leader = random.pick(ids);
    const isolated = random.pick(ids.filter((id) => id !== leader));
    const partitionMs = random.pick([50, 700, 1000, 1500, 2000]);
    const play = createCluster(work, draw, ids, { preVote });
    const listElections = () =>
      ids.flatMap((id) =>
        play
          .received(id)
          .flatMap(({ message }) => (message.type === "BecameLeader" ? [`${id} ${message.term}`] : [])),
      );
    forceTimeout(play, leader, ids, 0);
    if (!play.runUntil(() => listElections().length > 0, 160)) return undefined;
    play.sim.clock(leader).correct(play.sim.now);
    play.advance(200);
    play.partition([isolated]);
    play.stop();
    play.advance(partitionMs);
    play.partition([isolated], false);
    play.advance(1_000);
    const isSame = listElections().length === 1;
    const stays = `${leader} remains the leader of term 1.`;
    const reelection = "There is a new election in a higher term.";
    return {
      setting:
        `${leader} is the leader of term 1 in a cluster of ${ids.length}. ` +
        `Election timeouts range from 150 to 300 ms, and PreVote is ${preVote ? "enabled" : "disabled"}.`,
      run: [],
      question: `${isolated} is partitioned from the others for ${partitionMs} ms, and then rejoins. What happens within the next second?`,
      answer: isSame ? stays : reelection,
      distractors: [stays, reelection],
      next: isSame
        ? [`${leader} is still the leader of term 1`]
        : listElections()
            .filter((election) => election !== `${leader} 1`)
            .map((election) => election.replace(" ", " becomes the leader of term ")),
      explanation: isSame
        ? preVote && partitionMs > 300
          ? `${isolated} can't increment its term without a majority of pre-votes, so it rejoins in term 1.`
          : `${isolated} was partitioned for less than an election timeout.`
        : `${isolated} incremented its term with every failed election, and ${leader} steps down on seeing the higher term.`,
    };
  },
};
