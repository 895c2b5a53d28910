import { agreement, describeFact, type Fact, type SafetyProperty } from "#lib/check";
import type { Anomaly, NodeId } from "#lib/sim";
import type { RaftMessage } from "#protocol/12-raft";
import { anomalies } from "../rules.ts";

/** Formats a command for a failure message. */
export const quote = (command: unknown): string => JSON.stringify(command);

/** Like `agreement`, but reports conflicting facts in chronological order, since a crash may separate them. */
function agreementOverTime(
  anomaly: Anomaly,
  facts: SafetyProperty<RaftMessage>["deriveFacts"],
): SafetyProperty {
  const property = agreement<RaftMessage>(anomaly, facts);
  const check: SafetyProperty["check"] = (fact, known) => {
    const [first] = known(fact.key);
    return property.check(fact, known) && `${describeFact(first as Fact)}, and later ${describeFact(fact)}.`;
  };
  return { ...property, check } as SafetyProperty;
}

type FactBuilder = (node: NodeId, term: number, type: RaftMessage["type"]) => Fact;

/**
 * Reuses a server's previous fact while its term and message type are unchanged, which saves an allocation per message.
 */
function memoizeLastFact(buildFact: FactBuilder): FactBuilder {
  const last = new Map<NodeId, { readonly term: number; readonly type: string; readonly fact: Fact }>();
  return (node, term, type) => {
    const before = last.get(node);
    if (before?.term === term && before.type === type) return before.fact;
    const fact = buildFact(node, term, type);
    last.set(node, { term, type, fact });
    return fact;
  };
}

/** Election Safety: each term has at most one leader, and no other server sends a leader's messages in it. */
export function electionSafety(): SafetyProperty {
  const leaderFact = memoizeLastFact((node, term, type) => {
    const how = type === "BecameLeader" ? "became the leader" : `sent ${type} as the leader`;
    return { key: term, value: node, text: `${node} ${how} of term ${term}` };
  });
  return agreementOverTime(anomalies.splitBrain, (action): Fact | undefined => {
    if (action.kind !== "send" && action.kind !== "notify") return undefined;
    const { type } = action.message;
    const isLeaderMessage = type === "AppendEntries" || type === "InstallSnapshot" || type === "BecameLeader";
    return isLeaderMessage ? leaderFact(action.node, action.message.term, type) : undefined;
  });
}

/** A RequestVote counts as the candidate's vote for itself, and a granted reply as a vote for the recipient. */
export function oneVotePerTerm(): SafetyProperty {
  return agreementOverTime(anomalies.doubleVote, (action): Fact | undefined => {
    if (action.kind !== "send") return undefined;
    const { node, to, message } = action;
    const isVote = message.type === "RequestVoteReply" && message.voteGranted;
    if (!isVote && message.type !== "RequestVote") return undefined;
    const candidate = isVote ? to : node;
    const verb = isVote ? `voted for ${to}` : "became a candidate, and so voted for itself,";
    return {
      key: `the vote of ${node} in term ${message.term}`,
      value: candidate,
      text: `${node} ${verb} in term ${message.term}`,
    };
  });
}

/**
 * State Machine Safety: all servers apply the same command at each index, and snapshots restore the state that was
 * saved.
 */
export function stateMachineSafety(): SafetyProperty {
  return agreement<RaftMessage>(anomalies.divergedState, (action): Fact | undefined => {
    if (action.kind === "request" && action.message.type === "Compact") {
      const { node, message } = action;
      const { lastIncludedIndex, data } = message;
      const text = () => `after entry ${lastIncludedIndex}, the state of ${node} was ${quote(data)}`;
      return { key: stateKey(lastIncludedIndex), value: data, text };
    }
    return action.kind === "notify" ? deriveAppliedFact(action.node, action.message) : undefined;
  }) as SafetyProperty;
}

const stateKey = (index: number) => `the state after entry ${index}`;

/** Derives a fact from a command, configuration or snapshot that a server reported to its application. */
function deriveAppliedFact(node: NodeId, message: RaftMessage): Fact | undefined {
  switch (message.type) {
    case "Apply": {
      const { index, command } = message;
      return {
        key: index,
        value: command,
        text: () => `${node} applied ${quote(command)} at index ${index}`,
      };
    }
    case "ApplyConfiguration": {
      const { index, members } = message;
      const text = () => `${node} applied the configuration ${members.join(", ")} at index ${index}`;
      return { key: index, value: { members: members.toSorted() }, text };
    }
    case "Restore": {
      const { lastIncludedIndex, data } = message;
      const text = () => `${node} restored ${quote(data)} as the state after entry ${lastIncludedIndex}`;
      return { key: stateKey(lastIncludedIndex), value: data, text };
    }
    default:
      return undefined;
  }
}

/** Returns the invariants that depend only on messages, which both the simulator and the model checker can check. */
export function messageInvariants(): SafetyProperty[] {
  return [electionSafety(), oneVotePerTerm(), stateMachineSafety()];
}

/** Returns the sender's current term, if the message reveals it. */
export function readSenderTerm(message: RaftMessage): number | undefined {
  switch (message.type) {
    case "RequestVote":
    case "RequestVoteReply":
    case "AppendEntries":
    case "AppendEntriesReply":
    case "InstallSnapshot":
    case "InstallSnapshotReply":
    case "BecameLeader":
      return message.term;
    case "PreVoteReply":
      return message.voteGranted ? undefined : message.term;
    default:
      return undefined;
  }
}
