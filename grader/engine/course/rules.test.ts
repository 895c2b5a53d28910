import { expect, test } from "vitest";
import { defineRules } from "./rules.ts";

const rule = { statement: "writes last", anomalies: { lostWrite: "Lost write" } };
const overrides = { "Lost write": "A cache may forget anything." };

test("overriding the class of a shared anomaly needs a reason", () => {
  const message = '"Lost write" has the class safety in other chapters, but cost in the rule hits';
  expect(() => defineRules({ hits: { ...rule, class: "cost" } })).toThrow(message);
  expect(() => defineRules({ hits: { ...rule, class: "cost", overrides: { "Lost write": " " } } })).toThrow(
    message,
  );
  const { anomalies } = defineRules({ hits: { ...rule, class: "cost", overrides } });
  expect(anomalies.lostWrite.rule).toEqual({ id: "hits", class: "cost", statement: "writes last" });
});

test("a reason that overrides nothing is rejected", () => {
  expect(() => defineRules({ hits: { ...rule, class: "safety", overrides } })).toThrow("Remove it");
});

test("an anomaly can have a more specific requirement than its rule", () => {
  const define = (specifics: { [id: string]: string }) =>
    defineRules({ durability: { ...rule, class: "safety", specifics } });
  expect(define({ lostWrite: "it must sync" }).anomalies.lostWrite.rule.statement).toBe("it must sync");
  expect(() => define({ lostRead: "it must sync" })).toThrow("has no anomaly lostRead");
});
