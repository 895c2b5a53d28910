import type { QuestionDraw, QuestionTemplate } from "#engine/course/question.ts";
import type { AnyNode, Json, NodeId } from "#lib/sim";
import type {
  Exercise,
  GatewayMessage,
  Guarantee,
  Post,
  ReplicaMessage,
  Reply,
  VersionVector,
} from "#protocol/09-consistency-models";
import { formatList } from "#quiz/choices.ts";
import { QuestionRun } from "#quiz/question-run.ts";
import { LaggingReplica } from "../scenarios/store.ts";

const guarantees: readonly Guarantee[] = [
  "read your writes",
  "monotonic reads",
  "monotonic writes",
  "writes follow reads",
];

/** Creates two replicas with one gateway each, and a function that sends a request in Ann's session. */
function createSite(work: Exercise, draw: QuestionDraw, enabled: readonly Guarantee[]) {
  const replica = () => new LaggingReplica(["n1", "n2"], 1) as AnyNode;
  const gateway = (id: NodeId) => () =>
    new work.Gateway({ replicas: [id], guarantees: enabled, retryMs: 150, deadlineMs: 200 }) as AnyNode;
  const polling = ["Pull", { type: "Log", entries: [] }, { sender: "n2", receiver: "n1" }];
  const play = new QuestionRun<GatewayMessage>(draw, {
    nodes: { n1: replica, n2: replica, g1: gateway("n1"), g2: gateway("n2") },
    clients: ["bob"],
    delayMs: 4,
    show: ["value", "outcome"],
    hide: ["timer", "g1's app", { receiver: "bob" }, ...polling],
  });
  let id: number = 0;
  let token: Json = null;
  const sendRequest = (at: NodeId, value?: string) => {
    const request = { id: ++id, key: "x", token };
    play.send(at, value ? { type: "Write", value, ...request } : { type: "Read", ...request });
    const findReply = () =>
      play
        .received(at)
        .map(({ message }) => message)
        .find((message): message is Reply => message.type === "Reply" && message.id === id);
    play.runUntil(() => findReply() !== undefined, 400);
    token = findReply()?.token ?? null;
    return findReply();
  };
  return { play, sendRequest };
}

/** Asks whether a partitioned replica can serve a session's next request. */
export const sessionQuestion: QuestionTemplate<Exercise> = {
  name: "09.2/waits-for",
  codePart: "09.6",
  make(work, draw) {
    const { random } = draw;
    const enabled = random.shuffle(guarantees).slice(0, random.between(1, 2)).sort();
    const { play, sendRequest } = createSite(work, draw, enabled);
    const steps = ["bob", ...random.shuffle(["bob", "write", "read", "partition"])];
    let count = 0;
    let wrote = "";
    let read = "";
    let lastReplicated = "";
    for (const step of steps) {
      if (step === "bob" || step === "write") count++;
      const value = "abc".charAt(count - 1);
      if (step === "bob") play.send("bob", { type: "Put", opId: value, key: "x", value, deps: {} }, "n1");
      if (step === "write" && sendRequest("g1", value)) wrote = value;
      if (step === "read") read = String(sendRequest("g1")?.value);
      if (step === "partition") {
        play.sim.blockLink("n1", "n2");
        play.sim.blockLink("n2", "n1");
        play.sim.note("n2", "is partitioned from n1", { lacksSubject: true });
        lastReplicated = value;
      }
      play.advance(50);
    }
    play.stop();
    const isWrite = random.chance(0.4);
    const needs = (isWrite ? guarantees.slice(2) : guarantees.slice(0, 2)).flatMap((guarantee, i) =>
      enabled.includes(guarantee)
        ? [
            `For “${guarantee}”, n2 needs ${i === 0 ? `${wrote}, which Ann wrote` : `${read}, which Ann read`}.`,
          ]
        : [],
    );
    // Some correct gateways send Puts only to n1, so judge by the Put's deps whether n2 could have served it.
    let hasDeps = false;
    play.shouldDrop = (_from, to, message) => {
      if (message.type === "Put") hasDeps = (message.deps.n1 ?? 0) <= "abc".indexOf(lastReplicated) + 1;
      return to === "n1";
    };
    const reply = sendRequest("g2", isWrite ? "d" : undefined);
    if (!reply || needs.length === 0 || lastReplicated === "c") return undefined;
    const isServed = reply.outcome === "ok" || hasDeps;
    const waits = "n2 waits, and g2 gives up at its deadline.";
    const done = (value: Json) => (isWrite ? "n2 accepts the write immediately." : `Ann reads ${value}.`);
    return {
      setting:
        "Ann reads and writes x through gateway g1, while Bob also writes it. " +
        `Of the four session guarantees, the gateways provide only: ${formatList(enabled)}.`,
      run: play.run,
      question: `Now Ann ${isWrite ? "writes" : "reads"} x through g2, which reaches only n2. What happens?`,
      answer: isServed ? done(reply.value) : waits,
      distractors: [waits, ...[..."abc"].map(done)],
      next: play.next(),
      explanation:
        `${needs.join(" ")} The last write that reached n2 before the partition was ${lastReplicated}, ` +
        `so n2 ${isServed ? "doesn't have" : "has"} to wait.`,
    };
  },
};

/** Asks which posts a replica delivers when one post is lost and another is late. */
export const deliveryQuestion: QuestionTemplate<Exercise> = {
  name: "09.2/shows",
  codePart: "09.3",
  make(work, draw) {
    const { random } = draw;
    const play = new QuestionRun<ReplicaMessage>(draw, {
      nodes: { n3: () => new work.Replica({ replicas: ["n1", "n2", "n3"], gossipMs: 10_000 }) as AnyNode },
      clients: ["n1", "n2"],
      show: ["key", "deps"],
      hide: ["timer", "app", { type: "Gossip", sender: "n3" }],
    });
    const written: { [node: NodeId]: number } = {};
    const known: { [node: NodeId]: VersionVector } = {};
    const posts = [..."abcde"].map((key, i): Post => {
      const node = random.pick(["n1", "n2"]);
      const deps = random.chance(0.5) ? { ...written } : (known[node] ?? {});
      written[node] = (written[node] ?? 0) + 1;
      known[node] = { ...deps, [node]: written[node] };
      return { id: { node, seq: written[node] }, lamport: i + 1, key, value: key, deps };
    });
    const send = (post: Post, isLost: boolean) => {
      play.shouldDrop = () => isLost;
      play.send(post.id.node, { type: "Gossip", delivered: {}, posts: [post] }, "n3");
      play.advance(30);
    };
    const [late, lost] = random.shuffle(posts.slice(0, 4)) as [Post, Post];
    if (late.id.node === lost.id.node) return undefined;
    for (const post of posts) send(post, post === late || post === lost);
    play.stop();
    for (const post of posts) send(post, post === lost);
    const delivered = posts.filter(({ key }, id) => {
      play.send("n3", { type: "LocalRead", id, key });
      play.advance(15);
      const reply = play.received("n3").at(-1)?.message;
      return reply?.type === "LocalReply" && reply.value !== null;
    });
    const keys = (some: readonly Post[]) => formatList(some.map(({ key }) => key));
    const arrived = posts.filter((post) => post !== lost);
    const held = arrived.filter((post) => !delivered.includes(post));
    return {
      setting:
        "n1 and n2 each send their own posts to n3, in order. " +
        "deps = { n1: 2 } means that a post depends on n1's first two posts. n3 uses causal delivery.",
      run: play.run,
      question: `Now n1 and n2 retransmit every post, and this time only ${lost.key} is lost. Which posts has n3 delivered?`,
      answer: keys(delivered),
      distractors: [
        arrived,
        posts.slice(0, lost.lamport - 1),
        arrived.filter(({ lamport }) => lamport <= late.lamport),
        delivered.slice(0, -1),
        posts,
      ].map(keys),
      next: [...play.next(), `n3 has delivered ${keys(delivered)}.`],
      explanation:
        `n3 still lacks ${lost.key}, which is post ${lost.id.seq} of ${lost.id.node}. ` +
        (held.length === 0
          ? "No other post depends on it, so nothing is held back."
          : `It holds back everything that depends on ${lost.key}: ${keys(held)}.`),
    };
  },
};
