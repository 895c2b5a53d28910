import { describe, test } from "vitest";
import { assertEqual, checkSteadyStream, createMany, vary } from "#engine/testkit/index.ts";
import type { Action, ParticipantMessage } from "#protocol/10-two-phase-commit";
import * as work from "#work/10-two-phase-commit";
import { checkParticipantNames } from "./directed/hostile-names.ts";
import { checkParticipantLoad } from "./directed/load.ts";
import { checkParticipantLife } from "./directed/long-life.ts";
import {
  checkParticipantRuns,
  checkTransactionCrashes,
  deposit,
  duplicateRuns,
  lateDuplicateRuns,
  lateSyncRuns,
  listLifecycleRuns,
  outcomeRuns,
  partialConflictRuns,
  refusedWorkRun,
  repeatedCommitRun,
  voteRuns,
} from "./directed/participant.ts";
import { SyncCountingHarness } from "./directed/sync-counting-harness.ts";
import { checkParticipant } from "./model/participant.ts";
import { anomalies } from "./rules.ts";

const withoutFaults = { faults: "none", asks: "nobody" } as const;
const withCrashes = { faults: "crashes", asks: "nobody" } as const;

/** Commits many transactions. The model then repeats the messages of the oldest. */
function checkOldCommits(faults: "network" | "crashes", count: number): void {
  checkParticipant(work, { faults, asks: "nobody", accountCount: 1 }, 1, (p1) => {
    for (let i = 1; i <= count; i++)
      p1.runTransaction([deposit(p1.accounts[0] as string, `r${i}`)], "commit");
  });
}

describe("Step 1: Vote", () => {
  test("the participant votes yes on work that it can do, and no on any other", () => {
    checkParticipantRuns(work, { ...withoutFaults, accountCount: 2, endsAfterVotes: true }, [
      ...voteRuns,
      refusedWorkRun,
    ]);
    checkParticipant(work, { ...withoutFaults, endsAfterVotes: true }, 80, (p1) => p1.prepare(p1.create()));
  });
});

describe("Step 2: Do as you're told", () => {
  test("a commit changes the balances and an abort doesn't, one transaction at a time", () => {
    checkParticipantRuns(work, { ...withoutFaults, accountCount: 2 }, outcomeRuns);
    checkParticipant(work, withoutFaults, 20, (p1, random, node) => {
      for (let i = 0; i < 6; i++) {
        p1.prepare(p1.create());
        node.settle();
        p1.sendOutcome(p1.latest, random.pick(["commit", "commit", "abort"]));
        node.settle();
      }
    });
  });
});

describe("Step 3: Lock", () => {
  test("the participant votes, locks, commits and aborts correctly without faults", () => {
    checkParticipantRuns(work, { ...withoutFaults, accountCount: 2 }, [
      ...listLifecycleRuns({ restarts: false }),
      ...partialConflictRuns,
    ]);
    checkParticipant(work, withoutFaults, 20);
  });
});

describe("Step 4: Hear it twice, do it once", () => {
  test("the participant tolerates lost, delayed and duplicate messages", () => {
    checkParticipantRuns(work, { ...withoutFaults, accountCount: 2 }, duplicateRuns);
    checkParticipant(work, { faults: "network", asks: "nobody" }, 40);
    checkOldCommits("network", 60);
    checkParticipantRuns(work, { ...withoutFaults, accountCount: 2 }, [
      repeatedCommitRun,
      ...lateDuplicateRuns,
    ]);
  });
});

describe("Step 5: Keep your promise", () => {
  test("a vote and an acknowledged commit survive a crash between two messages", () =>
    checkParticipantRuns(work, { ...withoutFaults, accountCount: 2 }, [
      ...listLifecycleRuns({ restarts: true }),
      ...lateSyncRuns,
    ]));

  test("the participant stays within its budget of syncs", () => {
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
        `${account} began with 100. The vote on ${id} (add ${amount} to ${account})`,
      );
    };
    prepare("c-1", 1, "yes");
    const abort = () => p1.receiveAndSettle("c", { type: "Abort", id: "c-1" });
    assertEqual(p1.countSyncs(abort), 0, anomalies.extraSync, "syncs for an Abort");
    const refuse = () => prepare("c-2", -101, "no");
    assertEqual(p1.countSyncs(refuse), 0, anomalies.extraSync, "syncs for a no vote");
  });
});

describe("Step 6: Crash halfway through", () => {
  test("a vote and an acknowledged commit survive a crash at any point", () =>
    checkTransactionCrashes(work, { ...withCrashes, accountCount: 2 }));

  test("an account is unlocked only when no in-doubt transaction uses it", () =>
    checkParticipant(work, { ...withCrashes, accountCount: 1 }, 40, (p1, random, node) => {
      const [account] = p1.accounts as [string];
      const areReaders = random.chance(0.3);
      const action: Action = areReaders ? { op: "read", account } : deposit(account, vary("r"));
      const first = p1.create([action]);
      const second = p1.create([action]);
      p1.prepare(first);
      node.settle();
      if (!areReaders) {
        p1.sendOutcome(first, "abort");
        node.settle();
        // The crash keeps the second unsynced write, which may be a prepare record, and loses the abort.
        node.plannedCrash = { minWrites: 0, position: random.pick([1, 1, 0, 2]), survivingWrites: 2 };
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
});

describe("The whole part", () => {
  test("votes, locks and outcomes stay correct across crashes", () =>
    checkParticipant(work, withCrashes, 60));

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

  test("a commit is remembered forever", () => checkOldCommits("crashes", 1100));

  test("any string works as an account's name or a transaction's ID", () => checkParticipantNames(work));

  test("under load, every yes vote and commit is durable before it is announced", () =>
    checkParticipantLoad(work));

  test("it keeps serving, and serves again after a long outage", () => {
    const accounts = Object.fromEntries(createMany((i) => [`a${i}`, 100]));
    checkSteadyStream<ParticipantMessage>({
      self: "p1",
      from: "c",
      createNode: () => new work.Participant({ accounts, retryMs: 60_000, cooperativeTermination: false }),
      createRequest: (i) => ({
        type: "Prepare",
        id: `c-${i}`,
        work: [deposit(`a${i}`, "r")],
        participants: ["p1"],
      }),
      anomaly: anomalies.missingVote.of("c-0"),
    });
    checkParticipantLife(work);
  });
});

describe("Costs and conventions", () => {
  test("an outcome is reported only once", () => {
    checkTransactionCrashes(work, { ...withCrashes, accountCount: 2, gradesMinorRules: true });
    checkParticipant(work, { ...withCrashes, gradesMinorRules: true }, 20);
  });
});
