import type { Invariant, NodeId, SimEvent, Violation } from "#lib/sim";
import type { Outcome, TransactionId } from "#protocol/10-two-phase-commit";
import { anomalies } from "../rules.ts";
import { type Message, pastTense } from "./invariants.ts";

interface WatchedTransaction {
  /** The participants whose yes vote, and whose Ack, the coordinator has yet to receive. */
  readonly missingVotes: Set<NodeId>;
  readonly missingAcks: Set<NodeId>;
  first?: { readonly outcome: Outcome; readonly type: string };
}

/** Checks the decisions of the coordinator c. It takes constant time for each message, which suits a heavy load. */
export class DecisionMonitor implements Invariant {
  readonly anomaly = anomalies.conflictingOutcomes;
  readonly #transactions = new Map<TransactionId, WatchedTransaction>();

  onEvent({ node, inApp, from = "", message, effects }: SimEvent): Violation | undefined {
    if (inApp || node !== "c") return undefined;
    const received = message as Message | undefined;
    if (received?.type === "Vote" && received.yes)
      this.#transactions.get(received.id)?.missingVotes.delete(from);
    if (received?.type === "Ack") this.#transactions.get(received.id)?.missingAcks.delete(from);
    for (const effect of effects) {
      const violation = effect.effect === "send" && this.#onSend(effect.message as Message | null);
      if (violation) return violation;
    }
    return undefined;
  }

  #onSend(message: Message | null): Violation | undefined {
    if (message?.type === "Prepare" && !this.#transactions.has(message.id)) {
      const { id, participants } = message;
      this.#transactions.set(id, { missingVotes: new Set(participants), missingAcks: new Set(participants) });
    }
    if (message?.type !== "Commit" && message?.type !== "Abort" && message?.type !== "SubmitResult")
      return undefined;
    const { type, id } = message;
    const transaction = this.#transactions.get(id);
    // Once every participant has acknowledged a commit, the coordinator may forget it, and presume abort.
    if (!transaction || (type === "Abort" && transaction.missingAcks.size === 0)) return undefined;
    const outcome = type === "SubmitResult" ? message.outcome : type === "Commit" ? "commit" : "abort";
    const [voter] = transaction.missingVotes;
    if (outcome === "commit" && voter !== undefined)
      return {
        anomaly: anomalies.prematureCommit.of(id),
        text: `c sent ${type} for ${id}, but had no yes vote from ${voter}.`,
      };
    transaction.first ??= { outcome, type };
    const { first } = transaction;
    if (first.outcome === outcome) return undefined;
    return {
      anomaly: (outcome === "abort" ? anomalies.reversedCommit : anomalies.reversedAbort)
        .citing({ type: first.type, id })
        .of(id),
      text: `c's ${first.type} said that ${id} had ${pastTense[first.outcome]}, but its later ${type} says that it ${pastTense[outcome]}.`,
    };
  }
}
