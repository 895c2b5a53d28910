import { test } from "vitest";
import { assertEqual, type Choices, type NodeDriver, vary } from "#engine/testkit/index.ts";
import type { Action, ParticipantMessage } from "#protocol/10-two-phase-commit";
import * as work from "#work/10-two-phase-commit";
import { checkParticipant, type ParticipantModel } from "./model/participant.ts";
import { planCrash } from "./model/shared.ts";
import { anomalies } from "./rules.ts";
import { SyncCountingHarness } from "./unit/sync-counting-harness.ts";

const withCrashes = { faults: "crashes", asks: "nobody" } as const;

const deposit = (account: string, ref: string): Action => ({ op: "add", account, amount: 1, ref });

/** Runs one transaction, with a crash during or right after its Prepare or its outcome. */
function crashOneTransaction(
  p1: ParticipantModel,
  random: Choices,
  node: NodeDriver<ParticipantMessage>,
): void {
  const txn = p1.create();
  const steps = [() => p1.prepare(txn), () => p1.sendOutcome(txn, random.chance(0.1) ? "abort" : "commit")];
  const crashStep = Number(!random.chance(0.3));
  for (const [i, step] of steps.slice(0, crashStep + 1).entries()) {
    const crashesInHandler = i === crashStep && random.chance(0.7);
    if (crashesInHandler) planCrash(random, node);
    step();
    node.settle();
    if (i === crashStep && !crashesInHandler) node.crash();
  }
  p1.sendStaleAbort(txn);
}

/** Crashes p1 after `position` effects of committing two deposits, and keeps the unsynced writes in a bit mask. */
function checkTornCommit(position: number, survivingWrites: number, gradesMinorRules = false): void {
  checkParticipant(work, { ...withCrashes, accountCount: 2, gradesMinorRules }, 1, (p1, _, node) => {
    node.plannedCrash = undefined;
    const txn = p1.create(p1.accounts.map((account) => deposit(account, vary("r"))));
    p1.prepare(txn);
    node.settle();
    node.plannedCrash = { minWrites: 1, position, survivingWrites, downMs: 0 };
    p1.sendOutcome(txn, "commit");
    node.settle();
  });
}

// # Stage 1: Votes and locks

test("the participant votes, locks, commits and aborts correctly without faults", () =>
  checkParticipant(work, { faults: "none", asks: "nobody" }, 20));

// # Stage 2: Duplicates

test("the participant tolerates lost, delayed and duplicate messages", () =>
  checkParticipant(work, { faults: "network", asks: "nobody" }, 40));

// # Stage 3: Crashes

test("a vote and an acknowledged commit survive a crash at any point", () => {
  checkParticipant(work, withCrashes, 80, crashOneTransaction);
  for (const position of [1, 2, 3])
    for (const survivingWrites of [1, 2, -1]) checkTornCommit(position, survivingWrites);
});

test("an account is unlocked only when no in-doubt transaction uses it", () =>
  checkParticipant(work, { ...withCrashes, accountCount: 1 }, 40, (p1, random, node) => {
    const [account] = p1.accounts as [string];
    const areReaders = random.chance(0.3);
    const action: Action = areReaders ? { op: "read", account } : deposit(account, vary("r"));
    const [first, second] = [p1.create([action]), p1.create([action])];
    p1.prepare(first);
    node.settle();
    if (!areReaders) {
      p1.sendOutcome(first, "abort");
      node.settle();
      // The crash keeps the second unsynced write, which may be a prepare record, and loses the abort.
      node.plannedCrash = {
        minWrites: 0,
        position: random.pick([1, 1, 0, 2]),
        survivingWrites: 2,
        downMs: 0,
      };
    }
    for (const txn of [second, first, second]) {
      p1.prepare(txn);
      node.settle();
    }
    for (const txn of random.shuffle([first, second])) {
      p1.sendOutcome(txn, random.pick(["abort", "commit"]));
      p1.probe([account]);
    }
  }));

test("votes, locks and outcomes stay correct across crashes", () => checkParticipant(work, withCrashes, 60));

// # Stage 4: At scale

test("many concurrent transactions have independent outcomes", () =>
  checkParticipant(work, { ...withCrashes, accountCount: 120 }, 1, (p1, random, node) => {
    const transactions = p1.accounts.map((account, i) => p1.create([deposit(account, `r${i}`)]));
    for (const txn of transactions) p1.prepare(txn);
    node.settle();
    node.crash();
    for (const txn of random.shuffle(transactions).slice(50))
      p1.sendOutcome(txn, random.pick(["commit", "abort"]));
    for (const account of p1.accounts) p1.probe([account]);
  }));

test("a commit is remembered forever", () =>
  checkParticipant(work, { ...withCrashes, accountCount: 1 }, 1, (p1) => {
    for (let i = 1; i <= 1100; i++) p1.runTransaction([deposit(p1.accounts[0] as string, `r${i}`)], "commit");
  }));

// # Costs and conventions

test("neither an abort nor a no vote takes a sync", () => {
  const account = vary("ann");
  const config = { accounts: { [account]: 100 }, retryMs: 200, cooperativeTermination: false };
  const p1 = new SyncCountingHarness<ParticipantMessage>(() => new work.Participant(config), "p1", ["c"]);
  const prepare = (id: string, amount: number, expected: string) => {
    const actions = [{ op: "add", account, amount, ref: id }] as const;
    const sent = p1.receiveAndSettle("c", { type: "Prepare", id, work: actions, participants: ["p1"] });
    const [vote = "none"] = sent.flatMap(({ message }) =>
      message.type === "Vote" ? [message.yes ? "yes" : "no"] : [],
    );
    assertEqual(
      vote,
      expected,
      anomalies.missingVote.of(id),
      `${account} holds 100. The vote on ${id} (add ${amount} to ${account})`,
    );
  };
  prepare("c-1", 1, "yes");
  const abort = () => p1.receiveAndSettle("c", { type: "Abort", id: "c-1" });
  assertEqual(p1.countSyncs(abort), 0, anomalies.extraSync, "syncs for an Abort");
  assertEqual(
    p1.countSyncs(() => prepare("c-2", -101, "no")),
    0,
    anomalies.extraSync,
    "syncs for a no vote",
  );
});

test("an outcome is reported only once, and a timer runs until it is known", () => {
  checkParticipant(work, { ...withCrashes, gradesMinorRules: true }, 50, crashOneTransaction);
  checkParticipant(work, { ...withCrashes, gradesMinorRules: true }, 20);
  // Under some seeds, no random crash falls between an early report and the sync and also loses the commit.
  for (const position of [1, 2, 3]) checkTornCommit(position, 0, true);
});
