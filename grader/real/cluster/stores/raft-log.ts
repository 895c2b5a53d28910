import type { AnyNode, DiskImage, NodeId } from "#lib/sim";
import type { Exercise, RaftMessage, Report } from "#protocol/12-raft";
import { type CompositeContext, NodeComponent, type NodeStatus } from "../composite-node.ts";
import type { StoreConfig } from "./store.ts";
import { type ViewMessage, ViewstampedLog } from "./viewstamped-log.ts";

export interface ReplicatedLogOptions {
  readonly name: string;
  readonly config: StoreConfig;
  /** The machines that have a copy. */
  readonly members: readonly NodeId[];
  readonly image: DiskImage;
  readonly onReport: (ctx: CompositeContext, report: Report) => void;
}

/** What a log needs of chapter 12. */
export const raftParts = ["12.1", "12.2", "12.3"];

/** The Raft of chapter 12, or the given log if the learner has skipped that chapter. */
function createLogNode(
  members: readonly NodeId[],
  { modules, electionMs, isImplemented }: StoreConfig,
): AnyNode {
  const submission = modules["12-raft"] as Exercise | undefined;
  if (!submission) return new ViewstampedLog(members, electionMs);
  return new submission.Raft({
    members,
    electionMinMs: electionMs,
    electionMaxMs: 2 * electionMs,
    heartbeatMs: electionMs / 5,
    maxEntries: isImplemented("12.6") ? 100 : 1e9,
    preVote: isImplemented("12.7"),
  });
}

/** A log that all its members agree on, as a part. It also notes who leads, because only the leader is told. */
export class ReplicatedLog extends NodeComponent {
  /** The leader of the latest term that this machine has heard of. */
  leader: NodeId | null = null;
  term = 0;
  readonly #self: NodeId;

  constructor({ name, config, members, image, onReport }: ReplicatedLogOptions) {
    const { self } = config;
    super(createLogNode(members, config), {
      name,
      self,
      peers: members,
      image,
      onOutput: (ctx, message) => {
        const report = message as Report;
        if (report.type === "BecameLeader") this.#recordLeader(self, report.term);
        onReport(ctx, report);
      },
    });
    this.#self = self;
  }

  get isLeader(): boolean {
    return this.leader === this.#self;
  }

  get status(): NodeStatus {
    const { leader, isLeader, term } = this;
    const isReady = leader !== null;
    const text = isReady ? `${isLeader ? "leads" : `follows ${leader}`}, term ${term}` : "knows no leader";
    return { type: "NodeStatus", text, rank: isLeader ? term : 0, isReady };
  }

  override receive(ctx: CompositeContext, from: NodeId, message: unknown): void {
    const received = message as RaftMessage | ViewMessage;
    if (received.type === "AppendEntries" || received.type === "InstallSnapshot")
      this.#recordLeader(from, received.term);
    if (received.type === "Prepare") this.#recordLeader(from, received.view);
    super.receive(ctx, from, message);
  }

  #recordLeader(leader: NodeId, term: number): void {
    if (term >= this.term) [this.leader, this.term] = [leader, term];
  }
}
