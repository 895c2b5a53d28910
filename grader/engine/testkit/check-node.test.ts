import { expect, test } from "vitest";
import { app, type Context, type Node, type NodeId } from "#lib/sim";
import { defineRules } from "../course/rules.ts";
import { assertThat } from "./assert.ts";
import { checkNode } from "./check-node.ts";

type Message = { readonly type: "Save" | "Saved" | "Copy" | "Copied"; readonly id: number };
type Ctx = Context<Message, "Retry" | "Flush">;
type Bug = "no sync" | "sync after send" | "gives up" | "uses its clock" | "counts duplicates";

const { anomalies } = defineRules({
  ids: { class: "safety", statement: "IDs are unique", anomalies: { reusedId: "Reused ID" } },
  copies: { class: "safety", statement: "only a copied ID is saved", anomalies: { lostCopy: "Lost copy" } },
  liveness: { class: "progress", statement: "it finishes", anomalies: { stall: "Stall" } },
});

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
    this.#bug = bug;
    this.#batchMs = batchMs;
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
      let highest = 0;
      let highestBeforeCrash = 0;
      let sentCount = 0;
      return {
        self: "n1",
        peers: ["n2"],
        timeScaleMs: retryMs,
        replyTypes: ["Copied"],
        retries: {
          paceMs: retryMs,
          anomaly: anomalies.stall,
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
              anomalies.stall,
              () => "n1 sent no Copy",
            );
        },
        onSend(_to, { type, id }) {
          if (type !== "Copy") return;
          assertThat(id > highestBeforeCrash, anomalies.reusedId.of(id), `n1 reused ID ${id}`);
          if (id > highest) pending.add(id);
          highest = Math.max(highest, id);
          sentCount = sentCount + 1;
        },
        onPeerReceive: (peer, { id }) => node.enqueue(peer, { type: "Copied", id }),
        onCrash() {
          highestBeforeCrash = highest;
          pending.clear();
        },
        finish: () =>
          assertThat(
            node.runHealthy(2 * retryMs, () => pending.size === 0),
            anomalies.stall,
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

test.for<[Bug, string]>([
  ["no sync", "n1 reused ID"],
  ["sync after send", "n1 reused ID"],
  ["gives up", "Stall"],
  ["uses its clock", "Stall"],
  ["counts duplicates", "Duplicate reply"],
])("the built-in faults expose the bug: %s", ([bug, message]) => {
  expect(() => checkSender(bug)).toThrow(message);
});

test("a duplicate reply may answer a request that the node has sent again", () => {
  const createNode = (): Node<Message> => {
    let isWaiting = false;
    return {
      onMessage(ctx, _from, { type, id }) {
        if (type === "Save") ctx.send("n2", { type: "Copy", id });
        else if (isWaiting) ctx.send(app, { type: "Saved", id });
        isWaiting = type === "Save";
      },
    };
  };
  const check = (drawId: () => number) =>
    checkNode<Message>((_, node) => ({
      self: "n1",
      peers: ["n2"],
      timeScaleMs: retryMs,
      replyTypes: ["Copied"],
      events: { save: { weight: 1, run: () => node.deliver(app, { type: "Save", id: drawId() }) } },
      createNode,
      onSend() {},
      onPeerReceive: (peer, { id }) => node.enqueue(peer, { type: "Copied", id }),
    }));
  expect(() => check(() => 0)).not.toThrow();
  let lastId = 0;
  expect(() => check(() => ++lastId)).toThrow("Duplicate reply");
});

/** Asks its peer for each Save, and claims success when the bug says so. Unlike `Sender`, it never falls silent. */
function createAsker(bug: "none" | "gives up" | "credits the latest"): Node<Message, "Retry"> {
  let latest = 0;
  let tries = 0;
  const report = (ctx: Context<Message, "Retry">) => {
    ctx.send(app, { type: "Saved", id: latest });
    ctx.cancelTimer("Retry");
  };
  const ask = (ctx: Context<Message, "Retry">) => {
    ctx.send("n2", { type: "Copy", id: latest });
    ctx.setTimer("Retry", retryMs);
  };
  return {
    onMessage(ctx, _from, { type, id }) {
      if (type === "Save") {
        latest = id;
        tries = 0;
        ask(ctx);
      } else if (id === latest || bug === "credits the latest") report(ctx);
    },
    onTimer: (ctx) => (bug === "gives up" && ++tries > 100 ? report(ctx) : ask(ctx)),
  };
}

/** Checks an asker with random faults that are too rare to matter, so that only the enumerated ones can expose a bug. */
function checkAsker(bug: Parameters<typeof createAsker>[0]): void {
  const rare = 1e-9;
  checkNode<Message>(
    (_, node) => {
      let saveCount = 0;
      const copied = new Set<number>();
      const save = () => node.deliver(app, { type: "Save", id: ++saveCount });
      return {
        self: "n1",
        peers: ["n2"],
        timeScaleMs: retryMs,
        faultWeights: {
          deliver: rare,
          drop: rare,
          outage: rare,
          wait: 0,
          healthyPeriod: 0,
          duplicate: 0,
          clockJump: 0,
          crash: 0,
          crashInHandler: 0,
        },
        events: { save: { weight: 1, run: save } },
        createNode: () => createAsker(bug),
        onDeliver: (_from, { type, id }) => void (type === "Copied" && copied.add(id)),
        onSend: (to, { id }) =>
          assertThat(to !== app || copied.has(id), anomalies.lostCopy, `${id} has no copy`),
        onPeerReceive: (peer, { id }) => node.enqueue(peer, { type: "Copied", id }),
      };
    },
    { runs: 40 },
  );
}

test("each type of reply is withheld, and delivered after the sender has moved on, without opting in", () => {
  checkAsker("none");
  expect(() => checkAsker("gives up")).toThrow("Lost copy");
  expect(() => checkAsker("credits the latest")).toThrow("Lost copy");
});

test("each pair of events happens in the same instant, however rare both events are", () => {
  const ids = [1, 2, 3, 4];
  const check = (first: number, second: number) =>
    checkNode<Message>(
      (_, node) => {
        let previous: { id: number; atMs: number } | undefined;
        const createEvent = (id: number) => ({
          weight: id === 0 ? 1 : 1e-9,
          run: () => node.deliver(app, { type: "Save", id }),
        });
        return {
          self: "n1",
          peers: [],
          timeScaleMs: retryMs,
          events: Object.fromEntries([0, ...ids].map((id) => [`save ${id}`, createEvent(id)])),
          createNode: () => ({ onMessage() {} }),
          onDeliver(_from, { id }) {
            const isPair = previous?.id === first && id === second && previous.atMs === node.nowMs;
            assertThat(!isPair, anomalies.lostCopy, "The pair occurred");
            previous = { id, atMs: node.nowMs };
          },
          onSend() {},
        };
      },
      { runs: 100 },
    );
  for (const first of ids)
    for (const second of ids) expect(() => check(first, second)).toThrow("The pair occurred");
});
