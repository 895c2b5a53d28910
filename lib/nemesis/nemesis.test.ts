import { expect, test } from "vitest";
import {
  type FaultKind,
  faultKinds,
  formatReplay,
  parseReplay,
  run,
  runUntilEvent,
  scenario,
} from "#lib/nemesis";
import { type Context, type Invariant, type Node, type NodeId, violationOf } from "#lib/sim";
import { formatTrace, Trace } from "#lib/trace";

type Message = { type: "Add"; id: string } | { type: "Added"; id: string; total: number };
type Impl = { Counter: new () => Node<Message> };

/** A correct counter, which counts each request ID exactly once and syncs before responding. */
class Counter implements Node<Message> {
  onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
    if (message.type !== "Add") return;
    const total = ctx.disk.get<number>("total") ?? 0;
    const known = ctx.disk.get<number>(`id ${message.id}`);
    if (known === undefined) {
      ctx.disk.set({ total: total + 1, [`id ${message.id}`]: total + 1 });
      ctx.disk.sync();
    }
    ctx.send(from, { type: "Added", id: message.id, total: known ?? total + 1 });
  }
}

/** Creates a client that sends `count` requests, retrying each until it gets a response. */
function createClient(name: string, count: number, done: () => void) {
  let next = 0;
  const sendRequest = (ctx: Context<unknown, unknown>) => {
    ctx.send("n1", { type: "Add", id: `${name}.${next}` });
    ctx.setTimer("again", 100 + ctx.random.int(100));
  };
  return {
    onStart: sendRequest,
    onTimer: sendRequest,
    onMessage(ctx: Context<unknown, unknown>, _from: NodeId, message: unknown) {
      if ((message as Message).id !== `${name}.${next}`) return;
      done();
      if (++next < count) sendRequest(ctx);
      else ctx.cancelTimer("again");
    },
  };
}

function createScenario(faults: readonly FaultKind[]) {
  return scenario<Impl>({
    name: "00/count",
    faults,
    faultsMs: 4000,
    healMs: 20_000,
    build() {
      let completed = 0;
      const done = () => void completed++;
      return {
        nodes: { n1: (impl) => new impl.Counter(), n2: (impl) => new impl.Counter() },
        applications: { c1: createClient("c1", 40, done), c2: createClient("c2", 40, done) },
        eventually: [
          {
            anomaly: violationOf("every request is answered"),
            check: () => completed === 80 || `${completed} of 80 are answered`,
          },
        ],
        invariants: [
          {
            anomaly: violationOf("the total is the number of ids"),
            onEvent: (_event, sim) => {
              const { records } = sim.disk("n1");
              const total = records.get("total") ?? 0;
              return total === Math.max(0, records.size - 1)
                ? undefined
                : `total = ${total}, ids = ${records.size - 1}`;
            },
          },
        ],
        completed: () => completed,
      };
    },
  });
}

test("a correct counter passes on every seed, and every kind of fault occurs", () => {
  const faultCounts = new Map<FaultKind, number>();
  for (let seed = 1; seed <= 100; seed++) {
    const result = run(createScenario(faultKinds), { Counter }, { seed });
    expect(result.failure).toBeUndefined();
    for (const kind of result.faultCounts.keys()) faultCounts.set(kind, (faultCounts.get(kind) ?? 0) + 1);
  }
  // Each kind is enabled in about half of the runs, but "disk" also needs a crash between a write and its
  // sync.
  for (const kind of faultKinds)
    expect([kind, (faultCounts.get(kind) ?? 0) > (kind === "disk" ? 0 : 10)]).toEqual([kind, true]);
});

/** A buggy counter that stores the request ID and the total in separate writes. */
class NonAtomicCounter implements Node<Message> {
  onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
    if (message.type !== "Add") return;
    const total = ctx.disk.get<number>("total") ?? 0;
    if (ctx.disk.get(`id ${message.id}`) === undefined) {
      ctx.disk.set(`id ${message.id}`, total + 1);
      ctx.disk.sync();
      ctx.disk.set("total", total + 1);
      ctx.disk.sync();
    }
    ctx.send(from, { type: "Added", id: message.id, total });
  }
}

function findFirstFailure() {
  for (let seed = 1; seed <= 200; seed++) {
    const result = run(createScenario(faultKinds), { Counter: NonAtomicCounter }, { seed });
    if (result.failure) return result;
  }
  throw new Error("no seed fails");
}

test("a crash between two effects exposes a non-atomic write, and the listed faults reproduce the run", () => {
  const failed = findFirstFailure();
  const trace = new Trace();
  const recorded = run(
    createScenario(faultKinds),
    { Counter: NonAtomicCounter },
    { seed: failed.seed, recorder: trace },
  );
  expect(recorded.hash).toBe(failed.hash);
  expect(formatTrace(trace, { maxLines: 3 }).at(-1)).toContain("✗ total = ");
  const replay = formatReplay(recorded);
  const { seed, injectedFaults } = parseReplay(replay);
  const replayed = run(
    createScenario(faultKinds),
    { Counter: NonAtomicCounter },
    { seed, injectedFaults: injectedFaults ?? [] },
  );
  expect(replayed.failure?.message).toBe(failed.failure?.message);
  expect(replayed.hash).toBe(failed.hash);
});

test("a replay injects only the listed faults", () => {
  const injectedFaults = [{ kind: "drop", entity: "c1>n1", count: 0, value: 1 }];
  const result = run(createScenario(faultKinds), { Counter }, { seed: 1, injectedFaults });
  expect([...result.faultCounts]).toEqual([["loss", 1]]);
  expect(result.failure).toBeUndefined();
});

test("stop and cut faults start and end at the given times", () => {
  const trace = new Trace();
  const { injectedFaults } = parseReplay(
    "00/count:1:stop.n1.100=250+cut.c1-and-c2.1000=300+cut.n1-from-c1.1500=10",
  );
  const result = run(
    createScenario([]),
    { Counter },
    { seed: 1, injectedFaults: injectedFaults ?? [], recorder: trace },
  );
  const rows = [...trace.rows()];
  const times = (kind: string) => rows.filter((row) => row.kind === kind).map(({ ms }) => ms);
  expect([times("crash"), times("restart")]).toEqual([[100], [350]]);
  const blocked = rows.filter(({ kind, note }) => kind === "lost" && note?.includes("cannot reach"));
  expect(blocked.length).toBeGreaterThan(0);
  expect(blocked.every(({ ms }) => (ms >= 1000 && ms <= 1300) || (ms >= 1500 && ms <= 1510))).toBe(true);
  expect(result.injectedFaults).toEqual(injectedFaults);
  expect(result.failure).toBeUndefined();
});

test("faults that the scenario doesn't allow never occur", () => {
  for (let seed = 1; seed <= 20; seed++) {
    const result = run(createScenario(["loss"]), { Counter }, { seed });
    expect([...result.faultCounts.keys()].filter((kind) => kind !== "loss")).toEqual([]);
  }
});

test("an unmet liveness condition is reported at the end of the recovery phase", () => {
  class Silent implements Node<Message> {
    onMessage(): void {}
  }
  const { failure } = run(createScenario([]), { Counter: Silent }, { seed: 1 });
  expect(failure).toMatchObject({
    kind: "eventually",
    anomaly: violationOf("every request is answered"),
    message: "0 of 80 are answered",
  });
});

test.each([
  ["05/crash-at-Drop:41", { scenario: "05/crash-at-Drop", seed: 41 }],
  ["05/move:41", { scenario: "05/move", seed: 41 }],
  ["05/move:41:no-faults", { scenario: "05/move", seed: 41, injectedFaults: [] }],
  [
    "05/move:41:delay.n1-to-n2.3=40+skip.c1.0+skip.c1.4-6",
    {
      scenario: "05/move",
      seed: 41,
      injectedFaults: [
        { kind: "delay", entity: "n1>n2", count: 3, value: 40 },
        ...[0, 4, 5, 6].map((count) => ({ kind: "skip", entity: "c1", count, value: 1 })),
      ],
    },
  ],
])("the replay string %s round-trips", (text, replay) => {
  expect(parseReplay(text)).toEqual(replay);
  expect(formatReplay(replay)).toBe(text);
});

test.each([
  "",
  "05/move",
  "05/move:x",
  "05:1",
  "05/move:1:drop.n1",
  "05/move:1:a:b",
  "05/move:99999999999999999",
  "05/move:1:skip.c1.5-4",
  "05/move:1:skip.c1.0-99999",
  "05/move:1:skip.c1.1=2",
  "05/move:1:drop.n1-to-n2.1-2",
])("rejects the malformed replay string %s", (text) => {
  expect(() => parseReplay(text)).toThrow(/replay string/);
});

test("the trace notes the end of the fault phase, or that there are no random faults", () => {
  const getFirstNote = (faultsMs: number) => {
    const trace = new Trace();
    run({ ...createScenario([]), faultsMs }, { Counter }, { seed: 1, recorder: trace });
    return [...trace.rows()].find(({ kind }) => kind === "fault")?.note;
  };
  expect(getFirstNote(4000)).toBe("the faults end: all nodes are up and reachable");
  expect(getFirstNote(0)).toBe("no random faults: all partitions and crashes are scripted by the scenario");
});

test("an invariant that a script adds during the run is checked, even if the run has observers", () => {
  const late = scenario<Impl>({
    name: "00/late",
    faultsMs: 0,
    healMs: 1000,
    build() {
      const invariants: Invariant[] = [];
      return {
        nodes: { n1: (impl) => new impl.Counter() },
        applications: { c1: createClient("c1", 5, () => {}) },
        invariants,
        completed: () => 0,
        script() {
          if (invariants.length === 0)
            invariants.push({ anomaly: violationOf("nothing happens"), onEvent: () => "too late" });
        },
      };
    },
  });
  expect(run(late, { Counter }, { seed: 1 }).failure?.message).toContain("too late");
  const observed = runUntilEvent(late, { Counter }, { seed: 1 }, 100);
  expect(observed.sim.failure?.message).toContain("too late");
});
