import { assertThat } from "../../../testkit/index.ts";
import type { Asked, LoadHarness } from "./load-harness.ts";

/* When a load generator asks: one function for each rule. */

type Make = (connections?: number) => LoadHarness;

/** Fails unless these questions were asked, and at these times. */
function demandAsked(g: LoadHarness, expected: readonly Asked[], story: string, rule: string): void {
  const at = Array.from({ length: Math.max(g.asked.length, expected.length) }, (_, i) => i).find(
    (i) => g.asked[i]?.n !== expected[i]?.n || g.asked[i]?.ms !== expected[i]?.ms,
  );
  if (at === undefined) return;
  const [found, right] = [g.asked[at], expected[at]];
  const asked = found
    ? `g asked question ${found.n} at ${found.ms} ms`
    : `By ${g.nowMs} ms g had asked ${g.asked.length} questions`;
  const should = right
    ? `the next should have been question ${right.n} at ${right.ms} ms`
    : "it should have asked none then";
  assertThat(false, `${asked}, but ${should}: ${rule} (invariant 2). ${story}`);
}

const every = (count: number, everyMs: number, fromMs = 1_000, first = 0): Asked[] =>
  Array.from({ length: count }, (_, i) => ({ n: first + i, ms: fromMs + i * everyMs }));

export function asksWhenDue(harness: Make): void {
  for (const [count, everyMs] of [
    [5, 10],
    [1, 7],
    [12, 1],
  ] as const) {
    const g = harness();
    g.measure(count, everyMs);
    g.answerAll(1_100, 3);
    const story = `At 1000 ms g was told to ask ${count} questions, one every ${everyMs} ms, and had each answer after 3 ms.`;
    demandAsked(g, every(count, everyMs), story, `question i is due i · ${everyMs} ms after Measure`);
  }
}

export function waitsForNoAnswer(harness: Make): void {
  const g = harness();
  g.measure(6, 10);
  g.advance(100);
  const story = "At 1000 ms g was told to ask 6 questions, one every 10 ms, and no answer came.";
  demandAsked(g, every(6, 10), story, "a question is due even if the questions before it have no answer");
}

export function keepsToItsConnections(harness: Make): void {
  for (const connections of [1, 3]) {
    const g = harness(connections);
    g.measure(10, 5);
    g.advance(100);
    const story = `g has ${connections} ${connections === 1 ? "connection" : "connections"}. At 1000 ms it was told to ask 10 questions, one every 5 ms, and no answer came.`;
    demandAsked(g, every(connections, 5), story, "no more questions may be open than there are connections");
  }
}

export function usesRoomAtOnce(harness: Make): void {
  const g = harness(2);
  g.measure(6, 10);
  g.advance(33);
  g.answer(1);
  g.advance(4);
  g.answer(0);
  g.advance(30);
  const expected = [...every(2, 10), { n: 2, ms: 1_033 }, { n: 3, ms: 1_037 }];
  const story =
    "g has 2 connections. At 1000 ms it was told to ask 6 questions, one every 10 ms. The answer to question 1 came at 1033 ms, and that to question 0 at 1037 ms.";
  demandAsked(g, expected, story, "an overdue question takes the first connection that is free");
  // Here the answer is there before the next question is due: it makes room, and nothing is to be sent yet.
  const early = harness(1);
  early.measure(3, 10);
  early.answerAll(1_060, 4);
  const calm =
    "g has 1 connection. It was told to ask 3 questions, one every 10 ms, and had each answer after 4 ms.";
  demandAsked(early, every(3, 10), calm, "no question is asked before it is due");
}

export function catchesUp(harness: Make): void {
  const g = harness();
  g.measure(30, 10);
  g.answerAll(1_025, 2);
  g.standStill(200);
  g.answerAll(1_400, 2);
  const expected = every(30, 10).map(({ n, ms }) => ({ n, ms: n >= 3 && ms < 1_225 ? 1_225 : ms }));
  const story =
    "At 1000 ms g was told to ask 30 questions, one every 10 ms. From 1025 to 1225 ms its own machine stood still, so its timers ran out late.";
  demandAsked(
    g,
    expected,
    story,
    "what became due during the pause is asked when the pause ends, and the rest as planned",
  );
}

export function countsOn(harness: Make): void {
  const g = harness();
  g.measure(3, 10);
  g.answerAll(1_050, 2);
  g.measure(2, 5);
  g.answerAll(1_100, 2);
  const story =
    "At 1000 ms g was told to ask 3 questions, one every 10 ms. When they were answered, at 1050 ms, it was told to ask 2 more, one every 5 ms.";
  demandAsked(
    g,
    [...every(3, 10), ...every(2, 5, 1_050, 3)],
    story,
    "the numbers go on, so that a late answer is never mistaken for a new one",
  );
}
