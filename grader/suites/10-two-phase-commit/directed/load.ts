import { type ClientOperation, checkUnderLoad } from "#engine/testkit/index.ts";
import type { Action, Exercise, Outcome, Vote, Work } from "#protocol/10-two-phase-commit";
import { checkCommitClaims } from "../scenarios/claims.ts";
import { DecisionMonitor } from "../scenarios/decision-monitor.ts";
import type { Message } from "../scenarios/invariants.ts";

/** There are enough for the largest burst to meet no lock. */
const accountCount = 330;
const names = Array.from({ length: accountCount }, (_, i) =>
  i % 3 === 0 ? [`a${i}`, `b${i}`] : `a${i}`,
).flat();
const accounts = Object.fromEntries(names.map((name) => [name, 100]));
const retryMs = 400;
/** A backlog must not make every transaction time out. */
const coordinatorConfig = { voteTimeoutMs: 1500, retryMs };

/** An amount of 0 stands for a read. */
function createWork(serial: number, amount: number, account = `a${serial % accountCount}`): Action[] {
  return [amount === 0 ? { op: "read", account } : { op: "add", account, amount, ref: `r${serial}` }];
}

/** The coordinator resends its requests, so the participant needn't inquire, which it can't until 10.4. */
export function checkParticipantLoad({ Participant }: Exercise): void {
  const transact = (amount: number, type: "Commit" | "Abort", account?: string): ClientOperation<Message> =>
    function* (serial) {
      const id = `c-${serial}`;
      // With records of two sizes, a batch that is split by size doesn't always split between transactions.
      const extra = serial % 3 === 0 ? createWork(serial, 1, `b${serial % accountCount}`) : [];
      const request: Message = {
        type: "Prepare",
        id,
        work: [...(amount === 0 ? [] : extra), ...createWork(serial, amount, account)],
        participants: ["p1"],
      };
      const { yes } = (yield { request, reply: { type: "Vote", id }, retryMs }) as Vote;
      if (yes)
        yield { request: { type, id }, reply: { type: type === "Commit" ? "Ack" : "Decided", id }, retryMs };
    };
  const config = { accounts: { ...accounts, hot: 100 }, retryMs: 86_400_000, cooperativeTermination: false };
  checkUnderLoad<Message>(() => ({
    server: "p1",
    nodes: { p1: () => new Participant(config) },
    peers: ["c"],
    client: "c",
    operations: {
      commit: transact(1, "Commit"),
      "read-only commit": transact(0, "Commit"),
      abort: transact(1, "Abort"),
      overdraft: transact(-1_000_000, "Abort"),
      "contended commit": transact(1, "Commit", "hot"),
    },
    invariants: [checkCommitClaims(["p1"])],
    timeoutMs: 100,
  }));
}

function submit(
  amounts: { readonly [participant: string]: number },
  outcome: Outcome,
): ClientOperation<Message> {
  return (serial) => {
    const requestId = `r${serial}`;
    const shares = Object.entries(amounts).map(([participant, amount]) => [
      participant,
      createWork(serial, amount),
    ]);
    const request: Message = { type: "Submit", requestId, work: Object.fromEntries(shares) };
    return [{ request, reply: { type: "SubmitResult", requestId }, ok: { outcome } }];
  };
}

const submissions = {
  transfer: submit({ p1: -1, p2: 1 }, "commit"),
  audit: submit({ p1: 0, p2: 0 }, "commit"),
  deposit: submit({ p1: 1 }, "commit"),
  overdraft: submit({ p1: 1, p2: -1_000_000 }, "abort"),
};

/** With `inquires`, p1 asks for the outcome right after each vote, when the decision may be waiting for its sync. */
export function checkCoordinatorLoad({ Coordinator }: Exercise, { inquires = false } = {}): void {
  checkUnderLoad<Message>((send) => ({
    server: "c",
    nodes: { c: () => new Coordinator(coordinatorConfig) },
    peers: ["p1", "p2"],
    respond(message, receiver) {
      if (message.type === "Commit") return { type: "Ack", id: message.id };
      if (message.type !== "Prepare") return undefined;
      const { id } = message;
      if (inquires && receiver === "p1") send("p1", { type: "Inquire", id });
      const yes = (message.work as Work).every((action) => action.op === "read" || action.amount > -100);
      return { type: "Vote", id, yes, result: yes ? [] : null };
    },
    operations: submissions,
    invariants: [checkCommitClaims(["c"]), new DecisionMonitor()],
    timeoutMs: coordinatorConfig.voteTimeoutMs + 100,
  }));
}
