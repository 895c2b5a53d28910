import { type RunResult, run } from "#lib/nemesis";
import { type Context, type Node, type NodeId, Simulation } from "#lib/sim";
import { Trace } from "#lib/trace";
import { StoreNode, storeScenario } from "#viewer/sample-store.ts";
import { type BenchmarkResult, measureBestSeconds } from "./result.ts";

type Ping = { type: "Ping"; n: number };

class PingNode implements Node<Ping> {
  onMessage(ctx: Context<Ping>, from: NodeId, message: Ping): void {
    ctx.send(from, { type: "Ping", n: message.n + 1 });
  }
}

/** Bounces 16 messages between two nodes, to isolate the simulator's own overhead. Returns the number of events. */
function runPingPong(): number {
  const sender = {
    onStart(ctx: Context<unknown, unknown>) {
      for (let i = 0; i < 16; i++) ctx.send("n1", { type: "Ping", n: i });
    },
    onMessage: (ctx: Context<unknown, unknown>, from: NodeId, message: unknown) => ctx.send(from, message),
  };
  const sim = new Simulation({
    seed: 1,
    throwsOnFailure: false,
    nodes: { n1: () => new PingNode() },
    applications: { c1: sender },
  });
  sim.runUntil(300_000);
  return sim.eventCount;
}

/** Cycles timestamps through a queue and does nothing else, which gives an upper bound on event throughput. */
function runBareLoop(events: number): void {
  const queue: number[][] = Array.from({ length: 16 }, (_, i) => [0, i]);
  for (let i = 0; i < events; i++) {
    const first = queue.shift() as number[];
    queue.push([(first[0] as number) + 10, i]);
  }
}

/** Measures the simulator's event throughput, under both a realistic and a trivial workload. */
export function* benchmarkSimulator(): Generator<BenchmarkResult> {
  // Run the store first. JIT feedback from the ping-pong workload would specialize the simulator and slow this one
  // down.
  let count = 0;
  const seconds = measureBestSeconds(6, () => {
    count = 0;
    for (let seed = 1; seed <= 40; seed++) {
      const result: RunResult = run(storeScenario, { Store: StoreNode }, { seed, recorder: new Trace() });
      if (result.failure) throw new Error(result.failure.message);
      count += result.eventCount;
    }
  });
  yield {
    name: "simulator: event throughput with tracing and invariants",
    input: "a three-node store with every kind of fault, 40 seeds",
    value: count / seconds,
    unit: "events/s",
    reference: {
      value: 600_000,
      source: "an earlier prototype of this simulator, recorded on two cores",
      input: "five-node Raft with faults",
    },
  };
  let events = 0;
  const pingPongSeconds = measureBestSeconds(5, () => {
    events = runPingPong();
  });
  const bareSeconds = measureBestSeconds(5, () => runBareLoop(events));
  yield {
    name: "simulator: event throughput with trivial handlers",
    input: "16 messages bouncing between two nodes",
    value: events / pingPongSeconds,
    unit: "events/s",
    reference: {
      value: events / bareSeconds,
      source: "a bare loop, measured in this run",
      input: "a queue of 16 timestamps, with no messages or handlers",
    },
  };
}
