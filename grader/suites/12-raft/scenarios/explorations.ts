import type { ExploreOptions, NamedExploration, PathStep, SearchSituation } from "#lib/explore";
import type { AnyNode, NodeId } from "#lib/sim";
import type { AppendEntries, Exercise, RaftConfig, RaftMessage } from "#protocol/12-raft";
import { config, numberedIds } from "./config.ts";
import { messageInvariants } from "./invariants.ts";

const three = numberedIds(3);

type Work = Pick<Exercise, "Raft">;

/** The bounds of a model: the timer firings per server, the number of crashes, and the commands proposed. */
export interface ModelConfig {
  readonly timers: readonly [number, number, number];
  readonly crashes?: number;
  readonly proposals?: { readonly [id: NodeId]: string };
  /** The search starts after these steps, with all messages still in flight dropped. */
  readonly prefix?: readonly StepMatcher[];
  readonly settings?: Partial<RaftConfig>;
}

type StepMatcher = (step: PathStep) => boolean;

export function buildExploration({ Raft }: Work, model: ModelConfig): ExploreOptions {
  const { timers, crashes = 0, proposals = {}, prefix, settings } = model;
  const requests = Object.entries(proposals).map(
    ([id, command]) => [id, [{ type: "Propose", command }]] as const,
  );
  return {
    nodes: Object.fromEntries(
      three.map((id) => [id, () => new Raft({ ...config, members: three, ...settings }) as AnyNode]),
    ),
    requests: Object.fromEntries(requests),
    budgets: [...three.map((node, i) => ({ timers: timers[i] as number, node })), { crashes }],
    invariants: messageInvariants(),
    timerLimits: { maxBatchMs: 5, maxIdleMs: 2 * config.electionMaxMs },
    ...(prefix && { prefix: { choose: createChooser(prefix), dropMessages: true } }),
  };
}

/** Returns a chooser that takes these steps in order, without crashes. */
function createChooser(
  prefix: readonly StepMatcher[],
): (possible: readonly PathStep[], taken: number) => PathStep | undefined {
  return (possible, taken) => {
    const matches = prefix[taken];
    const steps = possible.filter((step) => step.crashAfter === undefined && matches?.(step));
    return steps.find(({ timer }) => timer === "election") ?? steps[0];
  };
}

/** Matches the firing of any of a server's timers. If none is called "election", it is probably a tick. */
const electionTimeout = (node: NodeId): StepMatcher => {
  return (step) => step.kind === "timer" && step.node === node;
};

const proposal = (node: NodeId): StepMatcher => {
  return (step) => step.kind === "request" && step.node === node;
};

const delivery = (from: NodeId, node: NodeId, type: RaftMessage["type"]): StepMatcher => {
  return (step) => {
    if (step.kind !== "message" || step.from !== from || step.node !== node) return false;
    return (step.message as RaftMessage).type === type;
  };
};

/**
 * Reaches step (b) of Figure 8 with three servers. n1 led term 1 and alone has x, n3 led term 2 and alone has y, and n2
 * voted for both and has an empty log. From here n1 can win again and replicate x to a majority, after which n3 can
 * still win.
 */
const figure8: readonly StepMatcher[] = [
  electionTimeout("n1"),
  delivery("n1", "n2", "RequestVote"),
  delivery("n2", "n1", "RequestVoteReply"),
  proposal("n1"),
  delivery("n1", "n3", "RequestVote"),
  electionTimeout("n3"),
  delivery("n3", "n2", "RequestVote"),
  delivery("n2", "n3", "RequestVoteReply"),
  proposal("n3"),
  delivery("n3", "n1", "RequestVote"),
];

export const models = {
  oneTerm: { timers: [1, 0, 0], crashes: 1, proposals: { n1: "x" } },
  heartbeat: { timers: [2, 0, 0], crashes: 1, proposals: { n1: "x" } },
  twoCandidates: { timers: [1, 1, 0], crashes: 1 },
  figure8: { timers: [1, 0, 1], proposals: { n1: "x", n3: "y" }, prefix: figure8 },
  figure8Crash: { timers: [1, 0, 1], crashes: 1, proposals: { n1: "x", n3: "y" }, prefix: figure8 },
} satisfies { readonly [name: string]: ModelConfig };

type Sent = Parameters<SearchSituation["isReached"]>[0];

function listSent<Type extends RaftMessage["type"]>(sent: Sent, type: Type) {
  return sent.filter(({ message }) => (message as RaftMessage).type === type) as readonly {
    readonly from: NodeId;
    readonly message: Extract<RaftMessage, { type: Type }>;
  }[];
}

const contestedElection: SearchSituation = {
  description: "one of two candidates in the same term wins",
  isReached: (sent) =>
    listSent(sent, "BecameLeader").some((winner) =>
      listSent(sent, "RequestVote").some(
        ({ from, message }) => from !== winner.from && message.term === winner.message.term,
      ),
    ),
};

const committedCommand: SearchSituation = {
  description: "a command is committed",
  isReached: (sent) => listSent(sent, "Apply").length > 0,
};

const inheritedEntry: SearchSituation = {
  description: "a leader replicates an entry of an earlier term, while a rival has a newer one",
  isReached(sent) {
    const hasRival = listSent(sent, "BecameLeader").some(({ from }) => from === "n3");
    const isInherited = ({ from, message }: { from: NodeId; message: AppendEntries }) =>
      from === "n1" &&
      Array.isArray(message.entries) &&
      message.entries.some((entry) => entry?.term < message.term);
    return hasRival && listSent(sent, "AppendEntries").some(isInherited);
  },
};

function nameExploration(
  name: string,
  model: ModelConfig,
  situation: SearchSituation,
  maxStates: number,
): NamedExploration<Exercise> {
  return { name, options: (work) => ({ ...buildExploration(work, model), situation, maxStates }) };
}

export const explorations = {
  twoCandidates: nameExploration("12/two-candidates", models.twoCandidates, contestedElection, 100_000),
  oneTerm: nameExploration("12/one-term", models.heartbeat, committedCommand, 100_000),
  figure8: nameExploration("12/figure-8-exhaustive", models.figure8, inheritedEntry, 250_000),
};
