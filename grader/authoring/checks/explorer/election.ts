import { agreement } from "#lib/check";
import type { ExploreOptions } from "#lib/explore";
import { app, type Context, type Node, type NodeId } from "#lib/sim";

/*
 * A minimal Raft-style leader election, with optional bugs, for testing the model checker.
 */

type Message =
  | { readonly type: "RequestVote"; readonly term: number }
  | { readonly type: "Vote"; readonly term: number }
  /** Tells the node's application that it has won an election. */
  | { readonly type: "Leader"; readonly term: number };

type Ctx = Context<Message, "election">;

/** The bug to inject, or "none" for the correct protocol. */
export type ElectionBug =
  | "the vote is not saved"
  | "the vote is sent before the sync"
  | "the own vote is not saved"
  | "a vote counts twice"
  | "a vote of an old term counts"
  | "a second vote in the term"
  | "half is a majority"
  | "none";

class Voter implements Node<Message, "election"> {
  readonly others: readonly NodeId[];
  readonly bug: ElectionBug;
  term = 0;
  votedFor: NodeId | null = null;
  isCandidate = false;
  /** The nodes that have voted for this one, sorted. */
  votes: NodeId[] = [];

  constructor(others: readonly NodeId[], bug: ElectionBug) {
    this.others = others;
    this.bug = bug;
  }

  onStart(ctx: Ctx): void {
    this.term = ctx.disk.get<number>("term") ?? 0;
    this.votedFor = ctx.disk.get<NodeId>("votedFor") ?? null;
    ctx.setTimer("election", ctx.random.between(150, 300));
  }

  onTimer(ctx: Ctx): void {
    this.term++;
    this.votedFor = ctx.self;
    this.isCandidate = true;
    this.votes = [ctx.self];
    if (this.bug !== "the own vote is not saved") this.#save(ctx);
    for (const to of this.others) ctx.send(to, { type: "RequestVote", term: this.term });
    ctx.setTimer("election", ctx.random.between(150, 300));
  }

  onMessage(ctx: Ctx, from: NodeId, message: Message): void {
    if (message.type === "RequestVote") this.#onRequestVote(ctx, from, message.term);
    if (message.type === "Vote") this.#onVote(ctx, from, message.term);
  }

  #onRequestVote(ctx: Ctx, from: NodeId, term: number): void {
    if (term < this.term) return;
    if (term > this.term) {
      this.term = term;
      this.votedFor = null;
      this.isCandidate = false;
    }
    if (this.votedFor !== null && this.votedFor !== from && this.bug !== "a second vote in the term") return;
    this.votedFor = from;
    if (this.bug === "the vote is sent before the sync") ctx.send(from, { type: "Vote", term });
    if (this.bug !== "the vote is not saved") this.#save(ctx);
    if (this.bug !== "the vote is sent before the sync") ctx.send(from, { type: "Vote", term });
  }

  #onVote(ctx: Ctx, from: NodeId, term: number): void {
    if (!this.isCandidate || (term !== this.term && this.bug !== "a vote of an old term counts")) return;
    if (this.votes.includes(from) && this.bug !== "a vote counts twice") return;
    this.votes = [...this.votes, from].sort();
    const nodeCount = this.others.length + 1;
    const quorum = this.bug === "half is a majority" ? nodeCount / 2 : Math.floor(nodeCount / 2) + 1;
    if (this.votes.length < quorum) return;
    this.isCandidate = false;
    ctx.send(app, { type: "Leader", term: this.term });
  }

  #save(ctx: Ctx): void {
    ctx.disk.set({ term: this.term, votedFor: this.votedFor });
    ctx.disk.sync();
  }
}

const electionSafety = agreement<Message>("a term has at most one leader", (action) =>
  action.kind === "notify" && action.message.type === "Leader"
    ? {
        key: `the leader of term ${action.message.term}`,
        value: action.node,
        text: `${action.node} leads term ${action.message.term}`,
      }
    : undefined,
);

/** Returns a model with nodes `n1`, `n2`, …, limited to the given total numbers of elections and crashes. */
export function createElectionModel(
  nodeCount: number,
  bug: ElectionBug = "none",
  elections = 2,
  crashes = 1,
): ExploreOptions {
  const ids = Array.from({ length: nodeCount }, (_, i) => `n${i + 1}`);
  const nodes = ids.map((id) => [
    id,
    () =>
      new Voter(
        ids.filter((other) => other !== id),
        bug,
      ),
  ]);
  return {
    nodes: Object.fromEntries(nodes),
    budgets: [{ crashes }, { timers: elections, kind: "election" }],
    invariants: [electionSafety],
  };
}
