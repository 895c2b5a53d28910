/* Bugs that need two requests on one node at once, or a crash between two writes. */

import { describe, expect, test } from "vitest";
import { run } from "#lib/nemesis";
import {
  agreement,
  app,
  ClusterFailure,
  type ClusterSpec,
  type Context,
  type CounterInput,
  counter,
  type FuzzClusterOptions,
  fuzzCluster,
  replicas,
  toScenario,
  type WorkloadContext,
} from "./index.ts";

interface Message {
  readonly type: string;
  readonly id: number;
  readonly input: CounterInput;
  readonly output?: number;
}
type Ctx = Context<unknown, Message>;
type Save = (ctx: Ctx, total: number, id: string) => void;

const workload = ({ random }: WorkloadContext): CounterInput =>
  random.chance(0.5) ? { type: "read" } : { type: "add", amount: 1 };

const saveAtomically: Save = ({ disk }, total, id) => {
  disk.set({ total, [id]: true });
  disk.sync();
};

/** Describes a counter that executes each request once, behind two gateways. */
function describeCounter(createGateway: () => object, save = saveAtomically) {
  const server = () => ({
    onMessage(ctx: Ctx, from: string, { id, input }: Message) {
      if (ctx.disk.get(String(id))) return;
      const output = (ctx.disk.get<number>("total") ?? 0) + (input.type === "add" ? 1 : 0);
      save(ctx, output, String(id));
      ctx.send(from, { type: "Reply", id, output });
    },
  });
  const nodes = { server, ...replicas(2, createGateway as () => Gateway) };
  return { nodes, clients: ["n1", "n2"], workload, model: counter } as ClusterSpec;
}

class Gateway {
  onMessage(ctx: Ctx, from: string, message: Message): void {
    if (from === app) this.onRequest(ctx, message);
    else this.onReply(ctx, message);
  }

  onRequest(ctx: Ctx, request: Message): void {
    ctx.send("server", request);
  }

  onReply(ctx: Ctx, reply: Message): void {
    ctx.send(app, reply);
  }
}

/** Keeps each input in the next of its buffers for a moment. It is correct if it has one for every request. */
class BufferingGateway extends Gateway {
  readonly buffers = new Map<number, CounterInput>();
  readonly size: number;
  count = 0;

  constructor(size: number) {
    super();
    this.size = size;
  }

  override onRequest(ctx: Ctx, request: Message): void {
    const slot = this.count++ % this.size;
    this.buffers.set(slot, request.input);
    ctx.setTimer({ ...request, output: slot }, ctx.random.int(6));
  }

  onTimer(ctx: Ctx, { type, id, output: slot = 0 }: Message): void {
    ctx.send("server", { type, id, input: this.buffers.get(slot) });
  }
}

/** Lets reads share an answer. That is correct only if they all began before the first was sent. */
class CoalescingGateway extends Gateway {
  readonly groups = new Map<number, number[]>();
  readonly joinsInFlight: boolean;
  open: number[] | undefined;

  constructor(joinsInFlight: boolean) {
    super();
    this.joinsInFlight = joinsInFlight;
  }

  override onRequest(ctx: Ctx, request: Message): void {
    if (request.input.type === "add") return super.onRequest(ctx, request);
    if (this.open) return void this.open.push(request.id);
    this.open = [request.id];
    this.groups.set(request.id, this.open);
    if (this.joinsInFlight) super.onRequest(ctx, request);
    ctx.setTimer(request, this.joinsInFlight ? 200 : 5);
  }

  onTimer(ctx: Ctx, request: Message): void {
    if (this.open?.[0] === request.id) this.open = undefined;
    if (!this.joinsInFlight) super.onRequest(ctx, request);
  }

  override onReply(ctx: Ctx, reply: Message): void {
    if (this.open?.[0] === reply.id) this.open = undefined;
    for (const id of this.groups.get(reply.id) ?? [reply.id]) ctx.send(app, { ...reply, id });
  }
}

/** Describes a single node that reads its counter, and writes it back a moment later. */
function describeStore(hasLock: boolean) {
  const n1 = () => ({
    isBusy: false,
    onMessage(ctx: Ctx, _: string, request: Message) {
      if (this.isBusy) return ctx.send(app, { type: "Refusal", id: request.id });
      this.isBusy = hasLock;
      ctx.setTimer({ ...request, output: ctx.disk.get<number>("total") ?? 0 }, 3);
    },
    onTimer(ctx: Ctx, { id, input, output = 0 }: Message) {
      if (input.type === "add") saveAtomically(ctx, output + 1, String(id));
      this.isBusy = false;
      ctx.send(app, { type: "Reply", id, output });
    },
  });
  return { nodes: { n1 }, workload, model: counter } as ClusterSpec;
}

function catchFailure(spec: ClusterSpec, options: FuzzClusterOptions): ClusterFailure {
  try {
    fuzzCluster(spec, options);
  } catch (error) {
    if (error instanceof ClusterFailure) return error;
    throw error;
  }
  throw new Error("Expected a failure");
}

function hasOverlapOnOneNode({ details }: ClusterFailure): boolean {
  const { operations } = details.recording;
  return operations.some((first) =>
    operations.some(
      ({ id, process, invokedAt }) =>
        id > first.id && process === first.process && invokedAt < (first.returnedAt ?? Infinity),
    ),
  );
}

const plain = describeCounter(() => new Gateway());
const forgetful = describeCounter(
  () => new Gateway(),
  ({ disk }, total, id) => disk.set({ total, [id]: true }),
);

describe("several callers", () => {
  test.each([
    ["a shared field", describeCounter(() => new BufferingGateway(1))],
    ["a pool of two buffers", describeCounter(() => new BufferingGateway(2))],
    ["a read that joins one in flight", describeCounter(() => new CoalescingGateway(true))],
    ["a missing lock", describeStore(false)],
  ])("expose %s, in a run that can be replayed", (_, spec) => {
    const failure = catchFailure(spec, { runs: 100 });
    expect(hasOverlapOnOneNode(failure)).toBe(true);
    expect(catchFailure(spec, { replay: failure.details.replay ?? "" }).message).toBe(failure.message);
  });

  test.each([
    ["a buffer for each request", describeCounter(() => new BufferingGateway(1000))],
    ["reads that are grouped before they are sent", describeCounter(() => new CoalescingGateway(false))],
    ["a node that refuses requests while it is busy", describeStore(true)],
  ])("pass %s", (_, spec) => {
    expect(fuzzCluster(spec, { runs: 60 }).hang).toBeUndefined();
  });

  test("share one sequence of indexes and values", () => {
    const seen = new Map<number, number>();
    const observe = (context: WorkloadContext) => {
      if (context.node === "n1" && context.index < 20) seen.set(context.index, context.unique);
      return workload(context);
    };
    const { text } = fuzzCluster({ ...plain, workload: observe, faults: [] }, { runs: 20 });
    expect(text).toMatch(/, [1-9]\d+ of them on the same node/);
    expect(new Set(seen.values()).size).toBe(20);
  });

  test("are removed from a failure that doesn't need them", () => {
    const forgetsIds = describeCounter(
      () => new Gateway(),
      (ctx, total) => saveAtomically(ctx, total, "none"),
    );
    const failures = [1, 101, 201, 301, 401, 501].map((seed) => catchFailure(forgetsIds, { seed }));
    expect(failures.filter(({ details }) => details.replay?.includes("-concurrent"))).not.toEqual([]);
    expect(failures.filter(hasOverlapOnOneNode)).toEqual([]);
  });

  test("are reported as rare, unless they overlapped often", () => {
    const listGaps = (changes: object, runs = 30) =>
      fuzzCluster({ ...plain, faults: [], ...changes }, { runs }).gaps.join("\n");
    const instant = { nodes: { n1: plain.nodes.server }, clients: ["n1"] };
    expect(listGaps({})).toBe("");
    expect(listGaps({ maxOperations: 1 })).toMatch(/inside a node were never tried.* Raise maxOperations/);
    expect(listGaps({ maxOperations: 4 }, 6)).toContain("inside a node were barely tried");
    expect(listGaps(instant)).toMatch(/No two operations overlapped.* answers at once/);
  });
});

describe("torn writes", () => {
  const describeWrites = (syncsBetween: boolean, order: string[]) =>
    describeCounter(
      () => new Gateway(),
      ({ disk }, total, id) => {
        for (const key of order) {
          disk.set(key === "total" ? { total } : { [id]: true });
          if (syncsBetween) disk.sync();
        }
        disk.sync();
      },
    );

  test.each([
    ["share a sync", describeWrites(false, ["total", "id"]), 100],
    ["are synced one by one", describeWrites(true, ["total", "id"]), 100],
    ["do harm only if the second survives alone", describeWrites(false, ["id", "total"]), 500],
  ])("are found if two writes %s", (_, spec, runs) => {
    const failure = catchFailure(spec, { runs });
    expect(failure.message).toContain("server crashes");
    expect(catchFailure(spec, { replay: failure.details.replay ?? "" }).message).toBe(failure.message);
  });

  test("are tried often, even if they follow a long timeout", () => {
    const ticketer = () => ({
      onMessage() {},
      onStart: (ctx: Context<unknown, string>) => ctx.setTimer("issue", 20_000),
      onTimer(ctx: Context<unknown, string>) {
        const ticket = (ctx.disk.get<number>("ticket") ?? 0) + 1;
        ctx.disk.set("ticket", ticket);
        ctx.disk.sync();
        ctx.send(app, { type: "Ticket", ticket, atMs: ctx.now });
        ctx.disk.set("issuedAtMs", ctx.now);
        ctx.disk.sync();
        this.onStart(ctx);
      },
    });
    const issuedOnce = agreement<{ ticket: number; atMs: number }>(
      "a ticket must be issued once",
      (action) =>
        action.kind === "notify"
          ? {
              key: action.message.ticket,
              value: action.message.atMs,
              text: `ticket ${action.message.ticket}`,
            }
          : undefined,
    );
    const { text } = fuzzCluster({ nodes: { ticketer }, invariants: [issuedOnce] } as ClusterSpec, {
      runs: 200,
    });
    expect(text).toContain("crashes kept only some");
    expect(text).not.toContain("Torn writes were");
  });

  const ordered = describeWrites(true, ["id", "total"]);

  test("are counted, and reported if they were rare", () => {
    const { text, gaps } = fuzzCluster(ordered, { runs: 60 });
    expect(text).toMatch(/\n[1-9]\d+ crashes kept only some/);
    expect(gaps).toEqual([]);
    const rare = fuzzCluster({ ...ordered, faults: { rates: { crash: 0.02 } } }, { runs: 60 });
    expect(rare.gaps.join()).toMatch(/Torn writes were barely tried.* Remove faults.rates.crash/);
  });

  test.each<[string, ClusterSpec]>([
    ["a single write", plain],
    ["faults without crashes", { ...ordered, faults: ["duplication"] }],
    ["an immune node", { ...ordered, faults: { immuneNodes: ["server"] } }],
    [
      "a disk that keeps nothing",
      { ...describeWrites(false, ["total", "id"]), faults: ["crash", "duplication"] },
    ],
  ])("are neither tried nor missed with %s", (_, spec) => {
    expect(fuzzCluster(spec, { runs: 30 }).text).not.toContain("kept only some");
  });
});

describe("as in release 2.1", () => {
  test("a replay string repeats its run", () => {
    const replay = "00/own-eb1b-rushed:2:crash.server.1=2+skip.n1.0-19+skip.n2.0-2+skip.n2.5+skip.n2.7-19";
    const { message } = catchFailure(forgetful, { replay });
    expect(message).toContain("n2's read returned 0 at 603 ms");
    expect(message).toContain(
      "server crashes at 54 ms, right after its Request handler, and restarts at 254 ms",
    );
    expect(message).toContain("45 of 57 events omitted");
  });

  test("a chapter's scenario has the same runs", () => {
    const scenario = toScenario(
      "00/torn",
      describeCounter(() => new BufferingGateway(1)),
    );
    const hashes = [1, 2, 3].map((seed) => run(scenario, undefined, { seed }).hash);
    expect(hashes).toEqual(["370517603424c244", "3310d689d770ad49", "0a4ff8a250cb5aa1"]);
  });
});
