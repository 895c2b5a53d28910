import { describe, test } from "vitest";
import { assertEqual, assertThat, checkNode, receiveAndSettle, vary } from "#engine/testkit/index.ts";
import { NodeHarness } from "#lib/sim";
import type { AcceptorMessage, Exercise } from "#protocol/11-paxos";
import * as work from "#work/11-paxos";
import { checkOldPromise, checkRequestPairs } from "./directed/acceptor.ts";
import { checkAcceptorLoad } from "./directed/load.ts";
import { checkAcceptorLife } from "./directed/long-life.ts";
import { getCommand, listSlots } from "./directed/long-log.ts";
import { AcceptorModel, type Crashes, PrepareOnlyModel } from "./model/acceptor.ts";
import { ballot } from "./model/ballots.ts";
import { anomalies } from "./rules.ts";

const { Acceptor }: Exercise = work;

function checkAcceptor(crashes: Crashes, runs: number, steps: number): void {
  checkRequestPairs(work, crashes);
  checkNode<AcceptorMessage>((random, node) => new AcceptorModel(work, random, node, crashes), {
    runs,
    steps,
  });
}

describe("Step 1: Promises", () => {
  test("a Prepare is granted unless that would break a promise", () =>
    checkNode<AcceptorMessage>((random, node) => new PrepareOnlyModel(work, random, node, "none"), {
      runs: 30,
      steps: 20,
    }));
});

describe("Step 2: Votes", () => {
  // An Accept may reach an acceptor that never saw its Prepare.
  test("accepting a proposal also promises its ballot", () => {
    const a1 = new NodeHarness(new Acceptor(), { self: "a1", peers: ["p1", "p2"] });
    const accept = (from: string, round: number) =>
      receiveAndSettle(a1, from, {
        type: "Accept",
        slot: 1,
        ballot: ballot(round, from),
        value: vary(from),
      })
        .map(({ message }) => message.type)
        .filter((type, i, types) => types.indexOf(type) === i);
    const first = accept("p1", 5);
    assertEqual(
      first,
      ["Accepted"],
      (first.includes("Nack") ? anomalies.wrongNack : anomalies.missingReply).of("a1"),
      "a1 had promised nothing, and got Accept for ballot 5.p1. Its replies",
    );
    const replies = accept("p2", 4);
    const anomaly = replies.includes("Accepted") ? anomalies.brokenPromise : anomalies.missingReply;
    assertEqual(
      replies,
      ["Nack"],
      anomaly.of("a1", "5.p1", "4.p2"),
      "a1 accepted a proposal in ballot 5.p1, which implies a promise, and then got Accept for 4.p2. Its replies",
    );
  });

  test("an acceptor keeps its promises and reports its proposals", () => {
    checkAcceptor("none", 60, 40);
    checkOldPromise(work);
  });

  test("a promise reports every slot of a long log", () => {
    const a1 = new NodeHarness(new Acceptor(), { self: "a1", peers: ["p1", "p2"] });
    const slots = listSlots();
    for (const slot of slots)
      receiveAndSettle(a1, "p1", { type: "Accept", slot, ballot: ballot(1, "p1"), value: getCommand(slot) });
    const replies = receiveAndSettle(a1, "p2", { type: "Prepare", ballot: ballot(2, "p2"), fromSlot: 1 });
    const reports = replies.flatMap(({ message }) =>
      message.type === "PromiseReply" ? message.accepted : [],
    );
    const values = new Map(reports.map(({ slot, value }) => [slot, value]));
    const lost = slots.find((slot) => values.get(slot) !== getCommand(slot));
    assertThat(
      lost === undefined,
      (replies.some(({ message }) => message.type === "PromiseReply")
        ? anomalies.lostAcceptance
        : anomalies.missingReply
      ).of("a1"),
      `a1 got Accepts for ${slots.length} slots, and then a higher Prepare. ` +
        `Expected a promise that reports them all, but the proposal for slot ${lost} is missing`,
    );
  });
});

describe("Step 3: Restarts", () => {
  test("promises and acceptances survive a crash", () => checkAcceptor("between handlers", 60, 25));

  test("a crash partway through a handler corrupts nothing", () => checkAcceptor("anywhere", 150, 25));
});

describe("The whole part", () => {
  test("under load, every promise and vote is durable before it is reported", () => checkAcceptorLoad(work));

  test("it keeps serving, and serves again after a long outage", () => checkAcceptorLife(work));
});

describe("Costs and conventions", () => {
  test("a request gets one reply, which reports only the slots that were asked for", () =>
    checkNode<AcceptorMessage>((random, node) => new AcceptorModel(work, random, node, "none"), {
      runs: 20,
      gradesMinorRules: true,
    }));
});
