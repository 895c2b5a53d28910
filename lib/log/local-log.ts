import type { Application, Context, Json, NodeId } from "#lib/sim";
import type { LogMessage } from "./messages.ts";
import type { ReplicatedLog } from "./replicated-log.ts";

type SideContext = Context<LogMessage<unknown>, "look">;

interface Question {
  readonly read: number;
  readonly askedMs: number;
  readonly term: number;
  /** When the answer arrives, and what it says, if a majority has confirmed the leader. */
  answer?: { readonly ms: number; readonly index: number };
}

const lookMs = 5;
const roundTripMs = 20;
/** A log forgets its entries when so many have come since the last state. */
const entriesToSave = 8;

/** The log as one server sees it. */
export class LogSide implements Application<LogMessage<unknown>, "look"> {
  isUp = true;
  readonly #self: NodeId;
  readonly #log: ReplicatedLog;
  #isFresh = true;
  /** How many entries this life of the server has been told of. */
  #told = 0;
  #term = 0;
  #lagMs = 0;
  #blindUntilMs = 0;
  #questions: Question[] = [];
  #saved: { readonly index: number; readonly state: Json } | undefined;
  #isSaving = false;

  constructor(self: NodeId, log: ReplicatedLog) {
    this.#self = self;
    this.#log = log;
  }

  /** The server has crashed, and has forgotten everything. */
  end(): void {
    this.isUp = false;
    this.#told = 0;
    this.#term = 0;
    this.#questions = [];
    this.#isSaving = false;
    this.#isFresh = true;
  }

  begin(): void {
    this.isUp = true;
  }

  /** It leads, though it may still have a lot to apply. */
  lead(lagMs: number): void {
    this.#blindUntilMs = 0;
    this.#lagMs = lagMs;
  }

  /** It hears nothing from the others until then, also not that another server leads. */
  isBlindUntil(ms: number): void {
    this.#blindUntilMs = ms;
  }

  onStart(ctx: SideContext): void {
    ctx.setTimer("look", lookMs);
  }

  onMessage(ctx: SideContext, _from: NodeId, message: LogMessage<unknown>): void {
    const leads = this.#log.leader === this.#self && this.#term === this.#log.term;
    if (message.type === "Propose") {
      if (leads) this.#log.propose(message.entry, ctx.now);
      else if (ctx.now >= this.#blindUntilMs) this.#tell(ctx, { type: "Refused", entry: message.entry });
    }
    if (message.type === "ReadIndex" && leads) {
      this.#questions.push({ read: message.read, askedMs: ctx.now, term: this.#term });
    }
    if (message.type === "Saved") {
      this.#isSaving = false;
      if (message.index >= (this.#saved?.index ?? 0)) this.#saved = message;
    }
  }

  onTimer(ctx: SideContext): void {
    ctx.setTimer("look", lookMs);
    this.#log.advance(ctx.now);
    if (!this.isUp) return;
    if (this.#isFresh) this.#restore(ctx);
    if (ctx.now >= this.#blindUntilMs) this.#hear(ctx);
    // An answer may come when the leader is over already. It is still true of the time of the question.
    this.#answer(ctx);
  }

  #tell(ctx: SideContext, message: LogMessage<unknown>): void {
    ctx.send(this.#self, message);
  }

  #restore(ctx: SideContext): void {
    this.#isFresh = false;
    if (!this.#saved) return;
    this.#tell(ctx, { type: "Restore", index: this.#saved.index, state: this.#saved.state });
    this.#told = this.#saved.index;
  }

  #hear(ctx: SideContext): void {
    const { term, leader, termStartMs: beganMs, committed, random, untilMs } = this.#log;
    const leads = leader === this.#self;
    if (leader !== undefined && this.#term < term && (leads || ctx.now >= beganMs + roundTripMs)) {
      this.#term = term;
      this.#tell(ctx, { type: "Leads", term, leader });
    }
    const isCalm = ctx.now >= untilMs;
    if (random.chance(0.05)) this.#lagMs = isCalm ? 0 : random.pick([0, 0, 15, 60]);
    // A new leader learns what is committed only with its own first entry.
    if (leads && ctx.now < beganMs + roundTripMs + 10) return;
    for (; this.#told < committed.length; this.#told++) {
      const next = committed[this.#told]!;
      if (ctx.now < next.ms + (leads ? 0 : roundTripMs / 2) + this.#lagMs) return;
      if (next.entry !== undefined)
        this.#tell(ctx, { type: "Apply", index: this.#told + 1, entry: next.entry });
    }
    this.#askToSave(ctx);
  }

  #askToSave(ctx: SideContext): void {
    if (this.#isSaving || this.#told <= (this.#saved?.index ?? 0) + entriesToSave) return;
    this.#isSaving = true;
    this.#tell(ctx, { type: "Save" });
  }

  #answer(ctx: SideContext): void {
    const { term, termStartMs: beganMs, leaseMs, random, untilMs } = this.#log;
    for (const question of this.#questions) {
      const { askedMs } = question;
      const isConfirmed =
        question.term === term && ctx.now >= Math.max(askedMs, beganMs + roundTripMs) + roundTripMs;
      if (!question.answer && isConfirmed) {
        const index = this.#log.indexAt(Math.max(askedMs, beganMs + roundTripMs + 10));
        const lateMs = ctx.now < untilMs ? random.pick([0, 0, 0, 250]) : 0;
        question.answer = { ms: ctx.now + lateMs, index };
        this.#log.protectLeader(askedMs + leaseMs);
      }
      if (!question.answer || ctx.now < question.answer.ms) continue;
      this.#tell(ctx, { type: "ReadState", read: question.read, index: question.answer.index, leaseMs });
      this.#questions = this.#questions.filter((it) => it !== question);
    }
  }
}
