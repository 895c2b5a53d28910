import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  checkDirectedRuns,
  checkProperty,
  fuzz,
  largeCount,
  runScenario,
  waitFor,
} from "#engine/testkit/index.ts";
import { formatValue } from "#lib/trace";
import type { LastEntry } from "#protocol/12-raft";
import * as work from "#work/12-raft";
import * as elections from "./directed/elections.ts";
import { checkElectionRun } from "./directed/elections.ts";
import { checkClusterSizes } from "./directed/leader.ts";
import { checkElectionLife } from "./directed/long-life.ts";
import { changeRoles, checkServerRun, collectVotes } from "./directed/server.ts";
import { checkEventPairs, checkEvents } from "./directed/sweep.ts";
import { drawTimeouts, timeoutOptions } from "./directed/timeouts.ts";
import { voterPairSweep, voterSweep } from "./directed/voter.ts";
import { checkServer } from "./model/server.ts";
import { fiveMembers, self, threeMembers } from "./model/setup.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const threeServers = { through: "election", config: { members: threeMembers } } as const;

function checkQuorum(votes: readonly string[], members: readonly string[]): void {
  const missing = new Set(members);
  for (const vote of votes) missing.delete(vote);
  const expected = members.length - missing.size > missing.size;
  const actual = work.isQuorum(votes, members);
  assertEqual(
    actual,
    expected,
    actual && !expected ? anomalies.falseQuorum : anomalies.missedQuorum,
    `isQuorum(${formatValue(votes)}, ${formatValue(members)})`,
  );
}

function checkUpToDate(candidate: LastEntry, voter: LastEntry): void {
  const isShorter =
    candidate.lastLogTerm === voter.lastLogTerm && candidate.lastLogIndex < voter.lastLogIndex;
  const isBehind = candidate.lastLogTerm < voter.lastLogTerm || isShorter;
  const actual = work.isUpToDate(candidate, voter);
  assertEqual(
    actual,
    !isBehind,
    actual && isBehind ? anomalies.outdatedCandidate : anomalies.deniedVote,
    `isUpToDate(${formatValue(candidate)}, ${formatValue(voter)})`,
  );
}

describe("Step 1: Majorities", () => {
  test("a quorum is a strict majority of the members, each counted once (§5.2)", () => {
    // Each list of votes is one short, unless a duplicate or a non-member counts.
    const extras = [[], ["n2"], ["n9"], ["n10"], ["n"]];
    checkDirectedRuns(
      [2, 3, 4, 5].flatMap((size) =>
        extras.map(
          (extra) => () =>
            checkQuorum([...fiveMembers.slice(1, 1 + (size >> 1)), ...extra], fiveMembers.slice(0, size)),
        ),
      ),
    );
    checkProperty((random) => {
      const ids = random.shuffle(["n1", "n10", "n11", "n2", "n20", "n21", "n3", "n30", "n101"]);
      const members = ids.slice(0, random.between(0, 8));
      checkQuorum(
        random.list(0, 12, () => random.pick(ids)),
        members,
      );
    });
  });

  test("logs are compared by last term first, and then by length (§5.4.1)", () => {
    const entries = [9, 10].flatMap((lastLogTerm) =>
      [9, 10, 2 ** 40].map((lastLogIndex) => ({ lastLogIndex, lastLogTerm })),
    );
    checkDirectedRuns(
      entries.flatMap((candidate) => entries.map((voter) => () => checkUpToDate(candidate, voter))),
    );
    checkProperty((random) => {
      const [terms, indexes] = [2 ** 20, 2 ** 40].map((max) => [random.size(1, 12), random.size(1, max)]);
      const draw = () =>
        random.chance(0.1)
          ? { lastLogIndex: 0, lastLogTerm: 0 }
          : { lastLogIndex: random.pick(indexes ?? []), lastLogTerm: random.pick(terms ?? []) };
      checkUpToDate(draw(), draw());
    });
  });
});

describe("Step 2: Terms", () => {
  test("a follower adopts a leader's higher term, and rejects a stale one (§5.1)", () =>
    checkElectionRun(work, elections.changeLeaders));
});

describe("Step 3: One vote per term", () => {
  test("a follower votes for the first candidate of each term, unless the term is stale (§5.1, §5.2)", () => {
    checkElectionRun(work, elections.competeForVote);
    checkElectionRun(work, elections.askInStaleTerm);
    checkElectionRun(work, elections.askAsOutsider);
  });

  test("a follower doesn't vote twice, whatever arrives in between (§5.2)", () =>
    checkElectionRun(work, elections.askAfterHeartbeat));

  test("a follower waits for as long as it grants votes or hears from a leader (§5.2)", () => {
    checkElectionRun(work, elections.postponeElection);
    checkElectionRun(work, elections.repeatDeniedRequest);
  });

  test("a duplicate RequestVote gets the same answer as the original (§5.2)", () =>
    checkElectionRun(work, elections.duplicateRequests));
});

describe("Step 4: Become a candidate", () => {
  test("an isolated server keeps starting elections, however many it loses (§5.2)", () =>
    checkServerRun(work, { through: "election", config: { members: threeMembers } }, 1, ({ state }) =>
      state.node.runOutage(largeCount * state.config.electionMaxMs),
    ));

  test("an election starts on time, whatever other servers ask in the meantime (§5.2)", () =>
    checkElectionRun(work, elections.repeatRejectedRequests));

  test("a server whose configuration is empty votes, but starts no election (thesis §4.4)", () =>
    checkElectionRun(work, elections.askAfterSilence, { members: [] }));

  test("a candidate has no vote left for a rival in its own term (§5.2)", () =>
    checkElectionRun(work, elections.askCandidate));
});

describe("Step 5: Split votes and randomized timeouts", () => {
  test("the election timeout is randomized on every reset (§5.2)", () =>
    checkServerRun(work, timeoutOptions, 1, drawTimeouts));
});

describe("Step 6: Count the votes", () => {
  test("a candidate becomes the leader as soon as it has a majority, in whatever order the votes arrive (§5.2)", () => {
    checkElectionRun(work, collectVotes, { runs: 30 });
    checkClusterSizes(work, "election");
  });

  test("a candidate doesn't win without a majority, and concedes to a leader or a higher term (§5.1, §5.2)", () => {
    checkElectionRun(work, elections.sendWorthlessVotes);
    checkElectionRun(work, elections.defeatCandidate);
  });

  test("a cluster's only member elects itself (§5.2)", () =>
    checkElectionRun(work, ({ actions }) => actions.timeOut(), { members: [self] }));
});

describe("Step 7: Heartbeats", () => {
  test("a leader sends every other member heartbeats, often enough to prevent an election (§5.2)", () =>
    checkElectionRun(work, (model) => elections.leadFor(model, model.state.config.electionMinMs)));

  test("a leader stays in office while a majority answers it, and never gives up on the others (§5.2)", () => {
    checkElectionRun(work, (model) => elections.leadFor(model, 2 * model.state.config.electionMaxMs));
    checkServerRun(work, threeServers, 1, ({ actions, state }) => {
      const { node, config, setup } = state;
      actions.becomeLeader();
      const { inFlight } = node.network;
      const loseRequestsToN3 = () => {
        while (inFlight[0]?.to === setup.getId("n3")) inFlight.shift();
        return false;
      };
      node.runHealthy(largeCount * config.heartbeatMs, loseRequestsToN3);
    });
  });
});

describe("Step 8: Step down", () => {
  test("a leader that sees a higher term becomes an ordinary follower (§5.1)", () => {
    checkElectionRun(work, (model) => elections.deposeLeader(model, "request"));
    checkElectionRun(work, (model) => elections.deposeLeader(model, "reply"));
  });

  test("a leader that nobody answers either keeps sending heartbeats, or steps down and starts elections (§5.2)", () =>
    checkServerRun(work, threeServers, 1, ({ actions, state: { node, config } }) => {
      actions.becomeLeader();
      node.runOutage(150 * config.heartbeatMs);
      const { lastSendMs } = node;
      assertThat(
        waitFor(node, { until: () => node.lastSendMs > lastSendMs, paceMs: config.heartbeatMs }),
        anomalies.missedHeartbeat.of(self),
        `${self} won an election, and then nobody answered it. Expected heartbeats, or else a new election, ` +
          `but it has sent nothing since ${lastSendMs} ms`,
      );
    }));

  test("a higher term alone doesn't postpone a candidate's next election (§5.2)", () => {
    // With so narrow a range, a timer that was reset is late whichever timeout it draws.
    const config = { members: fiveMembers, electionMinMs: 200, electionMaxMs: 260, heartbeatMs: 80 };
    checkServerRun(work, { through: "election", config }, 1, elections.deposeCandidateLate);
  });
});

describe("The whole part", () => {
  test("in every role, a server votes once per term and counts only valid votes, whatever arrives in between (§5.2)", () => {
    checkEvents(work, voterSweep, { through: "election" });
    checkEventPairs(work, voterPairSweep, { through: "election" });
  });

  test("a server plays every role correctly in random runs with many rivals (§5.2)", () =>
    checkServer(work, { through: "election", role: "follower" }, 20));

  test("a server plays every role correctly in random runs with many timeouts (§5.2)", () => {
    checkServer(work, { through: "election", role: "candidate" }, 40);
    checkElectionRun(work, elections.leadThroughClockJumps, { runs: 1 });
  });

  test("a server plays every role correctly in random runs with many victories (§5.2)", () =>
    checkServer(work, { through: "election", role: "leader" }, 20));

  test("in every role, a server handles higher and stale terms, and resets its timer only when it should (§5.1)", () =>
    checkServerRun(work, { through: "election" }, 100, changeRoles));

  test("a leader that can reach every follower remains the leader (§5.2)", () => {
    runScenario(scenarios.initialElection, work);
    runScenario(scenarios.reElection, work);
  });

  test("a majority elects a leader while the other servers are unreachable (§5.2)", () => {
    runScenario(scenarios.manyElections, work);
  });

  test("on an unreliable network, no term has two leaders, and a leader is eventually elected", async () => {
    await fuzz(scenarios.elections, work, { minCompleted: 0.25 });
  });

  test("it keeps serving, and serves again after a long outage", () => checkElectionLife(work));
});

describe("Costs and conventions", () => {
  test("a new leader announces itself once, and sends heartbeats right away and then every heartbeatMs (§5.2)", () =>
    checkServer(work, { through: "election", role: "leader", gradesMinorRules: true }, 15));
});
