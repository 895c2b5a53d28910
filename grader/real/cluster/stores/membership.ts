import type { AnyNode, DiskImage, NodeId } from "#lib/sim";
import type { Down, Exercise, MemberConfig, Silent, Up } from "#protocol/17-failures-and-rebalancing";
import { type MachineContext, nodeOf, Part, type Program, type Standing } from "../composite-node.ts";
import type { Store, StorePlan } from "./store.ts";

/** The Member of chapter 17, with what it says about the others. */
class Member extends Part {
  /** Nothing has come from them since the member has called them silent. */
  readonly silent = new Set<NodeId>();
  readonly down = new Set<NodeId>();

  constructor({ works, self, members, electionMs, has }: StorePlan, image: DiskImage) {
    const exercise = works["17-failures-and-rebalancing"] as Exercise;
    const config: MemberConfig = {
      members,
      periodMs: electionMs,
      ackMs: electionMs / 4,
      helperCount: 2,
      suspectMs: 5 * electionMs,
      newsLimit: has("17.4") ? members.length : 0,
      tellCount: 9,
    };
    super(new exercise.Member(config) as AnyNode, {
      name: "member",
      self,
      peers: members,
      image,
      hear: (_, message) => this.#hear(message as Silent | Down | Up),
    });
  }

  override receive(ctx: MachineContext, from: NodeId, message: unknown): void {
    this.silent.delete(from);
    super.receive(ctx, from, message);
  }

  #hear({ type, node }: Silent | Down | Up): void {
    if (type === "Silent") this.silent.add(node);
    else if (type === "Down") this.down.add(node);
    else for (const those of [this.silent, this.down]) those.delete(node);
  }
}

/** A cluster without data: its members only watch each other. */
class Membership implements Program {
  readonly parts: readonly Part[];
  readonly #member: Member;

  constructor(plan: StorePlan, image: DiskImage) {
    this.#member = new Member(plan, image);
    this.parts = [this.#member];
  }

  get standing(): Standing {
    const { silent, down } = this.#member;
    const suspects = [...silent].filter((id) => !down.has(id));
    const told = [
      ...(suspects.length > 0 ? [`suspects ${suspects.sort().join(", ")}`] : []),
      ...(down.size > 0 ? [`takes ${[...down].sort().join(", ")} for dead`] : []),
    ];
    return { type: "Standing", text: told.join(", ") || "hears all", rank: 0, isReady: true };
  }

  ask(): void {}
}

export const membership: Store = {
  slug: "17-failures-and-rebalancing",
  speaks: "nothing",
  needs: { "17-failures-and-rebalancing": ["17.3"] },
  node: (plan) => nodeOf((_, imageOf) => new Membership(plan, imageOf("member"))),
};
