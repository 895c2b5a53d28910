import { test } from "vitest";
import type { Json, NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { AcceptorMessage, Ballot, Exercise, PromiseReply } from "#protocol/11-paxos";
import * as work from "#work/11-paxos";
import { assertEqual, assertThat, checkNode, RestartableHarness } from "../../testkit/index.ts";
import { formatBallot } from "./cluster/invariants.ts";
import { AcceptorModel } from "./model/acceptor.ts";
import { ballot } from "./unit/ballots.ts";

const { Acceptor }: Exercise = work;

type AcceptorClass = Exercise["Acceptor"];

/** Runs the submission's acceptor as a1, against scripted proposers. */
class AcceptorHarness extends RestartableHarness<AcceptorMessage> {
  constructor(Acceptor: AcceptorClass) {
    super(() => new Acceptor(), { self: "a1", peers: ["p1", "p2", "p3", "p10"] });
  }

  /** Delivers a request and returns the reply, of which there must be exactly one. */
  request(from: NodeId, message: AcceptorMessage): AcceptorMessage {
    const sent = this.node.receive(from, message);
    const [reply] = sent;
    assertThat(
      reply !== undefined && sent.length === 1 && reply.to === from,
      `${from} sent a1 ${message.type} for ballot ${"ballot" in message ? formatBallot(message.ballot) : ""}. Expected one reply to ${from}, got ${sent.map(({ to, message }) => `${message.type} to ${to}`).join(", ") || "none"} (invariant 8)`,
    );
    return reply.message;
  }

  prepare(requestBallot: Ballot, fromSlot = 1): AcceptorMessage {
    return this.request(requestBallot.proposer, { type: "Prepare", ballot: requestBallot, fromSlot });
  }

  accept(requestBallot: Ballot, value: Json, slot = 1): AcceptorMessage {
    return this.request(requestBallot.proposer, { type: "Accept", slot, ballot: requestBallot, value });
  }

  /** Returns the proposals that a1 reports to a ballot higher than any other in these tests. */
  readAccepted(fromSlot = 1): PromiseReply["accepted"] {
    const reply = this.prepare(ballot(1_000), fromSlot);
    assertThat(
      reply.type === "PromiseReply",
      `a1 got Prepare for ballot ${formatBallot(ballot(1_000))}, the highest so far. Expected PromiseReply, got ${reply.type}`,
    );
    return [...reply.accepted].sort((a, b) => a.slot - b.slot);
  }
}

function describeReply(reply: AcceptorMessage): string {
  if (reply.type === "Nack") return `Nack (promised ${formatBallot(reply.promised)})`;
  if (reply.type !== "PromiseReply") return reply.type;
  const accepted = reply.accepted.map(
    ({ slot, ballot, value }) => `${formatValue(value)} for slot ${slot} in ballot ${formatBallot(ballot)}`,
  );
  return `PromiseReply reporting ${accepted.join(", ") || "no proposals"}`;
}

test("an acceptor follows its contract through any sequence of requests and crashes (invariants 4 and 5)", () =>
  checkNode<AcceptorMessage>((random, node) => new AcceptorModel(work, random, node)));

test("an acceptor grants a Prepare unless it has promised a higher ballot (invariant 4)", () => {
  const a1 = new AcceptorHarness(Acceptor);
  const steps: readonly (readonly [Ballot, boolean])[] = [
    [ballot(9, "p1"), true],
    [ballot(10, "p2"), true],
    [ballot(9, "p3"), false],
    [ballot(10, "p10"), false],
    [ballot(10, "p2"), true],
    [ballot(10, "p3"), true],
  ];
  const before: string[] = [];
  for (const [requestBallot, isPromised] of steps) {
    const reply = a1.prepare(requestBallot);
    assertThat(
      (reply.type === "PromiseReply") === isPromised,
      `a1 got Prepare for ballot ${formatBallot(requestBallot)}${before.length > 0 ? `, after Prepares for ${before.join(", ")}` : ""}. Expected ${isPromised ? "PromiseReply" : "Nack"}, got ${describeReply(reply)} (invariant ${isPromised ? 8 : 4})`,
    );
    const nack = reply.type === "Nack" ? reply : undefined;
    if (nack) {
      assertEqual(
        [nack.ballot, nack.promised],
        [requestBallot, ballot(10, "p2")],
        `a1 had promised ballot 10.p2, and rejected ${formatBallot(requestBallot)}. The Nack's [ballot, promised]`,
      );
    }
    before.push(formatBallot(requestBallot));
  }
});

test("an acceptor rejects an Accept below its promised ballot (invariant 4)", () => {
  const a1 = new AcceptorHarness(Acceptor);
  a1.prepare(ballot(4, "p1"));
  a1.prepare(ballot(5, "p2"));
  const staleReply = a1.accept(ballot(4, "p1"), "x");
  assertThat(
    staleReply.type === "Nack",
    `Broken promise: a1 promised ballot 5.p2, then got Accept for ballot 4.p1. Expected Nack, got ${describeReply(staleReply)} (invariant 4)`,
  );
  assertEqual(
    a1.accept(ballot(5, "p2"), "y").type,
    "Accepted",
    "a1 promised ballot 5.p2, then got Accept for that ballot. Its reply",
  );
  assertEqual(
    a1.readAccepted().map(({ value }) => value),
    ["y"],
    "a1 rejected x and accepted y. The values in its next promise (invariant 1)",
  );
});

// An Accept may reach an acceptor that never saw its Prepare.
test("accepting a proposal also promises its ballot (invariants 1 and 4)", () => {
  const a1 = new AcceptorHarness(Acceptor);
  a1.prepare(ballot(3));
  a1.accept(ballot(5), "five");
  for (const reply of [
    a1.accept(ballot(4, "p2"), "four"),
    a1.accept(ballot(4, "p2"), "four", 2),
    a1.prepare(ballot(4, "p2")),
  ]) {
    assertThat(
      reply.type === "Nack",
      `a1 promised ballot 3.p1, then accepted a proposal in 5.p1, which implies a promise. For a request in ballot 4.p2, expected Nack, got ${describeReply(reply)} (invariant 4)`,
    );
  }
  assertEqual(
    a1.readAccepted().map(({ value }) => value),
    ["five"],
    "a1 accepted five in ballot 5.p1, then got Accept for four in ballot 4.p2. The values in its next promise (invariant 1)",
  );
});

test("a promise reports the last proposal accepted in each slot (invariant 1)", () => {
  const a1 = new AcceptorHarness(Acceptor);
  const proposals: readonly (readonly [number, Ballot, Json])[] = [
    [1, ballot(2), "old"],
    [10, ballot(2), 0],
    [9, ballot(2), ""],
    [1, ballot(3, "p2"), "new"],
  ];
  for (const [slot, requestBallot, value] of proposals) {
    a1.prepare(requestBallot);
    a1.accept(requestBallot, value, slot);
  }
  assertEqual(
    a1.readAccepted(),
    [
      { slot: 1, ballot: ballot(3, "p2"), value: "new" },
      { slot: 9, ballot: ballot(2), value: "" },
      { slot: 10, ballot: ballot(2), value: 0 },
    ],
    'a1 accepted old and then new for slot 1, "" for slot 9, and 0 for slot 10. The proposals it reports for fromSlot 1 (invariant 1)',
  );
  assertEqual(
    a1.readAccepted(10).map(({ slot }) => slot),
    [10],
    "a1 has accepted proposals for slots 1, 9 and 10. The slots it reports for fromSlot 10",
  );
  assertEqual(
    a1.readAccepted().map(({ slot }) => slot),
    [1, 9, 10],
    "a1 has accepted proposals for slots 1, 9 and 10. A Prepare with fromSlot 10 must not make it forget the earlier ones. The slots it then reports for fromSlot 1 (invariant 1)",
  );
  const repeated = new AcceptorHarness(Acceptor);
  for (const requestBallot of [ballot(1), ballot(3, "p2")]) repeated.accept(requestBallot, "x");
  assertEqual(
    repeated.readAccepted().map((proposal) => formatBallot(proposal.ballot)),
    ["3.p2"],
    "a1 accepted x in ballot 1.p1 and again in 3.p2. Reported with the lower ballot, x would lose to a proposal from round 2. The ballot in its next promise (invariant 1)",
  );
  const withNoOp = new AcceptorHarness(Acceptor);
  withNoOp.accept(ballot(2), null, 1);
  assertEqual(
    withNoOp.readAccepted(),
    [{ slot: 1, ballot: ballot(2), value: null }],
    "a1 accepted a no-op (null) for slot 1. The proposals in its next promise (invariant 1)",
  );
});

// Tries every crash point, with every subset of the unsynced writes surviving.
test("promises and acceptances survive a crash (invariants 4 and 5)", () => {
  const [lower, higher] = [ballot(4, "p1"), ballot(5, "p2")];
  const createAcceptor = () => {
    const a1 = new AcceptorHarness(Acceptor);
    a1.prepare(lower);
    a1.accept(lower, "old");
    return a1;
  };
  const prepare = { type: "Prepare", ballot: higher, fromSlot: 1 } as const;
  for (const crash of createAcceptor().listCrashPoints("p2", prepare)) {
    const a1 = createAcceptor();
    const hasReplied = a1.receiveCrashAndRestart("p2", prepare, crash).before.length > 0;
    const reply = a1.accept(lower, "old");
    assertThat(
      !hasReplied || reply.type === "Nack",
      `Forgotten promise: a1 promised ballot 5.p2; ${crash.text}. For an Accept in ballot 4.p1 after the restart, expected Nack, got ${reply.type} (invariant 4)`,
    );
  }
  const accept = { type: "Accept", slot: 1, ballot: higher, value: "new" } as const;
  const createPreparedAcceptor = () => {
    const a1 = createAcceptor();
    a1.prepare(higher);
    return a1;
  };
  for (const crash of createPreparedAcceptor().listCrashPoints("p2", accept)) {
    const a1 = createPreparedAcceptor();
    const hasReplied = a1.receiveCrashAndRestart("p2", accept, crash).before.length > 0;
    const [recovered] = a1.readAccepted();
    const summary = `a1 accepted old in ballot 4.p1, then got Accept for new in 5.p2; ${crash.text}. After the restart, it reports ${recovered ? `${formatValue(recovered.value)} in ballot ${formatBallot(recovered.ballot)}` : "no proposal"}`;
    assertThat(
      !hasReplied || recovered?.value === "new",
      `Lost acceptance: ${summary}. Expected new, since it had replied Accepted (invariant 5)`,
    );
    assertThat(
      recovered !== undefined && (recovered.value === "new") === (formatBallot(recovered.ballot) === "5.p2"),
      `Corrupt acceptor state: ${summary}. Expected either old in 4.p1 or new in 5.p2 (invariant 5)`,
    );
  }
});
