import type { QuestionDraw } from "#engine/course/question.ts";
import type { AnyNode, NodeId } from "#lib/sim";
import type { Exercise, Message, ReplicaConfig, Row } from "#protocol/04-quorum-store";
import { QuestionRun, type QuestionRunOptions } from "#quiz/question-run.ts";

type QuizCluster = QuestionRun<Message>;

export const replicaIds = (count: number): NodeId[] => Array.from({ length: count }, (_, i) => `n${i + 1}`);

/** Creates the replicas, plus two non-replica coordinators, j and k. The client `old` preloads rows. */
export function createCluster(
  work: Exercise,
  draw: QuestionDraw,
  config: ReplicaConfig,
  options: Partial<QuestionRunOptions> = {},
): QuizCluster {
  const node = () => new work.Replica(config) as AnyNode;
  return new QuestionRun<Message>(draw, {
    nodes: Object.fromEntries([...config.replicas, "j", "k"].map((id) => [id, node])),
    clients: ["old"],
    show: ["value", "outcome"],
    hide: ["timer", "old", "ReplicaRead", "ReplicaReadReply"],
    ...options,
  });
}

export type RowsByNode = ReadonlyMap<NodeId, Row | null>;

export function preloadRows(cluster: QuizCluster, rows: RowsByNode): void {
  for (const [id, row] of rows) if (row) cluster.send("old", { type: "ReplicaWrite", ...row }, id);
  cluster.advance(30);
}

/** Reads x through k, with only `responders` reachable, and describes the result. */
export function readFrom(cluster: QuizCluster, id: number, responders: readonly NodeId[]): string {
  cluster.shouldDrop = (_from, to, { type }) => type === "ReplicaRead" && !responders.includes(to);
  cluster.send("k", { type: "Get", id, key: "x" });
  const findReply = () =>
    cluster.received("k").find(({ message }) => message.type === "ReadReply" && message.id === id)?.message;
  cluster.runUntil(() => findReply() !== undefined, 1_000);
  cluster.shouldDrop = undefined;
  const reply = findReply();
  if (reply?.type !== "ReadReply" || reply.outcome === "fail") return "fail";
  return reply.value === null ? "no value" : reply.value;
}
