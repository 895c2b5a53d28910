import { test } from "vitest";
import type { Cost, Exercise } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import { assertEqual, assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import { countedCost } from "./unit/6-cost.ts";
import { abortsTheYoungerAtOnce, keepsItsAge, letsTheOlderFirst } from "./unit/locks.ts";

const exercise: Exercise = work;

test("an older transaction wounds a younger one, and a younger one waits (invariant 8)", () => {
  letsTheOlderFirst(exercise);
  keepsItsAge(exercise.Gateway);
  abortsTheYoungerAtOnce(exercise.Gateway);
});

test("a large transaction isn't starved by a stream of small ones (invariant 8)", () => {
  for (const seed of [1, 2, 3, 4, 5]) runScenario(scenarios.starved, work, { seed, minCompleted: 2 });
});

const words: { readonly [field in keyof Cost]: string } = {
  messages: "messages",
  entries: "log entries",
  delaysToCommit: "message delays",
};

const fields = Object.keys(words) as (keyof Cost)[];

/** Two questions to the oracle; and a Get, a Prewrite and a Commit for each row, of which the last two change something. */
function rightCost(rowCount: number): Cost {
  const [questions, commands, changes] = [2, 3 * rowCount, 2 * rowCount];
  return { messages: 2 * (questions + commands), entries: changes, delaysToCommit: 10 };
}

test("commitCost counts messages, log entries and message delays", () => {
  const { commitCost } = exercise;
  for (const rowCount of [1, 2, 7]) {
    for (const field of fields) {
      assertEqual(
        commitCost(rowCount)?.[field],
        rightCost(rowCount)[field],
        `The number of ${words[field]} according to commitCost(${rowCount})`,
      );
    }
  }
});

test("a fault-free commit stays within that cost (invariant 9)", () => {
  for (const rowCount of [1, 2, 5]) {
    const found = countedCost(exercise, rowCount);
    const what = `A fault-free transaction that updates ${rowCount === 1 ? "one row" : `${rowCount} rows`}`;
    assertThat(Number.isFinite(found.delaysToCommit), `${what} was never acknowledged`);
    for (const field of fields) {
      const right = rightCost(rowCount)[field];
      assertThat(
        found[field] <= right,
        `${what} took ${found[field]} ${words[field]}, but needs only ${right} (invariant 9)`,
      );
    }
  }
});

test("the bank conserves money under contention and random faults (invariants 1 to 3 and 7)", async () => {
  await fuzz(scenarios.hot, work, { minCompleted: 12 });
});
