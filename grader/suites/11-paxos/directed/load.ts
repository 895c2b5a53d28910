import { checkUnderLoad } from "#engine/testkit/index.ts";
import { type ClaimReader, checkClaims, type DurabilityClaim } from "#lib/harness";
import { earlySendMark as mark } from "#lib/sim";
import type { Accepted, AcceptorMessage, Ballot, Exercise, PromiseReply } from "#protocol/11-paxos";
import { anomalies } from "../rules.ts";

/** The run has one proposer, so rounds alone order its ballots. */
const toBallot = (round: number): Ballot => ({ round, proposer: "p1" });

function claimPromise(reply: PromiseReply): DurabilityClaim<AcceptorMessage> {
  const { round } = reply.ballot;
  return {
    subject: "the promise",
    clues: [String(round)],
    anomaly: anomalies.brokenPromise.citing({ type: reply.type, ballot: reply.ballot, mark }).of("a1"),
    action: `a1 promised ballot ${round}.p1`,
    describeLoss(a1) {
      const accept = { type: "Accept", ballot: toBallot(round - 1), slot: 1_000_000, value: "late" } as const;
      return (
        a1.ask("p1", accept, { type: "Accepted" }) &&
        `it accepted a value in ballot ${round - 1}.p1. Expected a write and a sync before the PromiseReply`
      );
    },
  };
}

function claimVote(reply: Accepted): DurabilityClaim<AcceptorMessage> {
  const { ballot, slot } = reply;
  return {
    subject: `slot ${slot}`,
    clues: [`v${slot}`],
    anomaly: anomalies.lostAcceptance.citing({ ...reply, mark }).of("a1"),
    action: `a1 accepted a value for slot ${slot} in ballot ${ballot.round}.p1`,
    describeLoss(a1) {
      const prepare = { type: "Prepare", ballot: toBallot(1_000_000), fromSlot: slot } as const;
      const reported = a1.ask("p1", prepare, { type: "PromiseReply" })?.accepted;
      if (!reported || reported.some((each) => each.slot === slot && each.ballot.round >= ballot.round))
        return undefined;
      return "its PromiseReply to a higher ballot didn't report that. Expected a write and a sync before the Accepted";
    },
  };
}

const acceptorClaims: ClaimReader<AcceptorMessage> = {
  onSend(_to, message) {
    if (!message.ballot) return undefined;
    if (message.type === "PromiseReply") return claimPromise(message);
    return message.type === "Accepted" ? claimVote(message) : undefined;
  },
};

export function checkAcceptorLoad({ Acceptor }: Exercise): void {
  checkUnderLoad<AcceptorMessage>(() => {
    let round = 2;
    return {
      server: "a1",
      nodes: { a1: () => new Acceptor() },
      peers: ["p1"],
      client: "p1",
      operations: {
        Accept: (slot) => [
          {
            request: { type: "Accept", ballot: toBallot(round), slot, value: `v${slot}` },
            reply: { type: "Accepted", slot },
          },
        ],
        Prepare: (slot) => [
          {
            request: { type: "Prepare", ballot: toBallot(++round), fromSlot: Math.max(1, slot - 3) },
            reply: { type: "PromiseReply" },
          },
        ],
      },
      invariants: [checkClaims(anomalies.lostAcceptance, { a1: acceptorClaims }, ["p1"])],
      timeoutMs: 1000,
    };
  });
}
