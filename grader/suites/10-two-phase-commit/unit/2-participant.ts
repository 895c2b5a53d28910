import { assertEqual, assertThat, type CrashPoint, crashPoints } from "../../../testkit/index.ts";
import {
  accounts,
  add,
  decidedIn,
  type ParticipantClass,
  ParticipantHarness,
  prepare,
  read,
  saidTo,
  votesIn,
  voteText,
  workText,
} from "./participant-harness.ts";

const work = [add("ann", -100, "t1"), read("anna")];
export const work1 = prepare("c-1", work);
export const look1 = prepare("c-1", [read("ann")]);
const commit1 = { type: "Commit", id: "c-1" } as const;
const seen1 = [
  { account: "ann", balance: 100, ref: null },
  { account: "anna", balance: 50, ref: null },
];

/** p1 when it has voted yes for c-1: all that ann has goes elsewhere, and it read anna. */
export function inDoubt(Participant: ParticipantClass, asksOthers = false): ParticipantHarness {
  const p1 = new ParticipantHarness(Participant, { asksOthers });
  p1.prepared("c-1", work);
  return p1;
}

export function votes(Participant: ParticipantClass): void {
  const p1 = new ParticipantHarness(Participant);
  assertEqual(
    p1.prepared("c-1", work).result,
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
}

/** What a first start writes, and what the first Prepare does: a crash may fall anywhere, and keep any of it. */
export function opensOnce(Participant: ParticipantClass): void {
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
}

export function refuses(Participant: ParticipantClass): void {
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
}

/** One crash in each place of the handler that answers Prepare. */
export function keepsItsYes(Participant: ParticipantClass): void {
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
}

export function remembersForGood(Participant: ParticipantClass): void {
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
}

export function commitsOnce(Participant: ParticipantClass): void {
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
}

export function acknowledgesWhatIsSafe(Participant: ParticipantClass): void {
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
}

export function aborts(Participant: ParticipantClass): void {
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
}

export function keepsCommitAgainstAbort(Participant: ParticipantClass): void {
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
}

export function votesAgain(Participant: ParticipantClass): void {
  for (const crashes of [false, true]) {
    const p1 = inDoubt(Participant);
    if (crashes) p1.crashAndRestart();
    const vote = p1.prepare("c-1", work);
    const text = `p1 voted yes for c-1${crashes ? ", and crashed" : ""}, and the same Prepare came again`;
    assertThat(
      vote?.yes === true,
      `${text}: it should vote yes again, and it ${voteText(vote)} (invariant 4)`,
    );
    assertEqual(vote.result, seen1, `${text}. The result of its vote`);
  }
}

export function ignoresLatePrepare(Participant: ParticipantClass): void {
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
export function ignoresLateRead(Participant: ParticipantClass): void {
  const p1 = new ParticipantHarness(Participant);
  p1.prepared("c-1", [read("ann")]);
  p1.tell("c-1", "commit");
  for (const when of ["", ", and p1 crashed"]) {
    if (when) p1.crashAndRestart();
    p1.node.receive("c", look1);
    p1.isFree("ann", `p1 committed c-1, which only reads ann${when}. Then a late copy of its Prepare came`);
  }
}

function afterCommit(Participant: ParticipantClass): ParticipantHarness {
  const p1 = inDoubt(Participant);
  p1.tell("c-1", "commit");
  return p1;
}
