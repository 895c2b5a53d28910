import { assertThat, Choices, checkCrashSweep, checkNodeRun, waitFor } from "#engine/testkit/index.ts";
import { NodeHarness } from "#lib/sim";
import type { Exercise, ReplicaMessage } from "#protocol/09-consistency-models";
import { permutations } from "#quiz/choices.ts";
import { includes } from "../model/posts.ts";
import { ReplicaModel } from "../model/replica.ts";
import { anomalies } from "../rules.ts";

/** Has a new replica n4 deliver one post from each peer. Peer i's has timestamp i, and the ith character of `values`. */
export function deliverConcurrentPosts(work: Exercise, key: string, order: string, values: string) {
  const replicas = ["n1", "n2", "n3", "n4"];
  const gossipMs = 100;
  const n4 = new NodeHarness(new work.Replica({ replicas, gossipMs }), { self: "n4", peers: replicas });
  const posts = [...order].map(Number).map((i) => {
    return { id: { node: `n${i}`, seq: 1 }, lamport: i, key, value: values.charAt(i - 1), deps: {} };
  });
  for (const post of posts)
    n4.receive(post.id.node, { type: "Gossip", delivered: { [post.id.node]: 1 }, posts: [post] });
  const hasDelivered = waitFor(n4, {
    until: () =>
      n4.sent.some(
        ({ message }) =>
          message.type === "Gossip" && posts.every(({ id }) => includes(message.delivered, id)),
      ),
    paceMs: gossipMs,
  });
  assertThat(
    hasDelivered,
    anomalies.delayedDelivery.of("n4"),
    "n4 received three posts without dependencies. Expected it to report them delivered, but it didn't",
  );
  return { n4, posts, config: { replicas, gossipMs } };
}

/** Delivers a conversation in every order, including those in which a reply overtakes its question. */
export function checkEveryOrder(work: Exercise): void {
  for (const order of permutations([1, 2, 3, 4]))
    checkNodeRun<ReplicaMessage, ReplicaModel>(
      (_, node) => new ReplicaModel(work, new Choices([]), node, { minKeys: 2 }),
      (model) => {
        model.deliverConversation(order, "read");
        model.probe();
      },
    );
}

/** The post that arrives last has neither the highest timestamp nor the winning value, so recovery can't go by the log's order. */
export function checkReplicaCrashes(work: Exercise): void {
  for (const exposer of ["read", "gossip"] as const)
    checkCrashSweep<ReplicaMessage, ReplicaModel>(
      (random, node) => new ReplicaModel(work, random, node, { minKeys: 2 }),
      { run: (model) => model.deliverConversation([1, 2, 4, 3], exposer), audit: (model) => model.probe() },
    );
}
