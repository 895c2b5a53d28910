/* A small bank. It looks only at the messages of the learner's nodes, so their disks can have any layout. */

import {
  type ComponentMessage,
  type CompositeProgram,
  createCompositeNode,
  NodeComponent,
  type NodeStatus,
} from "#cluster/composite-node.ts";
import type { CustomRequest, StoreDefinition } from "#cluster/stores/store.ts";
import type { HostContext } from "#lib/component";
import { type AnyNode, app, type NodeId } from "#lib/sim";
import type {
  CoordinatorMessage,
  Exercise,
  ParticipantMessage,
  Placement,
  TransactionId,
  Work,
} from "#protocol/10-two-phase-commit";

/** The second coordinator lets the user run into the locks while the first is down. */
export const coordinators = ["n1", "n4"];
/** The participant of each account. */
export const placement: Placement = { A: "n2", B: "n3", C: "n2", D: "n3" };

const name = "bank";
const retryMs = 500;

/** A transaction for a coordinator. Its output is the `SubmitResult`. */
export interface BankCall {
  readonly work: { readonly [participant: NodeId]: Work };
  /** Whether to withhold all of the coordinator's later messages but Prepare, so that the console can kill it with the decision untold. */
  readonly isLast: boolean;
}

/** Tells the console that a participant has voted yes, or is still asking for the outcome. */
export interface InDoubt {
  readonly type: "InDoubt";
  readonly id: TransactionId;
  readonly coordinator: NodeId;
}

function sendToPeer(ctx: HostContext, to: NodeId, message: unknown): void {
  ctx.send(to, { type: "ComponentMessage", component: name, message } satisfies ComponentMessage);
}

function toStatus(text: string): NodeStatus {
  return { type: "NodeStatus", text, rank: 0, isReady: true };
}

function hostCoordinator({ Coordinator }: Exercise): CompositeProgram {
  let isSilenced = false;
  const component = new NodeComponent(new Coordinator({ voteTimeoutMs: 3_000, retryMs }) as AnyNode, {
    name,
    peers: [],
    onOutput(ctx, output, to) {
      const message = output as CoordinatorMessage;
      if (message.type === "SubmitResult") ctx.send(app, { type: "Done", client: message.requestId, output });
      else if (!isSilenced || message.type === "Prepare" || to === ctx.self) sendToPeer(ctx, to, message);
    },
  });
  return {
    components: [component],
    status: toStatus("coordinates"),
    onRequest(ctx, request) {
      const { client, input } = request as CustomRequest<BankCall>;
      isSilenced = input.custom.isLast;
      component.receive(ctx, app, { type: "Submit", requestId: client, work: input.custom.work });
    },
  };
}

function hostParticipant({ Participant }: Exercise, self: NodeId): CompositeProgram {
  const names = Object.keys(placement).filter((account) => placement[account] === self);
  const accounts = Object.fromEntries(names.map((account) => [account, 100]));
  const inDoubt = new Set<TransactionId>();
  const onOutput = (ctx: HostContext, output: unknown, to: NodeId) => {
    const message = output as ParticipantMessage;
    if (message.type === "Inquire" || (message.type === "Vote" && message.yes)) {
      inDoubt.add(message.id);
      ctx.send(app, { type: "InDoubt", id: message.id, coordinator: to } satisfies InDoubt);
    }
    if (message.type !== "Decided") return sendToPeer(ctx, to, message);
    inDoubt.delete(message.id);
    ctx.send(app, message);
  };
  const node = new Participant({ accounts, retryMs, cooperativeTermination: false }) as AnyNode;
  return {
    components: [new NodeComponent(node, { name, peers: [], onOutput })],
    get status() {
      return toStatus(inDoubt.size > 0 ? "is in doubt" : `has ${names.join(" and ")}`);
    },
    onRequest() {},
  };
}

/** Chapter 10's bank. */
export const store: StoreDefinition = {
  slug: "10-two-phase-commit",
  language: "custom",
  nodeCount: 4,
  hasFixedNodes: true,
  topology: "n1 and n4 are coordinators. n2 has the accounts A and C, and n3 has B and D.",
  requires: { "10-two-phase-commit": ["10.2", "10.3", "10.4"] },
  createNode({ modules, self }) {
    const exercise = modules["10-two-phase-commit"] as Exercise;
    return createCompositeNode(() =>
      coordinators.includes(self) ? hostCoordinator(exercise) : hostParticipant(exercise, self),
    );
  },
};
