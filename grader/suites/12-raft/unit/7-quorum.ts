import type { NodeId } from "#lib/sim";
import type { RaftMessage } from "#protocol/12-raft";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import { askVote, voteText } from "./election-harness.ts";
import { hasTerm, leader, undisturbed } from "./pre-vote-harness.ts";
import {
  five,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  type ServerHarness,
  three,
} from "./server-harness.ts";
import { compactOf } from "./snapshot-harness.ts";

type Says = (turn: number) => readonly (readonly [from: NodeId, message: RaftMessage])[];

export const answer = (term: number, success = true): RaftMessage => ({
  type: "AppendEntriesReply",
  term,
  success,
  matchIndex: 0,
  hintIndex: 0,
});

/** How long n1 goes on sending AppendEntries, up to `mostMs`, while the other servers send it these messages every 50 ms. */
function speaksFor(n1: ServerHarness, mostMs: number, say: Says): number {
  const since = n1.node.nowMs;
  let lastMs = since;
  for (let turn = 0; n1.node.nowMs - since < mostMs; turn++) {
    const before = n1.node.nowMs;
    const sent = say(turn).flatMap(([from, message]) => [...n1.hear(from, message)]);
    sent.push(...n1.node.advance(before + n1.config.heartbeatMs - n1.node.nowMs));
    if (messagesIn(sent, "AppendEntries").length > 0) lastMs = n1.node.nowMs;
  }
  return lastMs - since;
}

/** Fails unless n1 leads on while it gets only these messages. */
function goesOn(n1: ServerHarness, when: string, say: Says): void {
  const ms = speaksFor(n1, 1_500, say);
  assertThat(
    ms >= 1_500 - 2 * n1.config.heartbeatMs,
    `${when}. n1 should lead on, but after ${ms} ms it sends no AppendEntries any more`,
  );
}

export function leadsWithAQuorum(Raft: RaftClass): void {
  const n1 = leader(undisturbed(Raft), 3);
  goesOn(n1, "n1 leads term 3 in a cluster of three. Only n10 answers, which makes two with n1", () => [
    ["n10", answer(3)],
  ]);
  const ofFive = leader(undisturbed(Raft, { members: five }), 3);
  goesOn(
    ofFive,
    "n1 leads term 3 in a cluster of five. Only n20 and n2 answer, which makes three with n1",
    () => [
      ["n20", answer(3)],
      ["n2", answer(3)],
    ],
  );
  const inTurn = leader(undisturbed(Raft, { members: five }), 3);
  const when =
    "n1 leads term 3 in a cluster of five. n10 and n2 answer in turn, each every second heartbeat, and electionMaxMs = 300";
  goesOn(inTurn, when, (turn) => [[turn % 2 === 0 ? "n10" : "n2", answer(3)]]);
  const slowly = leader(undisturbed(Raft), 3);
  goesOn(
    slowly,
    "n1 leads term 3 in a cluster of three. Only n10 answers, every 250 ms, and electionMaxMs = 300",
    (turn) => (turn % 5 === 0 ? [["n10", answer(3)]] : []),
  );
  const alone = undisturbed(Raft, { members: ["n1"] });
  alone.node.advance(3_000);
  const [command] = reportsIn(alone.ask({ type: "Propose", command: "e1" }), "Refused");
  assertEqual(
    command,
    undefined,
    "n1 is the only member, and has led for 3 s. Its application proposes a command. n1's refusal",
  );
}

/** n1 goes back one entry at a time, which takes long, but n10 answers each time. */
export function countsRefusals(Raft: RaftClass): void {
  const n1 = undisturbed(Raft);
  n1.append({ term: 2, entries: logOf(...Array<number>(40).fill(2)) });
  leader(n1, 3);
  let tried = 40;
  goesOn(
    n1,
    "n1 leads term 3 and has 40 entries. n10 has none, and refuses one entry after another, every 50 ms",
    () => {
      const refused = tried--;
      return [["n10", { ...answer(3, false), hintIndex: refused - 1 } as RaftMessage]];
    },
  );
}

/** n10 was far behind. The only answers that n1 gets are to its snapshot. */
export function countsSnapshots(Raft: RaftClass): void {
  const n1 = undisturbed(Raft);
  const log = logOf(2, 2);
  n1.append({ term: 2, entries: log, leaderCommit: 2 });
  n1.ask(compactOf(log, 2));
  leader(n1, 3);
  const installed: RaftMessage = { type: "InstallSnapshotReply", term: 3, matchIndex: 2 };
  goesOn(
    n1,
    "n1 leads term 3, and has a snapshot up to entry 2, which n10 lacks. n10 sends InstallSnapshotReply of term 3 every 50 ms",
    (turn) => [["n10", turn === 0 ? answer(3, false) : installed]],
  );
}

interface Silence {
  readonly what: string;
  readonly members: readonly NodeId[];
  readonly say: Says;
  /** How long a majority answers at first. */
  readonly answeredMs?: number;
}

const silences = (): Silence[] => {
  const question: RaftMessage = { type: "PreVote", term: 4, lastLogIndex: 0, lastLogTerm: 0 };
  const both = (message: RaftMessage): ReturnType<Says> => [
    ["n10", message],
    ["n2", message],
  ];
  return [
    { what: "no server answers", members: three, say: () => [] },
    {
      what: "n10 and n2 answer for 500 ms, and then no more",
      members: three,
      say: (turn) => (turn < 10 ? both(answer(3)) : []),
      answeredMs: 500,
    },
    {
      what: "n10 and n2 answer its first heartbeat, and then no more",
      members: three,
      say: (turn) => (turn === 0 ? both(answer(3)) : []),
      answeredMs: 50,
    },
    {
      what: "n10 answers its first heartbeat, which makes a majority with n1, and then no server answers",
      members: three,
      say: (turn) => (turn === 0 ? [["n10", answer(3)]] : []),
      answeredMs: 50,
    },
    {
      what: "of its four followers, only n10 answers, twice each time",
      members: five,
      say: () => [
        ["n10", answer(3)],
        ["n10", answer(3)],
      ],
    },
    {
      what: "n10 and n2 send PreVote of term 4, but no answers",
      members: three,
      say: () => both(question),
    },
    {
      what: "only late answers of term 2 arrive from n10 and n2",
      members: three,
      say: () => both(answer(2, false)),
    },
    {
      what: "only late InstallSnapshotReply messages of term 2 arrive from n10 and n2",
      members: three,
      say: () => both({ type: "InstallSnapshotReply", term: 2, matchIndex: 0 }),
    },
    {
      what: "only n3 and n30 answer, which aren't members",
      members: three,
      say: () => [
        ["n3", answer(3)],
        ["n30", answer(3)],
      ],
    },
  ];
};

export function stepsDownAlone(Raft: RaftClass): void {
  for (const { what, members, say, answeredMs = 0 } of silences()) {
    const n1 = leader(undisturbed(Raft, { members }), 3);
    const when = `n1 leads term 3, and ${what}. electionMaxMs = 300`;
    const ms = speaksFor(n1, answeredMs + 1_000, say);
    const mostMs = answeredMs + 600;
    assertThat(
      ms <= mostMs + n1.config.heartbeatMs,
      `${when}. After ${mostMs} ms n1 should have stepped down, but after ${ms} ms it still sends AppendEntries`,
    );
    // n1's last AppendEntries may come a heartbeat before it steps down, and the last answer a heartbeat before that.
    assertThat(
      ms >= answeredMs + 300 - 2 * n1.config.heartbeatMs,
      `${when}. n1 should lead on for 300 ms after the last answer, but after ${ms} ms it sends no AppendEntries any more`,
    );
    const [refused] = reportsIn(n1.ask({ type: "Propose", command: "e1" }), "Refused");
    assertEqual(
      refused?.why,
      "not leader",
      `${when}. 1,000 ms after the last answer, its application proposes a command. The reason in n1's Refused`,
    );
    hasTerm(n1, 3, `${when}. n1 has stepped down, which doesn't change its term`);
  }
}

/** n1 removes itself. The members are n10 and n2, and n10 alone is no majority of them. */
export function removedDoesNotCountItself(Raft: RaftClass): void {
  const n1 = leader(undisturbed(Raft), 3);
  n1.ask({ type: "Propose", command: "x" });
  n1.hear("n10", { ...answer(3), matchIndex: n1.log().length } as RaftMessage);
  assertEqual(
    reportsIn(n1.ask({ type: "RemoveServer", server: "n1" }), "Refused"),
    [],
    "n1 leads n1 n10 n2, and an entry of its term is committed. Its application sends RemoveServer n1. n1's refusal",
  );
  const ms = speaksFor(n1, 1_000, () => [["n10", answer(3)]]);
  assertThat(
    ms <= 600 + n1.config.heartbeatMs,
    `n1 leads n1 n10 n2, and removes itself. Of the remaining members n10 and n2, only n10 answers, and n1 doesn't count itself any more. electionMaxMs = 300. After 600 ms n1 should have stepped down, but after ${ms} ms it still sends AppendEntries`,
  );
}

/** n1 leads for the second time, and must count anew. */
export function stepsDownEachTime(Raft: RaftClass): void {
  const n1 = leader(leader(undisturbed(Raft), 3), 6);
  const ms = speaksFor(n1, 1_000, () => []);
  assertThat(
    ms <= 600 + n1.config.heartbeatMs,
    `n1 led term 3, and now it leads term 6, and no server answers. electionMaxMs = 300. After 600 ms n1 should have stepped down, but after ${ms} ms it still sends AppendEntries`,
  );
}

/** An answer arrives after n1 has stepped down, and n10 still lacks entries. */
export function saysNothingMore(Raft: RaftClass): void {
  for (const reply of [answer(3, false), { ...answer(3), matchIndex: 2 } as RaftMessage]) {
    const n1 = undisturbed(Raft);
    n1.append({ term: 2, entries: logOf(2, 2, 2) });
    leader(n1, 3);
    n1.node.advance(3 * n1.config.electionMaxMs);
    const sent = messagesIn(n1.hear("n10", reply), "AppendEntries");
    assertEqual(
      sent.length,
      0,
      "n1 led term 3 and has three entries. No server answered for 900 ms, so n1 stepped down. Now n10's answer arrives. The number of AppendEntries that n1 sends",
    );
  }
}

export function followsAfterThat(Raft: RaftClass): void {
  const stepped = (): { n1: ServerHarness; atMs: number } => {
    const n1 = leader(undisturbed(Raft), 3);
    let atMs = n1.node.nowMs;
    for (let left = 640; left > 0; left--) {
      if (messagesIn(n1.node.advance(1), "AppendEntries").length > 0) atMs = n1.node.nowMs;
    }
    return { n1, atMs };
  };
  const silent = stepped().n1;
  const before = messagesIn(silent.node.sent, "PreVote").length;
  silent.node.advance(silent.config.electionMaxMs);
  const questions = messagesIn(silent.node.sent, "PreVote").slice(0);
  const when = "n1 led term 3. No server answered, so n1 stepped down";
  assertThat(
    questions.length > before,
    `${when}. n1 should send PreVote after the next election timeout, but it sends none`,
  );
  assertEqual(questions.at(-1)?.message.term, 4, `${when}. The term of its next PreVote`);
  const { n1 } = stepped();
  const [reply] = messagesIn(n1.append({ term: 4 }), "AppendEntriesReply", "n10");
  assertEqual(
    reply?.message.success,
    true,
    `${when}. n10, the leader of term 4, sends a heartbeat. The success in n1's answer`,
  );
  const voter = stepped().n1;
  voter.node.advance(voter.config.electionMinMs);
  assertEqual(
    voteText(askVote(voter, "n2", 3)),
    "no in term 3",
    `${when}. n2 asks for n1's vote in term 3, in which n1 has voted for itself. n1's answer`,
  );
  assertEqual(
    voteText(askVote(voter, "n2", 4, { lastLogIndex: 9, lastLogTerm: 3 })),
    "yes in term 4",
    `${when}. n2 is a candidate in term 4. n1's answer`,
  );
}
