import type { Context, Node, NodeId } from "#lib/sim";
import type { Accept, AcceptorMessage, Ballot, Prepare, Proposal } from "#protocol/11-paxos";
import { isNewer } from "./ballots.ts";

type AcceptorContext = Context<AcceptorMessage>;

export class Acceptor implements Node<AcceptorMessage> {
  onMessage(ctx: AcceptorContext, from: NodeId, message: AcceptorMessage): void {
    switch (message.type) {
      case "Prepare":
        return this.#prepare(ctx, from, message);
      case "Accept":
        return this.#accept(ctx, from, message);
    }
  }

  #prepare(ctx: AcceptorContext, proposer: NodeId, { ballot, from }: Prepare): void {
    if (this.#refuses(ctx, proposer, ballot)) return;
    ctx.disk.set("promised", ballot);
    ctx.disk.sync();
    const accepted = ctx.disk
      .keys("slot/")
      .map((cell) => ctx.disk.get<Proposal>(cell)!)
      .filter(({ slot }) => slot >= from);
    ctx.send(proposer, { type: "Promised", ballot, accepted });
  }

  #accept(ctx: AcceptorContext, proposer: NodeId, { slot, ballot, value }: Accept): void {
    if (this.#refuses(ctx, proposer, ballot)) return;
    // Accepting is a promise, too. In one write, because a crash must not keep one of them without the other.
    ctx.disk.set({ promised: ballot, [`slot/${slot}`]: { slot, ballot, value } });
    ctx.disk.sync();
    ctx.send(proposer, { type: "Accepted", ballot, slot });
  }

  #refuses(ctx: AcceptorContext, proposer: NodeId, ballot: Ballot): boolean {
    const promised = ctx.disk.get<Ballot>("promised");
    if (!promised || !isNewer(promised, ballot)) return false;
    ctx.send(proposer, { type: "Refused", ballot, promised });
    return true;
  }
}
