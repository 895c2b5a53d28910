import type { QuestionTemplate } from "#engine/course/question.ts";
import type { AnyNode, NodeId } from "#lib/sim";
import type { ApMessage, CpMessage, Exercise, Sibling } from "#protocol/07-cap";
import { formatList } from "#quiz/choices.ts";
import { QuestionRun } from "#quiz/question-run.ts";

/** Asks what happens when a partition interrupts a write. */
export const cpRegister: QuestionTemplate<Exercise> = {
  name: "07.3/refuse",
  make(work, draw) {
    const { random } = draw;
    const nodes = ["n1", "n2", "n3", "n4", "n5"].slice(0, random.pick([3, 5, 5]));
    const delays = new Map(nodes.map((id) => [id, random.pick([10, 15, 20, 30])]));
    const config = { nodes, retryMs: 300, deadlineMs: 500 };
    const play = new QuestionRun<CpMessage>(draw, {
      nodes: Object.fromEntries(
        nodes.map((id) => [id, () => new work.LinearizableRegister(config) as AnyNode]),
      ),
      delayMs: (from, to) => delays.get(from === "n1" ? to : from) ?? 10,
      show: ["value", "outcome"],
      hide: ["timer", { type: "ReplicaRead", kind: "message" }, { sender: "n1", receiver: "n1" }],
      trustsClocks: true,
    });
    play.send("n1", { type: "Write", id: 1, value: "b" });
    play.advance(2 + 5 * random.between(5, 18));
    play.stop();
    if (play.received("n1").length > 0 || play.run.length > 12) return undefined;
    // The larger side is a bare majority, so a read there must consult every one of its nodes.
    const others = random.shuffle(nodes.slice(1));
    const minority = (random.chance(0.95) ? ["n1", ...others] : others)
      .slice(0, (nodes.length - 1) / 2)
      .sort();
    const reader = random.pick(others.filter((id) => minority.includes(id) !== minority.includes("n1")));
    play.partition(minority);
    play.advance(700);
    const next = play.next(4);
    play.send(reader, { type: "Read", id: 2 });
    play.advance(700);
    const [wrote, read] = ["n1", reader].map((id) => play.received(id)[0]?.message);
    if (wrote?.type !== "Reply" || read?.type !== "Reply") return undefined;
    const found = read.outcome === "ok" ? `finds ${read.value ?? "no value"}` : "fails";
    const formatChoice = (outcome: string, readResult: string) =>
      `The write ends with ${outcome}, and the read ${readResult}.`;
    const writeExplanation = {
      ok: "A majority acknowledges the write.",
      unknown:
        "n1 sends ReplicaWrites but can't collect a majority of acknowledgments, so the outcome is unknown.",
      fail: "n1 never finishes the query phase, so it never sends b, and can guarantee that no read will find it.",
    }[wrote.outcome];
    const readExplanation =
      read.outcome === "ok"
        ? `${reader} is on the majority side, ` +
          `and ${read.value === null ? "no" : "a"} ReplicaWrite reached that side before the partition.`
        : `${reader} is on the minority side, so it can't assemble a quorum.`;
    return {
      setting:
        `${formatList(nodes)} replicate an ABD register, which is initially empty. ` +
        "n1 counts toward its own quorums, but the trace omits its messages to itself.",
      run: play.run,
      question:
        `Now ${minority.join(" and ")} ${minority.length > 1 ? "are" : "is"} permanently ` +
        "partitioned from the rest, and messages in flight between the two sides are lost. " +
        `After the write's deadline, a client reads at ${reader}. What happens?`,
      answer: formatChoice(wrote.outcome, found),
      distractors: [
        formatChoice("unknown", "finds b"),
        formatChoice("unknown", "finds no value"),
        formatChoice("fail", "finds no value"),
        formatChoice("ok", "fails"),
      ],
      next: [...next, `Later, the read at ${reader} ${found}.`],
      explanation: `${writeExplanation} ${readExplanation}`,
    };
  },
};

/** Asks which siblings survive when some gossip is lost. */
export const apRegister: QuestionTemplate<Exercise> = {
  name: "07.4/answer",
  make(work, draw) {
    const { random } = draw;
    const nodes = ["n1", "n2"];
    const node = () => new work.MultiValueRegister({ nodes, retryMs: 100, deadlineMs: 300 }) as AnyNode;
    const play = new QuestionRun<ApMessage>(draw, {
      nodes: { n1: node, n2: node },
      show: ["value"],
      hide: ["timer", "Read", "Values", { type: "Gossip", state: { versionVector: {}, values: [] } }],
    });
    let id = 0;
    const read = (at: NodeId) => {
      play.send(at, { type: "Read", id: ++id });
      play.advance(20);
      const reply = play.received(at).at(-1)?.message;
      return reply?.type === "Values" ? reply.values : [];
    };
    const text = (siblings: readonly Sibling[]) =>
      formatList(siblings.map(({ value }) => String(value)).sort());
    const written = [..."abcd"].slice(0, random.between(3, 4));
    const writers = random.shuffle([...nodes, ...nodes]);
    const replaced = written.map((value, i) => {
      play.advance(i === 0 ? 20 : 70);
      const at = writers[i] as NodeId;
      const seen = read(at);
      const unreachable = nodes.filter(() => random.chance(0.55));
      play.shouldDrop = (_from, to) => unreachable.includes(to);
      play.send(at, { type: "Update", id: ++id, value, replaces: seen.map(({ dot }) => dot) });
      play.advance(10);
      return `${value} replaced ${
        seen
          .map((sibling) => sibling.value)
          .sort()
          .join(" and ") || "nothing"
      }`;
    });
    play.stop();
    play.shouldDrop = undefined;
    play.advance(400);
    const survivors = text(read("n1"));
    const last = written.at(-1) as string;
    return {
      setting:
        "n1 and n2 replicate a multi-value register, and gossip every 100 ms. Before each Update, " +
        "the client reads from the same node, and it replaces all the siblings that it finds.",
      run: play.run,
      question: "From now on, no messages are lost. Which siblings do the replicas converge on?",
      answer: survivors,
      distractors: [
        last,
        ...written
          .slice(0, -1)
          .reverse()
          .map((value) => formatList([value, last])),
        formatList(written),
      ],
      next: play.next(2),
      explanation:
        "A value survives until a client that has seen it replaces it. " +
        `Here ${formatList(replaced.slice(1, -1))}, and ${replaced.at(-1)}.`,
    };
  },
};
