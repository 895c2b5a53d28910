import { formatMessage } from "#lib/trace";
import { assertThat } from "../../../testkit/index.ts";
import { isSame, reportOn } from "../cluster/report.ts";
import type { LoadHarness } from "./load-harness.ts";

/* What a load generator reports: one function for each rule. */

type Make = (connections?: number) => LoadHarness;

/** Fails unless there is a report, and it is right about these latencies. */
function demandReport(g: LoadHarness, latencies: readonly number[], story: string, rule: string): void {
  const report = g.report;
  assertThat(
    report !== undefined,
    `By ${g.nowMs} ms every question had its answer, and g had not sent Measured (invariant 4). ${story}`,
  );
  const right = reportOn(latencies);
  assertThat(
    isSame(report, right),
    `g sent ${formatMessage(report)}, but it should be ${formatMessage(right)}: ${rule}. ${story}`,
  );
}

export function countsFromDue(harness: Make): void {
  const g = harness(1);
  g.measure(2, 10);
  g.advance(50);
  g.answer(0);
  g.advance(4);
  g.answer(1);
  const waited =
    "g has 1 connection. Question 0 was due at 1000 ms and answered at 1050 ms. Question 1 was due at 1010 ms, could be sent at 1050 ms, and was answered at 1054 ms.";
  demandReport(
    g,
    [50, 44],
    waited,
    "a user who came at 1010 ms and had an answer at 1054 ms has waited for 44 ms, no matter where (invariant 3)",
  );
  const late = harness();
  late.measure(3, 10);
  late.answer(0);
  late.standStill(100);
  late.answer(1, 2);
  const still =
    "Questions were due at 1000, 1010 and 1020 ms. The first was answered at once. Then g's own machine stood still until 1100 ms, and the other two were asked and answered at 1100 ms.";
  demandReport(
    late,
    [0, 90, 80],
    still,
    "a latency counts from the moment at which the question was due (invariant 3)",
  );
}

export function reportsOnceAtTheEnd(harness: Make): void {
  const g = harness();
  g.measure(3, 10);
  g.advance(25);
  g.answer(2);
  g.answer(0);
  const early = g.reports.length;
  assertThat(
    early === 0,
    "g sent Measured when only two of its three questions had an answer. The missing answer will be the slowest (invariant 4)",
  );
  g.advance(5);
  g.answer(1);
  const at = g.reports[0]?.ms;
  assertThat(
    at === 1_030,
    `The last of three answers came at 1030 ms, and ${at === undefined ? "there was no Measured then" : `Measured was sent at ${at} ms`}: it should come in the same ms (invariant 4)`,
  );
  g.answer(1);
  g.advance(100);
  assertThat(
    g.reports.length === 1,
    `g sent Measured ${g.reports.length} times for one Measure, after a copy of the last answer (invariant 4)`,
  );
}

export function reportsRanks(harness: Make): void {
  for (const count of [200, 60]) {
    const g = harness();
    g.measure(count, 1);
    g.advance(2_000 - count);
    // Answers that come in another order than the questions, each some ms after the one before.
    const latencies: number[] = [];
    for (let i = 0; i < count; i++) {
      const n = (i * 7 + 3) % count;
      g.advance(i % 9);
      latencies.push(g.nowMs - 1_000 - n);
      g.answer(n);
    }
    const story = `${count} questions were due from 1000 ms on, one every ms, and answered between ${3_000 - count} and ${g.nowMs} ms in a mixed order.`;
    demandReport(
      g,
      latencies,
      story,
      "these are the 50th, 99th and 100th percentile, by nearest rank (invariant 1)",
    );
  }
}

export function countsOnce(harness: Make): void {
  const g = harness(2);
  g.measure(4, 10);
  g.advance(15);
  g.answer(0);
  g.answer(0, 0, 0);
  assertThat(
    g.reports.length === 0,
    "g sent Measured though three of its four questions had no answer: the answer to the first one had come four times (invariant 4)",
  );
  g.advance(30);
  assertThat(
    g.asked.length === 3,
    `g asked ${g.asked.length} questions, but it should be 3: a copy of an answer makes no room for another question (invariant 2). g has 2 connections and 4 questions, and the answer to question 0 came four times.`,
  );
  g.answer(1);
  g.answer(2, 3);
  demandReport(
    g,
    [15, 35, 25, 15],
    "4 questions, due every 10 ms from 1000 ms on, were answered at 1015, 1045, 1045 and 1045 ms; the first answer came four times.",
    "each question counts once (invariant 4)",
  );
}

export function forgetsTheOld(harness: Make): void {
  const g = harness(1);
  g.measure(2, 10);
  g.answerAll(1_030, 2);
  g.measure(2, 10);
  g.answer(0, 1);
  g.advance(15);
  assertThat(
    g.asked.length === 3,
    `g asked ${g.asked.length} questions, but it should be 3: a copy of an answer from the first measurement makes no room in the second (invariant 2). g has 1 connection, and each measurement has 2 questions.`,
  );
  g.answer(2);
  g.answer(1);
  g.advance(5);
  g.answer(3);
  demandReport(
    g,
    [15, 10],
    "Two questions of a second measurement were due at 1030 and 1040 ms, and answered at 1045 and 1050 ms. In between, copies of older answers came.",
    "an answer belongs to the measurement that asked (invariant 4)",
  );
}
