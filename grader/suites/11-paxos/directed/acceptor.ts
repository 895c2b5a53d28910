/* The directed runs of an acceptor: every pair of requests whose second raises something, and then a probe of both. */

import {
  type Choices,
  checkCrashSweep,
  checkNodeRuns,
  type NodeDriver,
  vary,
  waitLong,
} from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { Accept, AcceptorMessage, Exercise, Prepare } from "#protocol/11-paxos";
import { AcceptorModel, type Crashes } from "../model/acceptor.ts";

/** Creates a request, given the IDs of the two proposers in ascending order. */
type Request = (low: NodeId, high: NodeId) => Prepare | Accept;

const accept = (round: number, proposer: NodeId, slot: number, value: string): Accept => ({
  type: "Accept",
  ballot: { round, proposer },
  slot,
  value: vary(value),
});

const firsts: { readonly [name: string]: Request } = {
  "a Prepare": (proposer) => ({ type: "Prepare", ballot: { round: 9, proposer }, fromSlot: 1 }),
  "an Accept": (low) => accept(9, low, 1, "x"),
};

const seconds: { readonly [name: string]: Request } = {
  "a higher Prepare in the same round, for later slots": (_, proposer) => ({
    type: "Prepare",
    ballot: { round: 9, proposer },
    fromSlot: 2,
  }),
  "an Accept in the same ballot": (low) => accept(9, low, 2, "y"),
  "a higher Accept of the same value": (_, high) => accept(9, high, 1, "x"),
  "a higher Accept of another value": (low) => accept(10, low, 1, "y"),
};

function send(request: Request) {
  return ({ peers }: AcceptorModel, node: NodeDriver<AcceptorMessage>) => {
    const message = request(...(peers.toSorted() as [NodeId, NodeId]));
    node.deliver(message.ballot.proposer, message);
  };
}

/** Tries the first ballot again, and then asks for everything. */
function probe(a1: AcceptorModel, node: NodeDriver<AcceptorMessage>): void {
  send((low) => accept(9, low, 3, "z"))(a1, node);
  node.settle();
  send((proposer) => ({ type: "Prepare", ballot: { round: 11, proposer }, fromSlot: 1 }))(a1, node);
}

/** Sends each pair of requests, with a crash during or after the second if `crashes` is set. */
export function checkRequestPairs(work: Exercise, crashes: Crashes): void {
  const createModel = (random: Choices, node: NodeDriver<AcceptorMessage>) =>
    new AcceptorModel(work, random, node, crashes);
  const pairs = Object.entries(firsts).flatMap(([firstName, first]) =>
    Object.entries(seconds).map(([secondName, second]) => ({
      description: `a1 gets ${firstName} and ${secondName}`,
      setUp: send(first),
      run: send(second),
      query: send((low, high) => ({ type: "Prepare", ballot: second(low, high).ballot, fromSlot: 1 })),
      finish: probe,
    })),
  );
  if (crashes === "anywhere") {
    checkCrashSweep(createModel, ...pairs);
    return;
  }
  checkNodeRuns(
    createModel,
    pairs.map(({ description, setUp, run }) => ({
      description: `${description}${crashes === "none" ? "" : ", and then crashes"}`,
      run(a1, node) {
        for (const sendRequest of [setUp, run]) {
          sendRequest(a1, node);
          node.settle();
        }
        if (crashes !== "none") node.crash();
        probe(a1, node);
      },
    })),
  );
}

/** Probes an acceptor a week after its last request, since neither a promise nor a vote ever expires. */
export function checkOldPromise(work: Exercise): void {
  checkNodeRuns<AcceptorMessage, AcceptorModel>(
    (random, node) => new AcceptorModel(work, random, node, "none"),
    [
      {
        description: "a1 gets an Accept and a higher Prepare, and then nothing for a week",
        run(a1, node) {
          send((low) => accept(9, low, 1, "x"))(a1, node);
          node.settle();
          send((_, proposer) => ({ type: "Prepare", ballot: { round: 10, proposer }, fromSlot: 1 }))(
            a1,
            node,
          );
          waitLong(node);
          probe(a1, node);
        },
      },
    ],
  );
}
