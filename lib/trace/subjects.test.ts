import { expect, test } from "vitest";
import { buildFailureTrace, Trace } from "#lib/trace";

/** Records each message as a delivery from c1 to n1, and then a violation that is found at the end of the run. */
function traceFailure(messages: readonly object[], violation: string): string {
  const trace = new Trace();
  for (const [ms, message] of messages.entries())
    trace.add("message", ms, "n1", trace.add("send", ms, "c1", -1, "n1", message), "c1", message);
  trace.add("violation", messages.length, "", -1, undefined, undefined, violation);
  return buildFailureTrace(trace).lines.join("\n");
}

test("the lines about a busy key are preferred to later ones about other keys", () => {
  const puts = (key: string, count: number) =>
    Array.from({ length: count }, (_, value) => ({ type: "Put", key, value }));
  const text = traceFailure([...puts("k7", 15), ...puts("k8", 60)], "The last Put of k7 was lost");
  expect(text.match(/key = k7/g)).toHaveLength(15);
});

test("a long message keeps the entry that the failure names", () => {
  const entries = Array.from({ length: 30 }, (_, i) => ({ key: `k${i}`, value: i }));
  const text = traceFailure([{ type: "Append", entries }], "k20 has the wrong value");
  expect(text).toContain("Append entries = […, { key: k20, value: 20 }, …]");
});
