import {
  assertThat,
  Choices,
  checkCrashSweep,
  checkDirectedRuns,
  checkIdsAfterEarlyCrash,
  checkNodeRun,
  type DirectedRun,
  vary,
  varyNumber,
} from "#engine/testkit/index.ts";
import { app } from "#lib/sim";
import { joinWords, pluralize } from "#lib/text";
import type { Exercise, Message, ReplicaConfig, Row } from "#protocol/04-quorum-store";
import { ReplicaModel } from "../model/replica.ts";
import type { Features } from "../model/setup.ts";
import { anomalies } from "../rules.ts";
import { baseConfig, formatEntry, formatReply, makeRow } from "../scenarios/rows.ts";
import type { Scripts } from "./replica.ts";
import { assertNoSecondReply, operationMs, ReplicaHarness } from "./replica-harness.ts";

/** The features of a directed run, whose fractions must be 1. Unless they say otherwise, the node is a replica and coordinates. */
type RunFeatures = Partial<Omit<Features, "faults">>;

const runDefaults: Features = { role: "coordinator", isReplica: true, faults: "all" };

/** Checks a `Replica` against its contract in one directed run, without crashes. */
export function checkReplicaRun(
  work: Exercise,
  features: RunFeatures,
  run: (scripts: Scripts) => void,
): void {
  checkNodeRun<Message, ReplicaModel>(
    (_, node) => new ReplicaModel(work, { ...runDefaults, ...features }, new Choices([]), node),
    ({ scripts }, node) => {
      node.gradesMinorRules = features.gradesMinorRules ?? false;
      run(scripts);
      scripts.read();
    },
  );
}

/** Repeats a directed run with a crash at each point. By default, the audit reads the key. */
export function checkReplicaCrashes(
  work: Exercise,
  features: RunFeatures,
  run: (scripts: Scripts) => void,
  audit = (scripts: Scripts) => scripts.read(),
): void {
  checkCrashSweep<Message, ReplicaModel>(
    (random, node) => new ReplicaModel(work, { ...runDefaults, ...features }, random, node),
    { run: ({ scripts }) => run(scripts), audit: ({ scripts }) => audit(scripts) },
  );
}

export function checkRowCrashes(work: Exercise): void {
  checkReplicaCrashes(work, { role: "replica" }, (scripts) => scripts.storeRivals());
  checkReplicaCrashes(work, { role: "replica" }, (scripts) => scripts.storeSupersededRow());
}

export function checkEarlyCrashes(work: Exercise): void {
  checkIdsAfterEarlyCrash<Message>({
    start: () => new ReplicaHarness(work.Replica, baseConfig, "n6"),
    listRequests: (round) => [1, 2].map((id) => [app, { type: "Get", id, key: vary(`k${round}${id}`) }]),
    readId: (message) => (message.type === "ReplicaRead" ? message.opId : undefined),
    createAnomaly: (id) => anomalies.reusedOpId.of(id),
  });
}

export function checkVersionCrashes(work: Exercise): void {
  for (const isReplica of [true, false])
    checkReplicaCrashes(
      work,
      { isReplica },
      (scripts) => scripts.overlapPuts(),
      (scripts) => scripts.readAndOverwrite(),
    );
}

/**
 * Has n6, which isn't a replica, run one operation on a key whose newest row is on n2, on n3 or on both. In the last
 * case n1 responds too, so that one response is more than the quorum needs.
 */
export function forEachQuorum(
  work: Exercise,
  type: "Get" | "Put",
  check: (n6: ReplicaHarness, id: number, latest: Row, situation: string) => void,
): void {
  const counter = varyNumber(9, 2, 500);
  const latest = makeRow(vary("x"), counter, "n2", vary("v2"));
  const older = makeRow(latest.key, counter - 1, "n3", vary("v1"));
  for (const holders of [["n2"], ["n3"], ["n2", "n3"]]) {
    const responders = holders.length === 1 ? ["n2", "n3"] : baseConfig.replicas;
    const n6 = new ReplicaHarness(work.Replica, baseConfig, "n6");
    for (const peer of responders) n6.storeOnPeer(peer, holders.includes(peer) ? latest : older);
    const id = n6.submit(type, latest.key, "v3");
    n6.run(responders, operationMs);
    const situation =
      `W = R = 2, and ${joinWords(responders, "and")} answer every request of n6's ${type}. ` +
      `The newest row, ${formatEntry(latest)}, is on ${joinWords(holders, "and")}`;
    assertThat(
      n6.findReply(id)?.outcome === "ok",
      anomalies.stalledOperation.of(latest.key),
      `${situation}. Expected the outcome "ok", got ${formatReply(n6.findReply(id))}`,
    );
    check(n6, id, latest, situation);
    const replyType = type === "Get" ? "ReadReply" : "WriteReply";
    assertThat(
      n6.listSent(replyType).length > 0,
      anomalies.stalledOperation.of(latest.key),
      `${situation}. Expected a ${replyType}, got ${formatReply(n6.findReply(id))}`,
    );
    assertNoSecondReply(n6.listSent(replyType), latest.key, situation);
  }
}

/** Has `self` run an operation that only the first few replicas answer. It must succeed if it has its quorums, and not otherwise. */
function createQuorumRun(
  work: Exercise,
  type: "Get" | "Put",
  config: ReplicaConfig,
  self: string,
  liveCount: number,
): DirectedRun {
  const { replicas, r, w } = config;
  return (run) => {
    const role = replicas.includes(self) ? `including ${self} itself` : `of which ${self} wasn't one`;
    run.step(
      `N = ${replicas.length}, R = ${r} and W = ${w}, and ${pluralize(liveCount, "replica")} answered, ${role}`,
    );
    const key = vary("x");
    const node = new ReplicaHarness(work.Replica, config, self);
    const id = node.submit(type, key, "v1");
    node.run(
      replicas.slice(0, liveCount).filter((peer) => peer !== self),
      operationMs,
    );
    const isOk = node.findReply(id)?.outcome === "ok";
    if (type === "Get") {
      assertThat(
        liveCount >= r || !isOk,
        anomalies.readWithoutQuorum.of(key),
        `get ${key} succeeded with fewer than R responses`,
      );
    } else {
      assertThat(
        liveCount >= w || !isOk,
        anomalies.writeWithoutQuorum.of(key),
        `put ${key} succeeded with fewer than W acks`,
      );
      assertThat(
        liveCount >= r || node.listSent("ReplicaWrite").length === 0,
        anomalies.prematureVersion.of(key),
        `put ${key} chose a version with fewer than R responses`,
      );
    }
    assertThat(
      isOk || liveCount < (type === "Get" ? r : Math.max(r, w)),
      anomalies.stalledOperation.of(key),
      `${type.toLowerCase()} ${key} had enough replicas, but didn't succeed`,
    );
  };
}

/** Tries every R and W for up to five replicas, with just enough of them answering, and with one too few. */
export function sweepQuorumSizes(work: Exercise, type: "Get" | "Put"): void {
  const runs: DirectedRun[] = [];
  for (let n = 1; n <= 5; n++) {
    const replicas = Array.from({ length: n }, (_, i) => `n${i + 1}`);
    for (let r = 1; r <= n; r++)
      for (let w = 1; w <= n; w++)
        for (const liveCount of new Set(type === "Get" ? [r - 1, r] : [r - 1, r, w - 1, w]))
          for (const self of n <= 3 && liveCount > 0 ? ["n6", "n1"] : ["n6"])
            runs.push(createQuorumRun(work, type, { ...baseConfig, replicas, r, w }, self, liveCount));
  }
  checkDirectedRuns(runs);
}

export function checkRepairCrashes(work: Exercise): void {
  checkReplicaCrashes(work, { readRepair: 1 }, (scripts) => scripts.repairSelf());
}

export function checkPurgeCrashes(work: Exercise): void {
  checkReplicaCrashes(work, { deletes: 1, purging: 1 }, (scripts) => scripts.writeAfterPurge("ReplicaWrite"));
}

/** A repair that leaves after its Get's timeout could arrive after a grace period, and resurrect a value. */
export function checkLateRepair(work: Exercise): void {
  checkReplicaRun(work, { deletes: 1, purging: 1, readRepair: 1 }, (scripts) =>
    scripts.respondAfterTimeout(),
  );
}

export function checkHintCrashes(work: Exercise): void {
  checkReplicaCrashes(
    work,
    { role: "fallback", isReplica: false, hints: 1, sloppy: 1 },
    (scripts) => scripts.hintRivals(),
    (scripts) => scripts.awaitHandoff(),
  );
}

export function checkSloppyQuorums(work: Exercise): void {
  checkReplicaRun(work, { hints: 1, sloppy: 1 }, (scripts) => scripts.useRowOnFallbacks());
  checkReplicaRun(work, { hints: 1, sloppy: 1 }, (scripts) => scripts.repeatResponses());
}

export function checkMergeCrashes(work: Exercise): void {
  const features = { antiEntropy: 1, deletes: 1, purging: 1 };
  checkReplicaCrashes(work, features, (scripts) => scripts.mergeRivals());
  checkReplicaCrashes(work, features, (scripts) => scripts.writeAfterPurge("MerkleRows"));
}

export function checkWriteBackRaces(work: Exercise): void {
  checkReplicaRun(work, { writeBack: 1 }, (scripts) => scripts.respondDuringWriteBack());
  checkReplicaRun(work, { writeBack: 1 }, (scripts) => scripts.readUnfinishedPut());
  checkReplicaRun(work, { writeBack: 1, isReplica: false }, (scripts) => scripts.readEqualValues());
}
