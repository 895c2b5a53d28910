import { expect, test } from "vitest";
import { NodeHarness } from "#lib/sim";

test("timers that keep sending are stopped by their count, but those that poll aren't", () => {
  const node = new NodeHarness<null, string>(
    {
      onMessage() {},
      onTimer(ctx, timer) {
        if (timer === "Retry") ctx.send("n2", null);
      },
    },
    { self: "n1", peers: ["n2"] },
  );
  for (let i = 0; i < 1_000_000; i++) {
    node.fire("Retry");
    node.clearSent();
  }
  node.fire("Poll");
  expect(() => node.fire("Retry")).toThrow("most recently from the timer Retry");
});
