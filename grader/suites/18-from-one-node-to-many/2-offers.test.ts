import { test } from "vitest";
import type { Exercise } from "#protocol/18-from-one-node-to-many";
import * as work from "#work/18-from-one-node-to-many";
import * as rules from "./unit/2-offers.ts";

const exercise: Exercise = work;

test("you pay for whole machines (invariant 3)", () => rules.countsWholeMachines(exercise));

test("people and requests cost money, too (invariant 3)", () => rules.countsPeopleAndRequests(exercise));

test("at each load, no other offer is cheaper (invariant 4)", () => rules.findsTheCheapest(exercise));

test("an offer can be the cheapest in several ranges (invariant 4)", () =>
  rules.letsAnOfferComeBack(exercise));
