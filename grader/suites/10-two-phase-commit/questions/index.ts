import type { QuestionDraw, QuestionTemplate } from "#engine/course/question.ts";
import type { Random } from "#lib/random";
import { type AnyNode, app, type Json, type NodeId } from "#lib/sim";
import { joinWords, pluralize } from "#lib/text";
import type { Action, Exercise } from "#protocol/10-two-phase-commit";
import { QuestionRun, type QuestionRunOptions } from "#quiz/question-run.ts";
import { initialBalance, timeouts } from "../scenarios/bank.ts";
import type { Message } from "../scenarios/invariants.ts";
import { serial } from "./serial.ts";

type BankRun = QuestionRun<Message>;

/** The one account that each participant stores. */
const accounts: { readonly [participant: NodeId]: string } = { p1: "ann", p2: "bob", p3: "cat", p4: "dan" };

/** Starts a run with the coordinator c and the given participants. */
function startBank(
  work: Exercise,
  draw: QuestionDraw,
  participants: readonly NodeId[],
  options: Partial<QuestionRunOptions> & { cooperativeTermination?: boolean } = {},
): BankRun {
  const { cooperativeTermination = false } = options;
  const participant = (id: NodeId) => {
    const config = {
      accounts: { [accounts[id] ?? id]: initialBalance },
      retryMs: timeouts.retryMs,
      cooperativeTermination,
    };
    return [id, () => new work.Participant(config) as AnyNode] as const;
  };
  return new QuestionRun<Message>(draw, {
    nodes: {
      c: () => new work.Coordinator(timeouts) as AnyNode,
      ...Object.fromEntries(participants.map(participant)),
    },
    show: ["yes"],
    hide: ["timer", "app"],
    ...options,
  });
}

/** Returns the work of a transfer from the first participant to each of the others. */
function buildTransfer(
  participants: readonly NodeId[],
  share = 20,
): { readonly [participant: NodeId]: Json } {
  return Object.fromEntries(
    participants.map((id, i) => {
      const amount = i === 0 ? -share * (participants.length - 1) : share;
      return [id, [{ op: "add", account: accounts[id] ?? id, amount, ref: "t1" }]];
    }),
  );
}

/** Returns the outcome at each participant, or "in doubt". */
function listOutcomes(simulation: BankRun, participants: readonly NodeId[]): string[] {
  return participants.map((id) => {
    const decided = simulation.received(id).find(({ message }) => message.type === "Decided")?.message;
    return decided?.type === "Decided" ? decided.outcome : "prepared";
  });
}

const pickParticipants = (random: Random) => Object.keys(accounts).slice(0, random.between(2, 4));
const countDelivered = (simulation: BankRun, type: Message["type"], to?: NodeId) =>
  simulation.delivered.filter(
    (delivery) => delivery.message.type === type && (to === undefined || delivery.to === to),
  ).length;

/** Asks what happens when the coordinator restarts after receiving some or all of the votes. */
const coordinatorRestart: QuestionTemplate<Exercise> = {
  name: "10.4/comes-back",
  make(work, draw) {
    const { random } = draw;
    const participants = pickParticipants(random);
    const votes = random.chance(0.5) ? participants.length : random.int(participants.length);
    const simulation = startBank(work, draw, participants);
    const late = random.shuffle(participants).slice(votes);
    simulation.shouldDrop = (from, _to, message) => message.type === "Vote" && late.includes(from);
    simulation.send("c", { type: "Submit", requestId: "r", work: buildTransfer(participants) });
    if (
      !simulation.runUntil(
        () =>
          countDelivered(simulation, "Vote", "c") >= votes &&
          countDelivered(simulation, "Prepare") === participants.length,
        200,
      )
    )
      return undefined;
    simulation.stop();
    simulation.sim.crash("c");
    // Drop everything that c has sent, so that the outcome depends only on what is on its disk.
    simulation.shouldDrop = (from) => from === "c" && !simulation.sim.isUp("c");
    for (const id of participants) simulation.sim.blockLink("c", id);
    simulation.advance(500);
    for (const id of participants) simulation.sim.unblockLink("c", id);
    simulation.shouldDrop = undefined;
    simulation.sim.restart("c");
    simulation.advance(3_000);
    const distinctOutcomes = new Set(listOutcomes(simulation, participants));
    const commit = "All of them commit.";
    const abort = "All of them abort.";
    const doubt = "They stay in doubt.";
    const answer =
      distinctOutcomes.size > 1
        ? "Some commit, and some abort."
        : distinctOutcomes.has("commit")
          ? commit
          : distinctOutcomes.has("abort")
            ? abort
            : doubt;
    return {
      setting:
        `c coordinates a transaction across ${joinWords(participants)}, which all vote ` +
        `yes.${late.length > 0 ? ` The network loses the ${late.length > 1 ? "votes" : "vote"} of ${joinWords(late)}.` : ""}`,
      run: simulation.run,
      question: `Now c crashes, and its messages in flight are lost. It restarts 500 ms later. What do the participants do?`,
      answer,
      distractors: [commit, abort, doubt],
      next: [`Outcomes at ${joinWords(participants)}: ${listOutcomes(simulation, participants).join(", ")}.`],
      explanation:
        answer === commit
          ? "The last yes took c past the commit point. Its commit record survives the crash, so it retransmits Commit."
          : "c hadn't decided, so it restarts with no record of the transaction, and presumes abort.",
    };
  },
};

/** Asks what the participants can work out after losing the coordinator permanently. */
const coordinatorLoss: QuestionTemplate<Exercise> = {
  name: "10.5/alone",
  make(work, draw) {
    const { random } = draw;
    const participants = pickParticipants(random);
    const cooperativeTermination = random.chance(0.8);
    const simulation = startBank(work, draw, participants, { cooperativeTermination });
    const end = random.pick(["no vote", "no commit", "one commit"]);
    const [one = "", ...others] = random.shuffle(participants);
    simulation.shouldDrop = (from, to, { type }) =>
      (end === "no vote" && type === "Prepare" && to === one) ||
      (from === "c" && type === "Commit" && (end === "no commit" || to !== one));
    simulation.send("c", { type: "Submit", requestId: "r", work: buildTransfer(participants) });
    const votes = participants.length - (end === "no vote" ? 1 : 0);
    if (!simulation.runUntil(() => countDelivered(simulation, "Vote", "c") === votes, 200)) return undefined;
    if (end === "one commit" && !simulation.runUntil(() => countDelivered(simulation, "Commit") === 1, 100))
      return undefined;
    if (end === "no commit") simulation.advance(1);
    simulation.stop();
    simulation.sim.crash("c");
    simulation.advance(3_000);
    const asked = others.sort()[0] as NodeId;
    const [outcome] = listOutcomes(simulation, [asked]);
    const answers = {
      commit: `${asked} commits.`,
      abort: `${asked} aborts.`,
      prepared: `${asked} stays in doubt.`,
    };
    return {
      setting:
        `c coordinates a transaction across ${joinWords(participants)}. ` +
        `Cooperative termination is ${cooperativeTermination ? "on" : "off"}.`,
      run: simulation.run,
      question: `Now c crashes and never comes back. What does ${asked} do in the next few seconds?`,
      answer: answers[outcome as keyof typeof answers],
      distractors: Object.values(answers),
      next: simulation.next(6, asked),
      explanation: !cooperativeTermination
        ? `${asked} has voted yes, so it can't decide unilaterally, and it has nobody to ask but c.`
        : end === "no vote"
          ? `${one} hasn't voted, so the transaction can't have committed. It aborts unilaterally, and tells anyone who asks.`
          : end === "one commit"
            ? `${one} has received the Commit, and passes it on in reply to ${asked}'s Inquire.`
            : "Every participant is in doubt, and c could have decided either way. This is the case in which 2PC blocks.",
    };
  },
};

/** Asks how a participant votes on a second transaction, which may conflict with the first. */
const locked: QuestionTemplate<Exercise> = {
  name: "10.2/locked",
  make(work, draw) {
    const { random } = draw;
    const config = { accounts: { ann: 100, bob: 100 }, retryMs: 1_000, cooperativeTermination: false };
    const simulation = new QuestionRun<Message>(draw, {
      nodes: { p1: () => new work.Participant(config) as AnyNode },
      clients: ["c", "d"],
      show: ["yes", "account", "amount"],
      hide: ["timer", "app"],
    });
    const prepare = (from: NodeId, id: string, action: Action) =>
      simulation.send(from, { type: "Prepare", id, work: [action], participants: ["p1", "p2"] }, "p1");
    const amount = -10 * random.between(1, 10);
    prepare("c", "t1", { op: "add", account: "ann", amount, ref: "t1" });
    simulation.advance(30);
    const end = random.pick(["Commit", "Abort", "none", "none"] as const);
    if (end !== "none") simulation.send("c", { type: end, id: "t1" }, "p1");
    simulation.advance(30);
    // An abort need not be synced, so a crash may or may not undo it.
    if (random.chance(0.4) && end !== "Abort") {
      simulation.sim.crash("p1");
      simulation.advance(20);
      simulation.sim.restart("p1");
      simulation.advance(10);
    }
    const account = random.chance(0.8) ? "ann" : "bob";
    const debit = random.chance(0.5) ? -10 * random.between(1, 10) : 0;
    simulation.stop();
    prepare(
      "d",
      "t2",
      debit === 0 ? { op: "read", account } : { op: "add", account, amount: debit, ref: "t2" },
    );
    if (!simulation.runUntil(() => simulation.received("d").length > 0, 200)) return undefined;
    const vote = simulation.received("d")[0]?.message;
    if (vote?.type !== "Vote") return undefined;
    const yes = (balance: number) => `Yes, and ${account} has ${balance}.`;
    const balanceRead = (vote.result as { readonly balance: number }[] | null)?.[0]?.balance;
    return {
      setting:
        "p1 stores the accounts ann and bob, which start with 100 each. c and d are coordinators. " +
        "A yes vote reports the balance before the change, and p1 never waits for a lock.",
      run: simulation.run,
      question:
        `Now d asks p1 to ${debit === 0 ? `read ${account}` : `take ${-debit} from ${account}`} ` +
        "in another transaction. How does p1 vote?",
      answer: balanceRead === undefined ? "No." : yes(balanceRead),
      distractors: ["No.", yes(100), yes(100 + amount)],
      next: simulation.next(2),
      explanation:
        balanceRead !== undefined
          ? account === "bob"
            ? "p1 votes yes, because c's transaction has neither locked nor changed bob."
            : "The first transaction has finished and released its lock."
          : end === "none" && account === "ann"
            ? "p1 is in doubt about the first transaction. Until p1 knows the outcome, ann stays locked, even after a crash."
            : `${account} would be overdrawn.`,
    };
  },
};

/** Asks how many messages a commit or an abort takes. */
const cost: QuestionTemplate<Exercise> = {
  name: "10.6/cost",
  make(work, draw) {
    const { random } = draw;
    const participants = Array.from({ length: random.between(1, 9) }, (_, i) => `p${i + 1}`);
    const isAbort = participants.length > 1 && random.chance(0.4);
    const simulation = startBank(work, draw, participants);
    simulation.stop();
    // A share of 200 overdraws ann, so p1 votes no.
    simulation.send("c", {
      type: "Submit",
      requestId: "r",
      work: buildTransfer(participants, isAbort ? 200 : 10),
    });
    simulation.advance(1_000);
    const result = simulation.received("c").find(({ message }) => message.type === "SubmitResult")?.message;
    if (result?.type !== "SubmitResult" || result.outcome !== (isAbort ? "abort" : "commit"))
      return undefined;
    const between = simulation.delivered.filter(({ from, to }) => to !== app && from !== app && from !== to);
    const n = participants.length;
    return {
      setting:
        `A coordinator runs a transaction with ${pluralize(n, "participant")}. ` +
        `${isAbort ? "p1 votes no, and the others vote yes" : "All vote yes"}. There are no faults.`,
      run: [],
      question: "How many messages do the nodes exchange in total?",
      answer: String(between.length),
      distractors: [2 * n, 3 * n, 4 * n, 4 * n + 1, 3 * n - 1].map(String),
      next: (["Prepare", "Vote", "Commit", "Abort", "Ack"] as const).map(
        (type) =>
          `${String(between.filter(({ message }) => message.type === type).length).padStart(3)} × ${type}`,
      ),
      explanation: isAbort
        ? "The participant that voted no needs no Abort, and under presumed abort nobody sends an Ack."
        : "Each participant accounts for a Prepare, a Vote, a Commit and an Ack.",
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [
  serial,
  locked,
  coordinatorRestart,
  coordinatorLoss,
  cost,
];
