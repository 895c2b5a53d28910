import type { AnyNode, NodeId } from "#lib/sim";
import type { Exercise, Message, ReplicaConfig, Row } from "#protocol/04-quorum-store";
import type { QuestionDraw } from "../../../course/question.ts";
import { QuestionRun, type QuestionRunOptions } from "../../../practice/quiz/question-run.ts";

type Store = QuestionRun<Message>;

export const names = (count: number): NodeId[] => Array.from({ length: count }, (_, i) => `n${i + 1}`);

/** Replicas, and j and k, which only coordinate. `old` brings rows from before. */
export function store(
  work: Exercise,
  draw: QuestionDraw,
  config: ReplicaConfig,
  options: Partial<QuestionRunOptions> = {},
): Store {
  const node = () => new work.Replica(config) as AnyNode;
  return new QuestionRun<Message>(draw, {
    nodes: Object.fromEntries([...config.replicas, "j", "k"].map((id) => [id, node])),
    clients: ["old"],
    show: ["value", "outcome"],
    hide: /timer|old|Fetch/,
    ...options,
  });
}

export type Rows = ReadonlyMap<NodeId, Row | null>;

export function bring(play: Store, rows: Rows): void {
  for (const [id, it] of rows) if (it) play.send("old", { type: "Store", ...it }, id);
  play.advance(30);
}

/** What k's client reads if only these replicas answer in time. */
export function read(play: Store, id: number, answering: readonly NodeId[]): string {
  play.shouldDrop = (_from, to, { type }) => type === "Fetch" && !answering.includes(to);
  play.send("k", { type: "Get", id, key: "x" });
  const answer = () =>
    play.received("k").find(({ message }) => message.type === "ReadReply" && message.id === id)?.message;
  play.runUntil(() => answer() !== undefined, 1_000);
  play.shouldDrop = undefined;
  const reply = answer();
  if (reply?.type !== "ReadReply" || reply.outcome === "fail") return "fail";
  return reply.value === null ? "no value" : reply.value;
}
