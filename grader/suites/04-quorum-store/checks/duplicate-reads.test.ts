/* A replica may hold its reply to a read while it acknowledges a write, and answers a duplicate of that read. */

import { expect, test } from "vitest";
import { Choices, NodeDriver } from "#engine/testkit/index.ts";
import { History } from "#lib/history";
import type { SimEvent } from "#lib/sim";
import type { Message } from "#protocol/04-quorum-store";
import { HintStore } from "../model/hint-store.ts";
import { LocalStore } from "../model/local-store.ts";
import { drawSetup } from "../model/setup.ts";
import { InvariantMonitor } from "../scenarios/invariant-monitor.ts";
import type { KeyHistory } from "../scenarios/key-history.ts";

const setup = drawSetup(new Choices([]), new NodeDriver<Message>(), { faults: "none", role: "replica" });
const row = { key: "x", value: "v1", version: { counter: 1, node: "n9" } };
const read = { type: "ReplicaRead", opId: "n9-1", key: "x" } as const;
const ack = { type: "ReplicaWriteAck", key: "x", version: row.version } as const;
const oldReply = { ...read, type: "ReplicaReadReply", row: null } as const;
const newReply = { ...oldReply, row };

test("the model accepts the replies to a read and its duplicate in either order", () => {
  const store = new LocalStore(setup, new HintStore(setup));
  store.onRead("n9", read);
  store.onWrite("n9", row);
  store.checkAck("n9", ack);
  store.onRead("n9", read);
  store.checkReadReply("n9", newReply);
  store.checkReadReply("n9", oldReply);

  store.onRead("n9", read);
  expect(() => store.checkReadReply("n9", oldReply)).toThrow("got no row");
});

test("a cluster's invariants accept them in either order too", () => {
  const history: KeyHistory = new History();
  history.invoke("c1", { op: "put", key: "x", value: "v1" }, 0);
  const [invariant] = new InvariantMonitor(setup.config, history).invariants();
  const handle = (message: Message | undefined, ...sent: Message[]) => {
    const effects = sent.map((reply) => ({ effect: "send", to: "n9", message: reply }));
    const event = { node: setup.self, from: "n9", message, effects } as unknown as SimEvent;
    return invariant?.onEvent?.(event, undefined as never);
  };
  handle(read);
  handle({ type: "ReplicaWrite", ...row }, ack);
  handle(read, newReply);
  expect(handle(undefined, oldReply)).toBeUndefined();

  expect(handle(read, oldReply)).toMatchObject({ text: expect.stringContaining("now returns no row") });
});
