import type { QuestionTemplate } from "#engine/course/question.ts";
import type { AnyNode, NodeId } from "#lib/sim";
import type {
  Acceptance,
  AcceptorMessage,
  Ballot,
  Exercise,
  PromiseReply,
  ProposerMessage,
} from "#protocol/11-paxos";
import { formatList } from "#quiz/choices.ts";
import { QuestionRun } from "#quiz/question-run.ts";

const createNodeIds = (count: number): NodeId[] => Array.from({ length: count }, (_, i) => `a${i + 1}`);
const formatBallot = ({ round, proposer }: Ballot) => `${round}.${proposer}`;

/** Returns whether some majority's promises could have allowed this proposal: they report either no value, or this one as the highest. */
function mayBeProposed(
  { ballot, value }: Acceptance,
  all: readonly Acceptance[],
  ids: readonly string[],
): boolean {
  const reported = ids.map((id) =>
    all.findLast((other) => other.acceptor === id && other.ballot.round < ballot.round),
  );
  const getRound = (acceptance?: Acceptance) => acceptance?.ballot.round ?? 0;
  return reported
    .filter((highest) => highest === undefined || highest.value === value)
    .some(
      (highest) => reported.filter((other) => getRound(other) <= getRound(highest)).length > ids.length / 2,
    );
}

/** Asks which value a history of acceptances has chosen. */
const chosen: QuestionTemplate<Exercise> = {
  name: "11.1/chosen",
  make(work, { random }) {
    const ids = createNodeIds(random.chance(0.5) ? 3 : 5);
    const values = { "1.p1": "x", "2.p2": random.pick(["x", "y"]), "3.p1": random.pick(["y", "z"]) };
    const ballots: Ballot[] = [
      { round: 1, proposer: "p1" },
      { round: 2, proposer: "p2" },
      { round: 3, proposer: "p1" },
    ];
    const acceptances: Acceptance[] = ids.flatMap((acceptor) =>
      ballots
        .filter(() => random.chance(0.45))
        .map((ballot) => ({
          acceptor,
          slot: 1,
          ballot,
          value: values[formatBallot(ballot) as keyof typeof values],
        })),
    );
    const found = work.chosenValues(ids, acceptances).map(String);
    if (!acceptances.every((acceptance) => mayBeProposed(acceptance, acceptances, ids))) return undefined;
    const formatChosen = (chosen: readonly string[]) =>
      chosen.length === 0 ? "no value yet" : formatList(chosen);
    return {
      setting:
        "Each line lists the proposals that an acceptor has accepted, in order. Ballot 2.p2 is round 2 of p2.",
      run: ids.map((id) => {
        const history = acceptances
          .filter(({ acceptor }) => acceptor === id)
          .map(({ ballot, value }) => `${value} (${formatBallot(ballot)})`);
        return `${id}  ${history.join("  ") || "nothing"}`;
      }),
      question: "Which value has been chosen?",
      answer: formatChosen(found),
      distractors: ["no value yet", "x", "y", "z"],
      next: [],
      explanation:
        "A value is chosen once a majority has accepted it in the same ballot, and it then stays chosen. " +
        "Acceptances from different ballots don't add up.",
    };
  },
};

/** Asks how an acceptor replies, given earlier requests from two proposers. */
const acceptor: QuestionTemplate<Exercise> = {
  name: "11.2/acceptor",
  make(work, draw) {
    const { random } = draw;
    const quizRun = new QuestionRun<AcceptorMessage>(draw, {
      nodes: { a1: () => new work.Acceptor() as AnyNode },
      clients: ["p1", "p2"],
      show: ["round", "value"],
      hide: ["timer"],
    });
    const sendRequest = () => {
      const proposer = random.pick(["p1", "p2"]);
      const ballot = { round: random.between(1, 4), proposer };
      const isPrepare = random.chance(0.5);
      const value = { p1: "x", p2: "y" }[proposer] as string;
      quizRun.send(
        proposer,
        isPrepare ? { type: "Prepare", ballot, fromSlot: 1 } : { type: "Accept", slot: 1, ballot, value },
        "a1",
      );
      return {
        proposer,
        description: isPrepare
          ? `Prepare in round ${ballot.round}`
          : `Accept ${value} in round ${ballot.round}`,
      };
    };
    for (let i = random.between(2, 3); i > 0; i--) {
      sendRequest();
      quizRun.advance(25);
    }
    if (random.chance(0.3)) {
      quizRun.sim.crash("a1");
      quizRun.advance(10);
      quizRun.sim.restart("a1");
      quizRun.advance(5);
    }
    quizRun.stop();
    const { proposer, description } = sendRequest();
    const before = quizRun.received(proposer).length;
    if (!quizRun.runUntil(() => quizRun.received(proposer).length > before, 200)) return undefined;
    const reply = quizRun.received(proposer).at(-1)?.message;
    const promise = (value: string | undefined) => `It promises, reporting ${value ?? "no proposal"}.`;
    const nacks = "It replies Nack.";
    const accepts = "It accepts.";
    const isPrepare = description.startsWith("Prepare");
    const answer =
      reply?.type === "PromiseReply"
        ? promise(reply.accepted[0]?.value?.toString())
        : reply?.type === "Nack"
          ? nacks
          : accepts;
    return {
      setting:
        "a1 is an acceptor, and p1 and p2 are proposers. Within a round, p2's ballot is the higher one.",
      run: quizRun.run,
      question: `${proposer} now sends ${description}. What does a1 do?`,
      answer,
      distractors: isPrepare ? [nacks, promise(undefined), promise("x"), promise("y")] : [nacks, accepts],
      next: quizRun.next(2),
      explanation:
        answer === nacks
          ? "a1 has promised a higher ballot, so it rejects this one. Promises survive crashes."
          : isPrepare
            ? "a1 hasn't promised a higher ballot, so it promises this one and reports the last proposal that it accepted, if any."
            : "a1 hasn't promised a higher ballot, so it accepts.",
    };
  },
};

/** Asks which value a proposer must propose. */
const valueSelection: QuestionTemplate<Exercise> = {
  name: "11.1/bound",
  make(work, { random }) {
    const ids = createNodeIds(random.chance(0.5) ? 3 : 5);
    const ballot = { round: 9, proposer: "p3" };
    const promises = random
      .shuffle(ids)
      .slice(0, (ids.length + 1) / 2)
      .sort()
      .map((from) => {
        const round = random.between(1, 4);
        const proposal = { slot: 1, ballot: { round, proposer: "p1" }, value: "wxyz"[round - 1] as string };
        const promise: PromiseReply = {
          type: "PromiseReply",
          ballot,
          accepted: random.chance(0.6) ? [proposal] : [],
        };
        return { from, promise };
      });
    const value = String(
      work.selectValue(
        1,
        promises.map(({ promise }) => promise),
        "v",
      ),
    );
    const reported = promises.flatMap(({ promise }) =>
      promise.accepted.map((proposal) => String(proposal.value)),
    );
    return {
      setting: `p3's own value is v. Of the ${ids.length} acceptors, these have promised:`,
      run: promises.map(
        ({ from, promise: { accepted } }) =>
          `${from}  has accepted ${accepted[0] ? `${accepted[0].value} in round ${accepted[0].ballot.round}` : "nothing"}`,
      ),
      question: "Which value does p3 propose?",
      answer: value,
      distractors: ["v", ...reported, "w"],
      next: [],
      explanation:
        value === "v"
          ? "A majority has promised without reporting a proposal, so no lower ballot can choose a value and p3 is free to use its own."
          : `${value} has the highest ballot among the reported proposals. If a lower ballot has chosen any value, it is ${value}.`,
    };
  },
};

/** Asks what is chosen when one proposer crashes in phase 2 and another takes over. */
const takeover: QuestionTemplate<Exercise> = {
  name: "11.2/second",
  codePart: "11.3",
  make(work, draw) {
    const { random } = draw;
    const ids = createNodeIds(random.chance(0.4) ? 3 : 5);
    const count = (ids.length + 1) / 2;
    const config = { acceptors: ids, phase1Quorum: count, phase2Quorum: count, retryMs: 1_000 };
    const quizRun = new QuestionRun<ProposerMessage>(draw, {
      nodes: {
        ...Object.fromEntries(ids.map((id) => [id, () => new work.Acceptor() as AnyNode])),
        p1: () => new work.Proposer(config) as AnyNode,
        p2: () => new work.Proposer(config) as AnyNode,
      },
      show: ["round", "value"],
      hide: ["timer", "app", "Prepare", "PromiseReply"],
    });
    const reached = random
      .shuffle(ids)
      .slice(0, random.int(count + 1))
      .sort();
    const reachable = random.shuffle(ids).slice(0, count).sort();
    quizRun.shouldDrop = (_from, to, { type }) => type === "Accept" && !reached.includes(to);
    quizRun.send("p1", { type: "Propose", value: "x" });
    quizRun.advance(60);
    quizRun.stop();
    quizRun.sim.crash("p1");
    quizRun.shouldDrop = (from, to) => [from, to].some((id) => ids.includes(id) && !reachable.includes(id));
    quizRun.send("p2", { type: "Propose", value: "y" });
    quizRun.runUntil(() => quizRun.received("p2").length > 0, 4_000);
    const end = quizRun.received("p2")[0]?.message;
    if (end?.type !== "Chosen") return undefined;
    const overlap = reached.filter((id) => reachable.includes(id));
    return {
      setting:
        `p1 proposes x to ${ids.length} acceptors, and all have promised. ` +
        `${reached.length === 0 ? "No Accept arrives" : `Only ${formatList(reached)} ${reached.length > 1 ? "get" : "gets"} its Accept`}.`,
      run: quizRun.run,
      question:
        `p1 now crashes permanently. p2, whose own value is y, can reach only ${formatList(reachable)}. ` +
        "Which value is eventually chosen?",
      answer: String(end.value),
      distractors: ["x", "y"],
      next: quizRun.next(8, "p2"),
      explanation:
        overlap.length > 0
          ? `${formatList(overlap)} ${overlap.length > 1 ? "report" : "reports"} x in phase 1. ` +
            "Since x may have been chosen, p2 must propose it."
          : "No acceptor in p2's quorum has accepted x, so x can't have been chosen.",
    };
  },
};

/** Asks for the phase 1 quorum size in Flexible Paxos. */
const quorums: QuestionTemplate<Exercise> = {
  name: "11.6/quorums",
  make(work, { random }) {
    const count = random.between(3, 12);
    const phase2 = random.between(1, count);
    const phase1 = work.minPhase1Quorum(count, phase2);
    return {
      setting: `There are ${count} acceptors. A value is chosen as soon as ${phase2} of them ${phase2 === 1 ? "has" : "have"} accepted it.`,
      run: [],
      question: "How many promises does a proposer need to complete phase 1?",
      answer: String(phase1),
      distractors: [Math.floor(count / 2) + 1, count - phase2, phase2, count, 1]
        .filter((size) => size > 0)
        .map(String),
      next: [`${phase1} + ${phase2} > ${count}, so the quorums intersect.`],
      explanation:
        "Every phase 1 quorum must intersect every phase 2 quorum. A chosen value may be unknown " +
        `to ${count - phase2} of the acceptors, so the proposer needs one promise more than that.`,
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [
  chosen,
  acceptor,
  valueSelection,
  takeover,
  quorums,
];
