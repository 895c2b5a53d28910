import { expect, test } from "vitest";
import type { PartRubric } from "../course/rubric.ts";
import { commonAnomalies, defineRules } from "../course/rules.ts";
import { formatPoints, scorePart } from "./score.ts";
import { parseTestReplay } from "./test-replay.ts";
import type { TestOutcome } from "./worker/journal.ts";

const rubric: PartRubric = {
  part: "90.1",
  title: "Add",
  file: "add.ts",
  points: 8,
  tests: ["one", "two", "three", "four"],
};

const { anomalies } = defineRules({
  durable: {
    class: "safety",
    invariant: [2, "durability"],
    statement: "no write is lost",
    anomalies: { lostWrite: "Lost write" },
  },
  sums: { class: "safety", statement: "sums are right", anomalies: { wrongSum: "Wrong sum" } },
  live: {
    class: "progress",
    invariant: [3, "liveness"],
    statement: "it replies",
    anomalies: { stall: "Stall" },
  },
});

/** Scores a part in which the last tests fail as given, and the others pass. */
function score(...failures: Omit<TestOutcome, "status">[]) {
  return scoreAgainst(rubric, failures);
}

function scoreAgainst(part: PartRubric, failures: readonly (Omit<TestOutcome, "status"> | undefined)[]) {
  const outcomes = rubric.tests.map((name, i): [string, TestOutcome] => {
    const failure = failures[i - rubric.tests.length + failures.length];
    return [name, failure ? { status: "failed", ...failure } : { status: "passed", message: "" }];
  });
  return scorePart(part, {
    outcomes: new Map(outcomes),
    output: [],
    omittedLines: 0,
    typeErrors: [],
    todos: [],
  });
}

test.each([anomalies.lostWrite, anomalies.wrongSum, anomalies.stall])(
  "$name costs its test and the last quarter",
  (anomaly) => {
    const { points, cappedBy } = score({ anomaly, message: "" });
    expect([points, cappedBy]).toEqual([450, undefined]);
  },
);

test("a rule can fail every test, though only one saw its violation", () => {
  const rule = { ...anomalies.stall.rule, failsEveryTest: true } as const;
  const { points, tests } = score({ anomaly: { ...anomalies.stall, rule }, message: "It stalled" });
  expect([points, tests[0]?.outcome.message]).toEqual([0, "It stalled"]);
});

test("a fix earns points even if another safety violation remains", () => {
  const lost = { anomaly: anomalies.lostWrite, message: "x was lost" };
  expect(score(lost, lost, lost).points).toBe(150);
  expect(score(lost, lost).points).toBe(300);
});

test("the failure of a generated run gets a replay string that names its test", () => {
  const { replay = "" } =
    score({ message: "Wrong sum", seeds: { base: 0, run: 41 } }).tests[3]?.outcome ?? {};
  expect(replay).toBe("90.1/test4-qtg:41");
  expect(parseTestReplay(replay)).toEqual({ part: "90.1", index: 3, checksum: "qtg", base: 0, run: 41 });
  const delayed =
    score({ message: "", seeds: { base: 0, run: 41, series: "delay" } }).tests[3]?.outcome.replay ?? "";
  expect(parseTestReplay(delayed)).toMatchObject({ run: 41, series: "delay" });
  expect(parseTestReplay("05/move:41")).toBeUndefined();
});

test("points are rounded down to one decimal place", () => {
  expect([800, 801, 999, 1266, 1000, 4, 750].map(formatPoints).join(" ")).toBe("8 8 9.9 12.6 10 0 7.5");
});

const challenge: PartRubric = { ...rubric, headings: ["Guarantees", "Guarantees", "Guarantees", "Budgets"] };
const improvement: PartRubric = { ...challenge, inheritsGuarantees: true };
const lostWrite = { anomaly: anomalies.lostWrite, kind: "AssertionFailure", message: "x was lost" };
const overBudget = (budgetCredit: number) => ({
  anomaly: commonAnomalies.overBudget,
  message: "",
  budgetCredit,
});

test("a safe design earns more as it nears the budget, and nothing for guarantees that it inherits", () => {
  const listPoints = (part: PartRubric) =>
    [0, 0.25, 0.5, 0.999].map((credit) => scoreAgainst(part, [overBudget(credit)]).points);
  expect(listPoints(challenge)).toEqual([400, 500, 600, 796]);
  expect(listPoints(improvement)).toEqual([0, 200, 400, 792]);
  expect(scoreAgainst(improvement, []).points).toBe(800);
  expect(scoreAgainst(improvement, [overBudget(0.25)]).budgetPercent).toBe(25);
});

test.each([challenge, improvement])(
  "an unsafe design earns less than a safe one that gets halfway",
  (part) => {
    const unsafe = scoreAgainst(part, [lostWrite, undefined]);
    expect(unsafe.points).toBe(266);
    expect(unsafe.points).toBeLessThan(scoreAgainst(part, [overBudget(0.5)]).points);
    expect(unsafe.cappedBy).toBe(2);
  },
);

test("a challenge says nothing about budgets that weren't measured, and always mentions a safety violation", () => {
  expect(
    scoreAgainst(improvement, [{ anomaly: anomalies.stall, message: "" }]).budgetPercent,
  ).toBeUndefined();
  expect(scoreAgainst(improvement, [lostWrite, overBudget(0)]).cappedBy).toBe(2);
});
