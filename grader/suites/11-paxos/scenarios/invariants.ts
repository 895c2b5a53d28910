import { agreement, type Fact, type KnownFacts, labelProperty, type SafetyProperty } from "#lib/check";
import { canonical, type Json, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Ballot, LeaderMessage, Proposal } from "#protocol/11-paxos";
import { anomalies } from "../rules.ts";

export function formatBallot({ round, proposer }: Ballot): string {
  return `${round}.${proposer}`;
}

export function isHigher(a: Ballot, b: Ballot): boolean {
  return a.round !== b.round ? a.round > b.round : a.proposer > b.proposer;
}

/** Returns whether a promise's reports include this ballot's proposal for the slot, or a later one. */
export function isReported({ slot, ballot }: Omit<Proposal, "value">, reports: readonly Proposal[]): boolean {
  return reports.some((report) => report.slot === slot && !isHigher(ballot, report.ballot));
}

/** A step that a node has taken in the protocol, stored as the value of a fact. */
interface ProtocolStep {
  readonly kind: "proposed" | "accepted" | "prepared" | "promised";
  readonly node: NodeId;
  readonly ballot: Ballot;
  /** Set only for a proposal. */
  readonly value?: Json;
  /** The slot of an acceptance, or the first slot of a Prepare. */
  readonly slot?: number;
  /** Set only for a promise. */
  readonly reports?: readonly Proposal[];
}

function createFact(key: string, step: ProtocolStep, text: string): Fact {
  return { key, value: step as unknown as Json, text };
}

function getStep({ value }: Fact): ProtocolStep {
  return value as unknown as ProtocolStep;
}

function deriveSlotFact(node: NodeId, message: LeaderMessage): Fact | undefined {
  if (message.type === "Accept") {
    const { slot, ballot, value } = message;
    const text = `${node} proposed ${formatValue(value)} in ballot ${formatBallot(ballot)}`;
    return createFact(`slot ${slot}`, { kind: "proposed", node, ballot, value }, text);
  }
  if (message.type !== "Accepted") return undefined;
  const { slot, ballot } = message;
  const text = `${node} accepted ballot ${formatBallot(ballot)}`;
  return createFact(`slot ${slot}`, { kind: "accepted", node, ballot }, text);
}

/** Returns the proposals that a quorum has accepted within one ballot. */
function findChosen(facts: readonly ProtocolStep[], phase2Quorum: number): ProtocolStep[] {
  return facts.filter((proposed) => {
    if (proposed.kind !== "proposed") return false;
    const acceptances = facts.filter(
      ({ kind, ballot }) => kind === "accepted" && formatBallot(ballot) === formatBallot(proposed.ballot),
    );
    return new Set(acceptances.map(({ node }) => node)).size >= phase2Quorum;
  });
}

/** Checks Lamport's P2b, which fails at the faulty Accept rather than later, when two learners disagree. */
function chosenValuePersists(phase2Quorum: number): SafetyProperty<LeaderMessage> {
  return {
    ...labelProperty(anomalies.overwrittenValue),
    deriveFacts: (action) =>
      action.kind === "send" ? deriveSlotFact(action.node, action.message) : undefined,
    check(fact, known) {
      const all = [...known(fact.key), fact].map(getStep);
      for (const chosen of findChosen(all, phase2Quorum)) {
        const other = all.find(
          ({ kind, ballot, value }) =>
            kind === "proposed" &&
            isHigher(ballot, chosen.ballot) &&
            canonical(value) !== canonical(chosen.value),
        );
        if (!other) continue;
        return {
          text:
            `${formatValue(chosen.value)} was chosen for ${fact.key} in ballot ${formatBallot(chosen.ballot)}, ` +
            `but ${other.node} proposed ${formatValue(other.value)} in ballot ${formatBallot(other.ballot)}.`,
          about: [formatBallot(chosen.ballot), formatBallot(other.ballot)],
        };
      }
      return undefined;
    },
  };
}

const promisesAreKept: SafetyProperty<LeaderMessage> = {
  ...labelProperty(anomalies.brokenPromise),
  deriveFacts(action) {
    if (action.kind !== "send") return undefined;
    const { node, message } = action;
    if (message.type === "Prepare" && message.fromSlot > 1) {
      const { ballot, fromSlot: slot } = message;
      const name = formatBallot(message.ballot);
      const text = `${node} prepared ballot ${name} from slot ${slot}`;
      return createFact(`Prepare ${name}`, { kind: "prepared", node, ballot, slot }, text);
    }
    if (message.type !== "PromiseReply" && message.type !== "Accepted") return undefined;
    const { ballot } = message;
    const kind = message.type === "PromiseReply" ? "promised" : "accepted";
    const details = message.type === "PromiseReply" ? { reports: message.accepted } : { slot: message.slot };
    return createFact(
      node,
      { kind, node, ballot, ...details },
      `${node} ${kind} ballot ${formatBallot(ballot)}`,
    );
  },
  check(fact, known: KnownFacts) {
    const { kind, ballot, slot = 1 } = getStep(fact);
    if (kind !== "accepted") return undefined;
    const broken = known(fact.key).find((other) => {
      const before = getStep(other);
      if (before.kind !== "promised" || !isHigher(before.ballot, ballot)) return false;
      // The replies in a batch may leave in any order, so only the promise's report shows which step came first.
      const prepares = known(`Prepare ${formatBallot(before.ballot)}`).map(getStep);
      return (
        prepares.every((prepare) => prepare.slot! <= slot) && !isReported({ slot, ballot }, before.reports!)
      );
    });
    return broken && `${broken.text}, and later ${fact.text}.`;
  },
};

/** Checks that a node reports a value as chosen only if it really is. */
function learnedValueIsChosen(phase2Quorum: number): SafetyProperty<LeaderMessage> {
  return {
    ...labelProperty(anomalies.unchosenValue),
    deriveFacts(action) {
      if (action.kind !== "send" && action.kind !== "notify") return undefined;
      const { node, message } = action;
      if (message.type !== "Chosen" && message.type !== "Apply") return deriveSlotFact(node, message);
      const { slot, value } = message;
      const text = `${node} reported ${formatValue(value)} as chosen for slot ${slot}`;
      return { key: `learned slot ${slot}`, value, text };
    },
    check(fact, known) {
      if (!String(fact.key).startsWith("learned ")) return undefined;
      const all = known(String(fact.key).slice("learned ".length)).map(getStep);
      const isChosen = findChosen(all, phase2Quorum).some(
        ({ value }) => canonical(value) === canonical(fact.value),
      );
      if (isChosen) return undefined;
      const text = `${fact.text}, but no quorum has accepted that value in a single ballot.`;
      return { text, about: typeof fact.value === "string" ? [fact.value] : [] };
    },
  };
}

const oneValuePerBallot = agreement<LeaderMessage>(anomalies.twoValues, (action) => {
  if (action.kind !== "send" || action.message.type !== "Accept") return undefined;
  const { slot, ballot, value } = action.message;
  const text = `${action.node} proposed ${formatValue(value)} for slot ${slot} in ballot ${formatBallot(ballot)}`;
  return { key: `ballot ${formatBallot(ballot)} in slot ${slot}`, value, text };
});

const oneValuePerSlot = agreement<LeaderMessage>(anomalies.conflictingValues, (action) => {
  if (action.kind !== "notify") return undefined;
  const { message } = action;
  if (message.type !== "Chosen" && message.type !== "Apply") return undefined;
  const text = `${action.node} reported ${formatValue(message.value)} to its application for slot ${message.slot}`;
  return { key: `slot ${message.slot}`, value: message.value, text };
});

/** Returns invariants 1 to 4. `phase2Quorum` is the number of acceptances that chooses a value. */
export function createSafetyProperties(phase2Quorum: number): SafetyProperty[] {
  return [
    oneValuePerBallot,
    chosenValuePersists(phase2Quorum),
    promisesAreKept,
    learnedValueIsChosen(phase2Quorum),
    oneValuePerSlot,
  ] as SafetyProperty[];
}
