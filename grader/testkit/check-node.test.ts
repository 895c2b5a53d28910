import { expect, test } from "vitest";
import { app, type Context, type Node, type NodeId } from "#lib/sim";
import { assertThat } from "./assert.ts";
import { checkNode } from "./check-node.ts";

type Message = { readonly type: "Save" | "Saved" | "Copy" | "Copied"; readonly id: number };
type Ctx = Context<Message, "Retry" | "Flush">;
type Bug = "no sync" | "sync after send" | "gives up" | "uses its clock" | "counts duplicates";

const retryMs = 100;

/** Assigns each Save the next ID, copies it to a peer, and tells its application when the peer has replied. */
class Sender implements Node<Message, "Retry" | "Flush"> {
  readonly #bug: Bug | undefined;
  readonly #batchMs: number;
  readonly #pending = new Set<number>();
  #isFlushing = false;
  #tries = 0;
  #lastRetryMs = 0;

  constructor(bug: Bug | undefined, batchMs: number) {
    [this.#bug, this.#batchMs] = [bug, batchMs];
  }

  onStart(ctx: Ctx): void {
    ctx.setTimer("Retry", retryMs);
  }

  onMessage(ctx: Ctx, _from: NodeId, { type, id }: Message): void {
    if (type === "Copied") {
      if (this.#pending.delete(id) || this.#bug === "counts duplicates") ctx.send(app, { type: "Saved", id });
      return;
    }
    const next = (ctx.disk.get<number>("last") ?? 0) + 1;
    ctx.disk.set("last", next);
    this.#pending.add(next);
    this.#tries = 0;
    if (this.#batchMs === 0) this.#flush(ctx);
    else if (!this.#isFlushing) ctx.setTimer("Flush", this.#batchMs);
    this.#isFlushing = this.#batchMs > 0;
  }

  onTimer(ctx: Ctx, timer: "Retry" | "Flush"): void {
    if (timer === "Flush") this.#isFlushing = false;
    else {
      ctx.setTimer("Retry", retryMs);
      if (this.#bug === "gives up" && ++this.#tries > 50) return;
      if (this.#bug === "uses its clock" && ctx.now < this.#lastRetryMs) return;
      this.#lastRetryMs = ctx.now;
    }
    this.#flush(ctx);
  }

  #flush(ctx: Ctx): void {
    if (this.#bug !== "no sync" && this.#bug !== "sync after send") ctx.disk.sync();
    for (const id of this.#pending) ctx.send("n2", { type: "Copy", id });
    if (this.#bug === "sync after send") ctx.disk.sync();
  }
}

function checkSender(bug?: Bug, batchMs = 0): void {
  checkNode<Message>(
    (_, node) => {
      const pending = new Set<number>();
      let [highest, highestBeforeCrash, sentCount] = [0, 0, 0];
      return {
        self: "n1",
        peers: ["n2"],
        timeScaleMs: retryMs,
        replyTypes: ["Copied"],
        retries: {
          withinMs: retryMs,
          invariant: 2,
          describeWork: () => (pending.size > 0 ? "a copy" : undefined),
        },
        events: { save: { weight: 1, run: () => node.deliver(app, { type: "Save", id: 0 }) } },
        createNode: () => new Sender(bug, batchMs),
        onDeliver(_from, { type, id }) {
          const before = sentCount;
          if (type === "Copied") pending.delete(id);
          else
            node.expectWithin(
              0,
              () => sentCount > before,
              () => "n1 sent no Copy",
            );
        },
        onSend(_to, { type, id }) {
          if (type !== "Copy") return;
          assertThat(id > highestBeforeCrash, `n1 reused ID ${id}`);
          if (id > highest) pending.add(id);
          [highest, sentCount] = [Math.max(highest, id), sentCount + 1];
        },
        onPeerReceive: (peer, { id }) => node.enqueue(peer, { type: "Copied", id }),
        onCrash() {
          highestBeforeCrash = highest;
          pending.clear();
        },
        finish: () =>
          assertThat(
            node.runHealthy(2 * retryMs, () => pending.size === 0),
            "n1 never finished",
          ),
      };
    },
    { runs: 400 },
  );
}

test.for([0, 1, 5])("a correct node passes if it batches for %i ms", (batchMs) =>
  checkSender(undefined, batchMs),
);

test("a node that batches for too long misses its deadline", () => {
  expect(() => checkSender(undefined, 6)).toThrow("n1 sent no Copy");
});

test.for<[Bug, string | RegExp]>([
  ["no sync", "n1 reused ID"],
  ["sync after send", "n1 reused ID"],
  ["gives up", /stopped retrying|never finished/],
  ["uses its clock", /stopped retrying|never finished/],
  ["counts duplicates", "Duplicate reply"],
])("the built-in faults expose the bug: %s", ([bug, message]) => {
  expect(() => checkSender(bug)).toThrow(message);
});
