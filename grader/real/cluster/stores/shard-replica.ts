import { app, type Json, type NodeId } from "#lib/sim";
import type { Report } from "#protocol/12-raft";
import type { ComponentMessage, CompositeContext } from "../composite-node.ts";
import { ReplicatedLog, type ReplicatedLogOptions } from "./raft-log.ts";

/** Gateway → each copy of a group. */
interface ShardRequest {
  readonly type: "ShardRequest";
  readonly request: unknown;
}

/** An entry of a group's log: what a gateway asks, its machine, and which life of which machine has proposed it. */
interface Entry<Request> {
  readonly proposer: string;
  readonly from: NodeId;
  readonly request: Request;
}

/** Says what a question is answered with. All copies of a group are asked the same, in the same order. */
export type ApplyRequest<Request> = (request: Request, index: number) => unknown;

/** One of a group of copies, which a gateway takes for a single node. Their log keeps the copies equal. */
export class ShardReplica<Request> extends ReplicatedLog {
  readonly #incarnation: string;

  constructor(
    ctx: CompositeContext,
    options: Omit<ReplicatedLogOptions, "onReport">,
    apply: ApplyRequest<Request>,
  ) {
    const incarnation = `${ctx.self}/${ctx.random.int(2 ** 31)}`;
    const onReport = (logCtx: CompositeContext, report: Report) => {
      if (report.type !== "Apply") return;
      const { proposer, from, request } = report.command as unknown as Entry<Request>;
      const message = apply(request, report.index);
      const reply: ComponentMessage = {
        type: "ComponentMessage",
        component: "gateway",
        sender: options.name,
        message,
      };
      if (proposer === incarnation) logCtx.send(from, reply);
    };
    super({ ...options, onReport });
    this.#incarnation = incarnation;
  }

  override receive(ctx: CompositeContext, from: NodeId, message: unknown): void {
    const { type, request } = message as ShardRequest;
    if (type !== "ShardRequest") return super.receive(ctx, from, message);
    const entry: Entry<unknown> = { proposer: this.#incarnation, from, request };
    super.receive(ctx, app, { type: "Propose", command: entry as unknown as Json });
  }
}

/** A gateway asks all copies of a group, and only the leader's log takes an entry. */
export function sendToReplicas(
  ctx: CompositeContext,
  group: string,
  replicas: readonly NodeId[],
  request: unknown,
): void {
  const message: ShardRequest = { type: "ShardRequest", request };
  for (const replica of replicas)
    ctx.send(replica, { type: "ComponentMessage", component: group, message } satisfies ComponentMessage);
}
