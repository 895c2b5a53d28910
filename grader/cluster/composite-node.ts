import { Component, type ComponentTimeout, type HostContext } from "#lib/component";
import { type AnyNode, app, type Node, type NodeId } from "#lib/sim";
import type { GroupPlacement } from "#protocol/19-your-database";

/** An envelope that addresses a message to one component of a composite node. */
export interface ComponentMessage {
  readonly type: "ComponentMessage";
  readonly component: string;
  /** The sender as the receiving component should see it. The default is the ID of the sending node. */
  readonly sender?: NodeId;
  readonly message: unknown;
}

/** The configuration of a `NodeComponent`. */
export interface ComponentOptions {
  readonly name: string;
  /** The nodes that run the same component. Messages to them go over the network. */
  readonly peers: readonly NodeId[];
  /** Receives each message that the component sends to a non-peer, after the component's handler has returned. */
  readonly onOutput: (ctx: HostContext, message: unknown, to: NodeId) => void;
}

/** A component of a composite node. Its messages to a peer reach the component with the same name there. */
export class NodeComponent extends Component<unknown> {
  constructor(node: AnyNode, { name, peers, onOutput }: ComponentOptions) {
    super(name, node, (ctx, to, message) => {
      if (!peers.includes(to)) return onOutput(ctx, message, to);
      ctx.send(to, { type: "ComponentMessage", component: name, message } satisfies ComponentMessage);
    });
  }
}

/** The components of one incarnation of a composite node, and the glue code that connects them. */
export interface CompositeProgram {
  readonly components: readonly NodeComponent[];
  /** The node's current role. Every change is reported to the application. */
  readonly status: NodeStatus;
  /** Handles a message from the node's application, which is usually a client request. */
  onRequest(ctx: HostContext, message: unknown): void;
  /** Called at the end of every event, so that the messages which it caused can be sent in batches. */
  flush?(ctx: HostContext): void;
}

/** The message in which a composite node reports its current role to its application. */
export interface NodeStatus {
  readonly type: "NodeStatus";
  /** A description for the console, such as "leads, term 4". */
  readonly text: string;
  /** Decides between nodes that claim to lead: the highest rank wins. It is 0 for non-leaders. */
  readonly rank: number;
  /** Whether the node can serve or redirect clients, which usually means that it knows a leader. */
  readonly isReady: boolean;
  /** Where the replicas were when the cluster started, in the SQL stores. */
  readonly placement?: GroupPlacement;
  /** The term of each group that the node leads, in the SQL stores. */
  readonly terms?: { readonly [group: string]: number };
}

/** Creates a node that builds its program at startup, and routes each message and timer to the right component. */
export function createCompositeNode(createProgram: (ctx: HostContext) => CompositeProgram): AnyNode {
  let program: CompositeProgram;
  let reported: NodeStatus | undefined;
  const findComponent = (name: string) => program.components.find((component) => component.name === name);
  const finishEvent = (ctx: HostContext) => {
    program.flush?.(ctx);
    const { status } = program;
    if (status.text === reported?.text && status.isReady === reported.isReady) return;
    reported = status;
    ctx.send(app, status);
  };
  const node: Node<unknown, ComponentTimeout> = {
    onStart(ctx) {
      program = createProgram(ctx);
      for (const component of program.components) component.start(ctx);
      finishEvent(ctx);
    },
    onMessage(ctx, from, message) {
      const { component, sender = from, message: inner } = message as ComponentMessage;
      if (from === app) program.onRequest(ctx, message);
      else findComponent(component)?.receive(ctx, sender, inner);
      finishEvent(ctx);
    },
    onTimer(ctx, timeout) {
      findComponent(timeout.component)?.fireTimer(ctx, timeout);
      finishEvent(ctx);
    },
  };
  return node as AnyNode;
}
