import type { AnyNode, DiskImage, NodeId } from "#lib/sim";
import type { Exercise, RaftMessage, Report } from "#protocol/12-raft";
import { type MachineContext, Part, type Standing } from "../composite-node.ts";
import type { StorePlan } from "./store.ts";
import { type ViewMessage, ViewstampedLog } from "./viewstamped-log.ts";

export interface LogOptions {
  readonly name: string;
  readonly plan: StorePlan;
  /** The machines that have a copy. */
  readonly members: readonly NodeId[];
  readonly image: DiskImage;
  readonly hear: (ctx: MachineContext, report: Report) => void;
}

/** What a log needs of chapter 12. */
export const raftParts = ["12.1", "12.2", "12.3"];

/** The Raft of chapter 12, or the given log if the learner has skipped that chapter. */
function memberOf(members: readonly NodeId[], { works, electionMs, has }: StorePlan): AnyNode {
  const work = works["12-raft"] as Exercise | undefined;
  if (!work) return new ViewstampedLog(members, electionMs);
  return new work.Raft({
    members,
    electionMinMs: electionMs,
    electionMaxMs: 2 * electionMs,
    heartbeatMs: electionMs / 5,
    maxEntries: has("12.6") ? 100 : 1e9,
    preVote: has("12.7"),
  });
}

/** A log that all its members agree on, as a part. It also notes who leads, because only the leader is told. */
export class Log extends Part {
  /** The leader of the latest term that this machine has heard of. */
  leader: NodeId | null = null;
  term = 0;
  readonly #self: NodeId;

  constructor({ name, plan, members, image, hear }: LogOptions) {
    const { self } = plan;
    super(memberOf(members, plan), {
      name,
      self,
      peers: members,
      image,
      hear: (ctx, message) => {
        const report = message as Report;
        if (report.type === "BecameLeader") this.#follow(self, report.term);
        hear(ctx, report);
      },
    });
    this.#self = self;
  }

  get leads(): boolean {
    return this.leader === this.#self;
  }

  get standing(): Standing {
    const { leader, leads, term } = this;
    const isReady = leader !== null;
    const text = isReady ? `${leads ? "leads" : `follows ${leader}`}, term ${term}` : "knows no leader";
    return { type: "Standing", text, rank: leads ? term : 0, isReady };
  }

  override receive(ctx: MachineContext, from: NodeId, message: unknown): void {
    const said = message as RaftMessage | ViewMessage;
    if (said.type === "AppendEntries" || said.type === "InstallSnapshot") this.#follow(from, said.term);
    if (said.type === "Share") this.#follow(from, said.view);
    super.receive(ctx, from, message);
  }

  #follow(leader: NodeId, term: number): void {
    if (term >= this.term) [this.leader, this.term] = [leader, term];
  }
}
