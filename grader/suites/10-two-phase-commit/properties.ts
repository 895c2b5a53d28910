import { agreement, example, jsonEquals, type PropertyList, precedence } from "#lib/check";
import { NodeHarness } from "#lib/sim";
import type {
  CoordinatorMessage,
  Exercise,
  ParticipantMessage,
  Prepare,
  Work,
} from "#protocol/10-two-phase-commit";

const config = { accounts: { ann: 50 }, retryMs: 100, cooperativeTermination: false };
const prepareDebit = (id: string, amount: number): Prepare<Work> => {
  const work = [{ op: "add", account: "ann", amount: -amount, ref: id }] as const;
  return { type: "Prepare", id, work, participants: ["p1"] };
};

/** Delivers a message from c, and allows the 5 ms that a node may take to batch its work. */
function deliver(p1: NodeHarness<ParticipantMessage, unknown>, message: ParticipantMessage): void {
  p1.receive("c", message);
  p1.advance(5);
}

export const properties = ({ findSerialOrder, Participant }: Exercise): PropertyList => [
  example("an audit that saw half of a transfer isn't serializable", () => {
    const step = (op: "read" | "write", key: string, value: number) => ({ op, key, value });
    const transfer = {
      name: "t1",
      steps: [step("write", "x", 60), step("read", "x", 60), step("write", "y", 140)],
    };
    const orders = [60, 100].map((x) => {
      const audit = { name: "audit", steps: [step("read", "x", x), step("read", "y", 100)] };
      return findSerialOrder({ initial: { x: 100, y: 100 }, transactions: [transfer, audit] });
    });
    return jsonEquals(orders, [null, ["audit", "t1"]]);
  }),

  example("a participant that has voted yes keeps the account locked, even after a crash", () => {
    const p1 = new NodeHarness(new Participant(config), { self: "p1", peers: ["c"] });
    deliver(p1, prepareDebit("t1", 10));
    p1.crash();
    p1.restart(new Participant(config));
    deliver(p1, prepareDebit("t2", 10));
    return !p1.sent.some(({ message }) => message.type === "Vote" && message.id === "t2" && message.yes);
  }),

  example("a commit changes each account exactly once", () => {
    const p1 = new NodeHarness(new Participant(config), { self: "p1", peers: ["c"] });
    deliver(p1, prepareDebit("t1", 10));
    for (let i = 0; i < 2; i++) deliver(p1, { type: "Commit", id: "t1" });
    deliver(p1, prepareDebit("t2", 40));
    const vote = p1.sent
      .map(({ message }) => message)
      .find((message) => message.type === "Vote" && message.id === "t2");
    return vote?.type === "Vote" && vote.yes && vote.result?.[0]?.balance === 40;
  }),

  agreement<CoordinatorMessage | ParticipantMessage>(
    "every application learns the same outcome",
    (action) => {
      if (
        action.kind !== "notify" ||
        (action.message.type !== "SubmitResult" && action.message.type !== "Decided")
      )
        return undefined;
      const { id, outcome } = action.message;
      return {
        key: id,
        value: outcome,
        text: `${action.node} reported ${outcome} for ${id} to its application`,
      };
    },
  ),

  precedence<CoordinatorMessage>(
    "a transaction commits only if every participant has voted yes",
    (action) => {
      if (action.kind !== "send") return undefined;
      const { node, to, message } = action;
      if (message.type === "Vote" && message.yes)
        return { key: `${node} has voted yes on ${message.id}`, text: `${node} voted yes` };
      // Every participant gets a Commit, so it is enough to check each recipient.
      if (message.type !== "Commit") return undefined;
      return {
        key: message.id,
        text: `${node} sent Commit for ${message.id} to ${to}`,
        after: [`${to} has voted yes on ${message.id}`],
      };
    },
  ),
];
