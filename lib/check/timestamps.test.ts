import { expect, test } from "vitest";
import {
  causal,
  type ListStep,
  linearizable,
  listTransactions,
  type QueueInput,
  queue,
  type RegisterInput,
  register,
  registerTransactions,
  type Verdict,
} from "#lib/check";
import type { Operation } from "#lib/history";
import { type Random, Stream } from "#lib/random";
import type { Json } from "#lib/sim";
import { randomHistory } from "./linearizable/random-history.ts";
import { randomSessions, randomTransactions } from "./random-histories.ts";

/** The same history with other numbers in the place of its places. */
function timed<Input, Output>(
  operations: readonly Operation<Input, Output>[],
  timeOf: (place: number) => number,
): Operation<Input, Output>[] {
  return operations.map((operation) => ({
    ...operation,
    invokedAt: timeOf(operation.invokedAt),
    ...(operation.returnedAt === undefined ? {} : { returnedAt: timeOf(operation.returnedAt) }),
  }));
}

const registers = (seed: number) =>
  randomHistory(
    register,
    {
      input: (random, index): RegisterInput =>
        random.chance(0.5) ? { type: "read" } : { type: "write", value: index },
      otherOutput: (random: Random): Json => (random.chance(0.2) ? null : random.int(7)),
      wrong: 0.4,
    },
    new Stream(seed, "times"),
  );
const queues = (seed: number) =>
  randomHistory(
    queue,
    {
      input: (random, index): QueueInput =>
        random.chance(0.5) ? { type: "dequeue" } : { type: "enqueue", value: index },
      otherOutput: (random: Random): Json => random.int(4),
      wrong: 0.4,
    },
    new Stream(seed, "times"),
  );

type Judge = (seed: number, timeOf: (place: number) => number) => Verdict;

const checkers: [string, Judge][] = [
  ["registers", (seed, timeOf) => linearizable(timed(registers(seed), timeOf), register)],
  ["queues", (seed, timeOf) => linearizable(timed(queues(seed), timeOf), queue)],
  ["sessions", (seed, timeOf) => causal(timed(randomSessions(seed, 0.3), timeOf))],
  [
    "lists",
    (seed, timeOf) => {
      const { operations } = randomTransactions<ListStep>("append", seed, true);
      return listTransactions(timed(operations, timeOf), "strict-serializable");
    },
  ],
  [
    "register transactions",
    (seed, timeOf) => {
      const { operations } = randomTransactions<never>("write", seed, true);
      return registerTransactions(timed(operations, timeOf), "strict-serializable");
    },
  ],
];

test.each(checkers)(
  "%s: a verdict depends on the order of the times, and not on their unit",
  (_name, judge) => {
    for (let seed = 0; seed < 300; seed++) {
      const { ok } = judge(seed, (place) => place);
      expect(judge(seed, (place) => place / 1000 - 0.01).ok, `fractions, history ${seed}`).toBe(ok);
      expect(judge(seed, (place) => place - 1000).ok, `numbers below 0, history ${seed}`).toBe(ok);
      expect(judge(seed, (place) => 1.7e18 + 1e6 * place).ok, `nanoseconds, history ${seed}`).toBe(ok);
    }
  },
);

test.each(checkers)("%s: what ends at the moment at which something begins overlaps it", (_name, judge) => {
  for (let seed = 0; seed < 300; seed++) {
    if (judge(seed, (place) => place).ok !== true) continue;
    expect(judge(seed, (place) => Math.floor(place / 3)).ok, `history ${seed}`).toBe(true);
  }
});
