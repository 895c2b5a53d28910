import { expect, test } from "vitest";
import { withoutProbes } from "../runner/worker/metering/probe-counters.ts";
import { observeCalls, recordCalls, selectCalls } from "./call-log.ts";

test("a failure keeps every call that changed its object, and only the lookups of its subject", () => {
  const work = { createRing: () => ({ add: (_: string) => true, owner: (_: string) => "n1" }) };
  const { createRing } = observeCalls(work) as typeof work;
  const { calls } = recordCalls(() => {
    for (let i = 0; i < 30; i++) createRing().add("unrelated");
    const ring = createRing();
    for (let i = 0; i < 20; i++) {
      ring.add(`n${i}`);
      ring.owner(`k${i}`);
    }
    ring.owner("k3");
    withoutProbes(() => ring.owner("unrecorded"));
  });
  const shown = selectCalls(calls, ["k3"]).map((index) => calls[index]?.input ?? "");
  expect(shown.filter((input) => input.includes(".add("))).toHaveLength(20);
  expect(shown.filter((input) => !input.includes(".add("))).toEqual([
    "createRing()",
    "ring31.owner(k3)",
    "ring31.owner(k3)",
  ]);
});
