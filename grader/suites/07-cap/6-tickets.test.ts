import { test } from "vitest";
import type { Exercise } from "#protocol/07-cap";
import * as work from "#work/07-cap";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as rules from "./unit/6-tickets.ts";

const { TicketOffice }: Exercise = work;

test("an office sells its own tickets at once, also when it is cut off (invariants 2 and 11)", () =>
  rules.sellsItsOwn(TicketOffice));

test("an office that has none gets some from the others (invariant 4)", () =>
  rules.asksTheOthers(TicketOffice));

test("all customers who wait are served, each by its deadline (invariants 2 and 11)", () =>
  rules.servesAllWhoWait(TicketOffice));

test("tickets are handed over as often as they are needed, and none is lost on its way (invariant 11)", () => {
  rules.givesAgainAndAgain(TicketOffice);
  rules.keepsWhatIsOnItsWay(TicketOffice);
});

test("no ticket is sold twice, however often a message arrives (invariant 11)", () =>
  rules.sellsEachOnce(TicketOffice));

test("no ticket is sold twice, wherever a crash falls (invariant 11)", () =>
  rules.survivesCrashes(TicketOffice));

test("the last ticket is sold, at whatever office its customer is (invariant 11)", () => {
  runScenario(scenarios.lastTicket, work, { minCompleted: 5 });
});

test("no ticket is sold twice and none is left, whatever goes wrong (invariants 2 and 11)", async () => {
  await fuzz(scenarios.tickets, work, { minCompleted: 10 });
});
