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
  readonly skip: number;
  readonly commands: readonly Json[];
}

/** Each change is one record on the disk, so that a crash can't leave a log half replaced. */
type Change = Tail & { readonly commitCount: number };

export type ViewMessage = { readonly view: number } & (
  | { readonly type: "Gather"; readonly skip: number } // Primary → backup: show me your log.
  | { readonly type: "Offer"; readonly tail: Tail } // Backup → primary: here it is.
  | { readonly type: "Share"; readonly change: Change } // Primary → backup: this is our log.
  | { readonly type: "Holds"; readonly count: number } // Backup → primary: so much is on my disk.
  | { readonly type: "Lacks"; readonly skip: number } // Backup → primary: I have missed a Share.
);

type Message = ViewMessage | Propose | Report;
type Timer = "my turn" | "repeat" | "may ask";
type LogContext = Context<Message, Timer>;

export class ViewstampedLog implements Node<Message, Timer> {
  readonly #members: readonly NodeId[];
  readonly #patienceMs: number;
  readonly #commands: Json[] = [];
  #role: "backup" | "gathering" | "primary" = "backup";
  /** The latest view that this member has joined, and the view that its log comes from. */
  #view = 0;
  #logView = 0;
  #commitCount = 0;
  /** In this member's own view: the members that have answered, and how much of its log each holds. */
  readonly #held = new Map<NodeId, number>();
  #mayAsk = true;

  constructor(members: readonly NodeId[], patienceMs: number) {
    this.#members = members;
    this.#patienceMs = patienceMs;
  }

  onStart(ctx: LogContext): void {
    for (let at = 0; at < ctx.disk.log.end; at++) this.#play(ctx, ctx.disk.log.get<Change>(at)!);
    this.#view = ctx.disk.get<number>("view") ?? 0;
    this.#awaitTurn(ctx);
  }

  onTimer(ctx: LogContext, timer: Timer): void {
    if (timer === "may ask") this.#mayAsk = true;
    else if (timer === "repeat") this.#repeat(ctx);
    else this.#takeTurn(ctx);
  }

  onMessage(ctx: LogContext, sender: NodeId, message: Message): void {
    if (message.type === "Propose") return this.#add(ctx, message);
    if (!("view" in message) || message.view < this.#view) return;
    if (message.view > this.#view) this.#join(ctx, message.view);
    switch (message.type) {
      case "Gather":
        this.#awaitTurn(ctx);
        return ctx.send(sender, { type: "Offer", view: this.#view, tail: this.#tail(message.skip) });
      case "Offer":
        return this.#gather(ctx, sender, message.tail);
      case "Share":
        this.#awaitTurn(ctx);
        return this.#follow(ctx, sender, message.change);
      case "Holds":
        return this.#count(ctx, sender, message.count);
      case "Lacks":
        if (this.#role === "primary") ctx.send(sender, this.#share(message.skip));
    }
  }

  /** The next member in the circle waits least. If it is down, too, the member after it goes on. */
  #awaitTurn(ctx: LogContext): void {
    const share = this.#turnsBefore(ctx.self) / this.#members.length;
    ctx.setTimer("my turn", Math.round(this.#patienceMs * (1 + share)));
  }

  /** How many views of other members come before this member's next one. View 1 is the first member's. */
  #turnsBefore(member: NodeId): number {
    const { length } = this.#members;
    return (this.#members.indexOf(member) + length - (this.#view % length)) % length;
  }

  #join(ctx: LogContext, view: number): void {
    [this.#view, this.#role] = [view, "backup"];
    ctx.disk.set("view", view);
    ctx.disk.sync();
  }

  #takeTurn(ctx: LogContext): void {
    this.#join(ctx, this.#view + this.#turnsBefore(ctx.self) + 1);
    this.#role = "gathering";
    this.#held.clear();
    this.#repeat(ctx);
    this.#gather(ctx, ctx.self, this.#tail(this.#commitCount));
  }

  #repeat(ctx: LogContext): void {
    if (this.#role === "backup") return;
    const gather = { type: "Gather", view: this.#view, skip: this.#commitCount } as const;
    this.#tellBackups(ctx, this.#role === "gathering" ? gather : this.#share(this.#commands.length));
    ctx.setTimer("repeat", this.#patienceMs / 5);
  }

  #gather(ctx: LogContext, member: NodeId, tail: Tail): void {
    if (this.#role !== "gathering") return;
    this.#merge(ctx, tail);
    this.#held.set(member, 0);
    if (!this.#mostHold(0)) return;
    this.#role = "primary";
    ctx.send(app, { type: "BecameLeader", term: this.#view });
    this.#publish(ctx, this.#commitCount, this.#commands.slice(this.#commitCount));
  }

  #add(ctx: LogContext, request: Propose): void {
    if (this.#role === "primary") this.#publish(ctx, this.#commands.length, [request.command]);
    else ctx.send(app, { type: "Refused", why: "not leader", request });
  }

  #publish(ctx: LogContext, skip: number, commands: readonly Json[]): void {
    this.#merge(ctx, { logView: this.#view, skip, commands });
    this.#tellBackups(ctx, this.#share(skip));
    this.#count(ctx, ctx.self, this.#commands.length);
  }

  #count(ctx: LogContext, member: NodeId, count: number): void {
    if (this.#role !== "primary") return;
    this.#held.set(member, Math.max(count, this.#held.get(member) ?? 0));
    for (let next = this.#commitCount + 1; this.#mostHold(next); next++) this.#commit(ctx, next);
  }

  #mostHold(count: number): boolean {
    return [...this.#held.values()].filter((held) => held >= count).length > this.#members.length / 2;
  }

  #follow(ctx: LogContext, primary: NodeId, change: Change): void {
    const skip = this.#sharedWith(change.logView);
    if (change.skip <= skip) {
      this.#merge(ctx, change);
      ctx.send(primary, { type: "Holds", view: this.#view, count: this.#commands.length });
      this.#commit(ctx, change.commitCount);
    } else if (this.#mayAsk) {
      // The answer may be long, so a backup doesn't ask again for each Share that comes before it.
      this.#mayAsk = false;
      ctx.setTimer("may ask", this.#patienceMs / 2);
      ctx.send(primary, { type: "Lacks", view: this.#view, skip });
    }
  }

  /** How much of this log is sure to be in the log of a view: a later view may have dropped the rest. */
  #sharedWith(logView: number): number {
    return logView === this.#logView ? this.#commands.length : this.#commitCount;
  }

  /** Saves what is news in a tail. The caller sees to it that no commands are missing before the tail. */
  #merge(ctx: LogContext, tail: Tail): void {
    const { logView } = tail;
    if (logView < this.#logView) return;
    const skip = this.#sharedWith(logView);
    const commands = tail.commands.slice(skip - tail.skip);
    if (logView === this.#logView && commands.length === 0) return;
    const change: Change = { logView, skip, commands, commitCount: this.#commitCount };
    ctx.disk.log.append(change);
    ctx.disk.sync();
    this.#play(ctx, change);
  }

  #play(ctx: LogContext, { logView, skip, commands, commitCount }: Change): void {
    this.#logView = logView;
    this.#commands.length = skip;
    for (const command of commands) this.#commands.push(command);
    this.#commit(ctx, commitCount);
  }

  #commit(ctx: LogContext, count: number): void {
    for (const command of this.#commands.slice(this.#commitCount, count))
      ctx.send(app, { type: "Apply", index: ++this.#commitCount, command });
  }

  #tail(skip: number): Tail {
    return { logView: this.#logView, skip, commands: this.#commands.slice(skip) };
  }

  #share(skip: number): ViewMessage {
    const change = { ...this.#tail(skip), commitCount: this.#commitCount };
    return { type: "Share", view: this.#view, change };
  }

  #tellBackups(ctx: LogContext, message: ViewMessage): void {
    for (const member of this.#members) if (member !== ctx.self) ctx.send(member, message);
  }
}
