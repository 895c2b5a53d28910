import { test } from "vitest";
import type { Exercise } from "#protocol/10-two-phase-commit";
import * as work from "#work/10-two-phase-commit";
import * as locks from "./unit/2-locks.ts";
import * as rules from "./unit/2-participant.ts";

const { Participant }: Exercise = work;

test("a yes says what each account held, and which transaction changed it last", () =>
  rules.votes(Participant));

test("work that can't be done gets a no, and leaves nothing behind", () => rules.refuses(Participant));

test("each account gets its first balance once, even if a crash interrupts that", () =>
  rules.opensOnce(Participant));

test("a yes is a promise, even after a crash at any moment", () => rules.keepsItsYes(Participant));

test("the accounts of transactions in doubt are locked, and no others", () => locks.locks(Participant));

test("an account that was locked before a crash is locked after it", () => locks.locksAgain(Participant));

test("a commit changes the balances once", () => rules.commitsOnce(Participant));

test("an acknowledged commit survives a crash at any moment", () =>
  rules.acknowledgesWhatIsSafe(Participant));

test("an Abort that arrives after the commit changes nothing", () =>
  rules.keepsCommitAgainstAbort(Participant));

test("an abort changes no balance, and frees the accounts", () => rules.aborts(Participant));

test("a repeated Prepare gets the same vote", () => rules.votesAgain(Participant));

test("a Prepare that arrives after the commit changes no account, and locks none", () => {
  rules.ignoresLatePrepare(Participant);
  rules.ignoresLateRead(Participant);
});

test("an account is free when no transaction in doubt has it", () => {
  locks.sharesLocks(Participant);
  locks.locksForEach(Participant);
});

test("each of many transactions has its own outcome", () => locks.endsEach(Participant));

test("a commit is remembered for good", () => rules.remembersForGood(Participant));
