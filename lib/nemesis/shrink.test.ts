import { expect, test } from "vitest";
import { History, SequentialClient } from "#lib/history";
import {
  faultKinds,
  formatReplay,
  isSkip,
  parseReplay,
  type RunResult,
  run,
  type Scenario,
  scenario,
  shrink,
} from "#lib/nemesis";
import { type Context, type Node, type NodeId, violationOf } from "#lib/sim";
import { Trace } from "#lib/trace";

type Message = { type: "Add"; id: string } | { type: "Added"; id: string; total: number };
type Impl = { Counter: new () => Node<Message> };

/** A buggy counter that counts duplicate requests again. */
class NonDeduplicating implements Node<Message> {
  onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
    if (message.type !== "Add") return;
    const total = (ctx.disk.get<number>("total") ?? 0) + 1;
    ctx.disk.set("total", total);
    ctx.disk.sync();
    ctx.send(from, { type: "Added", id: message.id, total });
  }
}

/** A buggy counter that responds before its write is durable. */
class RespondsBeforeSync implements Node<Message> {
  onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
    if (message.type !== "Add") return;
    const known = ctx.disk.get<number>(message.id);
    const total = known ?? (ctx.disk.get<number>("total") ?? 0) + 1;
    if (known === undefined) ctx.disk.set({ total, [message.id]: total });
    ctx.send(from, { type: "Added", id: message.id, total });
    ctx.disk.sync();
  }
}

/** A buggy counter that stops responding after a restart. */
class SilentAfterCrash implements Node<Message> {
  onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
    if (message.type !== "Add") return;
    if (ctx.disk.get("begun") !== undefined && this.#isNew) return;
    this.#isNew = false;
    ctx.disk.set("begun", 1);
    ctx.disk.sync();
    ctx.send(from, { type: "Added", id: message.id, total: 0 });
  }
  #isNew = true;
}

/** A buggy counter that throws when it receives a duplicate request. */
class ThrowsOnDuplicate implements Node<Message> {
  readonly #seen = new Set<string>();
  onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
    if (message.type !== "Add") return;
    if (this.#seen.has(message.id)) throw new Error(`${message.id} again`);
    this.#seen.add(message.id);
    ctx.send(from, { type: "Added", id: message.id, total: -1 });
  }
}

const operationCount = 12;

/**
 * Two clients increment a counter. The totals they see must increase and never exceed the number of requests.
 */
const counting: Scenario<Impl> = scenario<Impl>({
  name: "00/count",
  faults: faultKinds,
  faultsMs: 2000,
  healMs: 4000,
  build({ random, shouldIssue }) {
    const history = new History<string, number>();
    let maxTotalSeen = 0;
    let violation: string | undefined;
    const clients = ["c1", "c2"].map((process) => {
      return new SequentialClient<string, number, Message>({
        process,
        history,
        random: random(process),
        next: (index) => (index < operationCount ? `${process}.${index}` : undefined),
        shouldIssue: (index) => shouldIssue(process, index),
        request: ({ input }) => ({ to: "n1", message: { type: "Add", id: input } }),
        response(message, { input }) {
          if (message.type !== "Added" || message.id !== input) return undefined;
          const { total } = message;
          const requestCount = history.operations.length;
          if (total > requestCount) violation ??= `n1 counted ${total} after only ${requestCount} requests`;
          if (total > 0 && total <= maxTotalSeen) violation ??= `n1 counted ${total} after ${maxTotalSeen}`;
          if (total > 0) maxTotalSeen = Math.max(maxTotalSeen, total);
          return { outcome: "ok", output: total };
        },
        thinkMs: 40,
        retryMs: 60,
      });
    });
    return {
      nodes: { n1: (impl) => new impl.Counter() },
      applications: { c1: clients[0], c2: clients[1] } as never,
      invariants: [{ anomaly: violationOf("the total grows by one"), onEvent: () => violation }],
      eventually: [
        {
          anomaly: violationOf("everything is answered"),
          check: () => clients.every((client) => client.isDone) || "a request has no response",
        },
      ],
      completed: () => history.count("ok"),
    };
  },
});

function findFirstFailure(Counter: Impl["Counter"], minFaults = 0): RunResult {
  for (let seed = 1; seed <= 200; seed++) {
    const result = run(counting, { Counter }, { seed, recorder: new Trace() });
    if (result.failure && (result.injectedFaults ?? []).length >= minFaults) return result;
  }
  throw new Error("no seed fails");
}

function countFaults({ injectedFaults = [] }: RunResult): number {
  return injectedFaults.filter((fault) => !isSkip(fault)).length;
}

const bugs = [
  { name: "counts duplicates", Counter: NonDeduplicating, maxFaults: 1 },
  { name: "responds before syncing", Counter: RespondsBeforeSync, maxFaults: 1 },
  { name: "silent after a crash", Counter: SilentAfterCrash, maxFaults: 1 },
  { name: "throws on a duplicate", Counter: ThrowsOnDuplicate, maxFaults: 1 },
];

test.each(bugs)("$name: shrinks to one fault and a few operations", ({ Counter, maxFaults }) => {
  const failed = findFirstFailure(Counter, 10);
  const { result, eventCount } = shrink(counting, { Counter }, failed);
  expect(countFaults(result)).toBeLessThanOrEqual(maxFaults);
  expect([...result.issued.values()].reduce((sum, { size }) => sum + size, 0)).toBeLessThanOrEqual(3);
  const { kind, anomaly } = failed.failure as NonNullable<RunResult["failure"]>;
  expect(result.failure).toMatchObject({ kind, anomaly });
  expect(eventCount).toBeLessThan(250_000);
});

test.each(bugs)("$name: shrinking is deterministic, and its result can be replayed", ({ Counter }) => {
  const failed = findFirstFailure(Counter, 10);
  const first = shrink(counting, { Counter }, failed);
  const second = shrink(counting, { Counter }, failed);
  expect(formatReplay(second.result)).toBe(formatReplay(first.result));
  expect(second.runCount).toBe(first.runCount);
  const { seed, injectedFaults } = parseReplay(formatReplay(first.result));
  const replayed = run(counting, { Counter }, { seed, injectedFaults: injectedFaults ?? [] });
  expect(replayed.hash).toBe(first.result.hash);
  expect(replayed.failure?.message).toBe(first.result.failure?.message);
});

test("the search stops at its budget and returns the best run so far", () => {
  const failed = findFirstFailure(NonDeduplicating, 10);
  const unshrunk = shrink(counting, { Counter: NonDeduplicating }, failed, { maxEvents: 1 });
  expect(unshrunk.runCount).toBe(1);
  expect(unshrunk.result.hash).toBe(failed.hash);
  const partial = shrink(counting, { Counter: NonDeduplicating }, failed, { maxEvents: 200 });
  // The last run may start just under the budget and finish over it.
  expect(partial.eventCount).toBeLessThan(200 + 1000);
  expect(countFaults(partial.result)).toBeLessThanOrEqual(countFaults(failed));
});

test("rejects a run that passed or was not recorded", () => {
  const passed = run(counting, { Counter: NonDeduplicating }, { seed: 1, injectedFaults: [] });
  expect(() => shrink(counting, { Counter: NonDeduplicating }, passed)).toThrow(
    "The run 00/count:1:no-faults did not fail: there is nothing to shrink",
  );
  const { seed } = findFirstFailure(NonDeduplicating);
  const unrecorded = run(counting, { Counter: NonDeduplicating }, { seed });
  expect(() => shrink(counting, { Counter: NonDeduplicating }, unrecorded)).toThrow("was not recorded");
});

test("skipping operations preserves the indexes and inputs of the others", () => {
  const ids: string[] = [];
  class Recording implements Node<Message> {
    onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
      if (message.type !== "Add") return;
      ids.push(message.id);
      ctx.send(from, { type: "Added", id: message.id, total: 0 });
    }
  }
  const { injectedFaults = [] } = parseReplay("00/count:1:skip.c1.0-9+skip.c2.0-11");
  const result = run(counting, { Counter: Recording }, { seed: 1, injectedFaults });
  expect(ids).toEqual(["c1.10", "c1.11"]);
  expect(result.failure).toBeUndefined();
  expect([...result.issued]).toEqual([["c1", new Set([10, 11])]]);
  expect(formatReplay(result)).toBe("00/count:1:skip.c1.0-9+skip.c2.0-11");
});

test("a run that stops at untilMs skips its liveness checks", () => {
  const result = run(counting, { Counter: SilentAfterCrash }, { seed: 1, injectedFaults: [], untilMs: 100 });
  expect(result.virtualMs).toBe(100);
  expect(result.failure).toBeUndefined();
});

test("sampling injects fewer faults, and the listed faults reproduce the run", () => {
  const { seed } = findFirstFailure(RespondsBeforeSync, 10);
  const silent = {
    Counter: class implements Node<Message> {
      onMessage(): void {}
    },
  };
  const full = run(counting, silent, { seed, recorder: new Trace() });
  const sampled = run(counting, silent, { seed, sampling: { fraction: 0.2, sampleIndex: 0 } });
  expect(countFaults(sampled)).toBeLessThan(countFaults(full));
  const replayed = run(counting, silent, { seed, injectedFaults: sampled.injectedFaults ?? [] });
  expect(replayed.hash).toBe(sampled.hash);
});
