/* The coordinator's directed runs. */

import {
  assertThat,
  type CrashWorkload,
  checkCrashSweep,
  maxBatchMs,
  type NodeDriver,
  type NodeRun,
} from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { pluralize } from "#lib/text";
import type { CoordinatorMessage, Exercise, TransactionId } from "#protocol/10-two-phase-commit";
import { CoordinatorModel, checkCoordinator } from "../model/coordinator.ts";
import { anomalies } from "../rules.ts";
import { CoordinatorHarness } from "./coordinator-harness.ts";
import { defineRunsCheck, finishRun } from "./shared.ts";

const config = { retryMs: 2000, voteTimeoutMs: 9000 };

/** Checks transactions of several sizes, up to more participants than a 64-bit mask can track. */
export function checkUnanimity(work: Exercise, { hasAcks }: { readonly hasAcks: boolean }): void {
  for (const size of [3, 1, 2, 4, 5, 12, 70]) checkVoteCounting(work, size, hasAcks);
}

/** Delivers the participants' votes one at a time, mixed with duplicates and with a yes from an outsider. */
function checkVoteCounting(work: Exercise, size: number, hasAcks: boolean): void {
  const options = {
    faults: "network",
    hasInquiries: false,
    config,
    peerCount: 71,
    endsEarly: !hasAcks,
  } as const;
  checkCoordinator(work, options, 3, (c, random, node) => {
    const [outsider, ...candidates] = c.peers as [NodeId, ...NodeId[]];
    const participants = candidates.slice(0, size);
    c.submit(participants);
    node.settle();
    const [id] = c.ids as [TransactionId];
    for (const peer of random.shuffle([outsider, ...participants])) {
      c.vote(id, peer, true);
      if (random.chance(0.3)) c.vote(id, peer, true);
      node.settle();
    }
    if (!hasAcks) return;
    for (const peer of random.shuffle(participants).slice(1)) {
      c.ack(id, peer);
      if (random.chance(0.3)) c.ack(id, peer);
    }
  });
}

/** Sets c's clock back while it waits for votes that never arrive. */
export function checkClockJump(work: Exercise): void {
  checkCoordinator(
    work,
    { faults: "network", hasInquiries: false, config, endsEarly: true },
    1,
    (c, _, node) => {
      const jumpMs = 10 * config.voteTimeoutMs;
      // A clock that starts near 0 has no room to jump back.
      node.jumpClock(jumpMs);
      c.submit(c.peers);
      node.settle();
      node.jumpClock(-jumpMs);
      node.runOutage(2 * config.voteTimeoutMs);
    },
  );
}

type Step = (c: CoordinatorModel, node: NodeDriver<CoordinatorMessage>) => void;

const getId = (c: CoordinatorModel) => c.ids[0] as TransactionId;
const getPeer = (c: CoordinatorModel, index: number) => c.peers[index] as NodeId;
const submit: Step = (c) => c.submit(c.peers);
const vote =
  (index: number, yes: boolean): Step =>
  (c) =>
    c.vote(getId(c), getPeer(c, index), yes);
const ack =
  (index: number): Step =>
  (c) =>
    c.ack(getId(c), getPeer(c, index));
const wait =
  (ms: number): Step =>
  (_, node) =>
    node.advance(ms);
const voteAll: Step = (c) => {
  for (const peer of c.peers) c.vote(getId(c), peer, true);
};
const voteOnSecond =
  (index: number): Step =>
  (c) =>
    c.vote(c.ids[1] as TransactionId, getPeer(c, index), true);
const inquire: Step = (c, node) => {
  for (const peer of c.peers) node.deliver(peer, { type: "Inquire", id: getId(c) });
};

/** The life of a commit with two participants, after its Submit. */
const commitSteps = {
  "the first yes": vote(0, true),
  "the last yes": vote(1, true),
  "the first Ack": ack(0),
  "a duplicate of the first Ack": ack(0),
  "the last Ack": ack(1),
};

/** Returns the life of a commit with any number of participants. All but the last of them act together. */
function listCommitSteps(peerCount: number): { readonly [name: string]: Step } {
  if (peerCount === 2) return commitSteps;
  const last = peerCount - 1;
  if (last === 0) return { "the only yes": vote(0, true), "the only Ack": ack(0) };
  const forOthers =
    (getStep: (index: number) => Step): Step =>
    (c, node) => {
      for (let i = 0; i < last; i++) getStep(i)(c, node);
    };
  return {
    "the earlier votes": forOthers((i) => vote(i, true)),
    "the last yes": vote(last, true),
    "the earlier Acks": forOthers(ack),
    "the last Ack": ack(last),
  };
}

/** Commits a transaction while an earlier one is still being retransmitted, which must not give the new decision away. */
function createSecondCommit(hasInquiries: boolean): CrashWorkload<CoordinatorMessage, CoordinatorModel> {
  return {
    description: "c gets the last yes for a second transaction, while the first has no Ack",
    setUp(c, node) {
      for (const step of [submit, voteAll, submit, voteOnSecond(0)]) {
        step(c, node);
        node.settle();
      }
    },
    run: voteOnSecond(1),
    finish(c, node) {
      if (hasInquiries) node.deliver(getPeer(c, 1), { type: "Inquire", id: c.ids[1] as TransactionId });
      finishRun(c, node);
    },
  };
}

/** Crashes c at every step of a commit, with one to five participants. They then ask about it at once, and repeat their votes. */
export function checkCommitPoint(work: Exercise, hasInquiries: boolean): void {
  for (const peerCount of [2, 1, 3, 4, 5]) {
    const options = { faults: "crashes", hasInquiries, config, peerCount } as const;
    const steps = listCommitSteps(peerCount);
    const workloads = Object.entries(steps).map(
      ([name, run], index): CrashWorkload<CoordinatorMessage, CoordinatorModel> => ({
        description: `c gets ${name} for a transaction with ${pluralize(peerCount, "participant")}`,
        setUp(c, node) {
          submit(c, node);
          for (const step of Object.values(steps).slice(0, index)) {
            node.settle();
            step(c, node);
          }
        },
        run,
        query(c, node) {
          if (hasInquiries) inquire(c, node);
          voteAll(c, node);
        },
        finish(c, node) {
          if (hasInquiries) inquire(c, node);
          voteAll(c, node);
          node.settle();
          ack(0)(c, node);
          if (hasInquiries) inquire(c, node);
          finishRun(c, node);
        },
      }),
    );
    if (peerCount === 2) workloads.push(createSecondCommit(hasInquiries));
    checkCrashSweep((random, node) => new CoordinatorModel(work, options, random, node), ...workloads);
  }
}

/** Each history has a message that arrives once it must no longer count, or in the very instant of the timeout. */
const histories: { readonly [description: string]: readonly Step[] } = {
  "a commit is acknowledged twice by one participant, and then by the other": Object.values(commitSteps),
  "a commit is acknowledged twice by one participant, and not by the other": [
    voteAll,
    ack(0),
    ack(0),
    wait(3 * config.retryMs),
  ],
  "the last Ack arrives twice": [voteAll, ack(0), ack(1), ack(1)],
  "both participants vote yes in the same instant": [voteAll],
  "a participant votes no, and then both vote yes": [vote(0, false), vote(0, true), vote(1, true)],
  "a participant votes no after the commit": [vote(0, true), vote(1, true), vote(0, false)],
  "the vote timeout passes after the commit": [vote(0, true), vote(1, true), wait(2 * config.voteTimeoutMs)],
  "the last yes arrives long after the timeout": [
    vote(0, true),
    wait(2 * config.voteTimeoutMs),
    vote(1, true),
  ],
  // The Submit, the first yes and the wait are each followed by a batch's worth of time.
  "the last yes arrives in the instant of the timeout": [
    vote(0, true),
    wait(config.voteTimeoutMs - 3 * maxBatchMs),
    vote(1, true),
  ],
};

/** Makes a run of each history, which starts with a Submit. With inquiries, both participants ask after every step. */
function listRuns(
  scripts: typeof histories,
  hasInquiries: boolean,
): NodeRun<CoordinatorMessage, CoordinatorModel>[] {
  return Object.entries(scripts).map(([description, steps]) => ({
    description: `${description}${hasInquiries ? ", and both ask about it after every step" : ""}`,
    run(c, node) {
      for (const step of [submit, ...steps]) {
        step(c, node);
        node.settle();
        if (hasInquiries) inquire(c, node);
      }
    },
  }));
}

/** Runs each of the histories. */
export function checkLateMessages(work: Exercise, hasInquiries: boolean): void {
  checkCoordinatorRuns(
    work,
    { faults: "network", hasInquiries, config, peerCount: 2 },
    listRuns(histories, hasInquiries),
  );
}

/** Checks that an Ack ends the retransmissions to its sender. */
export function checkAcksEndCommits(work: Exercise): void {
  const steps = [voteAll, ack(0), wait(2 * config.retryMs), ack(1)];
  checkCoordinatorRuns(
    work,
    { faults: "network", hasInquiries: false, config, peerCount: 2, gradesMinorRules: true },
    listRuns({ "one participant acknowledges a commit long before the other": steps }, false),
  );
}

/** Runs histories that end with the first phase, so that no Commit is acknowledged or due again. */
function checkFirstPhase(work: Exercise, scripts: typeof histories, retryMs = config.retryMs): void {
  const options = {
    faults: "network",
    hasInquiries: false,
    config: { ...config, retryMs },
    peerCount: 2,
    endsEarly: true,
  } as const;
  checkCoordinatorRuns(work, options, listRuns(scripts, false));
}

/** Checks the Prepares alone. */
export function checkPrepares(work: Exercise): void {
  checkFirstPhase(work, { "the application submits two transactions": [submit] });
  checkCoordinator(
    work,
    { faults: "none", hasInquiries: false, config, peerCount: 4, endsEarly: true },
    3,
    (c) => {
      for (const count of [1, 4, 2, 3]) c.submit(c.peers.slice(-count));
    },
  );
  const issuers = new Map<TransactionId, NodeId>();
  // Without a separator, transaction 11 of c and transaction 1 of c1 would have the same ID.
  for (const [self, count] of Object.entries({ d: 1, c: 12, c1: 2 })) {
    const coordinator = new CoordinatorHarness(work, self);
    for (let i = 0; i < count; i++) {
      const id = coordinator.submit();
      assertThat(
        !issuers.has(id),
        anomalies.reusedId.of(id),
        `the coordinator ${self} issued ${id}, which ${issuers.get(id)} had already used`,
      );
      issuers.set(id, self);
    }
  }
}

/** Checks transactions on which every vote is a yes. */
export function checkYesVotes(work: Exercise): void {
  checkFirstPhase(work, {
    "both participants vote yes": [vote(0, true), vote(1, true)],
    "both votes arrive twice": [vote(0, true), vote(0, true), vote(1, true), vote(1, true)],
    "both votes arrive again after the commit": [voteAll, voteAll],
    "both votes arrive again after the next transaction has begun": [voteAll, submit, voteAll],
    "the votes on two transactions alternate": [
      submit,
      vote(0, true),
      voteOnSecond(1),
      vote(1, true),
      voteOnSecond(0),
    ],
  });
}

/** Checks that a no isn't counted as a yes. The model can't, because it would also demand an abort. */
export function checkNoVoteIsNotCounted(work: Exercise): void {
  const c = new CoordinatorHarness(work);
  const id = c.submit(["p1", "p2"]);
  const sent = [...c.vote(id, "p1", true), ...c.vote(id, "p2", false)];
  assertThat(
    sent.every(({ message }) => message.type !== "Commit"),
    anomalies.prematureCommit.of(id),
    `p2 voted no on ${id}, but c sent Commit`,
  );
}

/** Checks when a transaction must abort, and when it no longer may. */
export function checkAborts(work: Exercise): void {
  const timeOut = wait(2 * config.voteTimeoutMs);
  const almostTimeOut = wait(config.voteTimeoutMs - 100);
  checkFirstPhase(work, {
    "one participant votes yes, and the other no": [vote(0, true), vote(1, false)],
    "one participant votes yes, and the other never replies": [vote(0, true), timeOut],
    "a no is followed by another, by two yes votes and by the timeout": [
      vote(0, false),
      vote(1, false),
      voteAll,
      timeOut,
    ],
    "both votes arrive after the timeout": [timeOut, voteAll],
    "one vote arrives just before the timeout": [almostTimeOut, vote(0, true), wait(2 * config.retryMs)],
    "both votes arrive just before the timeout": [almostTimeOut, voteAll],
    "a second transaction starts just before the first times out": [almostTimeOut, submit, timeOut],
  });
  checkFirstPhase(
    work,
    { "a no and the timeout follow the commit": [voteAll, vote(0, false), timeOut] },
    10 * config.voteTimeoutMs,
  );
}

/** Runs hundreds of transactions at once. Some abort, some finish, and most still await one Ack. */
export function checkManyTransactions(
  work: Exercise,
  hasInquiries: boolean,
  faults: "network" | "crashes" = "crashes",
): void {
  checkCoordinator(work, { faults, hasInquiries, config }, 1, (c, _, node) => {
    const [first, second] = c.peers as [NodeId, NodeId];
    node.plannedCrash = undefined;
    for (let i = 0; i < (hasInquiries ? 150 : 400); i++) c.submit([first, second]);
    node.settle();
    const { ids } = c;
    for (const id of ids) c.vote(id, first, true);
    for (const [i, id] of ids.entries()) c.vote(id, second, i % 7 !== 1);
    node.settle();
    for (const id of ids) c.ack(id, first);
    for (const id of ids.filter((_, i) => i % 7 === 0)) c.ack(id, second);
    node.runOutage(config.retryMs + 2 * maxBatchMs);
    if (hasInquiries) for (const id of ids) node.deliver(second, { type: "Inquire", id });
    node.settle();
    node.network.inFlight.length = 0;
    if (faults === "crashes") node.crash(-1);
  });
}

/** Leaves a commit unacknowledged for thousands of retransmissions. */
export function checkLongOutage(work: Exercise): void {
  checkCoordinator(work, { faults: "network", hasInquiries: false, config }, 1, (c, _, node) => {
    c.submit(c.peers.slice(0, 1));
    node.settle();
    for (const id of c.ids) c.vote(id, c.peers[0] as NodeId, true);
    node.runOutage(1200 * config.retryMs);
  });
}

/** Leaves a commit unacknowledged before and after a restart, and holds the coordinator to its pace. */
export function checkCommitPace(work: Exercise): void {
  const options = { faults: "network", hasInquiries: false, config, gradesMinorRules: true } as const;
  checkCoordinator(work, options, 1, (c, _, node) => {
    c.submit(c.peers.slice(0, 1));
    node.settle();
    for (const id of c.ids) c.vote(id, c.peers[0] as NodeId, true);
    node.runOutage(20 * config.retryMs);
    node.crash();
    node.runOutage(3 * config.retryMs);
  });
}

const checkCoordinatorRuns = defineRunsCheck(CoordinatorModel);
