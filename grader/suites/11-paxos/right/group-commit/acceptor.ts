/**
 * An acceptor with group commit. It writes promises and votes at once, and syncs
 * from a timer. A reply waits only if a record that it speaks of is unsynced, so
 * it may overtake earlier replies.
 */
import type { Context, Node, NodeId } from "#lib/sim";
import type { Accept, AcceptorMessage, Ballot, Prepare, Proposal } from "#protocol/11-paxos";
import { isHigher } from "./ballots.ts";

type Ctx = Context<AcceptorMessage, "Sync">;

const SYNC_DELAY_MS = 3;
const PROMISED = "promised";
const VOTE_PREFIX = "vote/";

const voteKey = (slot: number) => `${VOTE_PREFIX}${slot}`;

export class Acceptor implements Node<AcceptorMessage, "Sync"> {
  /** The keys that were written since the last sync. */
  readonly #unsynced = new Set<string>();
  /** The replies that depend on those keys. */
  #held: { to: NodeId; reply: AcceptorMessage }[] = [];

  onMessage(ctx: Ctx, from: NodeId, message: AcceptorMessage): void {
    if (message.type !== "Prepare" && message.type !== "Accept") return;
    const { ballot } = message;
    const promised = ctx.disk.get<Ballot>(PROMISED);
    if (promised && isHigher(promised, ballot))
      this.#reply(ctx, from, { type: "Nack", ballot, promised }, [PROMISED]);
    else if (message.type === "Prepare") this.#promise(ctx, from, message);
    else this.#vote(ctx, from, message);
  }

  onTimer(ctx: Ctx): void {
    ctx.disk.sync();
    this.#unsynced.clear();
    for (const { to, reply } of this.#held) ctx.send(to, reply);
    this.#held = [];
  }

  #promise(ctx: Ctx, proposer: NodeId, { ballot, fromSlot }: Prepare): void {
    const accepted = ctx.disk
      .keys(VOTE_PREFIX)
      .flatMap((key) => ctx.disk.get<Proposal>(key) ?? [])
      .filter(({ slot }) => slot >= fromSlot);
    const reply = { type: "PromiseReply", ballot, accepted } as const;
    if (this.#raisesPromise(ctx, ballot)) this.#write(ctx, { [PROMISED]: ballot });
    const reported = accepted.map(({ slot }) => voteKey(slot));
    this.#reply(ctx, proposer, reply, [PROMISED, ...reported]);
  }

  #vote(ctx: Ctx, proposer: NodeId, { slot, ballot, value }: Accept): void {
    const key = voteKey(slot);
    const reply = { type: "Accepted", ballot, slot } as const;
    const last = ctx.disk.get<Proposal>(key);
    // A ballot has one value per slot, so a duplicate has nothing to write.
    if (!last || isHigher(ballot, last.ballot)) {
      // A crash may keep any subset of the unsynced writes. Each vote carries
      // its promise, so that none survives without it.
      const vote = { [key]: { slot, ballot, value } };
      const needsPromise = this.#raisesPromise(ctx, ballot) || this.#unsynced.has(PROMISED);
      this.#write(ctx, needsPromise ? { ...vote, [PROMISED]: ballot } : vote);
    }
    this.#reply(ctx, proposer, reply, [key]);
  }

  #raisesPromise(ctx: Ctx, ballot: Ballot): boolean {
    const promised = ctx.disk.get<Ballot>(PROMISED);
    return !promised || isHigher(ballot, promised);
  }

  #write(ctx: Ctx, records: Record<string, Ballot | Proposal>): void {
    ctx.disk.set(records);
    // Only a batch's first write sets the timer, or the sync could starve.
    if (this.#unsynced.size === 0) ctx.setTimer("Sync", SYNC_DELAY_MS);
    for (const key of Object.keys(records)) this.#unsynced.add(key);
  }

  /** Sends a reply as soon as all of `keys` are durable. */
  #reply(ctx: Ctx, to: NodeId, reply: AcceptorMessage, keys: string[]): void {
    const mustWait = keys.some((key) => this.#unsynced.has(key));
    if (mustWait) this.#held.push({ to, reply });
    else ctx.send(to, reply);
  }
}
