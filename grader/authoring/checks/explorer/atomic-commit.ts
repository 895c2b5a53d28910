import { agreement, type NodeAction, precedence, type SafetyProperty } from "#lib/check";
import type { ExploreOptions } from "#lib/explore";
import { app, type Context, type Node, type NodeId } from "#lib/sim";

/*
 * A minimal two-phase commit of one transaction, with optional bugs, for testing and benchmarking the model checker.
 */

type Outcome = "commit" | "abort";

type Message =
  | { readonly type: "Prepare" }
  | { readonly type: "Vote"; readonly yes: boolean }
  | { readonly type: "Decision"; readonly outcome: Outcome }
  | { readonly type: "Inquiry" }
  /** Sent by a participant's application to make it vote no. */
  | { readonly type: "Refuse" }
  /** Reports the outcome to the node's application. */
  | { readonly type: "Outcome"; readonly outcome: Outcome };

type Timer = "late" | "inquire";
type Ctx = Context<Message, Timer>;

/** The bug to inject, or "none" for the correct protocol. */
export type CommitBug =
  | "a yes is counted twice"
  | "the announcement comes before the log"
  | "the decision is not synced"
  | "a missing vote counts as yes"
  | "the coordinator forgets a commit"
  | "the vote is not saved"
  | "the vote is sent before the sync"
  | "a participant aborts alone after yes"
  | "a participant commits alone after yes"
  | "a no is not saved"
  | "none";

class Coordinator implements Node<Message, Timer> {
  readonly participants: readonly NodeId[];
  readonly bug: CommitBug;
  decision: Outcome | null = null;
  /** The participants that have voted yes, sorted. */
  votes: NodeId[] = [];

  constructor(participants: readonly NodeId[], bug: CommitBug) {
    this.participants = participants;
    this.bug = bug;
  }

  onStart(ctx: Ctx): void {
    const logged = ctx.disk.get<Outcome>("decision");
    if (logged !== undefined) {
      this.#announce(ctx, logged);
      return;
    }
    if (this.bug === "the coordinator forgets a commit" && ctx.disk.get("began")) {
      this.#decide(ctx, "abort");
      return;
    }
    if (this.bug === "the coordinator forgets a commit") {
      ctx.disk.set("began", true);
      ctx.disk.sync();
    }
    for (const to of this.participants) ctx.send(to, { type: "Prepare" });
    ctx.setTimer("late", 100);
  }

  onMessage(ctx: Ctx, from: NodeId, message: Message): void {
    if (message.type === "Inquiry" && this.decision) {
      ctx.send(from, { type: "Decision", outcome: this.decision });
    }
    if (message.type !== "Vote" || this.decision) return;
    if (!message.yes) {
      this.#decide(ctx, "abort");
      return;
    }
    if (this.bug !== "a yes is counted twice" && this.votes.includes(from)) return;
    // Sorting lets the model checker merge states that differ only in the order in which votes arrived.
    this.votes = [...this.votes, from].sort();
    if (this.votes.length === this.participants.length) this.#decide(ctx, "commit");
  }

  onTimer(ctx: Ctx): void {
    if (this.decision) return;
    this.#decide(ctx, this.bug === "a missing vote counts as yes" ? "commit" : "abort");
  }

  #decide(ctx: Ctx, outcome: Outcome): void {
    if (this.bug === "the announcement comes before the log") this.#announce(ctx, outcome);
    if (this.bug !== "the coordinator forgets a commit") ctx.disk.set("decision", outcome);
    if (this.bug !== "the decision is not synced") ctx.disk.sync();
    if (this.bug !== "the announcement comes before the log") this.#announce(ctx, outcome);
  }

  #announce(ctx: Ctx, outcome: Outcome): void {
    this.decision = outcome;
    ctx.cancelTimer("late");
    for (const to of this.participants) ctx.send(to, { type: "Decision", outcome });
    ctx.send(app, { type: "Outcome", outcome });
  }
}

class Participant implements Node<Message, Timer> {
  readonly bug: CommitBug;
  state: "working" | "refused" | "prepared" | Outcome = "working";

  constructor(bug: CommitBug) {
    this.bug = bug;
  }

  onStart(ctx: Ctx): void {
    this.state = ctx.disk.get<Participant["state"]>("state") ?? "working";
    if (this.state === "prepared") ctx.setTimer("inquire", 100);
  }

  onMessage(ctx: Ctx, from: NodeId, message: Message): void {
    if (message.type === "Refuse" && this.state === "working") this.state = "refused";
    if (message.type === "Prepare") this.#vote(ctx, from);
    if (message.type === "Decision") this.#learn(ctx, message.outcome);
  }

  onTimer(ctx: Ctx): void {
    if (this.state !== "prepared") return;
    if (this.bug === "a participant aborts alone after yes") this.#learn(ctx, "abort");
    else if (this.bug === "a participant commits alone after yes") this.#learn(ctx, "commit");
    else {
      ctx.send("c", { type: "Inquiry" });
      ctx.setTimer("inquire", 100);
    }
  }

  #vote(ctx: Ctx, to: NodeId): void {
    if (this.state === "working") this.#prepare(ctx, to);
    else if (this.state === "refused") this.#refuse(ctx, to);
    else if (this.state === "prepared") ctx.send(to, { type: "Vote", yes: true });
    else if (this.state === "abort") ctx.send(to, { type: "Vote", yes: false });
  }

  #prepare(ctx: Ctx, to: NodeId): void {
    this.state = "prepared";
    if (this.bug === "the vote is sent before the sync") ctx.send(to, { type: "Vote", yes: true });
    if (this.bug !== "the vote is not saved") {
      ctx.disk.set("state", "prepared");
      ctx.disk.sync();
    }
    if (this.bug !== "the vote is sent before the sync") ctx.send(to, { type: "Vote", yes: true });
    ctx.setTimer("inquire", 100);
  }

  #refuse(ctx: Ctx, to: NodeId): void {
    if (this.bug === "a no is not saved") ctx.send(app, { type: "Outcome", outcome: "abort" });
    else this.#learn(ctx, "abort");
    ctx.send(to, { type: "Vote", yes: false });
  }

  #learn(ctx: Ctx, outcome: Outcome): void {
    if (this.state === "commit" || this.state === "abort") return;
    this.state = outcome;
    ctx.disk.set("state", outcome);
    ctx.disk.sync();
    ctx.cancelTimer("inquire");
    ctx.send(app, { type: "Outcome", outcome });
  }
}

const uniformOutcome = agreement<Message>("all nodes report the same outcome", (action) =>
  action.kind === "notify" && action.message.type === "Outcome"
    ? {
        key: "outcome",
        value: action.message.outcome,
        text: `${action.node} reported ${action.message.outcome}`,
      }
    : undefined,
);

const requireUnanimity = (participants: readonly NodeId[]) =>
  precedence<Message>("a commit is announced only after all participants vote yes", (action) => {
    if (action.kind !== "send") return undefined;
    const { node, to, message } = action;
    if (message.type === "Vote" && message.yes) {
      return { key: `${node} voted yes`, text: `${node} voted yes` };
    }
    if (message.type !== "Decision" || message.outcome !== "commit") return undefined;
    return {
      key: "commit",
      text: `${node} sent commit to ${to}`,
      after: participants.map((id) => `${id} voted yes`),
    };
  });

const writeAheadRule = precedence<Message>(
  "votes and decisions are durable before they are sent",
  (action) => {
    if (action.kind === "persist") {
      const key = `${action.value} is durable on ${action.node}`;
      return { key, text: key };
    }
    if (action.kind !== "send") return undefined;
    const announced = getAnnouncedState(action);
    if (announced === undefined) return undefined;
    const text = `${action.node} announced ${announced}`;
    return { key: text, text, after: [`${announced} is durable on ${action.node}`] };
  },
);

function getAnnouncedState({ message }: Extract<NodeAction<Message>, { kind: "send" }>): string | undefined {
  if (message.type === "Vote" && message.yes) return "prepared";
  return message.type === "Decision" ? message.outcome : undefined;
}

/** Returns the invariants: agreement on the outcome, and for "steps" also the rules for voting and logging. */
export function listCommitInvariants(
  participants: readonly NodeId[],
  level: "outcome" | "steps",
): SafetyProperty[] {
  return level === "outcome"
    ? [uniformOutcome]
    : [uniformOutcome, requireUnanimity(participants), writeAheadRule];
}

/** Returns a model with coordinator `c` and participants `p1`, `p2`, …, any of which may vote no or crash. */
export function createCommitModel(
  participantCount: number,
  bug: CommitBug = "none",
  crashes = 1,
): ExploreOptions {
  const participants = Array.from({ length: participantCount }, (_, i) => `p${i + 1}`);
  return {
    nodes: {
      c: () => new Coordinator(participants, bug),
      ...Object.fromEntries(participants.map((id) => [id, () => new Participant(bug)])),
    },
    requests: Object.fromEntries(participants.map((id) => [id, [{ type: "Refuse" }]])),
    budgets: crashes > 0 ? [{ crashes }] : [],
    invariants: listCommitInvariants(participants, "outcome"),
  };
}
