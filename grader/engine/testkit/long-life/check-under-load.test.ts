import { expect, test } from "vitest";
import { type ClaimReader, checkClaims } from "#lib/harness";
import { type Context, type Node, violationOf } from "#lib/sim";
import { checkUnderLoad } from "./check-under-load.ts";

type Message = { type: "Put" | "Ack" | "Get"; key: string } | { type: "Value"; isStored: boolean };
type Ctx = Context<Message, "flush">;

/** How a store handles its batch, which it keeps in memory until it is flushed. */
interface Design {
  /** Returns whether a batch of this size is acknowledged at once, without its flush. */
  isReleasedEarly?(size: number): boolean;
  /** The most keys that a flush writes. */
  maxWrites?: number;
  /** Returns whether the flush with this number discards the earlier ones. */
  isLossyCheckpoint?(count: number): boolean;
  stallsAfter?: number;
}

function createStore(design: Design): Node<Message, "flush"> {
  const batch: string[] = [];
  const held: string[] = [];
  let flushCount = 0;
  let isStalled = false;
  const release = (ctx: Ctx) => {
    for (const key of held.splice(0)) ctx.send("c1", { type: "Ack", key });
  };
  return {
    onMessage(ctx, from, message) {
      if (message.type === "Get") {
        const { log } = ctx.disk;
        const keys = Array.from({ length: log.end }, (_, i) => log.get<string[]>(i) ?? []).flat();
        ctx.send(from, { type: "Value", isStored: keys.includes(message.key) });
      }
      if (message.type !== "Put" || isStalled) return;
      if (batch.push(message.key) === 1) ctx.setTimer("flush", 1);
      held.push(message.key);
      if (design.isReleasedEarly?.(held.length)) release(ctx);
    },
    onTimer(ctx) {
      isStalled = batch.length > (design.stallsAfter ?? Infinity);
      if (design.isLossyCheckpoint?.(++flushCount)) ctx.disk.log.dropHead(ctx.disk.log.end);
      ctx.disk.log.append(batch.splice(0).slice(0, design.maxWrites));
      ctx.disk.sync();
      release(ctx);
    },
  };
}

const anomaly = violationOf("an acknowledged key must survive a crash");

const reader: ClaimReader<Message> = {
  onSend: (_to, message) =>
    message.type === "Ack"
      ? {
          subject: message.key,
          clues: [message.key],
          anomaly,
          action: `n1 acknowledged ${message.key}`,
          describeLoss: (node) =>
            node.ask("c1", { type: "Get", key: message.key }, { type: "Value" })?.isStored
              ? undefined
              : "it was gone",
        }
      : undefined,
};

function check(design: Design): void {
  checkUnderLoad<Message>(() => ({
    server: "n1",
    nodes: { n1: () => createStore(design) },
    peers: ["c1"],
    client: "c1",
    operations: { write: (id) => [{ request: { type: "Put", key: `k${id}.` }, reply: { key: `k${id}.` } }] },
    invariants: [checkClaims(anomaly, { n1: reader }, ["c1"])],
    timeoutMs: 100,
  }));
}

test("group commit from a batch in memory passes", () => {
  expect(() => check({})).not.toThrow();
});

test.for([2, 8, 37, 100, 256])("a batch that is acknowledged early once it has %i keys fails", (max) => {
  expect(() => check({ isReleasedEarly: (size) => size >= max })).toThrow(
    /^n1 acknowledged k1\..* it was gone/,
  );
});

test.for([3, 50, 201])(
  "a flush that writes only %i keys fails at the first that it leaves out",
  (maxWrites) => {
    expect(() => check({ maxWrites })).toThrow(`n1 acknowledged k${maxWrites + 1}.`);
  },
);

test("a checkpoint that loses what was durable fails, although each claim was true when it was made", () => {
  expect(() => check({ isLossyCheckpoint: (count) => count === 45 })).toThrow(
    /and later discarded part of its log/,
  );
});

test("a store that a large batch stops for good fails", () => {
  expect(() => check({ stallsAfter: 200 })).toThrow(/^Stopped serving/);
});
