import type { HostContext } from "#lib/component";
import type { Json, NodeId } from "#lib/sim";
import type { Request } from "#protocol/12-raft";
import type { Command, Reply } from "#protocol/14-distributed-sql";
import type { GroupId, MoveReplica } from "#protocol/19-your-database";
import type { GroupState } from "./group-state.ts";
import type { Answer, Job, LeaderHint, Result } from "./messages.ts";

/** A log entry. It holds only writes, but is a barrier for every job that arrived before it was proposed. */
export interface Batch extends LeaderHint {
  readonly id: number;
  readonly writes: readonly Command[];
}

interface LocalReplica {
  readonly group: GroupId;
  readonly state: GroupState;
  askRaft(ctx: HostContext, request: Request): void;
}

const timestampsPerEntry = 1_000_000;
/** How long a batch may hold up the next one. Only by proposing does a leader learn that it was deposed. */
const stallMs = 100;
/** More than 1.05 / 0.95, the greatest ratio between the rates of two clocks. */
const driftMargin = 1.15;

/** One term of leadership. All of its state is volatile, since callers resend their requests. */
export class Leader {
  readonly #replica: LocalReplica;
  readonly #term: number;
  readonly #leaseMs: number;
  /** The time by which every earlier leader's lease has expired. */
  readonly #opensAt: number;
  readonly #pending = new Map<number, { readonly jobs: readonly Job[]; readonly proposedAt: number }>();
  readonly #answers = new Map<NodeId, Answer[]>();
  #queue: Job[] = [];
  #batchCount = 0;
  #isScheduled = false;
  #leaseEndsAt = -Infinity;
  #timestamps = { next: 0, end: 0 };

  constructor(replica: LocalReplica, term: number, leaseMs: number, electedAt: number) {
    this.#replica = replica;
    this.#term = term;
    this.#leaseMs = leaseMs;
    this.#opensAt = electedAt + Math.ceil(leaseMs * driftMargin);
  }

  onJobs(ctx: HostContext, jobs: readonly Job[]): void {
    this.#queue.push(...jobs);
    this.#advance(ctx);
    const shouldRenew = this.#leaseEndsAt - ctx.monotonicNow < this.#leaseMs / 2;
    if (shouldRenew) this.#schedule(ctx);
  }

  /** Proposes the queued jobs as one batch, or an empty batch while another lease may be running. */
  propose(ctx: HostContext): void {
    this.#isScheduled = false;
    const jobs = ctx.monotonicNow >= this.#opensAt ? this.#queue.splice(0) : [];
    const writes = jobs.map((job) => job.operation).filter(isWrite);
    const batch: Batch = { leader: ctx.self, term: this.#term, id: ++this.#batchCount, writes };
    this.#pending.set(batch.id, { jobs, proposedAt: ctx.monotonicNow });
    this.#replica.askRaft(ctx, { type: "Propose", command: batch as unknown as Json });
  }

  /** Finishes the jobs that were waiting for a batch. `replies` has one element for each of its writes. */
  onApplied(ctx: HostContext, index: number, batch: Batch, replies: readonly Reply[]): void {
    const pending = this.#pending.get(batch.id);
    if (batch.term !== this.#term || !pending) return;
    this.#pending.delete(batch.id);
    this.#leaseEndsAt = pending.proposedAt + this.#leaseMs;
    this.#timestamps = { next: index * timestampsPerEntry, end: (index + 1) * timestampsPerEntry };
    let writeCount = 0;
    for (const job of pending.jobs) {
      const { operation } = job;
      if (operation.type === "MoveReplica") this.#driveMove(ctx, job, operation);
      else if (operation.type === "GetTimestamp") this.#issueTimestamp(job, operation.requestId);
      else if (operation.type === "Get") this.#reply(job, operation, this.#replica.state.apply(operation));
      else this.#reply(job, operation, replies[writeCount++]!);
    }
    this.#isScheduled = false;
    ctx.cancelTimer({ type: "Propose", group: this.#replica.group });
    this.#advance(ctx);
  }

  /** Serves what the lease allows, sends the answers, and schedules a batch for the remaining jobs. */
  #advance(ctx: HostContext): void {
    if (this.#opensAt <= ctx.monotonicNow && ctx.monotonicNow < this.#leaseEndsAt)
      for (const job of this.#queue.splice(0)) this.#serveUnderLease(job);
    for (const [origin, answers] of this.#answers)
      ctx.send(origin, { type: "Answers", group: this.#replica.group, answers });
    this.#answers.clear();
    if (this.#queue.length > 0) this.#schedule(ctx);
  }

  #schedule(ctx: HostContext): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const delayMs = Math.max(this.#pending.size > 0 ? stallMs : 1, this.#opensAt - ctx.monotonicNow);
    ctx.setTimer({ type: "Propose", group: this.#replica.group }, delayMs);
  }

  #serveUnderLease(job: Job): void {
    const { operation } = job;
    if (operation.type === "GetTimestamp") return this.#issueTimestamp(job, operation.requestId);
    if (operation.type === "Get") {
      const reply = this.#replica.state.apply(operation);
      // A blocked read waits for the next batch, which often releases the lock.
      if (reply.type !== "Locked") return this.#reply(job, operation, reply);
    }
    this.#queue.push(job);
  }

  #issueTimestamp(job: Job, requestId: string): void {
    if (this.#timestamps.next === this.#timestamps.end) this.#queue.push(job);
    else this.#answer(job, { type: "TimestampReply", requestId, ts: this.#timestamps.next++ });
  }

  /** Takes one step after each barrier, when the membership is known to be current. */
  #driveMove(ctx: HostContext, job: Job, { requestId, from, to }: MoveReplica): void {
    const { members, removed } = this.#replica.state;
    if (removed.includes(from)) return this.#answer(job, { type: "ReplicaMoved", requestId });
    this.#queue.push(job);
    if (members.includes(to)) this.#replica.askRaft(ctx, { type: "RemoveServer", server: from });
    else this.#replica.askRaft(ctx, { type: "AddServer", server: to });
  }

  #reply(job: Job, { startTs, key }: Command, reply: Reply): void {
    if (job.callId === undefined) this.#answer(job, { ...reply, startTs, key });
    else this.#answer(job, { type: "CallResult", requestId: job.callId, reply });
  }

  #answer({ origin, caller }: Job, result: Result): void {
    const answers = this.#answers.get(origin) ?? [];
    answers.push({ caller, result });
    this.#answers.set(origin, answers);
  }
}

function isWrite(operation: Job["operation"]): operation is Exclude<Command, { type: "Get" }> {
  return "key" in operation && operation.type !== "Get";
}
