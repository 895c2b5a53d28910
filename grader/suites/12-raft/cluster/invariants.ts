import { agreement, describeFact, type Fact, type SafetyProperty } from "#lib/check";
import type { NodeId } from "#lib/sim";
import type { RaftMessage } from "#protocol/12-raft";

/** A command in a sentence. */
export const quoted = (command: unknown): string => JSON.stringify(command);

/** Facts with the same key never differ. The sentence tells them in their order, because a crash may lie between them. */
function firstStays(name: string, facts: SafetyProperty<RaftMessage>["deriveFacts"]): SafetyProperty {
  const claim = agreement<RaftMessage>(name, facts);
  const objection: SafetyProperty["check"] = (fact, known) => {
    const [first] = known(fact.key);
    return claim.check(fact, known) && `${describeFact(first as Fact)}, and later ${describeFact(fact)}.`;
  };
  return { ...claim, check: objection } as SafetyProperty;
}

type Saying = (node: NodeId, term: number, type: RaftMessage["type"]) => Fact;

/** Most messages of a server have the same term as the one before. For these, this gives the last fact again instead of a new one. */
function remembered(factOf: Saying): Saying {
  const last = new Map<NodeId, { readonly term: number; readonly type: string; readonly fact: Fact }>();
  return (node, term, type) => {
    const before = last.get(node);
    if (before?.term === term && before.type === type) return before.fact;
    const fact = factOf(node, term, type);
    last.set(node, { term, type, fact });
    return fact;
  };
}

/** Each term has at most one leader, and no other server sends a leader's messages. */
export function oneLeader(): SafetyProperty {
  const leads = remembered((node, term, type) => {
    const how = type === "BecameLeader" ? "became the leader" : `sent ${type} as the leader`;
    return { key: term, value: node, text: `${node} ${how} of term ${term}` };
  });
  return firstStays("each term has at most one leader (invariant 1)", (action): Fact | undefined => {
    if (action.kind !== "send" && action.kind !== "notify") return undefined;
    const { type } = action.message;
    const isLeaders = type === "AppendEntries" || type === "InstallSnapshot" || type === "BecameLeader";
    return isLeaders ? leads(action.node, action.message.term, type) : undefined;
  });
}

/** A candidate votes for itself with its RequestVote. Any server votes for another one with its answer. */
export function oneVote(): SafetyProperty {
  return firstStays(
    "a server votes for at most one candidate in each term, even if it crashes (invariant 6)",
    (action): Fact | undefined => {
      if (action.kind !== "send") return undefined;
      const { node, to, message } = action;
      const isVote = message.type === "RequestVoteReply" && message.voteGranted;
      if (!isVote && message.type !== "RequestVote") return undefined;
      const candidate = isVote ? to : node;
      const whom = isVote ? `voted for ${to}` : "became a candidate, and so voted for itself,";
      return {
        key: `the vote of ${node} in term ${message.term}`,
        value: candidate,
        text: `${node} ${whom} in term ${message.term}`,
      };
    },
  );
}

/** All servers apply the same command at the same index, and a restored state is the one that was saved. */
export function oneStateMachine(): SafetyProperty {
  return agreement<RaftMessage>(
    "two servers never apply different commands at the same index (invariant 5)",
    (action): Fact | undefined => {
      if (action.kind === "request" && action.message.type === "Compact") {
        const { node, message } = action;
        const { lastIncludedIndex, data } = message;
        const text = () => `after entry ${lastIncludedIndex}, the state of ${node} was ${quoted(data)}`;
        return { key: stateAfter(lastIncludedIndex), value: data, text };
      }
      return action.kind === "notify" ? applied(action.node, action.message) : undefined;
    },
  ) as SafetyProperty;
}

const stateAfter = (index: number) => `the state after entry ${index}`;

/** A command, a configuration or a state that a server has told its application. */
function applied(node: NodeId, message: RaftMessage): Fact | undefined {
  switch (message.type) {
    case "Apply": {
      const { index, command } = message;
      return {
        key: index,
        value: command,
        text: () => `${node} applied ${quoted(command)} at index ${index}`,
      };
    }
    case "ApplyConfiguration": {
      const { index, members } = message;
      const text = () => `${node} applied the configuration ${members.join(", ")} at index ${index}`;
      return { key: index, value: { members }, text };
    }
    case "Restore": {
      const { lastIncludedIndex, data } = message;
      const text = () =>
        `${node} gave its application ${quoted(data)} as the state after entry ${lastIncludedIndex}`;
      return { key: stateAfter(lastIncludedIndex), value: data, text };
    }
    default:
      return undefined;
  }
}

/** A server never names a lower term than before. PreVote doesn't count, because its term may never come. */
function termsGoUp(): SafetyProperty {
  const says = remembered((node, term, type) => {
    return { key: node, value: term, text: `${node} sent ${type} of term ${term}` };
  });
  return {
    name: "a server's term never goes down, even if the server crashes (invariant 7)",
    deriveFacts(action): Fact | undefined {
      if (action.kind !== "send" && action.kind !== "notify") return undefined;
      const message = action.message as RaftMessage;
      const term = termSaid(message);
      return term === undefined ? undefined : says(action.node, term, message.type);
    },
    check(fact, known) {
      for (const before of known(fact.key)) {
        if ((before.value as number) > (fact.value as number))
          return `${describeFact(before)}, and later ${describeFact(fact)}.`;
      }
      return undefined;
    },
  };
}

/** The promises that both the long runs and the explorer check. */
export function explorable(): SafetyProperty[] {
  return [oneLeader(), oneVote(), termsGoUp(), oneStateMachine()];
}

/** The term in which the sender of a message is, as the message says. */
export function termSaid(message: RaftMessage): number | undefined {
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
