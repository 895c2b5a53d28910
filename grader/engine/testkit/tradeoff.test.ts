import { expect, test } from "vitest";
import { runTest } from "../runner/worker/test-outcome.ts";
import { assertWithinBudget, checkTradeoff, type Tradeoff } from "./index.ts";

const tradeoff: Tradeoff = {
  x: { label: "messages per write", unit: "", budget: 12 },
  y: { label: "median latency", unit: "ms", budget: 1000 },
  references: [{ name: "Design A", kind: "correct", variant: "solution", x: 6, y: 40 }],
};

test("a design that is exactly on budget passes, and its outcome has the plot", async () => {
  const outcome = await runTest(() => checkTradeoff(tradeoff, { x: 12.001, y: 1000 }));
  expect(outcome).toEqual({
    status: "passed",
    message: "",
    plot: { ...tradeoff, measured: { x: 12, y: 1000 } },
  });
  expect(await runTest(() => {})).not.toHaveProperty("plot");
});

test("a failure names every exceeded budget, and keeps the plot", async () => {
  expect(await runTest(() => checkTradeoff(tradeoff, { x: 12.5, y: 1250 }))).toMatchObject({
    status: "failed",
    message:
      "Over budget on messages per write: expected at most 12, got 12.5, and on median latency: expected at most 1,000 ms, got 1,250 ms",
    plot: { measured: { x: 12.5, y: 1250 } },
  });
  expect(() => assertWithinBudget({ label: "refusals", unit: "%", budget: 5 }, 7)).toThrow(
    "Over budget on refusals: expected at most 5%, got 7%",
  );
});

test("a cost that isn't a number, or a second plot, is a bug in the suite", async () => {
  expect(() => checkTradeoff(tradeoff, { x: Number.NaN, y: 1 })).toThrow(
    "measured NaN for messages per write",
  );
  const { message } = await runTest(() => {
    for (const x of [1, 2]) checkTradeoff(tradeoff, { x, y: 1 });
  });
  expect(message).toContain("only one plot");
});
