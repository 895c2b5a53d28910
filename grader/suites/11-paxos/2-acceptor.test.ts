import { test } from "vitest";
import type { Exercise } from "#protocol/11-paxos";
import * as work from "#work/11-paxos";
import * as rules from "./unit/2-acceptor.ts";

const { Acceptor }: Exercise = work;

test("an acceptor promises what is not older than its promise (invariant 4)", () =>
  rules.promisesTheNewer(Acceptor));

test("an acceptor refuses proposals that are older than its promise (invariant 4)", () =>
  rules.refusesOlderProposals(Acceptor));

test("accepting a ballot is a promise, too (invariants 1 and 4)", () => rules.acceptingIsAPromise(Acceptor));

test("a promise tells the newest proposal of each slot (invariant 1)", () => rules.tellsTheNewest(Acceptor));

test("no crash makes an acceptor forget what it has said (invariants 4 and 5)", () =>
  rules.remembersWhatItSaid(Acceptor));
