import type { ExploreOptions, NamedExploration, SearchSituation } from "#lib/explore";
import type { AnyNode, Context, NodeId } from "#lib/sim";
import type { Exercise, Submit, Work } from "#protocol/10-two-phase-commit";
import { atomicity, type Message, readerIsolation, unanimity } from "./invariants.ts";
import { ReferenceCoordinator, ReferenceParticipant } from "./reference-nodes.ts";

/** The classes to model check, each of which is either the learner's or the reference. */
export type NodeClasses = Pick<Exercise, "Coordinator" | "Participant">;

export interface ModelConfig {
  readonly participantCount: number;
  readonly crashes: number;
  readonly cooperativeTermination?: boolean;
  /** Whether the last participant's work is an overdraft, so that it votes no. */
  readonly lastVotesNo?: boolean;
  /** Whether another client may read p1's account at any time. */
  readonly hasReader?: boolean;
}

const initialBalance = 100;
const timeouts = { retryMs: 200, voteTimeoutMs: 500 };

/** Returns a transfer from p1's account to those of the other participants. */
function buildTransfer(participants: readonly NodeId[], lastVotesNo: boolean): Submit {
  const work = participants.map((id, i): [NodeId, Work] => {
    const amount =
      i === 0 ? 1 - participants.length : lastVotesNo && i === participants.length - 1 ? -1000 : 1;
    return [id, [{ op: "add", account: `a-${id}`, amount, ref: "t1" }]];
  });
  return { type: "Submit", requestId: "t1", work: Object.fromEntries(work) as never };
}

/** Reads p1's account in a transaction of its own, and then aborts it. */
class ReaderClient {
  onStart(ctx: Context<Message>): void {
    const work: Work = [{ op: "read", account: "a-p1" }];
    ctx.send("p1", { type: "Prepare", id: "x-1", work, participants: ["p1"] });
  }

  onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
    if (message.type === "Vote" && message.yes) ctx.send(from, { type: "Abort", id: "x-1" });
  }
}

/** The dangerous moments of two-phase commit all follow an inquiry, or race with one. */
function describeSituation({ cooperativeTermination, lastVotesNo }: ModelConfig): SearchSituation {
  const outcome = lastVotesNo ? "Abort" : "Commit";
  const asked = cooperativeTermination ? "another participant" : "the coordinator";
  return {
    description: `a participant asks ${asked} about a transaction that ${lastVotesNo ? "aborts" : "commits"}`,
    isReached(sent) {
      const listSent = (type: Message["type"]) =>
        sent.filter(({ message }) => (message as Message).type === type);
      const isAsked = listSent("Inquire").some(({ to }) => to.startsWith(cooperativeTermination ? "p" : "c"));
      return isAsked && listSent(outcome).some(({ from }) => from === "c");
    },
  };
}

export function buildModel({ Coordinator, Participant }: NodeClasses, model: ModelConfig): ExploreOptions {
  const {
    participantCount,
    crashes,
    cooperativeTermination = false,
    lastVotesNo = false,
    hasReader = false,
  } = model;
  const participants = Array.from({ length: participantCount }, (_, i) => `p${i + 1}`);
  const nodes = participants.map((id) => {
    const config = {
      accounts: { [`a-${id}`]: initialBalance },
      retryMs: timeouts.retryMs,
      cooperativeTermination,
    };
    return [id, () => new Participant(config) as AnyNode] as const;
  });
  const reader = {
    by: "x",
    id: "x-1",
    at: "p1",
    before: initialBalance,
    after: initialBalance + 1 - participantCount,
    ref: "t1",
  };
  return {
    nodes: { c: () => new Coordinator(timeouts) as AnyNode, ...Object.fromEntries(nodes) },
    ...(hasReader && { clients: { x: () => new ReaderClient() as AnyNode } }),
    requests: { c: [buildTransfer(participants, lastVotesNo)] },
    budgets: [{ crashes }],
    timerLimits: { maxBatchMs: 5, maxIdleMs: 2 * timeouts.voteTimeoutMs },
    situation: describeSituation(model),
    invariants: [atomicity(), unanimity(participants), ...(hasReader ? [readerIsolation(reader)] : [])],
  };
}

/** The reference classes, which stand in for whichever of the learner's isn't under test. */
const referenceClasses = {
  Coordinator: ReferenceCoordinator as unknown as Exercise["Coordinator"],
  Participant: ReferenceParticipant as unknown as Exercise["Participant"],
};

function defineModel(
  name: string,
  model: ModelConfig,
  classes: (work: NodeClasses) => NodeClasses,
): NamedExploration<Exercise> {
  return { name, options: (work) => ({ ...buildModel(classes(work), model), maxStates: 30_000 }) };
}

const bothClasses = (work: NodeClasses): NodeClasses => work;
const participantOnly = ({ Participant }: NodeClasses): NodeClasses => ({ ...referenceClasses, Participant });
const coordinatorOnly = ({ Coordinator }: NodeClasses): NodeClasses => ({ ...referenceClasses, Coordinator });

const two = { participantCount: 2, crashes: 1 };
const three = { participantCount: 3, crashes: 1 };

export const explorations = {
  participantWithReader: defineModel("10/concurrent-reader", { ...two, hasReader: true }, participantOnly),
  coordinator: defineModel("10/coordinator", three, coordinatorOnly),
  threeParticipants: defineModel("10/three-participants", three, bothClasses),
  twoCrashes: defineModel("10/two-crashes", { ...two, crashes: 2 }, bothClasses),
  cooperative: defineModel("10/cooperative", { ...two, cooperativeTermination: true }, participantOnly),
  cooperativeWithNoVote: defineModel(
    "10/cooperative-no-vote",
    { ...three, cooperativeTermination: true, lastVotesNo: true },
    participantOnly,
  ),
};
