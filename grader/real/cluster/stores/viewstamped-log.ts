import { app, type Context, type Json, type Node, type NodeId } from "#lib/sim";
import type { Propose, Report } from "#protocol/12-raft";

/*
 * The built-in replicated log for learners who skipped chapter 12. It has the same interface as that chapter's Raft,
 * but is based on Viewstamped Replication (Oki and Liskov, 1988), so it doesn't give away the solution.
 *
 * Time is divided into numbered views, whose primaries rotate round-robin. A new primary first collects the logs of a
 * majority and adopts the most recent one; after that, it only appends. A command is committed once a majority has
 * stored it within one view, so every later primary will find it. There are no snapshots, and the log only grows.
 */

/** The suffix of a log that starts at `offset`, as written by the primary of `logView`. */
interface Tail {
  readonly logView: number;
  readonly offset: number;
  readonly commands: readonly Json[];
}

/** A log update. Each is stored as a single disk record, so a crash can't leave the log half replaced. */
type Change = Tail & { readonly commitCount: number };

/** A message between the members of a `ViewstampedLog` group. */
export type ViewMessage = { readonly view: number } & (
  | { readonly type: "GetLog"; readonly offset: number } // Primary → backup: requests the log.
  | { readonly type: "LogTail"; readonly tail: Tail } // Backup → primary: responds to GetLog.
  | { readonly type: "Prepare"; readonly change: Change } // Primary → backup: replicates commands.
  | { readonly type: "PrepareOk"; readonly count: number } // Backup → primary: `count` commands are durable.
  | { readonly type: "GetState"; readonly offset: number } // Backup → primary: requests missed commands.
);

type Message = ViewMessage | Propose | Report;
type Timer = "view change" | "heartbeat" | "state request";
type LogContext = Context<Message, Timer>;

/** One member of the built-in replicated log. It starts a view change if the primary is silent for `timeoutMs`. */
export class ViewstampedLog implements Node<Message, Timer> {
  readonly #members: readonly NodeId[];
  readonly #timeoutMs: number;
  readonly #commands: Json[] = [];
  #role: "backup" | "view change" | "primary" = "backup";
  /** The latest view that this member has joined. */
  #view = 0;
  /** The view whose primary last wrote this member's log. */
  #logView = 0;
  #commitCount = 0;
  /** While this member leads a view: the members that have responded, and the log length that each has stored. */
  readonly #matchCounts = new Map<NodeId, number>();
  #mayRequestState = true;

  constructor(members: readonly NodeId[], timeoutMs: number) {
    this.#members = members;
    this.#timeoutMs = timeoutMs;
  }

  onStart(ctx: LogContext): void {
    for (let index = 0; index < ctx.disk.log.end; index++)
      this.#applyChange(ctx, ctx.disk.log.get<Change>(index)!);
    this.#view = ctx.disk.get<number>("view") ?? 0;
    this.#resetViewChangeTimer(ctx);
  }

  onTimer(ctx: LogContext, timer: Timer): void {
    if (timer === "state request") this.#mayRequestState = true;
    else if (timer === "heartbeat") this.#heartbeat(ctx);
    else this.#startViewChange(ctx);
  }

  onMessage(ctx: LogContext, sender: NodeId, message: Message): void {
    if (message.type === "Propose") return this.#onProposal(ctx, message);
    if (!("view" in message) || message.view < this.#view) return;
    if (message.view > this.#view) this.#join(ctx, message.view);
    switch (message.type) {
      case "GetLog":
        this.#resetViewChangeTimer(ctx);
        return ctx.send(sender, { type: "LogTail", view: this.#view, tail: this.#tail(message.offset) });
      case "LogTail":
        return this.#onLogTail(ctx, sender, message.tail);
      case "Prepare":
        this.#resetViewChangeTimer(ctx);
        return this.#onPrepare(ctx, sender, message.change);
      case "PrepareOk":
        return this.#onPrepareOk(ctx, sender, message.count);
      case "GetState":
        if (this.#role === "primary") ctx.send(sender, this.#createPrepare(message.offset));
    }
  }

  /** Staggers the timeouts so that the next primary in the rotation fires first, and the one after it if it is down. */
  #resetViewChangeTimer(ctx: LogContext): void {
    const fraction = this.#viewsBefore(ctx.self) / this.#members.length;
    ctx.setTimer("view change", Math.round(this.#timeoutMs * (1 + fraction)));
  }

  /** Returns the number of views before `member` is next the primary. The first member is the primary of view 1. */
  #viewsBefore(member: NodeId): number {
    const { length } = this.#members;
    return (this.#members.indexOf(member) + length - (this.#view % length)) % length;
  }

  #join(ctx: LogContext, view: number): void {
    [this.#view, this.#role] = [view, "backup"];
    ctx.disk.set("view", view);
    ctx.disk.sync();
  }

  #startViewChange(ctx: LogContext): void {
    this.#join(ctx, this.#view + this.#viewsBefore(ctx.self) + 1);
    this.#role = "view change";
    this.#matchCounts.clear();
    this.#heartbeat(ctx);
    this.#onLogTail(ctx, ctx.self, this.#tail(this.#commitCount));
  }

  #heartbeat(ctx: LogContext): void {
    if (this.#role === "backup") return;
    const getLog = { type: "GetLog", view: this.#view, offset: this.#commitCount } as const;
    this.#broadcast(ctx, this.#role === "view change" ? getLog : this.#createPrepare(this.#commands.length));
    ctx.setTimer("heartbeat", this.#timeoutMs / 5);
  }

  #onLogTail(ctx: LogContext, member: NodeId, tail: Tail): void {
    if (this.#role !== "view change") return;
    this.#merge(ctx, tail);
    this.#matchCounts.set(member, 0);
    if (!this.#majorityHas(0)) return;
    this.#role = "primary";
    ctx.send(app, { type: "BecameLeader", term: this.#view });
    this.#replicate(ctx, this.#commitCount, this.#commands.slice(this.#commitCount));
  }

  #onProposal(ctx: LogContext, request: Propose): void {
    if (this.#role === "primary") this.#replicate(ctx, this.#commands.length, [request.command]);
    else ctx.send(app, { type: "Refused", why: "not leader", request });
  }

  #replicate(ctx: LogContext, offset: number, commands: readonly Json[]): void {
    this.#merge(ctx, { logView: this.#view, offset, commands });
    this.#broadcast(ctx, this.#createPrepare(offset));
    this.#onPrepareOk(ctx, ctx.self, this.#commands.length);
  }

  #onPrepareOk(ctx: LogContext, member: NodeId, count: number): void {
    if (this.#role !== "primary") return;
    this.#matchCounts.set(member, Math.max(count, this.#matchCounts.get(member) ?? 0));
    for (let next = this.#commitCount + 1; this.#majorityHas(next); next++) this.#commit(ctx, next);
  }

  #majorityHas(count: number): boolean {
    return (
      [...this.#matchCounts.values()].filter((matched) => matched >= count).length > this.#members.length / 2
    );
  }

  #onPrepare(ctx: LogContext, primary: NodeId, change: Change): void {
    const offset = this.#commonPrefix(change.logView);
    if (change.offset <= offset) {
      this.#merge(ctx, change);
      ctx.send(primary, { type: "PrepareOk", view: this.#view, count: this.#commands.length });
      this.#commit(ctx, change.commitCount);
    } else if (this.#mayRequestState) {
      // State transfers can be large, so rate-limit the requests instead of sending one for every Prepare.
      this.#mayRequestState = false;
      ctx.setTimer("state request", this.#timeoutMs / 2);
      ctx.send(primary, { type: "GetState", view: this.#view, offset });
    }
  }

  /** Returns the length of the prefix known to match the log of `logView`. Across views, that is the committed part. */
  #commonPrefix(logView: number): number {
    return logView === this.#logView ? this.#commands.length : this.#commitCount;
  }

  /** Durably appends the new commands in `tail`. The caller must ensure that there is no gap before it. */
  #merge(ctx: LogContext, tail: Tail): void {
    const { logView } = tail;
    if (logView < this.#logView) return;
    const offset = this.#commonPrefix(logView);
    const commands = tail.commands.slice(offset - tail.offset);
    if (logView === this.#logView && commands.length === 0) return;
    const change: Change = { logView, offset, commands, commitCount: this.#commitCount };
    ctx.disk.log.append(change);
    ctx.disk.sync();
    this.#applyChange(ctx, change);
  }

  #applyChange(ctx: LogContext, { logView, offset, commands, commitCount }: Change): void {
    this.#logView = logView;
    this.#commands.length = offset;
    for (const command of commands) this.#commands.push(command);
    this.#commit(ctx, commitCount);
  }

  #commit(ctx: LogContext, count: number): void {
    for (const command of this.#commands.slice(this.#commitCount, count))
      ctx.send(app, { type: "Apply", index: ++this.#commitCount, command });
  }

  #tail(offset: number): Tail {
    return { logView: this.#logView, offset, commands: this.#commands.slice(offset) };
  }

  #createPrepare(offset: number): ViewMessage {
    const change = { ...this.#tail(offset), commitCount: this.#commitCount };
    return { type: "Prepare", view: this.#view, change };
  }

  #broadcast(ctx: LogContext, message: ViewMessage): void {
    for (const member of this.#members) if (member !== ctx.self) ctx.send(member, message);
  }
}
