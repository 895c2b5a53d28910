import { describe, test } from "vitest";
import { assertEqual, checkNode, checkProperty, fuzz } from "#engine/testkit/index.ts";
import type { Exercise, LeaderMessage } from "#protocol/11-paxos";
import * as work from "#work/11-paxos";
import { checkBallotRuns, checkLeader } from "./directed/ballots.ts";
import { ProposerModel } from "./model/proposer.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

describe("Quorums", () => {
  test("every phase 1 quorum intersects every phase 2 quorum", () =>
    checkProperty((random) => {
      const count = random.size(1, 1000);
      const phase2Quorum = random.between(1, count);
      const outsiders = count - phase2Quorum;
      const actual = exercise.minPhase1Quorum(count, phase2Quorum);
      assertEqual(
        actual,
        outsiders + 1,
        actual <= outsiders ? anomalies.disjointQuorums : anomalies.oversizedQuorum,
        `of ${count} acceptors, ${outsiders} are outside a phase 2 quorum of ${phase2Quorum}. The smallest phase 1 quorum`,
      );
    }));

  test("a leader uses each phase's own quorum size", () =>
    checkLeader(work, { learning: true, rivals: true, flexibleQuorums: true }, 45));

  test("a proposer uses each phase's own quorum size", () => {
    const features = { rivals: true, flexibleQuorums: true };
    checkBallotRuns(work, "proposer", features);
    checkNode<LeaderMessage>((random, node) => new ProposerModel(work, random, node, features), {
      runs: 60,
    });
  });
});

describe("In a cluster", () => {
  test("any intersecting quorum sizes keep the log consistent under random faults", async () => {
    await fuzz(scenarios.quorums, work);
  });
});
