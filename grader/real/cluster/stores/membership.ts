import type { AnyNode, DiskImage, NodeId } from "#lib/sim";
import type { Down, Exercise, MemberConfig, Silent, Up } from "#protocol/17-failures-and-rebalancing";
import {
  type CompositeContext,
  type CompositeProgram,
  createCompositeNode,
  NodeComponent,
  type NodeStatus,
} from "../composite-node.ts";
import type { StoreConfig, StoreDefinition } from "./store.ts";

/** The Member of chapter 17, with what it says about the others. */
class MemberComponent extends NodeComponent {
  /** Nothing has come from them since the member has called them silent. */
  readonly silent = new Set<NodeId>();
  readonly down = new Set<NodeId>();

  constructor({ modules, self, members, electionMs, isImplemented }: StoreConfig, image: DiskImage) {
    const exercise = modules["17-failures-and-rebalancing"] as Exercise;
    const config: MemberConfig = {
      members,
      periodMs: electionMs,
      ackMs: electionMs / 4,
      helperCount: 2,
      suspectMs: 5 * electionMs,
      newsLimit: isImplemented("17.4") ? members.length : 0,
      tellCount: 9,
    };
    super(new exercise.Member(config) as AnyNode, {
      name: "member",
      self,
      peers: members,
      image,
      onOutput: (_, message) => this.#onMessage(message as Silent | Down | Up),
    });
  }

  override receive(ctx: CompositeContext, from: NodeId, message: unknown): void {
    this.silent.delete(from);
    super.receive(ctx, from, message);
  }

  #onMessage({ type, node }: Silent | Down | Up): void {
    if (type === "Silent") this.silent.add(node);
    else if (type === "Down") this.down.add(node);
    else for (const nodes of [this.silent, this.down]) nodes.delete(node);
  }
}

/** A cluster without data: its members only watch each other. */
class MembershipProgram implements CompositeProgram {
  readonly components: readonly NodeComponent[];
  readonly #member: MemberComponent;

  constructor(config: StoreConfig, image: DiskImage) {
    this.#member = new MemberComponent(config, image);
    this.components = [this.#member];
  }

  get status(): NodeStatus {
    const { silent, down } = this.#member;
    const suspects = [...silent].filter((id) => !down.has(id));
    const remarks = [
      ...(suspects.length > 0 ? [`suspects ${suspects.sort().join(", ")}`] : []),
      ...(down.size > 0 ? [`takes ${[...down].sort().join(", ")} for dead`] : []),
    ];
    return { type: "NodeStatus", text: remarks.join(", ") || "hears all", rank: 0, isReady: true };
  }

  onRequest(): void {}
}

export const membershipStore: StoreDefinition = {
  slug: "17-failures-and-rebalancing",
  language: "none",
  requires: { "17-failures-and-rebalancing": ["17.3"] },
  createNode: (config) =>
    createCompositeNode((_, getImage) => new MembershipProgram(config, getImage("member"))),
};
