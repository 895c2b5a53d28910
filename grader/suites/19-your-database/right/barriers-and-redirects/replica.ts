import { Component, type HostContext } from "#lib/component";
import { app, type Json, type NodeId } from "#lib/sim";
import type { RaftMessage, Report, Request, Rpc } from "#protocol/12-raft";
import type { DatabaseConfig, GroupId } from "#protocol/19-your-database";
import { Raft } from "#work/12-raft";
import { type GroupSnapshot, GroupState } from "./group-state.ts";
import { type Batch, Leader } from "./leader.ts";
import type { LeaderHint } from "./messages.ts";

/** Every node has a replica of every group. Outside the group, it idles until a leader adds it. */
export class Replica {
  readonly group: GroupId;
  readonly raft: Component<RaftMessage>;
  state: GroupState;
  /** Set from winning an election until Raft refuses a request as "not leader". */
  leader: Leader | undefined;
  readonly #snapshotEntries: number;
  readonly #leaseMs: number;
  #hint: LeaderHint | undefined;
  #snapshotIndex = 0;

  constructor(config: DatabaseConfig, group: GroupId, self: NodeId, leaseMs: number) {
    const members = config.groups[group]!;
    this.group = group;
    this.state = new GroupState({ members, removed: [], histories: [] });
    this.#snapshotEntries = config.snapshotEntries;
    this.#leaseMs = leaseMs;
    const server = new Raft({ ...config.raft, members: members.includes(self) ? members : [] });
    this.raft = new Component<RaftMessage>(group, server, (ctx, to, message) => {
      if (to === app) this.#handleRaftReport(ctx, message as Report);
      else if (!this.state.removed.includes(self)) ctx.send(to, { type: "Raft", group, rpc: message });
    });
  }

  askRaft(ctx: HostContext, request: Request): void {
    this.raft.receive(ctx, app, request);
  }

  onRpc(ctx: HostContext, from: NodeId, rpc: Rpc): void {
    if (!this.state.removed.includes(from)) this.raft.receive(ctx, from, rpc);
  }

  redirect(ctx: HostContext, to: NodeId): void {
    if (this.#hint) ctx.send(to, { type: "Redirect", group: this.group, hint: this.#hint });
  }

  #handleRaftReport(ctx: HostContext, report: Report): void {
    switch (report.type) {
      case "BecameLeader":
        ctx.send(app, { type: "Elected", group: this.group, term: report.term });
        this.#hint = { leader: ctx.self, term: report.term };
        this.leader = new Leader(this, report.term, this.#leaseMs, ctx.monotonicNow);
        // Raft needn't append a no-op, so commit the earlier terms' entries with an empty batch.
        return this.leader.propose(ctx);
      case "Refused":
        if (report.why === "not leader") this.leader = undefined;
        return;
      case "Apply":
        return this.#apply(ctx, report.index, report.command as unknown as Batch);
      case "ApplyConfiguration":
        this.state.reconfigure(report.members);
        // With a snapshot, a removal is known immediately after a restart.
        return this.#compact(ctx, report.index);
      case "Restore":
        this.state = new GroupState(report.data as unknown as GroupSnapshot);
        this.#snapshotIndex = report.lastIncludedIndex;
    }
  }

  #apply(ctx: HostContext, index: number, batch: Batch): void {
    const { leader, term, writes } = batch;
    if (term > (this.#hint?.term ?? 0)) this.#hint = { leader, term };
    const replies = writes.map((command) => this.state.apply(command));
    this.leader?.onApplied(ctx, index, batch, replies);
    if (index - this.#snapshotIndex >= this.#snapshotEntries) this.#compact(ctx, index);
  }

  #compact(ctx: HostContext, index: number): void {
    this.#snapshotIndex = index;
    const data = this.state.takeSnapshot() as unknown as Json;
    this.askRaft(ctx, { type: "Compact", lastIncludedIndex: index, data });
  }
}
