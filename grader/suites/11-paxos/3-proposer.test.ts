import { describe, test } from "vitest";
import {
  assertThat,
  checkDirectedRuns,
  checkNode,
  fuzz,
  maxBatchMs,
  receiveAndSettle,
  runScenario,
  vary,
  varyNumber,
} from "#engine/testkit/index.ts";
import { app, NodeHarness } from "#lib/sim";
import type { Exercise, LeaderMessage, Prepare } from "#protocol/11-paxos";
import * as work from "#work/11-paxos";
import { checkBallotRuns, listQuorumRuns } from "./directed/ballots.ts";
import { ballot } from "./model/ballots.ts";
import { type ModelFeatures, ProposerModel } from "./model/proposer.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const { Proposer }: Exercise = work;

function checkProposer(features: ModelFeatures, runs: number): void {
  checkBallotRuns(work, "proposer", features);
  checkNode<LeaderMessage>((random, node) => new ProposerModel(work, random, node, features), {
    runs,
    steps: 60,
    gradesMinorRules: features.gradesMinorRules ?? false,
  });
}

describe("Step 1: Counting replies", () => {
  test("a proposer completes each phase at a quorum, counting each acceptor once", () =>
    checkDirectedRuns(listQuorumRuns(work, "proposer")));
});

describe("Step 2: Stalled ballots", () => {
  test("a proposer gets its value chosen by a quorum, over an unreliable network", () =>
    checkProposer({}, 60));
});

describe("Step 3: Dueling proposers", () => {
  test("a proposer adopts a rival's value, and counts a reply only toward its own ballot", () =>
    checkProposer({ rivals: true }, 170));

  test("a promise that arrives after phase 1 doesn't change the ballot's value", () => {
    const acceptors = ["a1", "a2", "a3"];
    const proposer = new Proposer({ acceptors, phase1Quorum: 2, phase2Quorum: 2, retryMs: 60_000 });
    const p1 = new NodeHarness(proposer, { self: "p1", peers: acceptors });
    const prepare = receiveAndSettle(p1, app, { type: "Propose", value: vary("x") })
      .map(({ message }) => message)
      .find((message) => message.type === "Prepare");
    assertThat(
      prepare !== undefined,
      anomalies.missingPrepare.of("p1"),
      "p1 got Propose. Expected it to send Prepare, but it sent none",
    );
    const rival = { slot: 1, ballot: ballot(prepare.ballot.round, "p0"), value: vary("y") };
    const values = acceptors
      .flatMap((id) =>
        receiveAndSettle(p1, id, {
          type: "PromiseReply",
          ballot: prepare.ballot,
          accepted: id === "a3" ? [rival] : [],
        }),
      )
      .flatMap(({ message }) => (message.type === "Accept" ? [message.value] : []));
    assertThat(
      new Set(values).size <= 1,
      anomalies.twoValues.of("p1", "a3"),
      `p1 proposed ${values[0]} once a1 and a2 had promised, and then ${values.at(-1)} in the same ballot after a3's late promise`,
    );
  });

  // A rival preempts every ballot, and the application repeats its Propose each time.
  test("a proposer backs off for a random time after each Nack", () => {
    const acceptors = ["a1", "a2", "a3"];
    const retryMs = varyNumber(100, 100, 200);
    const proposer = new Proposer({ acceptors, phase1Quorum: 2, phase2Quorum: 2, retryMs });
    const p1 = new NodeHarness(proposer, { self: "p1", peers: acceptors, seed: retryMs });
    const propose = { type: "Propose", value: vary("x") } as const;
    const getRound = () =>
      Math.max(0, ...p1.sent.map(({ message }) => (message as Prepare).ballot?.round ?? 0));
    receiveAndSettle(p1, app, propose);
    const backoffsMs: number[] = [];
    for (let i = 1; i <= 40; i++) {
      const round = getRound();
      const startMs = p1.nowMs;
      assertThat(
        round > 0,
        anomalies.missingPrepare.of("p1"),
        "p1 got Propose. Expected it to send Prepare, but it sent none",
      );
      for (const from of ["a1", "a2"])
        p1.receive(from, { type: "Nack", ballot: ballot(round), promised: ballot(round + 1, "p2") });
      p1.clearSent();
      p1.receive(app, propose);
      while (getRound() <= round && p1.nowMs < startMs + 2 * retryMs + maxBatchMs) p1.advance(1);
      assertThat(
        getRound() > round,
        anomalies.missingRetry.of("p1"),
        `p1 got Nack number ${i}. Expected a new ballot within ${2 * retryMs} ms, but it started none`,
      );
      backoffsMs.push(p1.nowMs - startMs);
    }
    const minMs = Math.min(...backoffsMs);
    const maxMs = Math.max(...backoffsMs);
    assertThat(
      maxMs > maxBatchMs,
      anomalies.prematureBallot.of("p1"),
      "after each Nack, the application repeated its Propose, and p1 started a new ballot immediately",
    );
    assertThat(
      maxMs - minMs > retryMs / 2,
      anomalies.livelockRisk.of("p1"),
      `all 40 of p1's backoffs were between ${minMs} and ${maxMs} ms. ` +
        `Expected random delays from 1 to ${2 * retryMs} ms, since proposers with equal delays can duel forever`,
    );
  });
});

describe("Step 4: One value per ballot", () => {
  test("a ballot is never reused after a crash", () => checkProposer({ rivals: true, crashes: true }, 100));

  test("two proposers learn the same value in a fault-free run", () => {
    runScenario(scenarios.faultFree, work, { minCompleted: 2 });
  });

  test("exactly one value is chosen under random faults", async () => {
    await fuzz(scenarios.synod, work, { minCompleted: 0.5 });
  });
});

describe("Costs and conventions", () => {
  test("a proposer keeps its first value, reports Chosen once, and then stops", () =>
    checkProposer({ rivals: true, gradesMinorRules: true }, 40));
});
