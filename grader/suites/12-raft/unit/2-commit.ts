import type { Exercise } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import { HonestFollower } from "./honest-follower.ts";
import { answer, brings, Leader, slow, success } from "./replication-harness.ts";
import {
  appliedIn,
  applies,
  command,
  five,
  hollow,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
  ServerHarness,
  servers,
  wordOf,
} from "./server-harness.ts";

/** "One other server has confirmed x". */
const othersText = (count: number): string =>
  count === 0
    ? "No other server has confirmed x"
    : count === 1
      ? "One other server has confirmed x"
      : `${count} other servers have confirmed x`;

export function countsMajorities(majorityIndex: Exercise["majorityIndex"]): void {
  const cases: readonly (readonly [readonly number[], number])[] = [
    [[7], 7],
    [[3, 5, 4], 4],
    [[0, 0, 6], 0],
    [[6, 0, 6], 6],
    [[1, 2], 1],
    [[5, 5, 2, 2], 2],
    [[2, 5, 5, 5], 5],
    [[9, 8, 3, 2, 1], 3],
    [[9, 100, 10], 10],
    [[20, 3, 100, 4, 1], 4],
    [[4, 4, 4, 1, 1, 1], 1],
  ];
  for (const [indexes, expected] of cases) {
    same(
      majorityIndex([...indexes]),
      expected,
      `majorityIndex([${indexes.join(", ")}]), the largest index that more than half have reached`,
    );
  }
}

export function commitsByMajority(Raft: RaftClass): void {
  for (const [members, needed] of [
    [2, 1],
    [3, 1],
    [4, 2],
    [5, 2],
    [6, 3],
    [7, 3],
  ] as const) {
    const leader = Leader.of(Raft, [], { ...slow, members: servers(members) });
    const { index, sent } = leader.propose("x");
    const text = `${leader.text}, in a cluster of ${members}. x is entry ${index}`;
    const sentSoFar: Sent[number][] = [...sent];
    for (const [i, from] of leader.others.slice(0, needed).entries()) {
      const what = `${text}. ${othersText(i)}, so with n1, ${i + 1} of ${members} have it`;
      applies(sentSoFar, "", what, "invariant 4");
      const early = messagesIn(sentSoFar, "AppendEntries").find(
        ({ message }) => message.leaderCommit >= index,
      );
      assertThat(
        !early,
        `${what}. That isn't a majority, but n1 sent ${early?.to} leaderCommit = ${early?.message.leaderCommit} (invariant 4)`,
      );
      sentSoFar.push(...leader.acked(from, index));
    }
    applies(sentSoFar, `${index}: x`, `${text}. ${othersText(needed)}, so with n1, a majority has it`);
    for (const from of leader.others) sentSoFar.push(...leader.acked(from, index));
    applies(
      sentSoFar,
      `${index}: x`,
      `${text}. n1 has applied it already, and now the remaining members confirm it`,
      "invariant 5",
    );
  }
}

export function isAMajorityAlone(Raft: RaftClass): void {
  const n1 = new ServerHarness(Raft, { members: ["n1"] });
  n1.node.advance(2 * n1.config.electionMaxMs);
  // Whether it leads is told in 12.1.
  if (reportsIn(n1.node.sent, "BecameLeader").length === 0) return;
  const before = n1.log().length;
  const commands = ["x", "x", ...hollow, "y"];
  const applied = commands.flatMap((value) => [...n1.ask({ type: "Propose", command: value })]);
  applies(
    applied,
    commands.map((value, i) => `${before + 1 + i}: ${wordOf(value)}`).join(", "),
    `n1 leads and is the only member, so it is a majority alone. Its application proposes ${commands.map(wordOf).join(", ")}, one after another`,
  );
}

export function tellsWhatIsCommitted(Raft: RaftClass): void {
  const leader = Leader.of(Raft);
  const followers = [new HonestFollower("n10"), new HonestFollower("n2")];
  leader.n1.serve(followers, 0, leader.first);
  leader.n1.serve(followers, 0, leader.propose("x").sent);
  const { index, sent } = leader.propose("y");
  leader.n1.serve(followers, 0, sent);
  for (const { id } of followers) {
    const { leaderCommit } = leader.next(id);
    same(
      leaderCommit,
      index,
      `${leader.text}. y is entry ${index}, and all servers have confirmed it. The leaderCommit of the next AppendEntries to ${id}`,
    );
  }
}

/** Figure 8, seen by S1 alone: an entry of term 2 on a majority may still be lost. */
export function commitsItsOwnTerm(Raft: RaftClass): void {
  const leader = Leader.of(Raft, logOf(1, 2, 2), { ...slow, members: five });
  const sent: Sent[number][] = [...leader.first];
  for (const from of leader.others) sent.push(...leader.acked(from, 3));
  const text = `${leader.text}. All other servers have confirmed entry 3, which is of term 2`;
  applies(sent, "", `${text}. No server has an entry of term ${leader.term} yet`, "invariant 4");
  const { index, sent: asked } = leader.propose("x");
  const alone = `${text}. x is proposed, and so far only n1 has it`;
  applies(asked, "", alone, "invariant 4");
  applies(leader.acked("n10", index), "", `${text}. n10 has now confirmed entry ${index} too, which is x`);
  applies(
    leader.acked("n2", index),
    `1: e1, 2: e2, 3: e3, ${index}: x`,
    `${text}. n10 and n2 have now confirmed entry ${index} too, which is x, of term ${leader.term}`,
  );
}

export function countsWhatTheReplySays(Raft: RaftClass): void {
  const leader = Leader.of(Raft, [], slow);
  const [x, y, z] = ["x", "y", "z"].map((text) => leader.propose(text).index) as [number, number, number];
  const text = `${leader.text}. x, y and z are the entries ${x}, ${y} and ${z}`;
  applies(leader.acked("n10", x), `${x}: x`, `${text}. n10 confirms the entries up to ${x}`);
  applies(
    leader.acked("n2", y),
    `${y}: y`,
    `${text}. n10 has confirmed the entries up to ${x}, and n2 those up to ${y}`,
  );
  applies(leader.acked("n10", y), "", `${text}. n10 has now confirmed the entries up to ${y}, as n2 has`);
  applies(leader.acked("n10", z), `${z}: z`, `${text}. n10 has now confirmed the entries up to ${z}`);
}

export function countsAServerOnce(Raft: RaftClass): void {
  const leader = Leader.of(Raft, [], { ...slow, members: five });
  const { index } = leader.propose("x");
  const text = `${leader.text}, in a cluster of 5. x is entry ${index}`;
  const twice = [...leader.acked("n10", index), ...leader.acked("n10", index), ...leader.acked("n10", index)];
  applies(
    twice,
    "",
    `${text}. n10 has confirmed x, and its answer arrived three times, so two of five servers have x`,
    "invariant 4",
  );
  applies(
    leader.acked("n30", index),
    "",
    `${text}. n10 has confirmed x, and so does n30, which isn't a member. So two of five members have x`,
    "invariant 4",
  );
  applies(leader.acked("n20", index), `${index}: x`, `${text}. n10 and n20 have confirmed it`);
}

export function ignoresLateReplies(Raft: RaftClass): void {
  const leader = Leader.of(Raft, logOf(1, 1, 1), { ...slow, members: five });
  const n10 = new HonestFollower("n10", logOf(1));
  const refusals = messagesIn(leader.first, "AppendEntries", "n10").flatMap(({ message }) => {
    const reply = n10.answer(message);
    return reply?.type === "AppendEntriesReply" && !reply.success ? [reply] : [];
  });
  for (const refusal of refusals) leader.n1.serve([n10], 0, leader.n1.hear("n10", refusal));
  const { index: x } = leader.propose("x");
  const { index: y } = leader.propose("y");
  leader.acked("n10", y);
  const text = `${leader.text}. x and y are the entries ${x} and ${y}, and n10 has confirmed both`;
  const late: Sent[number][] = [];
  for (const matchIndex of [x, 1, 0]) late.push(...leader.acked("n10", matchIndex));
  for (const refusal of refusals) late.push(...leader.n1.hear("n10", refusal));
  applies(late, "", `${text}. Then n10's earlier answers arrived a second time`);
  applies(
    leader.acked("n2", y),
    `1: e1, 2: e2, 3: e3, ${x}: x, ${y}: y`,
    `${text}. Then n10's earlier answers arrived a second time, and n2 confirmed both entries, so three of five servers have them`,
  );
  late.push({ to: "n10", message: leader.next("n10") });
  for (let index = 1; index <= y; index++) {
    assertThat(
      !brings(late, "n10", index),
      `${text}. Then n10's earlier answers arrived a second time, and n1 sends it entry ${index} again, which n10 has confirmed`,
    );
  }
}

/** n1 leads, is deposed, loses the entries that it had appended, and leads again. */
function leadsAgain(Raft: RaftClass, meanwhile: (leader: Leader, last: number) => void): [Leader, number] {
  const first = Leader.of(Raft, [], { ...slow, members: five });
  const { index } = first.propose("a");
  for (const text of ["b", "c", "d"]) first.propose(text);
  const last = index + 3;
  meanwhile(first, last);
  const term = first.term + 1;
  const [prevLogIndex, prevLogTerm] = [index - 1, first.n1.log()[index - 2]?.term ?? 0];
  answer(first.n1, { term, prevLogIndex, prevLogTerm, entries: [command(term, "e")] }, "n21");
  return [new Leader(first.n1), last];
}

export function ignoresOldTerms(Raft: RaftClass): void {
  const [leader, last] = leadsAgain(Raft, () => {});
  const { index } = leader.propose("x");
  const old = leader.term - 2;
  const sent = ["n10", "n2", "n20"].flatMap((from) => [...leader.n1.hear(from, success(old, last))]);
  applies(
    sent,
    "",
    `n1 led term ${old}. Another leader then replaced its entries up to ${last}, and now n1 leads term ${leader.term}, where x is entry ${index}. Late answers of term ${old} with matchIndex = ${last} arrive from n10, n2 and n20`,
    "invariant 4",
  );
}

export function beginsAnew(Raft: RaftClass): void {
  const [leader, last] = leadsAgain(Raft, (first, index) => first.acked("n10", index));
  leader.beganAtItsEnd();
  const { index } = leader.propose("x");
  applies(
    leader.acked("n2", index),
    "",
    `n1 led term ${leader.term - 2}, where n10 confirmed its entries up to ${last}. Another leader then replaced these, and now n1 leads term ${leader.term}. x is entry ${index}, and only n2 has confirmed it`,
    "invariant 4",
  );
  const applied = appliedIn(leader.acked("n20", index));
  assertThat(
    applied.endsWith(`${index}: x`),
    `n1 leads term ${leader.term}. n2 and n20 have confirmed entry ${index}, which is x, so three of five servers have it: n1 should apply x, but it applies ${applied || "nothing"}`,
  );
}
