import { app, type Context, type Node, type NodeId } from "#lib/sim";
import type {
  Close,
  Fill,
  GatewayConfig,
  GatewayMessage,
  Get,
  Phase,
  Put,
  Question,
  Reply,
  Row,
} from "#protocol/18-from-one-node-to-many";

type TickContext = Context<GatewayMessage, "tick">;

/** What a question is for. All of this is plain data, so a picture of the run can show it. */
type Job =
  | { readonly for: "request"; readonly request: Get | Put; readonly phase: Phase; readonly found?: Row }
  | { readonly for: "fill"; readonly step: number; readonly lastKey?: string };

interface Asked {
  readonly to: NodeId;
  readonly question: Question;
  readonly job: Job;
}

/** Keeps a table of its questions, and sends all of them again at each tick. Its ids begin with a random number for each life. */
export class Gateway implements Node<GatewayMessage, "tick"> {
  readonly #config: GatewayConfig;
  readonly #asked = new Map<string, Asked>();
  #phases: readonly Phase[] = ["old"];
  #prefix = "";
  #filled = 0;
  #closing: Omit<Close, "type"> | undefined;
  #held: readonly Put[] = [];

  constructor(config: GatewayConfig) {
    this.#config = config;
  }

  onStart(ctx: TickContext): void {
    this.#prefix = `${ctx.self}:${ctx.random.int(2 ** 50)}`;
    this.#phases = ctx.disk.get<Phase[]>("phases") ?? this.#phases;
    this.#closing = ctx.disk.get("closing");
    ctx.setTimer("tick", this.#config.retryMs);
  }

  onTimer(ctx: TickContext): void {
    for (const { to, question } of this.#asked.values()) ctx.send(to, question);
    ctx.setTimer("tick", this.#config.retryMs);
  }

  onMessage(ctx: TickContext, _from: NodeId, message: GatewayMessage): void {
    const { old, new: next, operator } = this.#config;
    switch (message.type) {
      case "Get": {
        const phase = this.#phases.at(-1)!;
        const job: Job = { for: "request", request: message, phase };
        return this.#ask(ctx, phase === "new" ? next : old, { type: "Read", id: "", key: message.key }, job);
      }
      case "Put": {
        const { key, value } = message;
        if (this.#closing?.stage === "pause") {
          this.#held = [...this.#held, message];
          return;
        }
        const phase = this.#closing ? "old" : this.#phases.at(-1)!;
        const job: Job = { for: "request", request: message, phase };
        return this.#ask(ctx, this.#closing ? next : old, { type: "Write", id: "", key, value }, job);
      }
      case "Enter": {
        const { step, phase } = message;
        if (this.#phases[step] === undefined) {
          // A fill is a step as well, and leaves its place empty.
          const gap = Array.from({ length: step - this.#phases.length }, () => this.#phases.at(-1)!);
          this.#phases = [...this.#phases, ...gap, phase];
          ctx.disk.set("phases", this.#phases);
          ctx.disk.sync();
        }
        const isLast = step === this.#phases.length - 1;
        const jobs = [...this.#asked.values()].map(({ job }) => job);
        if (isLast && jobs.every((job) => job.for === "fill" || job.phase === phase))
          ctx.send(operator, { type: "Entered", step });
        return;
      }
      case "Close":
        return this.#close(ctx, message);
      case "Fill":
        return this.#fill(ctx, message);
      case "Reply":
        return this.#replied(ctx, message);
    }
  }

  #close(ctx: TickContext, { step, stage }: Close): void {
    if (step > (this.#closing?.step ?? 0)) {
      this.#closing = { step, stage };
      ctx.disk.set("closing", this.#closing);
      ctx.disk.sync();
      const held = stage === "alone" ? this.#held : [];
      for (const put of held) this.onMessage(ctx, app, put);
    }
    const jobs = [...this.#asked.values()].map(({ job }) => job);
    const isWriting = jobs.some(
      (job) => job.for === "request" && job.request.type === "Put" && job.phase === "new",
    );
    if (!isWriting) ctx.send(this.#config.operator, { type: "Entered", step });
  }

  #fill(ctx: TickContext, { step }: Fill): void {
    if (step <= this.#filled) return ctx.send(this.#config.operator, { type: "Filled", step });
    const isUnderWay = [...this.#asked.values()].some(({ job }) => job.for === "fill" && job.step === step);
    if (!isUnderWay) this.#scan(ctx, step, null);
  }

  #scan(ctx: TickContext, step: number, after: string | null): void {
    this.#ask(ctx, this.#config.old, { type: "Scan", id: "", after }, { for: "fill", step });
  }

  #ask(ctx: TickContext, to: NodeId, question: Question, job: Job): void {
    const id = `${this.#prefix}:${ctx.random.int(2 ** 50)}`;
    const asked = { to, question: { ...question, id }, job };
    this.#asked.set(id, asked);
    ctx.send(to, asked.question);
  }

  #replied(ctx: TickContext, { id, rows }: Reply): void {
    const asked = this.#asked.get(id);
    if (!asked) return;
    this.#asked.delete(id);
    const { job, question } = asked;
    if (job.for === "fill") return this.#copied(ctx, job.step, question, rows, job.lastKey);
    const [row] = rows;
    const isSafe = question.type === "Install" || job.phase === "old" || !row;
    if (!isSafe && !(job.phase === "new" && question.type === "Read")) {
      return this.#ask(ctx, this.#config.new, { type: "Install", id: "", row }, { ...job, found: row });
    }
    const value = job.request.type === "Get" ? ((job.found ?? row)?.value ?? null) : null;
    ctx.send(app, { type: "Done", seq: job.request.seq, value });
  }

  #copied(ctx: TickContext, step: number, question: Question, rows: readonly Row[], lastKey = ""): void {
    if (question.type === "Scan") {
      const last = rows.at(-1);
      for (const row of rows)
        this.#ask(
          ctx,
          this.#config.new,
          { type: "Install", id: "", row },
          { for: "fill", step, lastKey: last!.key },
        );
      if (last) return;
      this.#filled = Math.max(this.#filled, step);
      return ctx.send(this.#config.operator, { type: "Filled", step });
    }
    const isLast = ![...this.#asked.values()].some(({ job }) => job.for === "fill" && job.step === step);
    if (isLast) this.#scan(ctx, step, lastKey);
  }
}
