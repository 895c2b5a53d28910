import { type AnyApplication, type AnyNode, type Node, type NodeId, Simulation } from "#lib/sim";

const pollMs = 10;

/** Simulates a few nodes for a figure that sends them one request at a time, as their applications would. */
export class ScriptedCluster<Message> {
  readonly #simulation: Simulation;
  readonly #outbox = new Map<NodeId, Message>();
  #reply: Message | undefined;

  constructor(nodes: { readonly [id: NodeId]: () => Node<Message, unknown> }) {
    const createApplication = (id: NodeId): AnyApplication => ({
      // An application can act only in a handler, so it polls for the script's next request.
      onStart: (ctx) => ctx.setTimer("poll", pollMs),
      onTimer: (ctx) => {
        if (this.#outbox.has(id)) ctx.send(id, this.#outbox.get(id));
        this.#outbox.delete(id);
        ctx.setTimer("poll", pollMs);
      },
      onMessage: (_ctx, _from, message) => {
        this.#reply = message as Message;
      },
    });
    this.#simulation = new Simulation({
      seed: 1,
      throwsOnFailure: false,
      nodes: nodes as { readonly [id: NodeId]: () => AnyNode },
      applications: Object.fromEntries(Object.keys(nodes).map((id) => [id, createApplication(id)])),
    });
  }

  /** Sends a request from a node's application. Returns the reply, or undefined if there is none within a second. */
  request(node: NodeId, message: Message): Message | undefined {
    this.#reply = undefined;
    this.#outbox.set(node, message);
    this.#simulation.runUntil(this.#simulation.now + 1_000, () => this.#reply !== undefined);
    return this.#reply;
  }

  wait(ms: number): void {
    this.#simulation.runUntil(this.#simulation.now + ms);
  }

  /** Cuts the link between two nodes, in both directions. */
  cut(a: NodeId, b: NodeId): void {
    this.#simulation.blockLink(a, b);
    this.#simulation.blockLink(b, a);
  }

  repair(a: NodeId, b: NodeId): void {
    this.#simulation.unblockLink(a, b);
    this.#simulation.unblockLink(b, a);
  }
}
