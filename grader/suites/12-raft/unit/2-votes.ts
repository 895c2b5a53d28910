import { answers, become, giveVote, leads, standsDespite, standsInTime } from "./election-harness.ts";
import { logOf, type RaftClass, ServerHarness } from "./server-harness.ts";

const terms = [1, 1, 2, 2] as const;
const hasLog = "n1's last entry is entry 4, of term 2";
const withLog = (Raft: RaftClass): ServerHarness => new ServerHarness(Raft).withLog(logOf(...terms));

export function standsAgainstShorterLogs(Raft: RaftClass): void {
  for (const seed of [1, 2, 3]) {
    const n1 = new ServerHarness(Raft, {}, seed);
    const since = n1.node.nowMs;
    n1.withLog(logOf(...terms));
    let term = 2;
    const when = `${hasLog}. n2, whose log is empty, asks for n1's vote in one new term after another`;
    standsDespite(n1, 3, when, since, () => {
      term++;
      answers(n1, "n2", term, `no in term ${term}`, when);
    });
  }
  const n1 = become(withLog(Raft), "leader", 4);
  const since = n1.node.nowMs;
  const when = "n1 leads term 4 and has entries. n2, whose log is empty, becomes a candidate in term 9";
  answers(n1, "n2", 9, "no in term 9", when);
  standsInTime(n1, 10, `${when}. So n1 is a follower in term 9, and then hears nothing`, since);
  leads(giveVote(n1, "n10", 10), 10, `${when}. Then n1 becomes a candidate in term 10, and n10 votes for n1`);
}

/** After a refusal, the vote is still free. */
export function votesAfterARefusal(Raft: RaftClass): void {
  const n1 = withLog(Raft);
  const when = `${hasLog}. n2's log is empty`;
  answers(n1, "n2", 5, "no in term 5", when);
  answers(n1, "n10", 5, "yes in term 5", `${when}, so n1 refused it in term 5. n10's log is equal to n1's`, {
    lastLogIndex: 4,
    lastLogTerm: 2,
  });
}
