import { app, type Node, type NodeId } from "#lib/sim";
import type {
  Close,
  Enter,
  Fill,
  GatewayConfig,
  GatewayMessage,
  Get,
  Phase,
  Put,
  Row,
} from "#protocol/18-from-one-node-to-many";
import { type GatewayContext, Questions } from "./questions.ts";

interface Entered {
  readonly phase: Phase;
  readonly step: number;
  readonly stage?: Close["stage"];
}

/** Serves no new request while it goes from one phase to the next. So all requests under way belong to one phase. */
export class Gateway implements Node<GatewayMessage, string> {
  readonly #config: GatewayConfig;
  readonly #questions: Questions;
  #now: Entered = { phase: "old", step: 0 };
  #next: Enter | Close | undefined;
  #waiting: (Get | Put)[] = [];
  #busyCount = 0;
  readonly #fills = new Map<number, "copying" | "done">();

  constructor(config: GatewayConfig) {
    this.#config = config;
    this.#questions = new Questions(config.retryMs);
  }

  onStart(ctx: GatewayContext): void {
    this.#questions.begin(ctx);
    this.#now = ctx.disk.get<Entered>("now") ?? this.#now;
  }

  onMessage(ctx: GatewayContext, _from: NodeId, message: GatewayMessage): void {
    if (message.type === "Get" || message.type === "Put") {
      this.#waiting.push(message);
    } else if (message.type === "Reply") {
      this.#questions.replied(ctx, message);
    } else if ((message.type === "Enter" || message.type === "Close") && message.step > this.#now.step) {
      this.#next = message;
    } else if (message.type === "Enter" || message.type === "Close") {
      this.#tell(ctx, "Entered", message.step);
    } else if (message.type === "Fill") {
      this.#fill(ctx, message);
    }
    this.#goOn(ctx);
  }

  onTimer(ctx: GatewayContext, id: string): void {
    this.#questions.send(ctx, id);
  }

  #goOn(ctx: GatewayContext): void {
    if (this.#next && this.#busyCount === 0) {
      const { type: _, ...order } = this.#next;
      this.#now = { phase: "new", ...order };
      this.#next = undefined;
      ctx.disk.set("now", this.#now);
      ctx.disk.sync();
      this.#tell(ctx, "Entered", this.#now.step);
    }
    if (this.#next) return;
    const waits = ({ type }: Get | Put) => type === "Put" && this.#now.stage === "pause";
    const requests = this.#waiting.filter((it) => !waits(it));
    this.#waiting = this.#waiting.filter(waits);
    this.#busyCount += requests.length;
    for (const request of requests) this.#serve(ctx, request);
  }

  #serve(ctx: GatewayContext, request: Get | Put): void {
    const isAlone = this.#now.stage === "alone";
    // A store that is alone is used like the old one before the move.
    const phase = isAlone ? "old" : this.#now.phase;
    const { new: second } = this.#config;
    const first = isAlone ? second : this.#config.old;
    const { seq, key } = request;
    const done = (then: GatewayContext, value: string | null) => {
      this.#busyCount--;
      then.send(app, { type: "Done", seq, value });
    };
    if (request.type === "Get" && phase === "new") {
      this.#questions.ask(ctx, second, { type: "Read", key }, (then, [row]) =>
        done(then, row?.value ?? null),
      );
      return;
    }
    const question =
      request.type === "Get"
        ? ({ type: "Read", key } as const)
        : ({ type: "Write", key, value: request.value } as const);
    this.#questions.ask(ctx, first, question, (then, [row]) => {
      const value = request.type === "Get" ? (row?.value ?? null) : null;
      if (phase === "old" || !row) done(then, value);
      else this.#questions.ask(then, second, { type: "Install", row }, (last) => done(last, value));
    });
  }

  /** Every step has a copy of its own, and nothing is left out if two of them overlap. */
  #fill(ctx: GatewayContext, { step }: Fill): void {
    const state = this.#fills.get(step);
    if (state === "done") this.#tell(ctx, "Filled", step);
    if (state) return;
    this.#fills.set(step, "copying");
    this.#scan(ctx, step, null);
  }

  #scan(ctx: GatewayContext, step: number, after: string | null): void {
    this.#questions.ask(ctx, this.#config.old, { type: "Scan", after }, (then, rows) =>
      this.#copy(then, step, rows),
    );
  }

  /** One row after another. */
  #copy(ctx: GatewayContext, step: number, [row, ...rest]: readonly Row[]): void {
    if (!row) {
      this.#fills.set(step, "done");
      return this.#tell(ctx, "Filled", step);
    }
    this.#questions.ask(ctx, this.#config.new, { type: "Install", row }, (then) => {
      if (rest.length > 0) this.#copy(then, step, rest);
      else this.#scan(then, step, row.key);
    });
  }

  #tell(ctx: GatewayContext, type: "Entered" | "Filled", step: number): void {
    ctx.send(this.#config.operator, { type, step });
  }
}
