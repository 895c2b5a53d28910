import { test } from "vitest";
import type { NodeId } from "#lib/sim";
import type { Entry, Exercise } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import { assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import { same } from "./unit/assert.ts";
import { eachCrash } from "./unit/crash-points.ts";
import { voteText } from "./unit/election-harness.ts";
import { HonestFollower } from "./unit/honest-follower.ts";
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
  standsAmong,
  toldIn,
} from "./unit/membership-harness.ts";
import { countText, sameLog } from "./unit/replication-harness.ts";
import {
  appliedIn,
  applies,
  command,
  config,
  five,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  type Sent,
  three,
} from "./unit/server-harness.ts";
import { lastOf, leading, SnapshotHarness, snapshotOf, stateOf } from "./unit/snapshot-harness.ts";

const { Raft, latestMembers }: Exercise = work;

// Rules.

const named = (entry: Entry): string =>
  entry.type === "Configuration" ? `[${entry.members.join(" ")}]` : entry.type;

test("latestMembers finds the last configuration among the entries (thesis §4.1)", () => {
  const [four, five] = [configuration(1, servers(4)), configuration(2, servers(5))];
  const shrunk = configuration(3, ["n10", "n2"]);
  const cases: { entries: Entry[]; expected: readonly NodeId[] }[] = [
    { entries: [], expected: three },
    { entries: logOf(1, 2), expected: three },
    { entries: [{ type: "NoOp", term: 1 }], expected: three },
    { entries: [four], expected: servers(4) },
    { entries: [command(1, "e1"), four, command(1, "e3"), command(2, "e4")], expected: servers(4) },
    { entries: [four, command(1, "e2"), five], expected: servers(5) },
    { entries: [five, shrunk, { type: "NoOp", term: 4 }], expected: ["n10", "n2"] },
    { entries: [shrunk, four], expected: servers(4) },
  ];
  for (const { entries, expected } of cases) {
    const text = entries.map(named).join(", ");
    same(latestMembers(three, entries), expected, `latestMembers([n1, n10, n2], [${text}])`);
  }
});

test("a leader appends a Configuration entry with the new members, in their order (thesis §4.1)", () => {
  const cases = [
    { had: 3, request: add("n20"), members: servers(4), to: "n10 n2 n20" },
    { had: 3, request: remove("n10"), members: ["n1", "n2"], to: "n2" },
    { had: 4, request: remove("n2"), members: ["n1", "n10", "n20"], to: "n10 n20" },
  ];
  for (const { had, request, members, to } of cases) {
    const all = cluster(Raft, servers(had));
    const text = `n1 leads ${servers(had).join(" ")}. Its application sends it ${request.type} ${request.server}`;
    const asked = all.n1.ask(request);
    same(
      refusedIn(asked),
      "",
      `${text}. An entry of n1's term is committed, and so are all earlier changes. n1's refusal`,
    );
    const sent = [
      ...asked,
      ...answered(
        all,
        members.filter((id) => id !== "n1"),
        asked,
      ),
    ];
    const [first] = changesIn(sent);
    assertThat(
      first !== undefined,
      `${text}: n1 should send a Configuration entry to ${to}, but it sent none within 100 ms`,
    );
    same(first.entry, { type: "Configuration", term: all.term, members }, `${text}. The entry that n1 sends`);
    same(
      committedIn(sent),
      members.join(" "),
      `${text}, and all members answer. The configuration that n1 reports as committed`,
    );
  }
});

/** After a member is added, less than a majority has the last entry. It stays committed. */
function keepsWhatIsCommitted(Raft: RaftClass): void {
  const all = cluster(Raft, three);
  const { n1, log } = all;
  answered(all, ["n10"], n1.ask({ type: "Propose", command: "y" }));
  const sent = [...n1.ask(add("n20")), ...n1.node.advance(2 * config.heartbeatMs)];
  const least = Math.min(...messagesIn(sent, "AppendEntries").map(({ message }) => message.leaderCommit));
  assertThat(
    least > log.length,
    `n1 leads n1 n10 n2. n1 and n10 have entry ${log.length + 1}, so it is committed. Then n20 is added, and n1 sends AppendEntries with leaderCommit = ${least}, although a committed entry stays committed (Figure 2, commitIndex)`,
  );
}

interface Count {
  readonly had: number;
  readonly request: ReturnType<typeof add> | ReturnType<typeof remove>;
  readonly now: string;
  /** First these servers answer, which is no majority of the new configuration. Then `others` answer too, which makes one. */
  readonly tooFew: readonly NodeId[];
  readonly others: readonly NodeId[];
}

const leadsText = (count: number) =>
  count === 1 ? "n1 leads, and is the only member" : `n1 leads ${servers(count).join(" ")}`;

/** The new configuration itself decides which servers make a majority for its entry. */
function countsByNewest(Raft: RaftClass): void {
  const cases: Count[] = [
    { had: 1, request: add("n10"), now: "n1 n10", tooFew: [], others: ["n10"] },
    { had: 2, request: add("n2"), now: "n1 n10 n2", tooFew: [], others: ["n2"] },
    { had: 3, request: add("n20"), now: "n1 n10 n2 n20", tooFew: ["n10"], others: ["n20"] },
    { had: 4, request: remove("n20"), now: "n1 n10 n2", tooFew: ["n20"], others: ["n10"] },
    { had: 3, request: remove("n2"), now: "n1 n10", tooFew: ["n2"], others: ["n10"] },
    { had: 4, request: add("n21"), now: "n1 n10 n2 n20 n21", tooFew: ["n21"], others: ["n10"] },
    { had: 5, request: remove("n21"), now: "n1 n10 n2 n20", tooFew: ["n10", "n21"], others: ["n20"] },
  ];
  for (const { had, request, now, tooFew, others } of cases) {
    const all = cluster(Raft, servers(had));
    const text = `${leadsText(had)}. It ${request.type === "AddServer" ? "adds" : "removes"} ${request.server}, so that the members are ${now}`;
    const asked = all.n1.ask(request);
    const early = [...asked, ...answered(all, tooFew, asked)];
    // A confirmation from a server that is no member any more must not count.
    for (const id of tooFew.filter((it) => !now.includes(it))) {
      const matchIndex = all.log.length + 1;
      const reply = {
        type: "AppendEntriesReply",
        term: all.term,
        success: true,
        matchIndex,
        hintIndex: 0,
      } as const;
      early.push(...all.n1.hear(id, reply));
    }
    const which =
      tooFew.length === 0
        ? "No server has answered"
        : `Only ${tooFew.join(" and ")} ${tooFew.length === 1 ? "has" : "have"} answered`;
    same(
      committedIn(early),
      "",
      `${text}. ${which}. The configuration that n1 reports as committed (invariant 4)`,
    );
    const sent = answered(all, others, asked);
    same(
      committedIn(sent),
      now,
      `${text}. ${others.join(" ")} has answered${tooFew.length === 0 ? "" : " too"}. The configuration that n1 reports as committed`,
    );
  }
  const all = cluster(Raft, servers(2));
  const text = "n1 leads n1 n10. It removes n10, so that n1 is the only member";
  const sent = [...all.n1.ask(remove("n10")), ...all.n1.node.advance(10)];
  same(
    committedIn(sent),
    "n1",
    `${text}. No server has to answer. The configuration that n1 reports as committed`,
  );
  const proposed = [...all.n1.ask({ type: "Propose", command: "y" }), ...all.n1.node.advance(10)];
  applies(proposed, `${all.log.length + 2}: y`, `${text}. Then y is proposed`);
}

test("a leader needs a majority of the latest configuration to commit an entry (thesis §4.1)", () => {
  countsByNewest(Raft);
  keepsWhatIsCommitted(Raft);
});

// From the entry on, exactly the new members get heartbeats.
test("a leader sends AppendEntries to the members of the latest configuration (thesis §4.1)", () => {
  for (const { request, expected } of [
    { request: add("n20"), expected: "n10 n2 n20" },
    { request: remove("n2"), expected: "n10" },
  ]) {
    const all = cluster(Raft, three);
    const asked = all.n1.ask(request);
    const text = `n1 leads n1 n10 n2. Its application sent it ${request.type} ${request.server}, and no server has answered yet`;
    const isNew = request.type === "AddServer";
    assertThat(
      !isNew || messagesIn(asked, "AppendEntries", request.server).length > 0,
      `${text}: n1 should send ${request.server} an AppendEntries within 10 ms, as it does for a command, but it sent none`,
    );
    const sent = all.n1.node.advance(2 * config.heartbeatMs);
    const receivers = [...new Set(messagesIn(sent, "AppendEntries").map(({ to }) => to))].sort().join(" ");
    same(receivers, expected, `${text}. The receivers of n1's heartbeats in the next 100 ms`);
  }
});

const e = (index: number, term = 1) => command(term, `e${index}`);

interface Change {
  readonly before: readonly NodeId[];
  readonly after: readonly NodeId[];
}

const changes: Change[] = [
  { before: three, after: servers(4) },
  { before: servers(4), after: three },
  { before: servers(4), after: servers(5) },
  { before: three, after: ["n1", "n2"] },
];

// n1 has the Configuration entry, and doesn't know that it is committed.
test("a candidate needs the votes of the latest configuration in its log (thesis §4.1)", () => {
  for (const { before, after } of changes) {
    const n1 = new SnapshotHarness(Raft, { members: before });
    n1.withLog([e(1), configuration(1, after), e(3)]);
    const text = `n1 was started with the members ${before.join(" ")}. Entry 2 of its log is the configuration ${after.join(" ")}, and may not be committed yet`;
    standsAmong(n1, after, text);
  }
  const n1 = new SnapshotHarness(Raft).withLog([
    configuration(1, servers(4)),
    e(2),
    configuration(1, servers(5)),
  ]);
  standsAmong(
    n1,
    servers(5),
    "Entry 1 of n1's log is the configuration n1 n10 n2 n20, and entry 3 is n1 n10 n2 n20 n21",
  );
});

const two = ["n1", "n10"];

test("a server returns to the configuration before if the entry is removed from its log (thesis §4.1)", () => {
  const cases: { log: Entry[]; kept: number; expected: readonly NodeId[]; had: string }[] = [
    { log: [e(1), configuration(1, servers(4))], kept: 1, expected: three, had: "Entry 2 was n1 n10 n2 n20" },
    { log: [e(1), configuration(1, two), e(3)], kept: 1, expected: three, had: "Entry 2 was n1 n10" },
    { log: [e(1), e(2), configuration(1, two)], kept: 1, expected: three, had: "Entry 3 was n1 n10" },
    {
      log: [configuration(1, servers(4)), e(2), configuration(1, servers(5)), e(4)],
      kept: 2,
      expected: servers(4),
      had: "Entry 1 is n1 n10 n2 n20, and entry 3 was n1 n10 n2 n20 n21",
    },
  ];
  for (const { log, kept, expected, had } of cases) {
    for (const crashes of [false, true]) {
      const n1 = new SnapshotHarness(Raft).withLog(log);
      n1.append({ ...lastOf(log.slice(0, kept)), term: 2, entries: [e(kept + 1, 2)] }, "n2");
      if (crashes) n1.crashAndRestart();
      const text = `n1 was started with the members n1 n10 n2. ${had}. Then n2, the leader of term 2, replaced entry ${kept + 1} by a command${crashes ? ". n1 crashed and restarted" : ""}`;
      standsAmong(n1, expected, text);
    }
  }
  const n1 = new SnapshotHarness(Raft);
  const before = [e(1), configuration(1, servers(4)), e(3)];
  n1.install(1, snapshotOf(before, 3, servers(4)));
  n1.append({ ...lastOf(before), term: 1, entries: [configuration(1, servers(5))] });
  n1.append({ ...lastOf(before), term: 2, entries: [e(4, 2)] }, "n2");
  standsAmong(
    n1,
    servers(4),
    "n1 has a snapshot up to entry 3, with the members n1 n10 n2 n20. Entry 4 was n1 n10 n2 n20 n21, but n2, the leader of term 2, has replaced it by a command",
  );
});

function oneAtATime(Raft: RaftClass): void {
  for (const [i, second] of [add("n21"), remove("n10"), remove("n20"), add("n21")].entries()) {
    const all = cluster(Raft, three);
    // After a snapshot, the change is the first entry of the log.
    if (i % 2 === 1) all.n1.compact(all.log, all.log.length);
    const asked = [...all.n1.ask(add("n20")), ...all.n1.ask({ type: "Propose", command: "y" })];
    const text = `n1 leads n1 n10 n2${i % 2 === 1 ? ", and has a snapshot of all that is committed" : ""}. Its application asks it to add n20 and then proposes y, and neither entry is committed yet. Now the application sends ${second.type} ${second.server}`;
    const refused = all.n1.ask(second);
    same(
      reportsIn(refused, "Refused"),
      [{ type: "Refused", request: second, why: "not now" }],
      `${text}. n1's answer to its application`,
    );
    const sent = answered(all, ["n10", "n2", "n20"], asked);
    const entries = [...new Set(changesIn([...asked, ...refused, ...sent]).map(({ entry }) => named(entry)))];
    same(
      entries,
      ["[n1 n10 n2 n20]"],
      `${text}. Then all members answer. The configurations that n1 has sent`,
    );
    const next = all.n1.ask(second);
    same(refusedIn(next), "", `${text}, and sends it again when the first change is committed. n1's refusal`);
  }
}

/** Another leader has replaced n1's change by a command. */
function forgetsWhatWasReplaced(Raft: RaftClass): void {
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

test("a leader refuses a second change until the first one is committed (thesis §4.1)", () => {
  oneAtATime(Raft);
  forgetsWhatWasReplaced(Raft);
});

/** n1 has no entry of its own term yet, or has one that isn't committed. */
function notBeforeOwnEntry(Raft: RaftClass): void {
  const cases = [
    { log: [] as Entry[], had: "n1's log was empty" },
    { log: logOf(1, 1), had: "n1 has two entries of term 1, both committed" },
    {
      log: [command(1, "e1"), configuration(1, servers(4))],
      had: "n1 has a command and the configuration n1 n10 n2 n20, both of term 1 and committed",
    },
  ];
  for (const { log, had } of cases) {
    const n1 = new SnapshotHarness(Raft);
    if (log.length > 0) n1.follows(log, log.length);
    const { term } = n1.stand();
    for (const from of ["n10", "n2"]) n1.hear(from, { type: "RequestVoteReply", term, voteGranted: true });
    const text = `${had}. Now n1 leads term ${term}, and no entry of that term is committed`;
    for (const request of [add("n21"), remove("n2")]) {
      same(
        refusedIn(n1.ask(request)),
        `${request.type}: not now`,
        `${text}. Its application sends ${request.type} ${request.server}. n1's refusal`,
      );
    }
    n1.ask({ type: "Propose", command: "x" });
    same(
      refusedIn(n1.ask(add("n21"))),
      "AddServer: not now",
      `${text}, although x has been sent. Its application sends AddServer n21. n1's refusal`,
    );
    const all = { n1, term, followers: {}, log };
    answered(all, ["n10", "n2", "n20"], n1.node.advance(config.heartbeatMs));
    same(
      refusedIn(n1.ask(add("n21"))),
      "",
      `${had}. Now n1 leads, and x, of its own term, is committed. Its application sends AddServer n21. n1's refusal`,
    );
  }
}

/** n1 leads for the second time. What it committed as an earlier leader doesn't count. */
function notBeforeOwnEntryAgain(Raft: RaftClass): void {
  const { n1, log, term } = cluster(Raft, three);
  n1.append({ ...lastOf(log), term: term + 1, leaderCommit: log.length });
  n1.lead();
  same(
    refusedIn(n1.ask(add("n20"))),
    "AddServer: not now",
    `n1 led term ${term} and committed x there. Then n10 led term ${term + 1}, and now n1 leads again, but no entry of its new term is committed. Its application sends AddServer n20. n1's refusal`,
  );
}

test("a leader refuses a change until it has committed an entry of its own term (raft-dev, 2015)", () => {
  notBeforeOwnEntry(Raft);
  notBeforeOwnEntryAgain(Raft);
});

// A command that isn't committed yet is no reason to refuse a change.
test("a leader accepts a change while commands aren't committed yet (thesis §4.1)", () => {
  const all = cluster(Raft, three);
  all.n1.ask({ type: "Propose", command: "y" });
  const sent = all.n1.ask(add("n20"));
  same(
    refusedIn(sent),
    "",
    "n1 leads n1 n10 n2. x, of its term, is committed, and the command y isn't yet. Its application sends AddServer n20. n1's refusal",
  );
});

const n1Log = ({ n1 }: Cluster): readonly Entry[] => [...n1.log()];

// Requests that would change nothing, or leave no member.
test("a leader refuses a request that would change nothing, or remove the last member", () => {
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
});

test("a server that doesn't lead refuses to change the members (thesis §4.1)", () => {
  for (const request of [add("n20"), remove("n2")]) {
    const follower = new SnapshotHarness(Raft).follows(logOf(1, 1), 2);
    const expected = [{ type: "Refused", request, why: "not leader" }];
    same(
      reportsIn(follower.ask(request), "Refused"),
      expected,
      `n1 follows n10. Its application sends ${request.type} ${request.server}. n1's answer`,
    );
    const candidate = new SnapshotHarness(Raft);
    candidate.stand();
    same(
      reportsIn(candidate.ask(request), "Refused"),
      expected,
      `n1 is a candidate. Its application sends ${request.type} ${request.server}. n1's answer`,
    );
  }
});

test("an application hears of commands and configurations in the order of the log (§5.3)", () => {
  const log = [e(1), configuration(1, servers(4)), e(3), configuration(1, three), e(5)];
  const all = "1: e1, 2: n1 n10 n2 n20, 3: e3, 4: n1 n10 n2, 5: e5";
  const n1 = new SnapshotHarness(Raft);
  const first = n1.append({ term: 1, entries: log, leaderCommit: 3 });
  const text =
    "n1's log has the command e1, the configuration n1 n10 n2 n20, e3, the configuration n1 n10 n2, and e5";
  same(
    toldIn(first),
    "1: e1, 2: n1 n10 n2 n20, 3: e3",
    `${text}. The first three are committed. What n1 tells its application`,
  );
  const rest = n1.append({ ...lastOf(log), term: 1, leaderCommit: 5 });
  same(
    toldIn(rest),
    "4: n1 n10 n2, 5: e5",
    `${text}. After the first three, the last two are committed. What n1 tells its application then`,
  );
  n1.crashAndRestart();
  const again = n1.append({ ...lastOf(log), term: 1, leaderCommit: 5 });
  same(
    toldIn(again),
    all,
    `${text}, all committed. n1 crashed and restarted, and got a heartbeat. What n1 tells its application after that`,
  );
});

test("a server knows its configuration after a crash (thesis §4.1)", () => {
  for (const { before, after } of changes) {
    const n1 = new SnapshotHarness(Raft, { members: before }).withLog([e(1), configuration(1, after), e(3)]);
    n1.crashAndRestart();
    const text = `n1 was started with the members ${before.join(" ")}. Entry 2 of its log is the configuration ${after.join(" ")}. n1 crashed and restarted`;
    standsAmong(n1, after, text);
  }
  const entries = [e(1), configuration(1, servers(4))];
  const message = { type: "AppendEntries", term: 1, ...lastOf([]), entries, leaderCommit: 0 } as const;
  const make = () => new SnapshotHarness(Raft, { members: [] });
  eachCrash(make, "n10", message, (n1, _, crash) => {
    n1.hear("n10", message);
    const text = `n1 was started with an empty list of members. n10 sent it two entries, and the second one is the configuration n1 n10 n2 n20. ${crash}. Then the same entries arrived again`;
    standsAmong(n1 as SnapshotHarness, servers(4), text);
  });
});

const changed: Entry[] = [e(1), configuration(1, servers(4)), e(3), configuration(1, servers(5)), e(5)];

// The configuration may be in the snapshot, or in an entry after it.
test("a server knows its configuration after it has taken a snapshot (§7)", () => {
  for (const index of [1, 3, 5]) {
    for (const crashes of [false, true]) {
      const n1 = new SnapshotHarness(Raft).follows(changed, 5);
      n1.compact(changed, index);
      if (crashes) n1.crashAndRestart();
      const text = `Entry 2 of n1's log was the configuration n1 n10 n2 n20, and entry 4 was n1 n10 n2 n20 n21. n1 took a snapshot up to entry ${index}${crashes ? ", crashed and restarted" : ""}`;
      standsAmong(n1, servers(5), text);
    }
  }
});

// A snapshot contains the configuration that was the latest one at its end.
test("a snapshot contains the configuration of its last entry, not a later one (§7)", () => {
  const cases = [
    { indexes: [1], expected: three },
    { indexes: [2], expected: servers(4) },
    { indexes: [3], expected: servers(4) },
    { indexes: [4], expected: servers(5) },
    { indexes: [2, 3], expected: servers(4) },
    { indexes: [3, 5], expected: servers(5) },
  ];
  for (const { indexes, expected } of cases) {
    const n1 = new SnapshotHarness(Raft, { members: three }).follows(changed, 5);
    for (const index of indexes) n1.compact(changed, index);
    const { term } = n1.stand();
    const sent: ReturnType<SnapshotHarness["hear"]>[number][] = [];
    for (const from of ["n10", "n2"])
      sent.push(...n1.hear(from, { type: "RequestVoteReply", term, voteGranted: true }));
    sent.push(...n1.serve([new HonestFollower("n21")], 4 * config.heartbeatMs, sent));
    const text = `Entry 2 of n1's log was the configuration n1 n10 n2 n20, and entry 4 was n1 n10 n2 n20 n21. n1 took a snapshot up to entry ${indexes.join(", and then one up to entry ")}. Now n1 leads, and n21's log is empty`;
    same(
      messagesIn(sent, "InstallSnapshot", "n21")[0]?.message.snapshot.members,
      expected,
      `${text}. The members in the snapshot that n21 gets`,
    );
  }
});

function installBringsMembers(Raft: RaftClass): void {
  for (const crashes of [false, true]) {
    const n1 = new SnapshotHarness(Raft);
    n1.install(1, snapshotOf(changed, 3, servers(4)));
    if (crashes) n1.crashAndRestart();
    const then = crashes ? ". n1 crashed and restarted" : "";
    standsAmong(
      n1,
      servers(4),
      `n1 was started with the members n1 n10 n2. It got a snapshot up to entry 3 with the members n1 n10 n2 n20${then}`,
    );
    const all = new SnapshotHarness(Raft).follows(changed, 0);
    all.install(1, snapshotOf(changed, 3, servers(4)));
    if (crashes) all.crashAndRestart();
    const text = `n1 had entries 1 to 5, and entry 4 is the configuration n1 n10 n2 n20 n21. It got a snapshot up to entry 3 with the members n1 n10 n2 n20${then}`;
    standsAmong(all, servers(5), text);
  }
}

/** The whole log is deleted, together with its configuration, wherever a crash comes. */
function installReplacesMembers(Raft: RaftClass): void {
  const make = () =>
    new SnapshotHarness(Raft).withLog([e(1), configuration(1, servers(5)), e(3), e(4)]) as SnapshotHarness;
  const snapshot = snapshotOf([e(1), e(2, 2), e(3, 2)], 3, three);
  const text =
    "Entry 2 of n1's log was the configuration n1 n10 n2 n20 n21. n10, the leader of term 2, sent n1 a snapshot up to entry 3, of term 2, with the members n1 n10 n2. n1's entry 3 is of term 1, so n1 deletes its whole log";
  const installed = make();
  installed.install(2, snapshot);
  standsAmong(installed, three, text);
  const message = { type: "InstallSnapshot", term: 2, snapshot } as const;
  eachCrash(make, "n10", message, (n1, _, crash) => {
    n1.hear("n10", message);
    standsAmong(
      n1 as SnapshotHarness,
      three,
      `${text}. But while it did this, ${crash}. Then the snapshot arrived again`,
    );
  });
}

test("a server that installs a snapshot uses the configuration in it (§7)", () => {
  installBringsMembers(Raft);
  installReplacesMembers(Raft);
});

// A server that was started with an empty list may take such a snapshot, and later send it as the leader.
test("a server ignores the empty list of members in a snapshot (§7)", () => {
  for (const crashes of [false, true]) {
    const n1 = new SnapshotHarness(Raft);
    n1.install(1, snapshotOf(logOf(1, 1), 2, []));
    if (crashes) n1.crashAndRestart();
    const text = `n1 was started with the members n1 n10 n2. It got a snapshot with members = [], because the server that took it was started with an empty list${crashes ? ". n1 crashed and restarted" : ""}`;
    standsAmong(n1, three, text);
  }
});

const propose = { type: "Propose", command: "y" } as const;

function removedLeadsOn(Raft: RaftClass): void {
  const all = cluster(Raft, five);
  const { n1, followers, log } = all;
  const text = "n1 leads n1 n10 n2 n20 n21, and removes itself";
  const removed = n1.ask(remove("n1"));
  same(refusedIn(removed), "", `${text}. n1's refusal`);
  const beats = n1.node.advance(2 * config.heartbeatMs);
  const to = [...new Set(messagesIn(beats, "AppendEntries").map((it) => it.to))].sort().join(" ");
  same(to, "n10 n2 n20 n21", `${text}. This change isn't committed yet. The receivers of n1's heartbeats`);
  const asked = n1.ask(propose);
  const some = `${text}. Then y is proposed. Of the four remaining members, only n10 answers, which is no majority`;
  same(refusedIn(asked), "", `${some}. n1's refusal`);
  const early = answered(all, ["n10"], [...removed, ...beats, ...asked]);
  same(stateOf(followers.n10?.log ?? []), "x y", `${some}. The commands that n10 has`);
  same(toldIn(early), "", `${some}. The entries that n1 reports as committed (invariant 4)`);
  const late = answered(all, ["n10", "n2", "n20"], []);
  same(
    toldIn(late).split(", ")[0],
    `${log.length + 1}: n10 n2 n20 n21`,
    `${text}. Then y is proposed, and n10, n2 and n20 answer. The first entry that n1 reports as committed`,
  );
}

/** n2 needs entries that n1 has deleted, and without n2 the removal can't be committed. */
function removedSendsSnapshots(Raft: RaftClass): void {
  const { n1, n10, log } = leading(Raft);
  n1.compact(log, log.length);
  const asked = n1.ask(remove("n1"));
  const sent = [...asked, ...n1.serve([n10, new HonestFollower("n2")], 4 * config.heartbeatMs, asked)];
  const text = `n1 leads n1 n10 n2, and has a snapshot up to entry ${log.length}. n1 removes itself, and only now n2 answers, whose log is empty`;
  assertThat(
    messagesIn(sent, "InstallSnapshot", "n2").length > 0,
    `${text}. n1 leads until its removal is committed, so it should send n2 an InstallSnapshot, but it sent none within 200 ms`,
  );
  same(committedIn(sent), "n10 n2", `${text}. The configuration that n1 reports as committed`);
}

test("a leader that removes itself leads until the entry is committed (thesis §4.2.2)", () => {
  removedLeadsOn(Raft);
  removedSendsSnapshots(Raft);
});

/** n1 leads three servers, and its application has asked it to remove itself. */
function removing(Raft: RaftClass): Cluster & { readonly asked: Sent } {
  const all = cluster(Raft, three);
  return { ...all, asked: all.n1.ask(remove("n1")) };
}

const removal = "n1 leads n1 n10 n2, and removes itself, so that the members are n10 n2";

test("a leader that removes itself doesn't count its own copy (thesis §4.2.2)", () => {
  for (const [first, second] of [
    ["n10", "n2"],
    ["n2", "n10"],
  ] as const) {
    const all = removing(Raft);
    const early = [...all.asked, ...answered(all, [first], all.asked)];
    const text = `${removal}. Besides n1, only ${first} has this entry`;
    same(committedIn(early), "", `${text}. The configuration that n1 reports as committed (invariant 4)`);
    const late = answered(all, [second], all.asked);
    same(
      committedIn(late),
      "n10 n2",
      `${removal}. n10 and n2 have this entry. The configuration that n1 reports as committed`,
    );
  }
});

test("a leader that removes itself leads on when only earlier entries are committed (thesis §4.2.2)", () => {
  const { n1, log, term } = cluster(Raft, three);
  n1.ask(propose);
  n1.ask(remove("n1"));
  const text = "n1 leads n1 n10 n2. y is proposed, and then n1 removes itself";
  const reply = { type: "AppendEntriesReply", term, success: true, hintIndex: 0 } as const;
  const hears = (count: number) =>
    ["n10", "n2"].flatMap((id) => [...n1.hear(id, { ...reply, matchIndex: log.length + count })]);
  applies(hears(1), `${log.length + 1}: y`, `${text}. n10 and n2 have confirmed y`);
  const y = `${text}. y is committed, and the removal isn't yet`;
  same(refusedIn(n1.ask({ type: "Propose", command: "z" })), "", `${y}. Then z is proposed. n1's refusal`);
  same(
    committedIn(hears(2)),
    "n10 n2",
    `${y}. Then n10 and n2 confirm the removal too. The configuration that n1 reports as committed`,
  );
});

function removedStepsDown(Raft: RaftClass): void {
  const all = removing(Raft);
  answered(all, ["n10", "n2"], all.asked);
  const text = `${removal}. This change is committed`;
  same(
    refusedIn(all.n1.ask(propose)),
    "Propose: not leader",
    `${text}, and then y is proposed. n1's refusal`,
  );
  same(
    refusedIn(all.n1.ask(add("n1"))),
    "AddServer: not leader",
    `${text}, and then its application sends AddServer n1. n1's refusal`,
  );
  const later = all.n1.node.advance(4 * config.electionMaxMs);
  same(
    messagesIn(later, "AppendEntries").length,
    0,
    `${text}. The number of AppendEntries from n1 in the next 1,200 ms`,
  );
  same(
    reportsIn(later, "BecameLeader").length,
    0,
    `${text}. The number of BecameLeader messages to its application in the next 1,200 ms`,
  );
}

/** A command after the removal isn't committed yet, and n1 doesn't wait for it. */
function removedLeavesCommandsBehind(Raft: RaftClass): void {
  const { n1, log, term } = cluster(Raft, three);
  n1.ask(remove("n1"));
  n1.ask(propose);
  const reply = { type: "AppendEntriesReply", term, success: true, hintIndex: 0 } as const;
  for (const id of ["n10", "n2"]) n1.hear(id, { ...reply, matchIndex: log.length + 1 });
  same(
    refusedIn(n1.ask({ type: "Propose", command: "z" })),
    "Propose: not leader",
    `${removal}. Then y is proposed. n10 and n2 confirm the removal, but not y. So the removal is committed, and n1 should no longer lead. Now z is proposed. n1's refusal`,
  );
}

/** n1 was removed and added again. When both entries are committed anew, only the latest one counts. */
function goesByTheLatest(Raft: RaftClass): void {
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

test("a leader steps down when its own removal is committed (thesis §4.2.2)", () => {
  removedStepsDown(Raft);
  removedLeavesCommandsBehind(Raft);
  goesByTheLatest(Raft);
});

// The leader has removed itself and is gone. The new list counts, whether it is committed or not.
test("the remaining members elect a new leader among themselves (thesis §4.2.2)", () => {
  const log = [...logOf(1, 1), configuration(1, ["n1", "n2"])];
  const n1 = new SnapshotHarness(Raft).follows(log, 2);
  const text = "n10, the leader of term 1, has sent n1 the configuration n1 n2, and is gone";
  standsAmong(n1, ["n1", "n2"], text);
  const refused = reportsIn(n1.ask(remove("n2")), "Refused");
  same(
    refused.map(({ why }) => why),
    ["not now"],
    `${text}. Now n1 leads, and this change isn't committed yet. Its application sends RemoveServer n2. The reason in n1's Refused`,
  );
});

// n1 may be the only server with the entry that removes it. Then no other log is up to date, and only n1 can win.
test("a removed server may start elections until its removal is committed (thesis §4.2.2)", () => {
  for (const members of [["n10"], ["n10", "n2"], ["n10", "n2", "n20"]]) {
    const n1 = new SnapshotHarness(Raft, { members: ["n1", ...members] });
    n1.withLog([...logOf(1), configuration(1, members)]);
    const text = `n1 was a member. The last configuration in its log is ${members.join(" ")}, and n1 doesn't know whether it is committed`;
    standsAmong(n1, members, text);
  }
});

test("a server that isn't a member answers like all others (thesis §4.1)", () => {
  const removed = () => new SnapshotHarness(Raft).withLog([...logOf(1), configuration(1, ["n10", "n2"])]);
  const waiting = () => new SnapshotHarness(Raft, { members: [] });
  const cases = [
    {
      make: removed,
      text: "The last configuration in n1's log is n10 n2, so n1 isn't a member",
      log: [...logOf(1), configuration(1, ["n10", "n2"])],
    },
    { make: waiting, text: "n1 was started with an empty list of members", log: [] as Entry[] },
  ];
  for (const { make, text, log } of cases) {
    const asked = {
      type: "RequestVote",
      term: 5,
      lastLogIndex: log.length,
      lastLogTerm: log.at(-1)?.term ?? 0,
    } as const;
    const [vote] = messagesIn(make().hear("n10", asked), "RequestVoteReply");
    same(
      vote ? voteText(vote.message) : "",
      "yes in term 5",
      `${text}. n10, whose log is equal to n1's, asks for n1's vote in term 5. n1's answer`,
    );
    const message = { ...lastOf(log), term: 5, entries: [command(5, "y")], leaderCommit: log.length + 1 };
    const sent = make().append(message);
    const [reply] = messagesIn(sent, "AppendEntriesReply");
    same(
      reply?.message.matchIndex ?? "",
      log.length + 1,
      `${text}. n10, the leader of term 5, sends it one entry. The matchIndex of n1's answer`,
    );
    same(
      appliedIn(sent).split(", ").at(-1),
      `${log.length + 1}: y`,
      `${text}. n10 sends it y, which is committed. The last command that n1 applies`,
    );
  }
});

test("a server votes for a candidate that its configuration doesn't name (thesis §4.1)", () => {
  const log = [...logOf(1), configuration(1, three)];
  for (const candidate of ["n20", "n30"]) {
    const n1 = new SnapshotHarness(Raft).withLog(log);
    const asked = { type: "RequestVote", term: 5, lastLogIndex: 3, lastLogTerm: 1 } as const;
    const [vote] = messagesIn(n1.hear(candidate, asked), "RequestVoteReply");
    same(
      vote ? voteText(vote.message) : "",
      "yes in term 5",
      `n1's configuration is n1 n10 n2. ${candidate}, whose log is longer, asks for n1's vote in term 5. An entry that n1 lacks may have made ${candidate} a member. n1's answer`,
    );
    const sent = n1.append(
      { ...lastOf(log), term: 5, entries: [configuration(1, servers(4)), command(5, "y")] },
      candidate,
    );
    const [reply] = messagesIn(sent, "AppendEntriesReply");
    same(
      reply?.message.matchIndex ?? "",
      4,
      `n1's configuration is n1 n10 n2. ${candidate} leads term 5, and sends n1 two entries. The matchIndex of n1's answer`,
    );
  }
});

// n1 starts with an empty list, and becomes a member that can lead.
test("a new member learns the list of members from the log (thesis §4.4)", () => {
  const log = [...logOf(1, 1), configuration(1, servers(4)), command(1, "e4")];
  const byEntries = new SnapshotHarness(Raft, { members: [] });
  byEntries.append({ term: 1, entries: log, leaderCommit: 2 });
  standsAmong(
    byEntries,
    servers(4),
    "n1 was started with an empty list of members, and n10 has sent it a log with the configuration n1 n10 n2 n20",
  );
  const bySnapshot = new SnapshotHarness(Raft, { members: [] });
  bySnapshot.install(1, snapshotOf(log, 2, ["n10", "n2", "n20"]));
  bySnapshot.append({ ...lastOf(log.slice(0, 2)), term: 1, entries: log.slice(2), leaderCommit: 2 });
  standsAmong(
    bySnapshot,
    servers(4),
    "n1 was started with an empty list of members. It got a snapshot up to entry 2 with the members n10 n2 n20, and then entry 3, which is the configuration n1 n10 n2 n20",
  );
});

// The log of the new member is empty. The leader sends it all entries, or a snapshot.
test("a leader sends a new member all entries, or a snapshot (thesis §4.2.1)", () => {
  for (const compacts of [false, true]) {
    const all = cluster(Raft, three);
    const { n1, log } = all;
    if (compacts) n1.compact(log, log.length);
    const asked = n1.ask(add("n20"));
    const n20 = new HonestFollower("n20");
    all.followers.n20 = n20;
    const text = `n1 leads n1 n10 n2. It has ${log.length === 1 ? "one committed entry" : `${log.length} committed entries`}${compacts ? ", and has replaced it by a snapshot" : ""}. Then it adds n20, whose log is empty`;
    const sent = [...asked, ...answered(all, ["n10", "n20"], asked)];
    if (compacts) {
      const [install] = messagesIn(sent, "InstallSnapshot", "n20");
      assertThat(
        install !== undefined,
        `${text}: n1 should send it an InstallSnapshot, but it sent none within 100 ms`,
      );
      same(install.message.snapshot, snapshotOf(log, log.length), `${text}. The snapshot that n20 gets`);
    }
    const has = [...(compacts ? log : []), ...n20.log];
    same(
      has,
      [...log, configuration(all.term, servers(4))],
      `${text}. The entries that n20 has after 100 ms`,
    );
    same(committedIn(sent), servers(4).join(" "), `${text}. The configuration that n1 reports as committed`);
  }
});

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

function comesBackUnknown(Raft: RaftClass): void {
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
function comesBackInOneTerm(Raft: RaftClass): void {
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

test("a leader remembers only what a returning member confirmed in this term (Figure 2, matchIndex)", () => {
  comesBackUnknown(Raft);
  comesBackInOneTerm(Raft);
});

// Stories.

test("a cluster grows from one server to five, and shrinks again (thesis §4.1)", () => {
  runScenario(scenarios.grow, work);
  runScenario(scenarios.shrink, work);
});

test("a cluster works on after its leader has removed itself (thesis §4.2.2)", () => {
  runScenario(scenarios.leaderRemoved, work);
  runScenario(scenarios.lastCopy, work);
});

test("two changes that don't know of each other are never both committed", () => {
  runScenario(scenarios.twoChanges, work);
});

test("while the members change, clients see a single state machine", async () => {
  await fuzz(scenarios.membership, work, { minCompleted: 4 });
});
