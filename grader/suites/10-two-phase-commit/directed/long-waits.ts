/* Runs in which a week passes. They do without the models, which would take a pause for a missed retransmission. */

import {
  assertEqual,
  assertThat,
  LargeRun,
  maxBatchMs,
  vary,
  waitFor,
  waitLong,
} from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import type {
  CoordinatorMessage,
  Exercise,
  ParticipantMessage,
  ServiceMessage,
} from "#protocol/10-two-phase-commit";
import { anomalies } from "../rules.ts";
import { createLargeRun } from "./service.ts";

/** Long enough that a node can make up for every retry that it missed in a pause, and short enough to count down in ticks. */
const retryMs = 600_000;

/** Lets a week pass without replies, and returns whether the node then still sends `to` a message of this type. */
function isStillRetrying<Message extends { type: string }>(
  node: LargeRun<Message>,
  to: NodeId,
  type: Message["type"],
): boolean {
  waitLong(node);
  const { inFlight } = node.network;
  inFlight.length = 0;
  return waitFor(node, {
    until: () => inFlight.some((sent) => sent.to === to && sent.message.type === type),
    paceMs: retryMs,
  });
}

/** Leaves a commit unacknowledged for a week. */
export function checkOldCommit(work: Exercise): void {
  const c = new LargeRun<CoordinatorMessage>({
    self: "c",
    peers: ["p1"],
    createNode: () => new work.Coordinator({ retryMs, voteTimeoutMs: retryMs }),
    respond: (_, message) =>
      message.type === "Prepare" ? { type: "Vote", id: message.id, yes: true, result: null } : undefined,
  });
  c.deliver(app, { type: "Submit", requestId: vary("r1"), work: { p1: vary("work") } });
  c.runHealthy(4 * maxBatchMs);
  assertThat(
    isStillRetrying(c, "p1", "Commit"),
    anomalies.abandonedCommit.of("p1"),
    `c committed a transaction a week ago, and has no Ack from p1. Expected a Commit every ${retryMs} ms, but c has stopped`,
  );
}

function startParticipant(work: Exercise, cooperativeTermination: boolean) {
  const account = vary("ann");
  // The ID looks like one of the coordinator's. A participant that relies on this fails a test with a better explanation.
  const id = `c-${vary("1")}`;
  const p1 = new LargeRun<ParticipantMessage>({
    self: "p1",
    peers: ["c", "p2"],
    createNode: () => new work.Participant({ accounts: { [account]: 100 }, retryMs, cooperativeTermination }),
    respond: () => undefined,
  });
  const prepare = () => {
    p1.deliver("c", {
      type: "Prepare",
      id,
      work: [{ op: "add", account, amount: 1, ref: vary("r") }],
      participants: ["p1", "p2"],
    });
    p1.settle();
  };
  return { p1, id, prepare };
}

/** Leaves a participant in doubt for a week. */
export function checkOldDoubt(work: Exercise, { asksPeers }: { readonly asksPeers: boolean }): void {
  const { p1, id, prepare } = startParticipant(work, asksPeers);
  prepare();
  const isInquiring = isStillRetrying(p1, "c", "Inquire");
  const situation = `p1 voted yes on ${id} a week ago, and hasn't learned the outcome.`;
  assertThat(
    !p1.results.some(({ type }) => type === "Decided"),
    anomalies.unilateralDecision.of(id),
    `${situation} Expected it to keep waiting, but it sent Decided`,
  );
  assertThat(
    isInquiring,
    anomalies.missingInquiry.of(id, "c"),
    `${situation} Expected an Inquire to its coordinator every ${retryMs} ms, but p1 has stopped`,
  );
}

/** Delivers a Prepare a week after the participant has answered an inquiry about it with Abort. */
export function checkOldRefusal(work: Exercise): void {
  const { p1, id, prepare } = startParticipant(work, true);
  p1.deliver("p2", { type: "Inquire", id });
  p1.settle();
  const hasRefused = p1.network.inFlight.some(({ message }) => message.type === "Abort");
  waitLong(p1);
  prepare();
  assertThat(
    !hasRefused || !p1.network.inFlight.some(({ message }) => message.type === "Vote" && message.yes),
    anomalies.reversedAbort.of(id),
    `p1 told p2 that ${id} had aborted, and its Prepare arrived a week later. Expected a no, but p1 voted yes`,
  );
}

/** Has a service apply a credit, and pass the saga on to a peer that stays silent. A week later, the credit arrives again. */
export function checkOldEvents(work: Exercise): void {
  const account = vary("cat");
  const p2 = new LargeRun<ServiceMessage>({
    self: "p2",
    peers: ["p1", "p3"],
    createNode: () => new work.Service({ accounts: { [account]: 0 }, retryMs }),
    respond: () => undefined,
  });
  const steps = [
    { service: "p1", account: "ann", amount: -6 },
    { service: "p2", account, amount: 5 },
    { service: "p3", account: "eve", amount: 1 },
  ];
  const event = { type: "SagaEvent", seq: 1, action: "execute", sagaId: vary("s1"), steps } as const;
  p2.deliver("p1", event);
  assertThat(
    isStillRetrying(p2, "p3", "SagaEvent"),
    anomalies.stalledRelay.of("p3"),
    `p3 hasn't acknowledged p2's event for a week. Expected p2 to resend it within ${retryMs} ms, but it didn't`,
  );
  p2.deliver("p1", event);
  p2.settle();
  p2.deliver(app, { type: "GetBalance", account });
  p2.settle();
  assertEqual(
    p2.results.findLast((result) => result.type === "Balance")?.balance,
    5,
    anomalies.repeatedInput.of(account),
    "p2 applied a credit of 5 to an empty account, and a duplicate of that event arrived a week later. The balance",
  );
}

/** Completes a saga, and repeats its StartSaga a week later. */
export function checkOldSaga(work: Exercise): void {
  const { run, steps, readBalance } = createLargeRun(work, 1, retryMs);
  const sagaId = vary("s1");
  run.deliver(app, { type: "StartSaga", sagaId, steps });
  run.runHealthy(2 * retryMs);
  run.deliver("p3", { type: "SagaEvent", seq: 1, action: "complete", sagaId, steps });
  run.settle();
  const balance = readBalance();
  waitLong(run);
  run.deliver(app, { type: "StartSaga", sagaId, steps });
  run.settle();
  assertEqual(
    readBalance(),
    balance,
    anomalies.repeatedInput,
    "A saga completed, and a week later its StartSaga was repeated. The balance",
  );
}
