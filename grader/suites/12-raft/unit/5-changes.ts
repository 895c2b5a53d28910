import type { NodeId } from "#lib/sim";
import type { Entry, Exercise } from "#protocol/12-raft";
import { assertThat } from "../../../testkit/index.ts";
import { same } from "./assert.ts";
import {
  add,
  answered,
  changesIn,
  cluster,
  committedIn,
  configuration,
  refusedIn,
  remove,
  servers,
} from "./membership-harness.ts";
import {
  applies,
  command,
  config,
  logOf,
  messagesIn,
  type RaftClass,
  reportsIn,
  three,
} from "./server-harness.ts";
import { lastOf, SnapshotHarness } from "./snapshot-harness.ts";

const named = (entry: Entry): string =>
  entry.type === "Configuration" ? `[${entry.members.join(" ")}]` : entry.type;

export function findsLatest(latestMembers: Exercise["latestMembers"]): void {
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
}

export function appendsConfiguration(Raft: RaftClass): void {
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
}

/** From the entry on, exactly the new members get heartbeats. */
export function speaksToMembers(Raft: RaftClass): void {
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
export function countsByNewest(Raft: RaftClass): void {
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

export function oneAtATime(Raft: RaftClass): void {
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

/** n1 has no entry of its own term yet, or has one that isn't committed. */
export function notBeforeOwnEntry(Raft: RaftClass): void {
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
export function notBeforeOwnEntryAgain(Raft: RaftClass): void {
  const { n1, log, term } = cluster(Raft, three);
  n1.append({ ...lastOf(log), term: term + 1, leaderCommit: log.length });
  n1.lead();
  same(
    refusedIn(n1.ask(add("n20"))),
    "AddServer: not now",
    `n1 led term ${term} and committed x there. Then n10 led term ${term + 1}, and now n1 leads again, but no entry of its new term is committed. Its application sends AddServer n20. n1's refusal`,
  );
}

/** A command that isn't committed yet is no reason to refuse a change. */
export function commandsMayWait(Raft: RaftClass): void {
  const all = cluster(Raft, three);
  all.n1.ask({ type: "Propose", command: "y" });
  const sent = all.n1.ask(add("n20"));
  same(
    refusedIn(sent),
    "",
    "n1 leads n1 n10 n2. x, of its term, is committed, and the command y isn't yet. Its application sends AddServer n20. n1's refusal",
  );
}

export function leaderOnly(Raft: RaftClass): void {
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
}
