import { expect, test } from "vitest";
import type { SimEvent } from "#lib/sim";
import { SentHighWaterMark } from "./sent-high-water-mark.ts";

/** Returns the binding number after a node has sent 7 at 100 ms, and has then had these events. */
function readBinding(...events: readonly (readonly [SimEvent["kind"], number])[]): number {
  const mark = new SentHighWaterMark();
  mark.onEvent({ kind: "message", ms: 100 } as SimEvent);
  mark.onSend(7, 100);
  for (const [kind, ms] of events) mark.onEvent({ kind, ms } as SimEvent);
  return mark.binding;
}

test("a number binds after a crash, or once the node has run for longer than a batch", () => {
  expect(readBinding(["crash", 100])).toBe(7);
  expect(readBinding(["message", 120], ["message", 121])).toBe(7);
});

test("a number doesn't bind during a batch, or in the instant at which a pause ends", () => {
  expect(readBinding(["timer", 104])).toBe(0);
  expect(readBinding(["message", 900], ["timer", 900])).toBe(0);
});
