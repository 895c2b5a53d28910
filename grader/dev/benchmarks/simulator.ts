import { faultKinds, type RunResult, run, scenario } from "#lib/nemesis";
import { type Context, type Node, type NodeId, Simulation } from "#lib/sim";
import { Trace } from "#lib/trace";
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
  const sim = new Simulation({ seed: 1, nodes: { n1: () => new PingNode() }, applications: { c1: sender } });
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

type Message =
  | { type: "Put"; id: string; key: string; value: number }
  | { type: "Get"; id: string; key: string }
  | { type: "Reply"; id: string; value: number | null };

/** A durable key-value store that deduplicates writes by remembering each client's last request ID. */
export class StoreNode implements Node<Message> {
  onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
    if (message.type === "Reply") return;
    const value = ctx.disk.get<number>(message.key) ?? null;
    const last = `last ${from}`;
    if (message.type === "Put" && ctx.disk.get(last) !== message.id) {
      ctx.disk.set({ [message.key]: message.value, [last]: message.id });
      ctx.disk.sync();
    }
    ctx.send(from, { type: "Reply", id: message.id, value });
  }
}

/** Three stores under every kind of fault, with five closed-loop clients that retry after 60 ms. */
export const storeScenario = scenario<{ Store: new () => Node<Message> }>({
  name: "00/bench",
  faults: faultKinds,
  faultsMs: 20_000,
  healMs: 1000,
  build({ random }) {
    let completed = 0;
    const client = (name: string) => {
      const draws = random(name);
      const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
      let n = 0;
      let id = "";
      const sendRequest = (ctx: Context<unknown, unknown>) => {
        const key = keys[Math.floor(draws.at(n) * 20)] as string;
        id = `${name}.${n}`;
        const to = `n${1 + (n % 3)}`;
        ctx.send(to, n % 2 ? { type: "Get", id, key } : { type: "Put", id, key, value: n });
        ctx.setTimer("again", 60);
      };
      return {
        onStart: sendRequest,
        onTimer: sendRequest,
        onMessage(ctx: Context<unknown, unknown>, _from: NodeId, message: unknown) {
          if ((message as Message).id !== id) return;
          completed++;
          n++;
          sendRequest(ctx);
        },
      };
    };
    const createNode = (impl: { Store: new () => Node<Message> }) => new impl.Store();
    let writes = 0;
    return {
      nodes: { n1: createNode, n2: createNode, n3: createNode },
      applications: {
        c1: client("c1"),
        c2: client("c2"),
        c3: client("c3"),
        c4: client("c4"),
        c5: client("c5"),
      },
      invariants: [
        {
          name: "the write count is not negative",
          onEvent(event) {
            for (const effect of event.effects) if (effect.effect === "write") writes++;
            return writes < 0 ? "never" : undefined;
          },
        },
        {
          name: "k1 is not negative",
          onEvent: (event, sim) =>
            Number(sim.disk(event.node).records.get("k1") ?? 0) < 0 ? "negative" : undefined,
        },
      ],
      completed: () => completed,
    };
  },
});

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
