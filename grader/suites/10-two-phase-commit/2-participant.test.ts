import { test } from "vitest";
import type { Exercise } from "#protocol/10-two-phase-commit";
import * as work from "#work/10-two-phase-commit";
import { assertEqual, assertThat, type CrashPoint, crashPoints } from "../../testkit/index.ts";
import { inDoubt, work as participantWork } from "./unit/2-participant.ts";
import {
  accounts,
  add,
  decidedIn,
  type ParticipantClass,
  ParticipantHarness,
  prepare,
  read,
  refusal,
  saidTo,
  votesIn,
  voteText,
  workText,
} from "./unit/participant-harness.ts";

const { Participant }: Exercise = work;

const seen1 = [
  { account: "ann", balance: 100, ref: null },
  { account: "anna", balance: 50, ref: null },
];

test("a yes says what each account held, and which transaction changed it last", () => {
  const p1 = new ParticipantHarness(Participant);
  assertEqual(
    p1.prepared("c-1", participantWork).result,
    seen1,
    "p1's yes to add −100 to ann and read anna has as its result",
  );
  p1.tell("c-1", "commit");
  const second = p1.prepared(
    "c-10",
    [read("ann"), add("constructor", 7, "t2")],
    " c-1 has taken 100 from ann.",
  );
  assertEqual(
    second.result,
    [
      { account: "ann", balance: 0, ref: "t1" },
      { account: "constructor", balance: 0, ref: null },
    ],
    "c-1, with the ref t1, has taken 100 from ann. p1's yes to read ann and add 7 to constructor has as its result",
  );
  p1.tell("c-10", "commit");
  p1.holds(
    "ann",
    0,
    "t1",
    "c-1, with the ref t1, has taken 100 from ann, and c-10, which only read ann, is committed",
  );
  const third = p1.prepared("c-11", [add("anna", -50, ""), read("")], " c-10 is over.");
  assertEqual(third.result?.[1], { account: "", balance: 7, ref: null }, 'What p1 found in the account ""');
  p1.tell("c-11", "commit");
  p1.holds("anna", 0, "", 'c-11, with the ref "", has taken 50 from anna');
  p1.prepared("c-13", [add("constructor", 0, "t4")], " c-11 is over.");
  p1.tell("c-13", "commit");
  p1.holds("constructor", 7, "t4", "c-13, with the ref t4, has added 0 to constructor");
  assertEqual(p1.prepared("c-12", []).result, [], "p1's yes to do nothing has as its result");
});

test("work that can't be done gets a no, and leaves nothing behind", () => {
  for (const cannot of [
    [add("ann", -101, "t1")],
    [add("anna", 1, "t1"), add("ann", -101, "t1")],
    [add("anna", 1, "t1"), read("an")],
    [add("anna", 1, "t1"), read("__proto__")],
    [add("anna", 1, "t1"), add("toString", 1, "t1")],
  ]) {
    const p1 = new ParticipantHarness(Participant);
    const vote = p1.prepare("c-1", cannot);
    const text = `p1 keeps ann = 100, anna = 50, constructor = 0 and "" = 7. c asked it to ${workText(cannot)}`;
    const inherited = cannot.map(({ account }) => account).find((account) => account in {});
    const why = inherited ? ` (every object has a ${inherited}; Object.hasOwn asks for its own keys)` : "";
    assertThat(vote?.yes === false, `${text}: it should vote no, and it ${voteText(vote)}${why}`);
    p1.holds("ann", 100, null, `${text}, and it voted no`);
    p1.holds("anna", 50, null, `${text}, and it voted no: nothing is locked by that`);
  }
});

const work1 = prepare("c-1", participantWork);

// What a first start writes, and what the first Prepare does: a crash may fall anywhere, and keep any of it.
test("each account gets its first balance once, even if a crash interrupts that", () => {
  const first = new ParticipantHarness(Participant);
  const started = first.node.effects;
  first.node.receive("c", work1);
  for (const crash of crashPoints("p1", [...started, ...first.node.effects])) {
    const isEarly = crash.count < started.length;
    const p1 = new ParticipantHarness(Participant, isEarly ? { firstStart: crash } : {});
    if (!isEarly) p1.receiveCrashAndRestart("c", work1, { ...crash, count: crash.count - started.length });
    p1.tell("c-1", "abort");
    const text = `p1 started for the first time${isEarly ? "" : ", and Prepare of c-1 came"}; ${crash.text}, and started again${isEarly ? "" : ". c-1 was aborted"}`;
    for (const [account, balance] of Object.entries(accounts)) p1.holds(account, balance, null, text);
  }
});

// One crash in each place of the handler that answers Prepare.
test("a yes is a promise, even after a crash at any moment", () => {
  for (const crash of new ParticipantHarness(Participant).listCrashPoints("c", work1)) {
    const p1 = new ParticipantHarness(Participant);
    const votedYes = votesIn(p1.receiveCrashAndRestart("c", work1, crash).before, "c", "c-1").some(
      ({ yes }) => yes,
    );
    if (!votedYes) continue;
    const text = `p1 voted yes for c-1, which adds −100 to ann; ${crash.text}, and started again`;
    const sent = p1.tell("c-1", "commit");
    assertEqual(saidTo(sent, "c"), ["Ack of c-1"], `${text}. What c gets at once when it sends Commit`);
    p1.holds("ann", 0, "t1", `${text}, and c sent Commit: the yes was a promise (invariant 4)`);
  }
});

test("the accounts of transactions in doubt are locked, and no others", () => {
  const cases = [
    { held: add("ann", -100, "t1"), wanted: add("ann", 5, "t2") },
    { held: add("ann", -100, "t1"), wanted: read("ann") },
    { held: read("ann"), wanted: add("ann", 5, "t2") },
  ];
  for (const { held, wanted } of cases) {
    for (const outcome of ["commit", "abort"] as const) {
      const p1 = new ParticipantHarness(Participant);
      p1.prepared("c-1", [held]);
      const vote = p1.prepare("d-1", [wanted], "d");
      const what = `p1 voted yes for c-1, which is to ${workText([held])}, and has heard no outcome. d asked for d-1, which is to ${workText([wanted])}`;
      assertThat(vote?.yes === false, `${what}: it should vote no (invariant 6), and it ${voteText(vote)}`);
      p1.tell("c-1", outcome);
      const after = p1.prepare("d-2", [wanted], "d");
      const ended = `p1 voted yes for c-1, which is to ${workText([held])}, and it was a ${outcome}. d asked for d-2, which is to ${workText([wanted])}`;
      assertThat(
        after?.yes === true,
        `${ended}: nothing is in doubt, so it should vote yes, and it ${voteText(after)}`,
      );
    }
  }
  const p1 = inDoubt(Participant);
  const other = p1.prepare("d-1", [add("constructor", 5, "t2")], "d");
  assertThat(
    other?.yes === true,
    `p1 is in doubt about c-1, which has to do with ann and anna. d asked it to add 5 to constructor: it should vote yes, and it ${voteText(other)}`,
  );
});

const look1 = prepare("c-1", [read("ann")]);

test("an account that was locked before a crash is locked after it", () => {
  for (const crash of new ParticipantHarness(Participant).listCrashPoints("c", work1)) {
    const p1 = new ParticipantHarness(Participant);
    const votedYes = votesIn(p1.receiveCrashAndRestart("c", work1, crash).before, "c", "c-1").some(
      ({ yes }) => yes,
    );
    const text = `p1 voted yes for c-1, which adds −100 to ann; ${crash.text}, and started again`;
    if (votedYes) p1.isLocked("ann", `${text} (invariant 6)`);
  }
  for (const crash of new ParticipantHarness(Participant).listCrashPoints("c", look1)) {
    const p1 = new ParticipantHarness(Participant);
    const votedYes = votesIn(p1.receiveCrashAndRestart("c", look1, crash).before, "c", "c-1").some(
      ({ yes }) => yes,
    );
    const text = `p1 voted yes for c-1, which only reads ann; ${crash.text}, and started again`;
    if (votedYes) p1.isLocked("ann", `${text} (invariant 6)`);
  }
  const p1 = inDoubt(Participant);
  p1.prepare("d-1", [add("constructor", 5, "t2")], "d");
  for (const times of ["once", "twice"]) {
    p1.crashAndRestart();
    const text = `p1 is in doubt about c-1 (add −100 to ann, read anna) and about d-1 (add 5 to constructor), and has crashed ${times}`;
    for (const account of ["ann", "anna", "constructor"]) p1.isLocked(account, `${text} (invariant 6)`);
  }
  p1.tell("d-1", "abort", "d");
  const text =
    "p1 was in doubt about c-1 (ann and anna) and d-1 (constructor), crashed, and heard that d-1 is an abort";
  p1.holds("constructor", 0, null, text);
  p1.isLocked("ann", text);
  p1.tell("c-1", "commit");
  p1.holds("ann", 0, "t1", `${text}, and that c-1 is a commit`);
});

test("a commit changes the balances once", () => {
  const p1 = inDoubt(Participant);
  const sent = p1.tell("c-1", "commit");
  const text = "p1 voted yes for c-1, which adds −100 to ann = 100, and c sent Commit";
  assertEqual(saidTo(sent, "c"), ["Ack of c-1"], `${text}. What c gets`);
  assertEqual(decidedIn(sent), ["Decided commit of c-1"], `${text}. What its application hears`);
  p1.holds("ann", 0, "t1", text);
  p1.holds("anna", 50, null, `${text}; it only read anna`);
  const again = p1.tell("c-1", "commit");
  assertEqual(
    saidTo(again, "c"),
    ["Ack of c-1"],
    `${text}, which p1 acknowledged. Then c sent it again. What c gets now`,
  );
  p1.holds("ann", 0, "t1", `${text}, and then sent it again (invariant 8)`);
  assertEqual(
    decidedIn(again),
    [],
    `${text}, and then sent it again. What its application hears the second time`,
  );
  p1.prepared("c-10", [add("ann", 10, "t2")], " c-1 has taken 100 from ann.");
  p1.tell("c-10", "commit");
  p1.tell("c-1", "commit");
  p1.holds("ann", 10, "t2", `${text}; c-10 added 10; and Commit of c-1 came again (invariant 8)`);
  p1.crashAndRestart();
  p1.tell("c-1", "commit");
  p1.holds("ann", 10, "t2", `${text}; c-10 added 10; p1 crashed; and Commit of c-1 came again (invariant 8)`);
});

const commit1 = { type: "Commit", id: "c-1" } as const;

test("an acknowledged commit survives a crash at any moment", () => {
  for (const crash of inDoubt(Participant).listCrashPoints("c", commit1)) {
    const p1 = inDoubt(Participant);
    const sent = p1.receiveCrashAndRestart("c", commit1, crash).before;
    const text = `p1 was in doubt about c-1, which adds −100 to ann = 100. Commit came; ${crash.text}, and started again`;
    if (saidTo(sent, "c").includes("Ack of c-1")) {
      p1.holds("ann", 0, "t1", `${text}. It had sent Ack, and c has forgotten c-1 (invariant 7)`);
      continue;
    }
    assertEqual(
      saidTo(p1.tell("c-1", "commit"), "c"),
      ["Ack of c-1"],
      `${text}. What c gets when it sends Commit again`,
    );
    p1.holds("ann", 0, "t1", `${text}. c sent Commit again (invariant 8)`);
  }
  const looked = (): ParticipantHarness => {
    const p1 = new ParticipantHarness(Participant);
    p1.prepared("c-1", [read("ann")]);
    return p1;
  };
  for (const crash of looked().listCrashPoints("c", commit1)) {
    const p1 = looked();
    const isAcknowledged = saidTo(p1.receiveCrashAndRestart("c", commit1, crash).before, "c").includes(
      "Ack of c-1",
    );
    if (!isAcknowledged) continue;
    const text = `p1 was in doubt about c-1, which only reads ann. Commit came, and p1 sent Ack; ${crash.text}, and started again. c has forgotten c-1`;
    const sent = p1.tell("c-1", "abort");
    assertEqual(
      decidedIn(sent),
      [],
      `${text}, and an Abort came, as to all who ask about what is forgotten. What its application hears (invariant 2)`,
    );
  }
});

test("an Abort that arrives after the commit changes nothing", () => {
  for (const crashes of [false, true]) {
    const p1 = inDoubt(Participant);
    p1.tell("c-1", "commit");
    if (crashes) p1.crashAndRestart();
    const sent = p1.tell("c-1", "abort");
    const text = `p1 committed c-1, which adds −100 to ann = 100${crashes ? ", and crashed" : ""}. Then an Abort came, an answer to an old question`;
    assertEqual(decidedIn(sent), [], `${text}. What its application hears (invariant 2)`);
    p1.holds("ann", 0, "t1", `${text} (invariant 2)`);
    p1.tell("c-1", "commit");
    p1.holds("ann", 0, "t1", `${text}, and a Commit after it (invariant 8)`);
  }
});

test("an abort changes no balance, and frees the accounts", () => {
  const p1 = inDoubt(Participant);
  const sent = p1.tell("c-1", "abort");
  const text = "p1 voted yes for c-1, which adds −100 to ann = 100, and c sent Abort";
  assertEqual(decidedIn(sent), ["Decided abort of c-1"], `${text}. What its application hears`);
  assertEqual(saidTo(sent, "c"), [], `${text}. What c gets, which doesn't wait for an Ack`);
  p1.holds("ann", 100, null, text);
  const again = [...p1.tell("c-1", "abort"), ...p1.tell("c-9", "abort")];
  assertEqual(
    decidedIn(again),
    [],
    `${text}, again, and of a transaction that p1 never heard of. What its application hears`,
  );
  for (const crash of inDoubt(Participant).listCrashPoints("c", { type: "Abort", id: "c-1" })) {
    const p2 = inDoubt(Participant);
    p2.receiveCrashAndRestart("c", { type: "Abort", id: "c-1" }, crash);
    p2.tell("c-1", "abort");
    p2.holds("ann", 100, null, `${text}; ${crash.text}, started again, and was told Abort again`);
  }
});

test("a repeated Prepare gets the same vote", () => {
  for (const crashes of [false, true]) {
    const p1 = inDoubt(Participant);
    if (crashes) p1.crashAndRestart();
    const vote = p1.prepare("c-1", participantWork);
    const text = `p1 voted yes for c-1${crashes ? ", and crashed" : ""}, and the same Prepare came again`;
    assertThat(
      vote?.yes === true,
      `${text}: it should vote yes again, and it ${voteText(vote)} (invariant 4)`,
    );
    assertEqual(vote.result, seen1, `${text}. The result of its vote`);
  }
});

function afterCommit(Participant: ParticipantClass): ParticipantHarness {
  const p1 = inDoubt(Participant);
  p1.tell("c-1", "commit");
  return p1;
}

function ignoresLatePrepare(Participant: ParticipantClass): void {
  const crashes: (CrashPoint | undefined)[] = [
    undefined,
    ...afterCommit(Participant).listCrashPoints("c", work1),
  ];
  for (const crash of crashes) {
    const p1 = afterCommit(Participant);
    if (crash) p1.receiveCrashAndRestart("c", work1, crash);
    else p1.node.receive("c", work1);
    const text = `p1 committed c-1, which adds −100 to ann = 100. Then a late copy of its Prepare came${crash ? `; ${crash.text}, and started again` : ""}`;
    p1.holds("ann", 0, "t1", `${text} (invariant 8)`);
    p1.tell("c-1", "commit");
    p1.holds("ann", 0, "t1", `${text}, and a copy of its Commit (invariant 8)`);
  }
}

/** Nothing was changed, so what is forgotten of it shows in the lock only. */
function ignoresLateRead(Participant: ParticipantClass): void {
  const p1 = new ParticipantHarness(Participant);
  p1.prepared("c-1", [read("ann")]);
  p1.tell("c-1", "commit");
  for (const when of ["", ", and p1 crashed"]) {
    if (when) p1.crashAndRestart();
    p1.node.receive("c", look1);
    p1.isFree("ann", `p1 committed c-1, which only reads ann${when}. Then a late copy of its Prepare came`);
  }
}

test("a Prepare that arrives after the commit changes no account, and locks none", () => {
  ignoresLatePrepare(Participant);
  ignoresLateRead(Participant);
});

/** An abort need not be safe. When it is lost, and what came after it is not, two are in doubt about one account. */
function locksForEach(Participant: ParticipantClass): void {
  const next = prepare("c-10", [add("ann", -50, "t2")]);
  const aborted = (): ParticipantHarness => {
    const p1 = inDoubt(Participant);
    p1.tell("c-1", "abort");
    return p1;
  };
  const counts = new Set(
    aborted()
      .listCrashPoints("c", next)
      .map(({ count }) => count),
  );
  // The second bit: of two writes without a sync, that of the abort is lost, and that of c-10 is kept.
  for (const [count, kept] of [...counts].flatMap((it) => [0, 1, 2, 3].map((mask) => [it, mask] as const))) {
    const p1 = aborted();
    p1.receiveCrashAndRestart("c", next, { count, kept });
    const story = `c-1 (ann, anna) was aborted, and that was not synced. Prepare of c-10 (ann) came, and p1 crashed after ${count} of its effects, before all of this was safe. It started again`;
    const isInDoubt = p1.look("anna") === refusal;
    p1.tell("c-1", "abort");
    const vote = p1.prepare("c-10", [add("ann", -50, "t2")]);
    const text = `${story}, and c said Abort of c-1 once more`;
    assertThat(
      vote?.yes === true,
      `${text}, and Prepare of c-10: p1 should vote yes, and it ${voteText(vote)}`,
    );
    p1.isLocked("ann", `${text}, and p1 voted yes for c-10 (invariant 6)`);
    if (!isInDoubt) continue;
    const other = aborted();
    other.receiveCrashAndRestart("c", next, { count, kept });
    other.tell("c-10", "abort");
    other.isLocked("ann", `${story}, in doubt about c-1, and c said Abort of c-10 (invariant 6)`);
  }
}

/** Two that only read may share an account. Then it is free when both are over, and not before. */
function sharesLocks(Participant: ParticipantClass): void {
  for (const outcome of ["commit", "abort"] as const) {
    const p1 = new ParticipantHarness(Participant);
    const yes = ["c-10", "c-1", "c-11"].filter((id) => p1.prepare(id, [read("ann")])?.yes);
    const text = `c-10, c-1 and c-11 read ann, and p1 voted yes for ${yes.join(", ")}`;
    for (const [i, id] of yes.entries()) {
      p1.isLocked(
        "ann",
        `${text}; ${yes.slice(i).join(", ")} ${i === yes.length - 1 ? "is" : "are"} still in doubt`,
      );
      p1.tell(id, outcome);
    }
    p1.isFree("ann", `${text}; each of them ended with ${outcome}`);
  }
}

test("an account is free when no transaction in doubt has it", () => {
  sharesLocks(Participant);
  locksForEach(Participant);
});

// Thirty at once, each with an account of its own: a third commits, a third aborts, and a third stays in doubt.
test("each of many transactions has its own outcome", () => {
  const numbers = Array.from({ length: 30 }, (_, i) => 30 - i);
  const p1 = new ParticipantHarness(Participant, {
    kept: Object.fromEntries(numbers.map((n) => [`a${n}`, 100])),
  });
  const all = "c-1 to c-30 came to p1, each with an account of its own: c-1 adds −100 to a1 = 100, and so on";
  for (const n of numbers) {
    const vote = p1.prepare(`c-${n}`, [add(`a${n}`, -100, `t${n}`)]);
    assertThat(vote?.yes === true, `${all}. For c-${n} p1 should vote yes, and it ${voteText(vote)}`);
  }
  const ended = (rest: number) => numbers.filter((n) => n % 3 === rest);
  for (const n of ended(1)) p1.tell(`c-${n}`, "commit");
  for (const when of ["", "; then p1 crashed"]) {
    if (when) p1.crashAndRestart();
    for (const n of ended(2)) p1.tell(`c-${n}`, "abort");
    const text = `${all}. Every third is a commit (c-1, c-4 …), every third an abort (c-2, c-5 …), and the others are in doubt${when}`;
    for (const n of ended(1)) p1.holds(`a${n}`, 0, `t${n}`, text);
    for (const n of ended(2)) p1.holds(`a${n}`, 100, null, text);
    for (const n of ended(0)) p1.isLocked(`a${n}`, `${text} (invariant 6)`);
  }
});

test("a commit is remembered for good", () => {
  const p1 = new ParticipantHarness(Participant);
  const count = 1_100;
  const one = (n: number) => [add("anna", 1, `t${n}`)];
  for (let n = 1; n <= count; n++) {
    p1.node.receive("c", prepare(`c-${n}`, one(n)));
    p1.tell(`c-${n}`, "commit");
  }
  const text = `c-1 to c-${count} each added 1 to anna = 50, and are committed`;
  p1.holds("anna", 50 + count, `t${count}`, text);
  for (const when of ["", "; p1 crashed"]) {
    if (when) p1.crashAndRestart();
    for (const n of [1, 2, 10, 100]) {
      p1.node.receive("c", prepare(`c-${n}`, one(n)));
      p1.tell(`c-${n}`, "commit");
      const late = `${text}${when}. Late copies of Prepare and Commit of c-${n} came (invariant 8)`;
      p1.holds("anna", 50 + count, `t${count}`, late);
    }
  }
});
