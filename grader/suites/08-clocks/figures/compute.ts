import { NodeHarness } from "#lib/sim";
import type { Exercise, TransactionMessage, Vector } from "#protocol/08-clocks";
import {
  byHlc,
  byWallClock,
  LwwReplica,
  type RegisterMessage,
  type TimestampSource,
} from "../scenarios/lww-register.ts";
import { epochMs } from "../scenarios/timestamp-checks.ts";

/** n1's clock is `skewMs` fast and n2's is as much slow. Both report an uncertainty of `epsilonMs`. */
export interface ClockSetting {
  readonly skewMs: number;
  readonly epsilonMs: number;
}

/** Alice commits at n1 and calls Bob, who starts a transaction at n2. The fields that end in Ms are true times. */
export interface PhoneCall extends ClockSetting {
  readonly writeMs: number;
  readonly ackMs: number;
  readonly readMs: number;
  readonly writeTimestamp: number;
  readonly readTimestamp: number;
}

function phoneCall({ TransactionServer }: Exercise, setting: ClockSetting): PhoneCall {
  const transact = (self: string, startMs: number, clockErrorMs: number) => {
    const server = new NodeHarness<TransactionMessage, unknown>(new TransactionServer(), {
      self,
      peers: ["c1"],
    });
    Object.assign(server, { nowMs: startMs, clockErrorMs, uncertaintyMs: setting.epsilonMs });
    server.receive("c1", { type: "Transact", txn: `T-${self}`, writes: { [self]: "2" } });
    while (server.sent.length === 0 && server.nowMs < startMs + 1_000) server.advance(1);
    const reply = server.sent[0]?.message;
    if (reply?.type !== "Committed") throw new Error(`${self} didn't reply Committed within a second.`);
    return [server.nowMs, reply.timestamp] as const;
  };
  const writeMs = 100;
  const callMs = 4;
  const [ackMs, writeTimestamp] = transact("n1", writeMs, setting.skewMs);
  const [, readTimestamp] = transact("n2", ackMs + callMs, -setting.skewMs);
  return { ...setting, writeMs, ackMs, readMs: ackMs + callMs, writeTimestamp, readTimestamp };
}

/** The timestamps of Alice's draft and of Bob's final text, and the value that the replicas keep. */
export interface TwoWrites {
  readonly draft: string;
  readonly final: string;
  readonly kept: string;
}

export interface LastWriter {
  readonly skewMs: number;
  /** The true time of Bob's write. */
  readonly nowMs: number;
  readonly wallClock: TwoWrites;
  readonly hlc: TwoWrites;
}

/** Alice writes at n1, whose clock is `skewMs` fast. Bob reads her draft at n2, and overwrites it 10 ms after her. */
function lastWriter(work: Exercise, { skewMs }: { readonly skewMs: number }): LastWriter {
  const draftMs = 100;
  const nowMs = 110;
  const runWrites = (createSource: () => TimestampSource, format: (ts: string) => string): TwoWrites => {
    const n1 = new NodeHarness<RegisterMessage>(new LwwReplica("n2", createSource()), {
      self: "n1",
      peers: ["c1", "n2"],
    });
    const n2 = new NodeHarness<RegisterMessage>(new LwwReplica("n1", createSource()), {
      self: "n2",
      peers: ["c1", "n1"],
    });
    Object.assign(n1, { nowMs: draftMs, clockErrorMs: skewMs });
    n2.nowMs = nowMs;
    const write = (from: typeof n1, to: typeof n1, value: string, known: string | null) => {
      const gossip = from.receive("c1", { type: "Write", value, known }).at(-1)?.message;
      if (gossip?.type !== "Gossip") throw new Error(`${from.self} didn't replicate its write`);
      to.receive(from.self, gossip);
      return gossip.ts;
    };
    const draft = write(n1, n2, "draft", null);
    const final = write(n2, n1, "final", draft);
    const reply = n2.receive("c1", { type: "Read" })[0]?.message;
    return {
      draft: format(draft),
      final: format(final),
      kept: String(reply?.type === "Value" && reply.value),
    };
  };
  const formatHlc = (ts: string) => {
    const { physicalMs, logical } = work.decodeHlc(ts);
    return `${physicalMs - epochMs},${logical}`;
  };
  return {
    skewMs,
    nowMs,
    wallClock: runWrites(
      () => byWallClock,
      (ts) => String(Number(ts)),
    ),
    hlc: runWrites(() => byHlc(work.createHlc(1_000)), formatHlc),
  };
}

/** An event on one of three nodes, with its timestamps. */
export interface StampedEvent {
  /** The index of the node. */
  readonly node: number;
  /** The event's position on the time axis. */
  readonly slot: number;
  /** If the event is a receive, the index of the send. */
  readonly sendIndex: number | null;
  readonly lamport: number;
  readonly vector: readonly number[];
  /** The indexes of the events whose vectors compare as before this one's. */
  readonly past: readonly number[];
}

const execution = [
  [0, 0, "send"],
  [2, 0, "local"],
  [1, 1, 0],
  [2, 1, "local"],
  [0, 2, "local"],
  [1, 2, "send"],
  [2, 3, 5],
  [0, 3, "send"],
  [1, 4, 7],
  [2, 4, "local"],
] as const;

/** Runs a Lamport clock and a vector clock on each node of one small execution. */
function stampEvents(work: Exercise): readonly StampedEvent[] {
  const ids = ["n1", "n2", "n3"];
  const clocks = ids.map((id) => [work.createLamportClock(), work.createVectorClock(id)] as const);
  const stamps: (readonly [number, Vector])[] = [];
  for (const [node, , kind] of execution) {
    const [lamport, vector] = clocks[node]!;
    if (typeof kind === "string") stamps.push([lamport[kind](), { ...vector[kind]() }]);
    else stamps.push([lamport.receive(stamps[kind]![0]), { ...vector.receive(stamps[kind]![1]) }]);
  }
  return execution.map(([node, slot, kind], i) => {
    const [lamport, vector] = stamps[i]!;
    return {
      node,
      slot,
      sendIndex: typeof kind === "string" ? null : kind,
      lamport,
      vector: ids.map((id) => vector[id] ?? 0),
      past: [...stamps.keys()].filter((other) => work.compareVectors(stamps[other]![1], vector) === "before"),
    };
  });
}

export const computations = { phoneCall, lastWriter, stampEvents };
