import { app, type Json, type NodeId } from "#lib/sim";
import type { Report } from "#protocol/12-raft";
import type { ForPart, MachineContext } from "../composite-node.ts";
import { Log, type LogOptions } from "./raft-log.ts";

/** Gateway → each copy of a group. */
interface Asked {
  readonly type: "Asked";
  readonly question: unknown;
}

/** An entry of a group's log: what a gateway asks, its machine, and which life of which machine has proposed it. */
interface Entry<Question> {
  readonly by: string;
  readonly from: NodeId;
  readonly question: Question;
}

/** Says what a question is answered with. All copies of a group are asked the same, in the same order. */
export type Answering<Question> = (question: Question, index: number) => unknown;

/** One of a group of copies, which a gateway takes for a single node. Their log keeps the copies equal. */
export class ShardReplica<Question> extends Log {
  readonly #life: string;

  constructor(ctx: MachineContext, options: Omit<LogOptions, "hear">, answer: Answering<Question>) {
    const life = `${ctx.self}/${ctx.random.int(2 ** 31)}`;
    const hear = (now: MachineContext, report: Report) => {
      if (report.type !== "Apply") return;
      const { by, from, question } = report.command as unknown as Entry<Question>;
      const message = answer(question, report.index);
      const reply: ForPart = { type: "ForPart", part: "gateway", sender: options.name, message };
      if (by === life) now.send(from, reply);
    };
    super({ ...options, hear });
    this.#life = life;
  }

  override receive(ctx: MachineContext, from: NodeId, message: unknown): void {
    const { type, question } = message as Asked;
    if (type !== "Asked") return super.receive(ctx, from, message);
    const entry: Entry<unknown> = { by: this.#life, from, question };
    super.receive(ctx, app, { type: "Propose", command: entry as unknown as Json });
  }
}

/** A gateway asks all copies of a group, and only the leader's log takes an entry. */
export function askCopies(
  ctx: MachineContext,
  group: string,
  homes: readonly NodeId[],
  question: unknown,
): void {
  const message: Asked = { type: "Asked", question };
  for (const home of homes) ctx.send(home, { type: "ForPart", part: group, message } satisfies ForPart);
}
