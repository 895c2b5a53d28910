import { expect, test } from "vitest";
import { never } from "#lib/check";
import { type ExploreOptions, explore } from "#lib/explore";
import { type AnyNode, app, type Context } from "#lib/sim";
import { formatTrace, Trace } from "#lib/trace";

type Ctx = Context<string, string>;

/** Pings n2 once its timeout of 200 ms has passed, which it measures by counting ticks or by reading the clock. */
class TickingPinger {
  ticks = 0;
  isDone = false;
  readonly tickMs;
  readonly readsClock;

  constructor(tickMs: number, readsClock: boolean) {
    this.tickMs = tickMs;
    this.readsClock = readsClock;
  }

  onStart(ctx: Ctx) {
    ctx.setTimer("tick", this.tickMs);
  }

  onMessage(ctx: Ctx, _from: string, message: string) {
    ctx.send(app, message);
  }

  onTimer(ctx: Ctx) {
    ctx.setTimer("tick", this.tickMs);
    if (this.isDone) return;
    const elapsedMs = this.readsClock ? ctx.monotonicNow : ++this.ticks * this.tickMs;
    this.isDone = elapsedMs >= 200;
    if (this.isDone) ctx.send("n2", "ping");
  }
}

/** Answers each message from a list, which a timer empties. That is a periodic tick, or one that the first message sets. */
class BatchingEcho {
  outbox: string[] = [];
  readonly isPeriodic;

  constructor(isPeriodic: boolean) {
    this.isPeriodic = isPeriodic;
  }

  onStart(ctx: Ctx) {
    if (this.isPeriodic) ctx.setTimer("flush", 2);
  }

  onMessage(ctx: Ctx) {
    if (this.outbox.push("pong") === 1 && !this.isPeriodic) ctx.setTimer("flush", 2);
  }

  onTimer(ctx: Ctx) {
    if (this.outbox.length > 1) ctx.send(app, "shared batch");
    for (const message of this.outbox.splice(0)) ctx.send("n1", message);
    this.onStart(ctx);
  }
}

function search(n1: () => object, n2: () => object, forbidden = "", options: Partial<ExploreOptions> = {}) {
  const invariant = never<string>("the forbidden report is never made", (action) =>
    action.kind === "notify" && action.message === forbidden ? "it was made" : undefined,
  );
  return explore({
    nodes: { n1: n1 as () => AnyNode, n2: n2 as () => AnyNode },
    budgets: [
      { timers: 1, node: "n1" },
      { timers: 0, node: "n2" },
    ],
    invariants: [invariant],
    timerLimits: { maxBatchMs: 5, maxIdleMs: 400 },
    situation: {
      description: "n2 answers",
      isReached: (sent) => sent.some(({ message }) => message === "pong"),
    },
    maxStates: 300,
    trustsFields: true,
    ...options,
  });
}

const designs = [1, 2, 10, 70].flatMap((tickMs) =>
  [false, true].flatMap((readsClock) =>
    [false, true].map((isPeriodic) => ({ tickMs, readsClock, isPeriodic })),
  ),
);

test.for(designs)("idle ticks and batches use up no budget: %o", ({ tickMs, readsClock, isPeriodic }) => {
  const nodes = [() => new TickingPinger(tickMs, readsClock), () => new BatchingEcho(isPeriodic)] as const;
  expect(search(...nodes).hasReachedSituation).toBe(true);
  expect(search(...nodes, "pong").stopped).toBe("violation");
});

const pinger = () => new TickingPinger(10, false);
const echo = () => new BatchingEcho(false);

test("a search finishes although duplicates would make a batch's list grow", () => {
  expect(search(pinger, echo)).toMatchObject({ stopped: "complete", hasReachedSituation: true });
});

test("a violation that needs two messages in one batch is still found", () => {
  const budgets = [{ timers: 1, node: "n1" }];
  expect(search(pinger, echo, "shared batch", { budgets }).stopped).toBe("violation");
});

test("a search says that it missed its situation", () => {
  const timerLimits = { maxBatchMs: 5, maxIdleMs: 50 };
  expect(search(pinger, echo, "pong", { timerLimits })).toMatchObject({
    stopped: "complete",
    hasReachedSituation: false,
  });
});

test("a trace shows the timer that ends a batch as an event of its own", () => {
  const trace = new Trace();
  search(pinger, echo, "pong").violation?.record(trace);
  expect(formatTrace(trace).join("\n")).toMatch(/ping[\s\S]*flush[\s\S]*pong/);
});
