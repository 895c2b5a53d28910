import {
  type ClaimReader,
  type CrashSuspicion,
  checkClaims,
  type DurabilityClaim,
  type RestartedNode,
} from "#lib/harness";
import { app, type Invariant, earlySendMark as mark, type NodeId } from "#lib/sim";
import { pluralize } from "#lib/text";
import type {
  Account,
  Action,
  Add,
  Prepare,
  TransactionId,
  Vote,
  Work,
  WorkResult,
} from "#protocol/10-two-phase-commit";
import { anomalies } from "../rules.ts";
import type { Message } from "./invariants.ts";

/** How long a restarted coordinator has to resend a Commit, in ms. It is the grace period of a pace. */
const resendMs = 65_000;

/** Returns the invariant that the coordinator c, if it is among `nodes`, and the participants can lose nothing that they have announced. */
export function checkCommitClaims(nodes: readonly NodeId[]): Invariant {
  const readers = nodes.map((id) => [id, id === "c" ? new CoordinatorClaims() : new ParticipantClaims(id)]);
  return checkClaims(anomalies.lostCommit, Object.fromEntries(readers), ["c", "p1", "p2"]);
}

class ParticipantClaims implements ClaimReader<Message> {
  readonly #self: NodeId;
  readonly #works = new Map<TransactionId, Work>();
  /** The first decision that the participant has been sent for each transaction. */
  readonly #ended = new Map<TransactionId, "Commit" | "Abort">();
  /** For each account, the last add that it has been told to commit. */
  readonly #lastAdds = new Map<string, Add>();

  /** For each account, the balance that its last yes vote on an add would lead to. */
  readonly #outcomes = new Map<string, { readonly id: TransactionId; readonly balance: number }>();
  /** The transactions whose Commit it has yet to acknowledge. */
  readonly #committing = new Set<TransactionId>();

  constructor(self: NodeId) {
    this.#self = self;
  }

  onReceive(_from: NodeId, message: Message): void {
    if (message.type === "Prepare") this.#works.set(message.id, message.work as Work);
    if (message.type !== "Commit" && message.type !== "Abort") return;
    if (message.type === "Commit" && !this.#ended.has(message.id))
      for (const action of this.#works.get(message.id) ?? [])
        if (action.op === "add") this.#lastAdds.set(action.account, action);
    if (message.type === "Commit") this.#committing.add(message.id);
    if (!this.#ended.has(message.id)) this.#ended.set(message.id, message.type);
  }

  suspectTornBatch(): CrashSuspicion<Message> | undefined {
    const expected = [...this.#outcomes].filter(([, { id }]) => this.#committing.has(id));
    if (expected.length === 0) return undefined;
    return {
      anomaly: anomalies.wrongBalance.of(this.#self),
      action: `${this.#self} made a write while it was committing ${pluralize(this.#committing.size, "transaction")}`,
      describeLoss: (node) => {
        for (const id of new Set(expected.map(([, outcome]) => outcome.id)))
          node.deliver("c", { type: "Commit", id });
        for (const [account, { id, balance }] of expected) {
          const found = this.#prepare(node, `audit-${account}`, { op: "read", account })?.result?.[0];
          if (found && found.balance !== balance)
            return (
              `it got the Commit of ${id} again, and a read of ${account} then returned ${found.balance} instead of ${balance}. ` +
              "Expected a commit's record and its balances to be in one write"
            );
        }
        return undefined;
      },
    };
  }

  onSend(_to: NodeId, message: Message): DurabilityClaim<Message> | undefined {
    const action = "id" in message ? this.#works.get(message.id)?.at(-1) : undefined;
    if (!action) return undefined;
    // Acknowledging an Abort wastes a message, but promises nothing.
    if (message.type === "Ack" && this.#ended.get(message.id) === "Abort") return undefined;
    if (message.type === "Ack") this.#committing.delete(message.id);
    if (message.type === "Vote" && message.yes && !this.#ended.has(message.id)) {
      this.#noteOutcomes(message as Vote<WorkResult>);
      return this.#claimVote(message.id, action);
    }
    if (message.type === "Ack" || (message.type === "Decided" && message.outcome === "commit"))
      return this.#claimCommit(message.type, message.id, action);
    return undefined;
  }

  #noteOutcomes({ id, result }: Vote<WorkResult>): void {
    for (const [i, action] of (this.#works.get(id) ?? []).entries()) {
      const balance = result?.[i]?.balance;
      if (action.op === "add" && typeof balance === "number")
        this.#outcomes.set(action.account, { id, balance: balance + action.amount });
    }
  }

  #claimVote(id: TransactionId, action: Action): DurabilityClaim<Message> {
    const self = this.#self;
    const { account } = action;
    return {
      subject: id,
      clues: [id],
      anomaly: anomalies.lostVote.citing({ sender: self, type: "Vote", id, mark }).of(id, account),
      action: `${self} voted yes on ${id}`,
      describeLoss: (node) => {
        if (this.#ended.has(id)) return undefined;
        const advice = "Expected a write and a sync before the Vote";
        if (this.#prepare(node, "rival", { op: "add", account, amount: 1, ref: "rival" })?.yes)
          return `it voted yes on another transaction that changes ${account}, which ${id} had locked. ${advice}`;
        if (action.op !== "add" || !node.ask("c", { type: "Commit", id }, { type: "Ack", id }))
          return undefined;
        const missing = this.#describeMissingAdd(node, action);
        return missing && `it acknowledged a Commit of ${id}, but ${missing}. ${advice}`;
      },
    };
  }

  /** Once a commit has been acknowledged, the coordinator may forget it, and answer an inquiry with Abort. */
  #claimCommit(type: "Ack" | "Decided", id: TransactionId, action: Action): DurabilityClaim<Message> {
    const self = this.#self;
    const isAck = type === "Ack";
    return {
      subject: id,
      clues: [id],
      anomaly: (isAck ? anomalies.prematureAck : anomalies.lostWrite)
        .citing({ sender: self, type, id, mark, ...(!isAck && { outcome: "commit" }) })
        .of(id),
      action: isAck
        ? `${self} acknowledged the commit of ${id}`
        : `${self} told its application that ${id} committed`,
      describeLoss: (node) => {
        const advice = `Expected a write and a sync before the ${type}`;
        if (node.ask("c", { type: "Abort", id }, { type: "Decided", id, outcome: "abort" }))
          return `it was in doubt again, and an Abort made it abort ${id}. ${advice}`;
        const last = this.#lastAdds.get(action.account);
        const missing =
          action.op === "add" && last?.ref === action.ref && this.#describeMissingAdd(node, action);
        return missing ? `${missing}. ${advice}` : undefined;
      },
    };
  }

  #describeMissingAdd(node: RestartedNode<Message>, { account, ref }: Add): string | undefined {
    const found: Account | undefined = this.#prepare(node, "audit", { op: "read", account })?.result?.[0];
    if (!found || found.ref === ref) return undefined;
    return `a read of ${account} returned the ref ${found.ref} instead of ${ref}`;
  }

  #prepare(node: RestartedNode<Message>, id: TransactionId, action: Action): Vote<WorkResult> | undefined {
    const prepare: Message = { type: "Prepare", id, work: [action], participants: [this.#self] };
    return node.ask("c", prepare, { type: "Vote", id }) as Vote<WorkResult> | undefined;
  }
}

class CoordinatorClaims implements ClaimReader<Message> {
  /** For each transaction, the participants that have yet to acknowledge a Commit. */
  readonly #missingAcks = new Map<TransactionId, Set<NodeId>>();

  onReceive(from: NodeId, message: Message): void {
    if (message.type === "Ack") this.#missingAcks.get(message.id)?.delete(from);
  }

  onSend(to: NodeId, message: Message): DurabilityClaim<Message> | undefined {
    if (message.type === "Prepare" && !this.#missingAcks.has(message.id)) {
      this.#missingAcks.set(message.id, new Set(message.participants));
      return this.#claimId(to, message);
    }
    const isCommit =
      message.type === "Commit" || (message.type === "SubmitResult" && message.outcome === "commit");
    if (!isCommit) return undefined;
    const { type, id } = message;
    return {
      subject: id,
      clues: [id],
      anomaly: anomalies.lostCommit.citing({ sender: "c", type, id, mark }).of(id),
      action:
        type === "Commit" ? `c sent ${to} a Commit for ${id}` : `c told its application that ${id} committed`,
      describeLoss: (node) => {
        const missing = listNeverTold(node, id, new Set(this.#missingAcks.get(id)));
        if (missing.length === 0) return undefined;
        return `it sent ${missing.join(" and ")} no Commit for ${id} in over a minute. Expected a write and a sync before the ${type}`;
      },
    };
  }

  #claimId(to: NodeId, { id, work }: Prepare<unknown>): DurabilityClaim<Message> {
    return {
      subject: "the IDs",
      clues: [],
      anomaly: anomalies.reusedId.citing({ sender: "c", type: "Prepare", id, work, mark }).of(id),
      action: `c sent ${to} a Prepare for ${id}`,
      describeLoss: (node) => {
        node.deliver(app, { type: "Submit", requestId: "audit", work: { p1: "audit" } });
        const next = node.awaitMessage({ type: "Prepare", work: "audit" })?.id;
        return next !== undefined && this.#missingAcks.has(next)
          ? `it gave a new transaction the ID ${next}, which it had already used`
          : undefined;
      },
    };
  }
}

/** Returns the participants to which a restarted coordinator never sends a transaction's Commit. */
function listNeverTold(node: RestartedNode<Message>, id: TransactionId, missing: Set<NodeId>): NodeId[] {
  const unanswered: [NodeId, TransactionId][] = [];
  // A coordinator may limit the Commits that are in flight. Acknowledging them all is slow, so the first second does without.
  for (const ms of [1000, resendMs]) {
    if (missing.size === 0) break;
    const acknowledge = () => {
      for (const [peer, each] of ms === resendMs ? unanswered.splice(0) : [])
        node.deliver(peer, { type: "Ack", id: each });
    };
    acknowledge();
    for (const { to, message } of node.readMessages(ms)) {
      if (message.type !== "Commit") continue;
      if (message.id === id) missing.delete(to);
      if (missing.size === 0) break;
      unanswered.push([to, message.id]);
      acknowledge();
    }
  }
  return [...missing];
}
