import { assertThat, drawJson, drawNodeIds, fail, ModelBase, type NodeModel } from "#engine/testkit/index.ts";
import { canonical, type Json, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type {
  Accept,
  AcceptorMessage,
  Ballot,
  Exercise,
  Nack,
  Prepare,
  PromiseReply,
  Proposal,
} from "#protocol/11-paxos";
import { anomalies } from "../rules.ts";
import { formatBallot, isHigher, isReported } from "../scenarios/invariants.ts";
import { type AcceptedSlots, findHighest } from "./acceptors.ts";

export type Crashes = "none" | "between handlers" | "anywhere";

/** A request that the acceptor has received and not yet answered. */
interface OpenRequest {
  readonly from: NodeId;
  readonly request: Prepare | Accept;
  /** What earlier replies had committed the acceptor to when the request arrived. */
  readonly promised: Ballot | undefined;
  accepted: AcceptedSlots;
  /** Whether its ballot has since got a Nack, which doesn't say which request it answers. */
  isRefused?: boolean;
  /** The `fromSlot` of each Prepare in its ballot that was open at the same time. A promise may answer any of them. */
  readonly fromSlots: Set<number>;
}

/**
 * The contract of an acceptor.
 *
 * Its replies commit it to a promise and to one proposal per slot. A request that it hasn't answered may or may not
 * have taken effect, because of batching or a crash, so the model allows both until a reply shows which. The replies
 * in a batch may leave in any order.
 */
export class AcceptorModel
  extends ModelBase<Exercise, AcceptorMessage, Crashes>
  implements NodeModel<AcceptorMessage>
{
  readonly self = "a1";
  readonly peers = drawNodeIds(this.random, 2, "p");
  readonly timeScaleMs = 100;
  protected readonly sendsAccepts: boolean = true;
  readonly events = {
    prepare: { weight: 2, run: () => this.#sendRequest("Prepare") },
    accept: { weight: 3, isEnabled: () => this.sendsAccepts, run: () => this.#sendRequest("Accept") },
  };
  readonly faultWeights = {
    crash: this.options === "none" ? 0 : 15,
    crashInHandler: this.options === "anywhere" ? 25 : 0,
  };
  // Some runs cross from 9 to 10, where numbers and strings sort differently.
  readonly #firstSlot = this.random.pick([1, 8]);
  #round = this.random.pick([1, 8, 98]);
  /** The value that each ballot proposes for each slot. Correct proposers never change it. */
  readonly #values = new Map<string, Json>();
  readonly #received: (Prepare | Accept)[] = [];
  readonly #replies: [NodeId, AcceptorMessage][] = [];
  #open: OpenRequest[] = [];
  /** The promises that have been sent, with the first slot that each covers. */
  readonly #promises: (PromiseReply & { readonly fromSlot: number })[] = [];
  /** The highest ballot that a reply has committed the acceptor to. */
  #promised?: Ballot;
  /** The latest proposal for each slot that a reply has committed the acceptor to. */
  readonly #accepted: Map<number, Proposal> = new Map();
  readonly #nacked = new Set<Prepare | Accept>();

  createNode() {
    return new this.work.Acceptor();
  }

  #sendRequest(type: "Prepare" | "Accept"): void {
    const random = this.random;
    if (random.chance(0.3)) this.#round++;
    const ballot = { round: Math.max(1, this.#round - random.int(2)), proposer: random.pick(this.peers) };
    const slot = this.#firstSlot + random.int(3);
    this.node.deliver(
      ballot.proposer,
      type === "Prepare"
        ? { type, ballot, fromSlot: slot }
        : { type, ballot, slot, value: this.#getValue(ballot, slot) },
    );
  }

  #getValue(ballot: Ballot, slot: number): Json {
    const key = `${formatBallot(ballot)} ${slot}`;
    if (!this.#values.has(key)) this.#values.set(key, drawJson(this.random));
    return this.#values.get(key) as Json;
  }

  onDeliver(from: NodeId, message: AcceptorMessage): void {
    const request = { ...message } as Prepare | Accept;
    const open: OpenRequest = {
      from,
      request,
      promised: this.#promised,
      accepted: new Map(this.#accepted),
      fromSlots: new Set(),
    };
    this.#received.push(open.request);
    this.#open.push(open);
    this.node.expectWithin(
      0,
      () => open.isRefused || !this.#open.includes(open),
      anomalies.missingReply.of("a1", from),
      () => `a1 got ${describeRequest(open.request)}. Expected a reply, got none`,
    );
  }

  onCrash(): void {
    this.#open = [];
  }

  onSend(to: NodeId, reply: AcceptorMessage): void {
    const candidates = this.#open.filter(({ from, request }) => from === to && isReplyTo(reply, request));
    // Within a ballot, the requests that are granted precede those that are refused.
    const open = reply.type === "Nack" ? findRefused(candidates, reply) : candidates[0];
    const isInvented = () =>
      reply.type === "Accepted" && !this.#received.some((request) => isReplyTo(reply, request));
    if (open === undefined && this.#replies.some((sent) => canonical(sent) === canonical([to, reply]))) {
      // The network could have duplicated the reply just as well.
      const text = `a1 sent ${to} the same ${reply.type} twice. Expected one reply per request`;
      return assertThat(!this.node.gradesMinorRules, anomalies.repeatedReply.of("a1", to), text);
    }
    this.#replies.push([to, reply]);
    if (open === undefined)
      fail(
        (isInvented() ? anomalies.phantomAcceptance : anomalies.strayReply).of("a1", to),
        `a1 sent ${to} ${reply.type} for ballot ${formatBallot(reply.ballot)}, ` +
          "but has no such request to answer. Expected exactly one reply per request",
      );
    this.#open.splice(this.#open.indexOf(open), 1);
    const { request } = open;
    // A request that stays open may stand in for one that an earlier reply was counted for, so it passes those slots on too.
    const slots = candidates.flatMap(({ request: other, fromSlots }) =>
      other.type === "Prepare" ? [other.fromSlot, ...fromSlots] : [],
    );
    for (const { fromSlots } of candidates) for (const slot of slots) fromSlots.add(slot);
    if (reply.type === "Nack") {
      for (const other of candidates) other.isRefused = true;
      return this.#checkNack(open, reply);
    }
    // The reply may answer a duplicate, and have overtaken the first one, which is then still to come.
    if (request.type === "Prepare" && this.node.mayBeHoldingMessages)
      for (const other of candidates) other.accepted = open.accepted;
    const promised = this.#findContradictedPromise(request) ?? open.promised;
    assertThat(
      !promised || !isHigher(promised, request.ballot),
      anomalies.brokenPromise.of("a1", formatBallot(request.ballot), promised && formatBallot(promised)),
      `a1's earlier replies promised ballot ${promised && formatBallot(promised)}. ` +
        `For ${describeRequest(request)}, expected Nack, got ${reply.type}`,
    );
    this.#recordPromise(request.ballot);
    if (request.type === "Accept") this.#recordAcceptance(request);
    else this.#checkPromise(open, reply as PromiseReply);
  }

  /** Returns the ballot of a promise whose report would be false if this request were granted. */
  #findContradictedPromise(request: Prepare | Accept): Ballot | undefined {
    if (request.type === "Prepare") return undefined;
    return this.#promises.findLast(
      ({ ballot, fromSlot, accepted }) =>
        isHigher(ballot, request.ballot) && fromSlot <= request.slot && !isReported(request, accepted),
    )?.ballot;
  }

  #recordPromise(ballot: Ballot): void {
    if (!this.#promised || isHigher(ballot, this.#promised)) this.#promised = ballot;
  }

  #recordAcceptance({ slot, ballot, value }: Proposal): void {
    const known = this.#accepted.get(slot);
    if (!known || isHigher(ballot, known.ballot)) this.#accepted.set(slot, { slot, ballot, value });
  }

  #checkNack({ request, promised: earlier }: OpenRequest, { promised }: Nack): void {
    const summary =
      `a1 answered ${describeRequest(request)} with a Nack ` +
      `that reports ballot ${formatValue(promised && formatBallot(promised))}`;
    const isKnown = this.#received.some(({ ballot }) => canonical(ballot) === canonical(promised));
    assertThat(
      isKnown && isHigher(promised, request.ballot),
      anomalies.wrongNack.of("a1", formatBallot(request.ballot)),
      `${summary}. Expected it to reject a request only for a higher ballot that it has promised`,
    );
    assertThat(
      !earlier || !isHigher(earlier, promised),
      anomalies.wrongNack.of("a1", formatBallot(request.ballot)),
      `${summary}. Expected its promised ballot, which is at least ${earlier && formatBallot(earlier)}`,
    );
    this.#recordPromise(promised);
    this.#nacked.add(request);
  }

  #checkPromise({ accepted: earlier, fromSlots }: OpenRequest, reply: PromiseReply): void {
    const { ballot, accepted } = reply;
    const lowestFromSlot = Math.min(...fromSlots);
    const fromSlot = Math.max(...fromSlots);
    this.#promises.push({ ...reply, fromSlot });
    const summary = `a1's promise for ballot ${formatBallot(ballot)}`;
    // An acceptance in a lower ballot must have come first, even if it was in the same batch.
    const lower = [...this.#accepted].filter(([, proposal]) => isHigher(ballot, proposal.ballot));
    for (const [slot, expected] of [...earlier, ...lower]) {
      const reported = findHighest(accepted.filter((proposal) => proposal.slot === slot));
      assertThat(
        slot < fromSlot || (reported !== undefined && !isHigher(expected.ballot, reported.ballot)),
        anomalies.lostAcceptance.of("a1", formatBallot(expected.ballot)),
        `a1 accepted ${describeProposal(expected)}. Expected ${summary} to report it, ` +
          `got ${reported ? describeProposal(reported) : "nothing for that slot"}`,
      );
    }
    for (const { slot, ballot: acceptedBallot, value } of accepted) {
      const proposal = { slot, ballot: acceptedBallot, value };
      const isOnly = accepted.filter((other) => other.slot === slot).length === 1;
      assertThat(
        !this.node.gradesMinorRules || (slot >= lowestFromSlot && isOnly),
        anomalies.oversizedPromise.of("a1", formatBallot(ballot)),
        `${summary} reports slots ${formatValue(accepted.map((other) => other.slot))}. ` +
          `Expected at most one proposal per slot, from slot ${lowestFromSlot} on`,
      );
      const expected = canonical({ type: "Accept", ...proposal });
      assertThat(
        this.#received.some((request) => !this.#nacked.has(request) && canonical(request) === expected),
        anomalies.phantomAcceptance.of("a1", formatBallot(ballot)),
        `${summary} reports ${describeProposal(proposal)}, which it never accepted`,
      );
      this.#recordAcceptance(proposal);
    }
  }

  /** Checks that everything is durable, by crashing the acceptor and asking for all of its proposals. */
  finish(): void {
    const [proposer] = this.peers as [NodeId];
    if (this.options !== "none") this.node.crash();
    this.node.deliver(proposer, {
      type: "Prepare",
      ballot: { round: this.#round + 1, proposer },
      fromSlot: 1,
    });
  }
}

/** The contract of an acceptor whose proposers never get beyond phase 1. */
export class PrepareOnlyModel extends AcceptorModel {
  protected override readonly sendsAccepts = false;
}

/** Returns the last request that a Nack fits. It may have waited in a batch while a higher promise and later requests came. */
function findRefused(candidates: readonly OpenRequest[], nack: Nack): OpenRequest | undefined {
  const fits = ({ promised }: OpenRequest) =>
    !promised || !nack.promised || !isHigher(promised, nack.promised);
  return candidates.findLast(fits) ?? candidates.at(-1);
}

function isReplyTo(reply: AcceptorMessage, request: Prepare | Accept): boolean {
  if (canonical(reply.ballot) !== canonical(request.ballot)) return false;
  if (reply.type === "Accepted") return request.type === "Accept" && request.slot === reply.slot;
  return reply.type === "Nack" || (reply.type === "PromiseReply" && request.type === "Prepare");
}

function describeRequest(request: Prepare | Accept): string {
  return request.type === "Prepare"
    ? `Prepare for ballot ${formatBallot(request.ballot)}`
    : `Accept for ${describeProposal(request)}`;
}

function describeProposal({ slot, ballot, value }: Proposal): string {
  return `${formatValue(value)} in slot ${slot} with ballot ${formatBallot(ballot)}`;
}
