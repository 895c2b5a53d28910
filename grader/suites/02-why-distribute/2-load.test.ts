import { test } from "vitest";
import type { Exercise } from "#protocol/02-why-distribute";
import * as work from "#work/02-why-distribute";
import { fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as latencies from "./unit/2-latencies.ts";
import * as questions from "./unit/2-questions.ts";
import { LoadHarness } from "./unit/load-harness.ts";

const { LoadGenerator }: Exercise = work;

const harness = (connections?: number) => new LoadHarness(LoadGenerator, connections);

test("each question is asked when it is due", () => questions.asksWhenDue(harness));

test("a question doesn't wait for the answers to other questions", () => questions.waitsForNoAnswer(harness));

test("no more questions are open than there are connections", () => questions.keepsToItsConnections(harness));

test("an overdue question takes the first connection that is free", () => questions.usesRoomAtOnce(harness));

test("after a pause of its own, the generator asks every overdue question at once", () =>
  questions.catchesUp(harness));

test("no two questions have the same number, even in two measurements", () => questions.countsOn(harness));

test("a latency counts from the moment at which the question was due", () =>
  latencies.countsFromDue(harness));

test("there is one report, and it comes with the last answer", () => latencies.reportsOnceAtTheEnd(harness));

test("a report has the median, the 99th percentile and the maximum", () => latencies.reportsRanks(harness));

test("an answer that comes twice counts once", () => latencies.countsOnce(harness));

test("a late copy of an answer doesn't change the next measurement", () => latencies.forgetsTheOld(harness));

test("the report shows that the server stood still for a second", () => {
  runScenario(scenarios.stall, work);
});

test("every question is asked in time and counts once, even if answers are late and repeated", async () => {
  await fuzz(scenarios.load, work, { minCompleted: 2 });
});
