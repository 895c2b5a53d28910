import { type ClientOperation, type ClientStep, checkLongLife } from "#engine/testkit/index.ts";
import type {
  CoordinatorMessage,
  Exercise,
  Outcome,
  ParticipantMessage,
  SubmitResult,
} from "#protocol/10-two-phase-commit";

/** There are enough for a whole outage's transactions to be in doubt. */
const accountCount = 199;
const accounts = Object.fromEntries(Array.from({ length: accountCount }, (_, i) => [`a${i}`, 100]));

function prepare(serial: number, id: string, amount: number): ClientStep<ParticipantMessage> {
  const account = `a${serial % accountCount}`;
  const action =
    amount === 0 ? ({ op: "read", account } as const) : ({ op: "add", account, amount, ref: id } as const);
  return {
    request: { type: "Prepare", id, work: [action], participants: ["p1"] },
    reply: { type: "Vote", id },
    ok: { yes: amount >= 0 },
  };
}

/** The coordinator resends its decisions, so the participant needn't inquire, which it can't until 10.4. */
export function checkParticipantLife({ Participant }: Exercise): void {
  const retryMs = 400;
  const transact = (amount: number, type: "Commit" | "Abort"): ClientOperation<ParticipantMessage> => {
    return (serial) => {
      const id = `c-${serial}`;
      return [
        { ...prepare(serial, id, amount), retryMs },
        { request: { type, id }, reply: { type: type === "Commit" ? "Ack" : "Decided", id }, retryMs },
      ];
    };
  };
  checkLongLife<ParticipantMessage>(() => ({
    server: "p1",
    nodes: { p1: () => new Participant({ accounts, retryMs: 86_400_000, cooperativeTermination: false }) },
    peers: ["c"],
    client: "c",
    operations: {
      commit: transact(1, "Commit"),
      "read-only commit": transact(0, "Commit"),
      abort: transact(1, "Abort"),
      overdraft: (serial) => [prepare(serial, `c-${serial}`, -1_000_000)],
    },
    outages: [
      {
        description: "every Commit and Abort was lost",
        drops: ({ type }) => type === "Commit" || type === "Abort",
      },
    ],
    timeoutMs: 100,
  }));
}

/** The coordinator reveals an outcome only when it is asked. */
export function checkInquiryLife({ Participant }: Exercise): void {
  const transact = (outcome: Outcome): ClientOperation<ParticipantMessage> => {
    return (serial) => {
      const id = `c-${serial}-${outcome}`;
      return [prepare(serial, id, 1), { reply: { type: "Decided", id } }];
    };
  };
  checkLongLife<ParticipantMessage>(() => ({
    server: "p1",
    nodes: { p1: () => new Participant({ accounts, retryMs: 100, cooperativeTermination: false }) },
    peers: ["c"],
    client: "c",
    respond: ({ type, id }) =>
      type === "Inquire" ? { type: id.endsWith("commit") ? "Commit" : "Abort", id } : undefined,
    operations: { "commit by inquiry": transact("commit"), "abort by inquiry": transact("abort") },
    outages: [{ description: "every Inquire was lost", drops: ({ type }) => type === "Inquire" }],
    losses: [{ operation: "commit by inquiry", message: { type: "Inquire" } }],
    timeoutMs: 500,
  }));
}

/** With `inquires`, p1 asks again for the outcome of each transaction that has aborted. */
export function checkCoordinatorLife({ Coordinator }: Exercise, { inquires = false } = {}): void {
  checkLongLife<CoordinatorMessage>(() => {
    const toldIds = new Set<string>();
    const transact = (outcome: Outcome): ClientOperation<CoordinatorMessage> =>
      function* (serial) {
        const requestId = `r${serial}`;
        const request = { type: "Submit", requestId, work: { p1: "commit", p2: outcome } } as const;
        const { id } = (yield {
          request,
          reply: { type: "SubmitResult", requestId },
          ok: { outcome },
        }) as SubmitResult;
        const type = outcome === "commit" ? "Commit" : "Abort";
        if (!toldIds.has(id)) yield { reply: { type, id } };
        if (inquires && type === "Abort")
          yield { from: ["p1"], request: { type: "Inquire", id }, reply: { type, id } };
      };
    return {
      server: "c",
      nodes: { c: () => new Coordinator({ voteTimeoutMs: 150, retryMs: 100 }) },
      peers: ["p1", "p2"],
      respond(message) {
        if (message.type === "Prepare")
          return { type: "Vote", id: message.id, yes: message.work === "commit", result: null };
        if (message.type === "Commit" || message.type === "Abort") toldIds.add(message.id);
        return message.type === "Commit" ? { type: "Ack", id: message.id } : undefined;
      },
      operations: { commit: transact("commit"), abort: transact("abort") },
      outages: [
        { description: "p2 was unreachable", drops: (_message, _from, to) => to === "p2" },
        { description: "every Commit was lost", drops: ({ type }) => type === "Commit" },
      ],
      losses: [{ operation: "commit", message: { type: "Commit" } }],
      timeoutMs: 300,
    };
  });
}
