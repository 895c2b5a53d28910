import { app, type Context, type Json, type Node, type NodeId } from "#lib/sim";
import type { Propose, Report } from "#protocol/12-raft";

/*
 * The log of a learner who has skipped chapter 12. It tells its application what a Raft would, but
 * it follows Viewstamped Replication (Oki and Liskov, 1988), so it is no answer to that chapter.
 *
 * The members take turns. A turn is called a view, and its number says which member is its primary.
 * A primary first gathers the logs of a majority, and then it only adds commands. A command is
 * committed when a majority has it in one view, so each later primary finds the command.
 */

/** The end of a log as the primary of `logView` once had it: all but the first `skip` commands. */
interface Tail {
  readonly logView: number;
  readonly offset: number;
  readonly commands: readonly Json[];
}

/** Each change is one record on the disk, so that a crash can't leave a log half replaced. */
type Change = Tail & { readonly commitCount: number };

export type ViewMessage = { readonly view: number } & (
  | { readonly type: "GetLog"; readonly offset: number } // Primary → backup: show me your log.
  | { readonly type: "LogTail"; readonly tail: Tail } // Backup → primary: here it is.
  | { readonly type: "Prepare"; readonly change: Change } // Primary → backup: this is our log.
  | { readonly type: "PrepareOk"; readonly count: number } // Backup → primary: so much is on my disk.
  | { readonly type: "GetState"; readonly offset: number } // Backup → primary: I have missed a Share.
);

type Message = ViewMessage | Propose | Report;
type Timer = "view change" | "heartbeat" | "state request";
type LogContext = Context<Message, Timer>;

export class ViewstampedLog implements Node<Message, Timer> {
  readonly #members: readonly NodeId[];
  readonly #timeoutMs: number;
  readonly #commands: Json[] = [];
  #role: "backup" | "view change" | "primary" = "backup";
  /** The latest view that this member has joined, and the view that its log comes from. */
  #view = 0;
  #logView = 0;
  #commitCount = 0;
  /** In this member's own view: the members that have answered, and how much of its log each holds. */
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
    if (message.type === "Propose") return this.#onPropose(ctx, message);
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

  /** The next member in the circle waits least. If it is down, too, the member after it goes on. */
  #resetViewChangeTimer(ctx: LogContext): void {
    const fraction = this.#viewsBefore(ctx.self) / this.#members.length;
    ctx.setTimer("view change", Math.round(this.#timeoutMs * (1 + fraction)));
  }

  /** How many views of other members come before this member's next one. View 1 is the first member's. */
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

  #onPropose(ctx: LogContext, request: Propose): void {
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
      // The answer may be long, so a backup doesn't ask again for each Share that comes before it.
      this.#mayRequestState = false;
      ctx.setTimer("state request", this.#timeoutMs / 2);
      ctx.send(primary, { type: "GetState", view: this.#view, offset });
    }
  }

  /** How much of this log is sure to be in the log of a view: a later view may have dropped the rest. */
  #commonPrefix(logView: number): number {
    return logView === this.#logView ? this.#commands.length : this.#commitCount;
  }

  /** Saves what is news in a tail. The caller sees to it that no commands are missing before the tail. */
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
