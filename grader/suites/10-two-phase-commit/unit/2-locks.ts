import { assertThat } from "../../../testkit/index.ts";
import { inDoubt, look1, work1 } from "./2-participant.ts";
import {
  add,
  type ParticipantClass,
  ParticipantHarness,
  prepare,
  read,
  refusal,
  votesIn,
  voteText,
  workText,
} from "./participant-harness.ts";

export function locks(Participant: ParticipantClass): void {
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
}

export function locksAgain(Participant: ParticipantClass): void {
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
}

/** An abort need not be safe. When it is lost, and what came after it is not, two are in doubt about one account. */
export function locksForEach(Participant: ParticipantClass): void {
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
export function sharesLocks(Participant: ParticipantClass): void {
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

/** Thirty at once, each with an account of its own: a third commits, a third aborts, and a third stays in doubt. */
export function endsEach(Participant: ParticipantClass): void {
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
}
