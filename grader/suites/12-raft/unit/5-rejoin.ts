import type { Entry } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import { HonestFollower } from "./honest-follower.ts";
import {
  add,
  answered,
  type Cluster,
  changesIn,
  cluster,
  committedIn,
  configuration,
  refusedIn,
  remove,
  servers,
} from "./membership-harness.ts";
import { countText, sameLog } from "./replication-harness.ts";
import {
  appliedIn,
  command,
  config,
  messagesIn,
  type RaftClass,
  type Sent,
  three,
} from "./server-harness.ts";
import { lastOf, SnapshotHarness } from "./snapshot-harness.ts";

const four = ["n1", "n10", "n20", "n21"];

/** Commands that only n2 gets. */
const texts = Array.from({ length: 8 }, (_, i) => `y${i + 1}`);

interface Return extends Cluster {
  readonly text: string;
}

/** n1 led five servers, and n2 had more of its log than the others. Then n10 led, and removed n2. Now n1 leads again. */
function ledBefore(Raft: RaftClass): Return {
  const before = cluster(Raft, servers(5));
  const { n1, followers, log } = before;
  for (const text of texts) answered(before, ["n2"], n1.ask({ type: "Propose", command: text }));
  const had = followers.n2?.log.length ?? 0;
  assertThat(
    had >= log.length + texts.length,
    `n1 leads five servers, y1 to y8 were proposed, and n2 answers: n2 should have ${log.length + texts.length} entries, but it has ${had}`,
  );
  const kept: Entry[] = [...log, configuration(before.term + 1, four)];
  n1.append({ ...lastOf(log), term: before.term + 1, entries: kept.slice(-1), leaderCommit: kept.length });
  const { term } = n1.stand();
  const first = ["n10", "n20"].flatMap((id) => [
    ...n1.hear(id, { type: "RequestVoteReply", term, voteGranted: true }),
  ]);
  for (const id of four.slice(1)) followers[id] = new HonestFollower(id, kept);
  const all = { n1, term, followers, log: kept };
  const asked = [...first, ...n1.ask({ type: "Propose", command: "z" })];
  const sent = [...asked, ...answered(all, four.slice(1), asked)];
  const text = `n1 led term ${before.term}, where n2 confirmed the entries up to ${had}. Then n10 led, replaced the entries from ${log.length + 1} on, and removed n2. Now n1 leads term ${term}, and the members are n1 n10 n20 n21`;
  assertThat(
    appliedIn(sent).endsWith(" z"),
    `${text}. z is proposed, and the other members answer: n1 should apply z, but it applies ${appliedIn(sent) || "nothing"}`,
  );
  return { ...all, text };
}

export function comesBackUnknown(Raft: RaftClass): void {
  const all = ledBefore(Raft);
  const { n1, followers, text } = all;
  const asked = n1.ask(add("n2"));
  same(refusedIn(asked), "", `${text}. z is committed, and then n1 is asked to add n2 again. n1's refusal`);
  const early = [...asked, ...answered(all, ["n10"], asked)];
  same(
    committedIn(early),
    "",
    `${text}. n1 adds n2 again. Of these five, only n1 and n10 have this entry: n2 has confirmed nothing in this term. The configuration that n1 reports as committed (invariant 4)`,
  );
  const [install] = messagesIn([...asked, ...early], "InstallSnapshot", "n2");
  assertThat(
    install === undefined,
    `${text}. n1 adds n2 again. n1 has ${countText(n1.log().length)} and no snapshot, but it sends n2 an InstallSnapshot with lastIncludedIndex = ${install?.message.snapshot.lastIncludedIndex}`,
  );
  const own = n1.log().length;
  for (const { message } of messagesIn([...asked, ...early], "AppendEntries", "n2")) {
    assertThat(
      message.prevLogIndex <= own,
      `${text}. n1 adds n2 again. n1 has ${countText(own)}, but it sends n2 an AppendEntries with prevLogIndex = ${message.prevLogIndex}`,
    );
  }
  const late = answered(all, ["n10", "n2", "n20"], n1.node.advance(config.heartbeatMs));
  same(
    committedIn(late),
    "n1 n10 n20 n21 n2",
    `${text}. n1 adds n2 again, and n10, n2 and n20 answer. The configuration that n1 reports as committed`,
  );
  sameLog(
    followers.n2?.log ?? [],
    n1.log(),
    `${text}. n1 has added n2 again, and n2 has answered. n2's log, which should be equal to n1's (invariant 3)`,
  );
}

/** n2 leaves and returns while n1 leads. It still has what it confirmed, and lacks what came meanwhile. */
export function comesBackInOneTerm(Raft: RaftClass): void {
  const all = cluster(Raft, three);
  const { n1, followers } = all;
  const text = "n1 leads n1 n10 n2. It removes n2, commits y, and then adds n2 again";
  answered(all, ["n10"], n1.ask(remove("n2")));
  answered(all, ["n10"], n1.ask({ type: "Propose", command: "y" }));
  const asked = n1.ask(add("n2"));
  same(refusedIn(asked), "", `${text}. n1's refusal`);
  const sent = [...asked, ...answered(all, ["n10", "n2"], asked)];
  same(
    committedIn(sent),
    "n1 n10 n2",
    `${text}, and all members answer. The configuration that n1 reports as committed`,
  );
  sameLog(
    followers.n2?.log ?? [],
    n1.log(),
    `${text}, and all members answer. n2's log, which should be equal to n1's`,
  );
}

/** Requests that would change nothing, or leave no member. */
export function refusesWhatIsNoChange(Raft: RaftClass): void {
  const cases = [
    { had: 3, request: add("n10"), which: "n10 is a member already" },
    { had: 3, request: add("n1"), which: "n1 is a member already" },
    { had: 3, request: remove("n20"), which: "n20 isn't a member" },
    { had: 1, request: remove("n1"), which: "n1 is the only member" },
  ];
  for (const { had, request, which } of cases) {
    const all = cluster(Raft, servers(had));
    const names = servers(had).join(" ");
    const text = `n1 leads ${had === 1 ? "only itself" : names}, and all earlier changes are committed. Its application sends ${request.type} ${request.server}, but ${which}`;
    const before = n1Log(all);
    const sent: Sent = all.n1.ask(request);
    same(refusedIn(sent), `${request.type}: not now`, `${text}. n1's refusal`);
    sameLog(n1Log(all), before, `${text}. n1's log after that`);
    same(changesIn(sent).length, 0, `${text}. The number of Configuration entries that n1 sends`);
    const next = all.n1.ask(add("n21"));
    const members = [...servers(had), "n21"];
    const last = n1Log(all).at(-1);
    same(refusedIn(next), "", `${text}. Then it sends AddServer n21. n1's refusal`);
    same(
      last?.type === "Configuration" ? last.members : last?.type,
      members,
      `${text}. Then it sends AddServer n21. The members in the last entry of n1's log`,
    );
  }
}

const n1Log = ({ n1 }: Cluster): readonly Entry[] => [...n1.log()];

/** n1 was removed and added again. When both entries are committed anew, only the latest one counts. */
export function goesByTheLatest(Raft: RaftClass): void {
  const log: Entry[] = [
    command(1, "e1"),
    configuration(1, ["n10", "n2"]),
    configuration(1, ["n10", "n2", "n1"]),
  ];
  const n1 = new SnapshotHarness(Raft).withLog(log);
  const { term, sent } = n1.lead();
  const followers = ["n10", "n2"].map((id) => new HonestFollower(id, log));
  const asked = [...sent, ...n1.ask({ type: "Propose", command: "x" })];
  asked.push(...n1.serve(followers, 2 * config.heartbeatMs, asked));
  const text = `n1's log has the configuration n10 n2, and then n10 n2 n1. n1 leads term ${term}, and commits x together with both configurations`;
  same(
    refusedIn(n1.ask({ type: "Propose", command: "y" })),
    "",
    `${text}. The later one names n1, so n1 should lead on. Now y is proposed. n1's refusal`,
  );
}

/** Another leader has replaced n1's change by a command. */
export function forgetsWhatWasReplaced(Raft: RaftClass): void {
  const before = cluster(Raft, three);
  const { n1, log } = before;
  n1.ask(add("n20"));
  const kept = [...log, command(before.term + 1, "y")];
  n1.append({ ...lastOf(log), term: before.term + 1, entries: kept.slice(-1) });
  const { term, sent } = n1.lead();
  const followers = ["n10", "n2"].map((id) => new HonestFollower(id, kept));
  const asked = [...sent, ...n1.ask({ type: "Propose", command: "z" })];
  asked.push(...n1.serve(followers, 2 * config.heartbeatMs, asked));
  const text = `n1 led term ${before.term}, and appended a change that adds n20. Then n10 led, and replaced this entry by a command. Now n1 leads term ${term}, z is proposed, and n10 and n2 answer`;
  assertThat(
    appliedIn(asked).endsWith(" z"),
    `${text}: n1 should apply z, but it applies ${appliedIn(asked) || "nothing"}`,
  );
  same(
    refusedIn(n1.ask(add("n21"))),
    "",
    `${text}. So no change in n1's log is uncommitted. Its application sends AddServer n21. n1's refusal`,
  );
}
