import type { QuestionTemplate } from "#engine/course/question.ts";
import type { AnyNode, NodeId } from "#lib/sim";
import type { Exercise, MemberMessage, MemberUpdate } from "#protocol/17-failures-and-rebalancing";
import { QuestionRun } from "#quiz/question-run.ts";

const members = ["n1", "n2", "n3", "n4"];
const config = {
  members,
  periodMs: 300,
  ackTimeoutMs: 50,
  indirectChecks: 2,
  suspicionTimeoutMs: 1_000,
  maxPiggybacked: 0,
  retransmitLimit: 20,
};

/** Asks for the outcome of an indirect probe during which a member crashes. */
export const indirectProbeQuestion: QuestionTemplate<Exercise> = {
  name: "17.1/around",
  make(work, draw) {
    const { random } = draw;
    const selectProbes = (id: string) => [{ origin: id }, { type: "PingReq", sender: id }, `${id}'s app`];
    const play = new QuestionRun<MemberMessage>(draw, {
      nodes: Object.fromEntries(members.map((id) => [id, () => new work.Member(config) as AnyNode])),
      show: ["target", "node", "origin"],
      hide: ["timer", ...["n2", "n3", "n4"].flatMap(selectProbes)],
      trustsClocks: true,
    });
    const hopCount = random.pick([1, 1, 2, 2, 3]);
    const crashed = random.pick(members.slice(1));
    // Messages are numbered within n1's probe. Number 0, the direct Ping, is always lost.
    const lost = [0, random.between(1, 2 * hopCount + 3)];
    const sent: { readonly to: NodeId; readonly type: string }[] = [];
    play.shouldDrop = (from, to, message) =>
      ("origin" in message ? message.origin : from) === "n1" &&
      lost.includes(sent.push({ to, type: message.type }) - 1);
    if (!play.runUntil(() => sent.length > 0)) return undefined;
    const target = sent[0]!.to;
    const endMs = play.sim.now + config.periodMs;
    play.advance(config.ackTimeoutMs + 10 * hopCount + 5);
    play.sim.crash(crashed);
    play.stop();
    play.shouldDrop = undefined;
    play.sim.runUntil(endMs);
    const relays = members.filter((id) => id !== "n1" && id !== target);
    const through = relays.filter((id) =>
      play.delivered.some(
        ({ from, to, message }) =>
          from === id && to === "n1" && message.type === "Ack" && message.origin === to,
      ),
    );
    const hasFailed = play.received("n1").some(({ message }) => message.type === "ProbeFailed");
    if (!hasFailed && through.length === 0) return undefined;
    const formatAnswer = (some: readonly NodeId[]) =>
      some.length === 0
        ? "yes"
        : `no, an Ack arrives through ${some.length > 1 ? "both relays" : `${some[0]} only`}`;
    const forwarding = through.includes(crashed)
      ? `${crashed} forwarded one before it crashed.`
      : `${crashed} is down, but ${through[0]} forwards ${target}'s Ack to n1.`;
    return {
      setting:
        "Four members run SWIM, which never retransmits a lost message. The trace shows only the messages of one probe by n1.",
      run: play.run,
      question:
        `${crashed} stays down, but the network delivers everything in flight and drops nothing more. ` +
        `Does n1's probe of ${target} fail?`,
      answer: formatAnswer(hasFailed ? [] : through),
      distractors: [[], relays, relays.slice(0, 1), relays.slice(1)].map(formatAnswer),
      next: play.next().filter((line) => !line.includes("… in flight")),
      explanation: hasFailed
        ? crashed === target
          ? `${target} crashed before any Ping reached it, so the relays have no Ack to forward.`
          : `One relay crashed, and a message was lost on the path through the other. ${target} is alive, but n1 can't tell.`
        : crashed === target
          ? `${target} acked before it crashed, and one Ack is enough. An Ack proves only that its sender was alive at the time.`
          : `One Ack is enough. ${forwarding}`,
    };
  },
};

const formatState = ({ status, incarnation }: MemberUpdate) => `${status}, incarnation ${incarnation}`;

/** Explains how n1 reached `finalState` from the updates, which were sent 200 ms apart and all arrived except `lost`. */
function explainWinner(all: readonly MemberUpdate[], lost: MemberUpdate, finalState: MemberUpdate): string {
  const findLine = (state: MemberUpdate) =>
    1 + all.findIndex((candidate) => candidate !== lost && formatState(candidate) === formatState(state));
  const line = findLine(finalState);
  const suspected = findLine({ ...finalState, status: "suspect" });
  const winner = all[(line || suspected) - 1] ?? finalState;
  const ranking =
    "The higher incarnation wins, and on a tie the worse status does. " +
    `Of the updates that arrived, the winner is “${formatState(winner)}”.`;
  if (winner.status !== "suspect") return ranking;
  const receivedMs = 200 * suspected - 100;
  const verdict = line ? "won't declare n3 dead before" : "declared n3 dead at";
  return `${ranking} n1 first received it at ${receivedMs} ms, so it ${verdict} ${receivedMs + config.suspicionTimeoutMs} ms.`;
}

/** Asks for the outcome of a race between membership updates and the suspicion timeout. */
export const gossipQuestion: QuestionTemplate<Exercise> = {
  name: "17.1/rumors",
  codePart: "17.4",
  make(work, draw) {
    const { random } = draw;
    // The period is so long that n1 never starts a probe of its own.
    const passiveConfig = { ...config, members: [...members, "n5"], periodMs: 1e9, maxPiggybacked: 1 };
    const play = new QuestionRun<MemberMessage>(draw, {
      nodes: { n1: () => new work.Member(passiveConfig) as AnyNode },
      clients: passiveConfig.members.slice(1),
      show: ["status", "incarnation"],
      hide: ["timer", ...["n2", "n3", "n4"].map((receiver) => ({ sender: "n1", receiver }))],
      trustsClocks: true,
    });
    const first = random.between(1, 5);
    const createUpdate = (status: MemberUpdate["status"], offset: number): MemberUpdate => ({
      node: "n3",
      status,
      incarnation: first + offset,
    });
    const last = random.pick([
      createUpdate("suspect", 1),
      createUpdate("suspect", 0),
      createUpdate("dead", 0),
    ]);
    const refutation = createUpdate("alive", 1);
    const all = random.shuffle([createUpdate("alive", 0), createUpdate("suspect", 0), refutation, last]);
    const lost = random.chance(0.5) ? refutation : random.pick(all);
    play.advance(85);
    for (const [seq, update] of all.entries()) {
      const origin = random.pick(["n2", "n4"]);
      play.shouldDrop = () => update === lost;
      play.send(origin, { type: "Ping", seq, origin, updates: [update] }, "n1");
      play.advance(200);
    }
    play.stop();
    play.shouldDrop = undefined;
    const atMs = 200 * random.between(5, 9);
    play.sim.runUntil(atMs - 15);
    play.send("n5", { type: "Ping", seq: 0, origin: "n5", updates: [] }, "n1");
    play.advance(50);
    const ack = play.received("n5")[0]?.message;
    const finalState = ack?.type === "Ack" && ack.updates.find(({ node }) => node === "n3");
    if (!finalState) return undefined;
    return {
      setting:
        "These Pings carry updates about n3 to n1, which doesn't probe n3 itself during the run. " +
        `The suspicion timeout is ${config.suspicionTimeoutMs} ms.`,
      run: play.run,
      question: `No further updates reach n1. At ${atMs} ms, it acks a Ping from n5. Which state of n3 does it piggyback?`,
      answer: formatState(finalState),
      distractors: [
        createUpdate("alive", 1),
        { ...finalState, status: "dead" as const },
        { ...finalState, status: "suspect" as const },
        ...all,
      ].map(formatState),
      next: play.next(),
      explanation: explainWinner(all, lost, finalState),
    };
  },
};
