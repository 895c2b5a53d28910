/* Each system here is broken, or its test is too weak to tell. None may pass in silence. */

import { pbkdf2, pbkdf2Sync } from "node:crypto";
import { unwatchFile, watch, watchFile } from "node:fs";
import { setTimeout as setRealTimeout } from "node:timers";
import { describe, expect, test, vi } from "vitest";
import {
  type AppMessage,
  agreement,
  always,
  app,
  type ClusterFailure,
  type Context,
  type CounterInput,
  counter,
  driveCluster,
  exploreCluster,
  fuzzCluster,
  kv,
  replicas,
  sometimes,
  type WorkloadContext,
} from "./index.ts";

type Ctx = Context<unknown, string>;

const workload = ({ random }: WorkloadContext) =>
  random.pick<CounterInput>([{ type: "read" }, { type: "add", amount: 1 }]);

/** n2 takes over after a silence, although n1 never sends it any data. */
class Failover {
  isPrimary = false;
  silentTicks = 0;
  heardMs = 0;
  readonly timeoutMs: number;
  readonly watch: string;

  constructor(timeoutMs: number, watch: string) {
    this.timeoutMs = timeoutMs;
    this.watch = watch;
  }

  onStart(ctx: Ctx): void {
    this.isPrimary = ctx.self === "n1";
    if (this.isPrimary || this.watch === "ticks") ctx.setTimer("tick", this.timeoutMs / 100);
    if (!this.isPrimary) this.hear(ctx);
  }

  hear(ctx: Ctx): void {
    this.silentTicks = 0;
    this.heardMs = ctx.monotonicNow;
    if (this.watch === "a timer") ctx.setTimer("takeover", this.timeoutMs);
  }

  onTimer(ctx: Ctx, timer: string): void {
    this.isPrimary ||= timer === "takeover" || ++this.silentTicks >= 100;
    if (ctx.self === "n1") ctx.send("n2", { type: "Heartbeat" });
    if (timer === "tick") ctx.setTimer("tick", this.timeoutMs / 100);
  }

  onMessage(ctx: Ctx, _: string, message: AppMessage<CounterInput>): void {
    if (message.type !== "Request") return this.hear(ctx);
    this.isPrimary ||= this.watch === "the clock" && ctx.monotonicNow - this.heardMs > this.timeoutMs;
    if (!this.isPrimary) return ctx.send(app, { type: "Refusal", id: message.id });
    const total = (ctx.disk.get<number>("total") ?? 0) + (message.input.type === "add" ? 1 : 0);
    ctx.disk.set("total", total);
    ctx.disk.sync();
    ctx.send(app, { type: "Reply", id: message.id, output: total });
  }
}

const failover = (ms: number, watch = "a timer") => ({
  nodes: replicas(2, () => new Failover(ms, watch)),
  workload,
  model: counter,
});

describe("timeouts", () => {
  test.each(["a timer", "ticks", "the clock"])(
    "faults outlast a minute that is measured with %s",
    (watch) => {
      let failure: ClusterFailure | undefined;
      try {
        fuzzCluster(failover(60_000, watch));
      } catch (error) {
        failure = error as ClusterFailure;
      }
      const { replay = "" } = failure?.details ?? {};
      expect(replay).toContain("-x");
      expect(() => fuzzCluster(failover(60_000, watch), { replay })).toThrow(failure?.message);
    },
  );

  test("faults outlast a timer of an hour", () => {
    expect(() => fuzzCluster(failover(3_600_000))).toThrow("Rule: The operations must be linearizable");
  });

  test("the workload lasts as long as faults whose duration is given", () => {
    const faults = { durationMs: 60_000, partitionMs: 10_000 };
    expect(() => fuzzCluster({ ...failover(5000), faults })).toThrow("Rule: The operations must be");
  });

  test("faults that are too short for a timeout prove nothing", () => {
    expect(() => fuzzCluster({ ...failover(30_000), faults: { durationMs: 3000 } }, { runs: 20 })).toThrow(
      /proves nothing. The timer "takeover" waits for up to 30 seconds .* Remove faults.durationMs/,
    );
  });

  test("stretching keeps to maxDelayMs, and to the size of a clock jump", () => {
    /** Returns the largest change that a node sees in its wall clock, or else the longest time that a message takes. */
    const measure = (faults: object, subject: "jumps" | "messages") => {
      let maxMs = 0;
      const createPinger = () => {
        let lastMs: number | undefined;
        return {
          onStart: (ctx: Ctx) => ctx.setTimer("ping", 100),
          onTimer(ctx: Ctx) {
            if (subject === "jumps")
              maxMs = Math.max(maxMs, Math.abs(ctx.now - (lastMs ?? ctx.now - 200) - 200));
            lastMs = ctx.now;
            ctx.send(ctx.self === "n1" ? "n2" : "n1", ctx.now);
            ctx.setTimer("ping", 200);
          },
          onMessage(ctx: Ctx, _: string, sentMs: number) {
            if (subject === "messages") maxMs = Math.max(maxMs, ctx.now - sentMs - 10);
          },
        };
      };
      const spec = { nodes: replicas(2, createPinger), eventually: () => true, faults };
      expect(fuzzCluster(spec, { runs: 40 }).text).toContain("125 times");
      return maxMs;
    };
    const lateMs = measure({ kinds: ["delay", "duplication", "slow"], maxDelayMs: 400 }, "messages");
    expect(lateMs).toBeGreaterThan(350);
    expect(lateMs).toBeLessThanOrEqual(400);
    // When the faults end, one correction undoes the jumps of all eight windows.
    const jumpMs = measure({ rates: { jump: 0.5 } }, "jumps");
    expect(jumpMs).toBeGreaterThan(400);
    expect(jumpMs).toBeLessThanOrEqual(8 * 500);
  });

  test("a timeout that a busy cluster can't be stretched to is listed, with advice that works", () => {
    const listGaps = (timeoutMs: number) => {
      const nodes = replicas(2, (ids) => ({
        onStart: (ctx: Ctx) => ctx.setTimer("tick", 2),
        onTimer(ctx: Ctx, timer: string) {
          if (timer !== "tick") return;
          for (const id of ids) if (id !== ctx.self) ctx.send(id, "heartbeat");
          ctx.setTimer("tick", 2);
        },
        onMessage: (ctx: Ctx) => ctx.setTimer("suspect", timeoutMs),
      }));
      const faults = { rates: { partition: 0.2 } };
      return fuzzCluster({ nodes, eventually: () => true, faults }, { runs: 3, seed: 3 }).gaps.join("\n");
    };
    expect(listGaps(60_000)).toMatch(/"suspect" never fired after 60 seconds. .* at most 2,500 ms/);
    expect(listGaps(2500)).not.toContain("never fired");
  });

  test("a pass lists a timer that never fired, and a node that never served", () => {
    const { text, gaps } = fuzzCluster({ ...failover(30_000), faults: ["reorder"] }, { runs: 20 });
    expect(text).toMatch(/^Passed 20 runs. \d+ of \d+ operations completed.*\nFaults: reorder [1-9]/);
    expect(gaps.join("\n")).toMatch(
      /"takeover" never fired.*\nNo operation completed on n2.*\nNo two operations overlapped/,
    );
  });
});

/** Returns two nodes that greet each other, and decide in a timer's handler whether to lead. */
function electWith(decide: (ctx: Ctx, node: Candidate) => unknown) {
  decideToLead = decide;
  return { nodes: replicas(2, () => new Candidate()), invariants: [oneLeader] };
}

let decideToLead: (ctx: Ctx, node: Candidate) => unknown;

class Candidate {
  isLeader = false;

  onStart(ctx: Ctx): void {
    ctx.send(ctx.self === "n1" ? "n2" : "n1", { type: "Hello" });
    ctx.setTimer("elect", 100);
  }

  onTimer(ctx: Ctx): void {
    this.isLeader = decideToLead(ctx, this) === true;
  }

  onMessage(): void {}
}

const oneLeader = always<Candidate>(
  "one leader",
  ({ nodes }) => nodes.filter((node) => node.isLeader).length < 2,
);
const fuzz = (spec: object) => fuzzCluster(spec as never, { runs: 20 });
const explore = (spec: object) => exploreCluster(spec as never);

describe.each(
  Object.entries({ fuzz, explore, drive: (spec: object) => driveCluster(spec as never).finish() }),
)("%s", (_, attempt) => {
  test.each<[string, () => unknown]>([
    ["used await or then", async () => await null],
    ["used await or then", () => Promise.resolve().then(() => {})],
    ["called process.nextTick", () => process.nextTick(() => {})],
    ["set a real timer", () => setRealTimeout(() => {})],
    ["watched a real file", () => watch(import.meta.filename).close()],
    [
      "watched a real file",
      () => watchFile(import.meta.filename, () => {}) && unwatchFile(import.meta.filename),
    ],
    ["opened a MessagePort", () => new MessageChannel().port1.close()],
    ["called an asynchronous function of node:crypto", () => pbkdf2("a", "b", 1, 8, "sha256", () => {})],
  ])("rejects a handler that %s", (text, leaveWork) => {
    expect(() => attempt(electWith(leaveWork))).toThrow(new RegExp(`${text}[^]*loadNodes`));
  });

  test("accepts a synchronous function of node:crypto", () => {
    expect(() => attempt(electWith(() => pbkdf2Sync("a", "b", 1, 8, "sha256")))).not.toThrow();
  });

  test("needs no console, which a class's sandbox lacks", () => {
    vi.stubGlobal("console", undefined);
    try {
      expect(() => attempt(electWith(() => false))).not.toThrow();
    } finally {
      vi.unstubAllGlobals();
    }
  });

  test("accepts a promise that nothing waits for", () => {
    expect(() => attempt(electWith(() => new Promise(() => {})))).not.toThrow();
  });
});

describe.each(Object.entries({ fuzz, explore }))("%s", (_, attempt) => {
  test("requires some run to reach the situation of a sometimes", () => {
    const invariants = [
      oneLeader,
      sometimes<Candidate>("a node leads", ({ nodes }) => nodes.some((node) => node.isLeader)),
    ];
    expect(() => attempt({ ...electWith(() => false), invariants })).toThrow(
      'No run reached the situation "a node leads"',
    );
    expect(() => attempt({ ...electWith((ctx) => ctx.self === "n1"), invariants })).not.toThrow();
    expect(() => attempt({ ...electWith(() => true), invariants: invariants.slice(1) })).toThrow(
      "checks nothing",
    );
  });

  test("requires each of several situations that share a name", () => {
    const invariants = [oneLeader, sometimes("it happens", () => false), sometimes("it happens", () => true)];
    expect(() => attempt({ ...electWith(() => false), invariants })).toThrow("No run reached");
  });
});

describe("fuzzCluster", () => {
  test("reports checks that had nothing to compare", () => {
    const perNode = agreement("one greeting", ({ node }) => ({ key: node, value: 1, text: node }));
    const { gaps } = fuzz({ ...electWith(() => false), invariants: [oneLeader, perNode], faults: [] });
    expect(gaps.join("\n")).toMatch(
      /"one greeting" never had two facts.*\n.*"one leader" .* isLeader was always false/,
    );
    expect(fuzz(electWith((ctx) => ctx.self === "n1")).gaps).toEqual([]);
  });

  test("rejects a workload whose reads never see a write", () => {
    class Forgetful {
      onMessage(ctx: Ctx, _: string, { id }: { id: number }): void {
        ctx.send(app, { type: "Reply", id, output: null });
      }
    }
    const workload = ({ unique, index }: WorkloadContext) => ({
      type: index % 2 ? "get" : "put",
      key: `k${unique}`,
      value: 1,
    });
    expect(() => fuzz({ nodes: replicas(2, () => new Forgetful()), workload, model: kv })).toThrow(
      "No output depended",
    );
  });

  test("rejects a timer that has no handler", () => {
    const nodes = replicas(2, () => ({ onStart: new Candidate().onStart, onMessage() {}, isLeader: false }));
    expect(() => fuzz({ nodes, invariants: [oneLeader] })).toThrow("has no method onTimer");
  });

  test("rejects faults and an aim that never strike", () => {
    const spec = electWith(() => false);
    expect(() => fuzz({ ...spec, faults: { kinds: ["crash"], immuneNodes: ["n1", "n2"] } })).toThrow(
      "No fault occurred",
    );
    expect(() => fuzz({ ...spec, aim: () => () => undefined })).toThrow("The aim never chose");
  });

  test("gives a slow cluster time to settle, but not a stuck one", () => {
    const eventually = ({ now }: { now: number }) => now > 100_000;
    const tick = (ctx: Ctx) => ctx.setTimer("elect", 5000);
    const createTicker = () => ({
      onStart: (ctx: Ctx) => new Candidate().onStart(ctx),
      onTimer: tick,
      onMessage() {},
    });
    const nodes = replicas(2, createTicker);
    expect(fuzz({ nodes, eventually }).text).toMatch(
      /The cluster is slow: .* The timer "elect" was set for 5,000 ms/,
    );
    expect(fuzz({ nodes, eventually: () => true }).text).not.toContain("is slow");
    expect(() => fuzz({ nodes, eventually: () => false })).toThrow("No progress");
  });

  test("lets an invariant compare a node's clock with the true time", () => {
    const isAccurate = always("n1's clock is accurate", ({ now, clock }) => clock("n1").now === now);
    const spec = { ...electWith(() => false), invariants: [isAccurate] };
    expect(() => fuzz({ ...spec, faults: ["loss", "reorder"] })).not.toThrow();
    expect(() => fuzz({ ...spec, faults: ["skew"] })).toThrow("is accurate");
    expect(() => explore(spec)).toThrow("the model checker has no time");
  });
});

describe("exploreCluster", () => {
  test.each<[string, (ctx: Ctx) => boolean]>([
    ["the clock", (ctx) => ctx.monotonicNow >= 50],
    ["the clock", (ctx) => ctx.clock().earliest > 86_400_000],
    ["ctx.random", (ctx) => ctx.random.chance(0.0001)],
  ])("refuses a node that depends on %s", (cause, decide) => {
    expect(() => explore(electWith(decide))).toThrow(`depends on ${cause}`);
  });

  test("accepts the clock and randomness in a timer's delay and in a log", () => {
    const wait = (ctx: Ctx) => {
      ctx.log(`It is ${ctx.now}.`);
      ctx.setTimer("elect", ctx.random.between(150, 300) + (ctx.now % 10));
    };
    expect(() => explore(electWith(wait))).not.toThrow();
  });

  test("gives advice about unsynced writes that works", () => {
    const spec = electWith((ctx) => {
      for (let i = 0; i < 9; i++) ctx.disk.set("key", i);
    });
    const faults = ["loss", "delay", "reorder", "duplication", "crash"];
    expect(() => explore(spec)).toThrow(`faults: ${JSON.stringify(faults)}`);
    expect(() => explore({ ...spec, faults })).not.toThrow();
  });
});
