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

/** Returns a copy of the history with `mapTime` applied to every invocation and response time. */
function mapTimes<Input, Output>(
  operations: readonly Operation<Input, Output>[],
  mapTime: (time: number) => number,
): Operation<Input, Output>[] {
  return operations.map((operation) => ({
    ...operation,
    invokedAt: mapTime(operation.invokedAt),
    ...(operation.returnedAt === undefined ? {} : { returnedAt: mapTime(operation.returnedAt) }),
  }));
}

const randomRegisterHistory = (seed: number) =>
  randomHistory(
    register,
    {
      input: (random, index): RegisterInput =>
        random.chance(0.5) ? { type: "read" } : { type: "write", value: index },
      corruptOutput: (random: Random): Json => (random.chance(0.2) ? null : random.int(7)),
      corruptionRate: 0.4,
    },
    new Stream(seed, "times"),
  );
const randomQueueHistory = (seed: number) =>
  randomHistory(
    queue,
    {
      input: (random, index): QueueInput =>
        random.chance(0.5) ? { type: "dequeue" } : { type: "enqueue", value: index },
      corruptOutput: (random: Random): Json => random.int(4),
      corruptionRate: 0.4,
    },
    new Stream(seed, "times"),
  );

type SeededCheck = (seed: number, mapTime: (time: number) => number) => Verdict;

const checkers: [string, SeededCheck][] = [
  ["registers", (seed, mapTime) => linearizable(mapTimes(randomRegisterHistory(seed), mapTime), register)],
  ["queues", (seed, mapTime) => linearizable(mapTimes(randomQueueHistory(seed), mapTime), queue)],
  ["sessions", (seed, mapTime) => causal(mapTimes(randomSessions(seed, 0.3), mapTime))],
  [
    "lists",
    (seed, mapTime) => {
      const { operations } = randomTransactions<ListStep>("append", seed, true);
      return listTransactions(mapTimes(operations, mapTime), "strict-serializable");
    },
  ],
  [
    "register transactions",
    (seed, mapTime) => {
      const { operations } = randomTransactions<never>("write", seed, true);
      return registerTransactions(mapTimes(operations, mapTime), "strict-serializable");
    },
  ],
];

test.each(checkers)(
  "%s: the verdict depends only on the order of the timestamps, not on their scale",
  (_name, check) => {
    for (let seed = 0; seed < 300; seed++) {
      const { ok } = check(seed, (time) => time);
      expect(check(seed, (time) => time / 1000 - 0.01).ok, `fractions, history ${seed}`).toBe(ok);
      expect(check(seed, (time) => time - 1000).ok, `negative times, history ${seed}`).toBe(ok);
      expect(check(seed, (time) => 1.7e18 + 1e6 * time).ok, `nanoseconds, history ${seed}`).toBe(ok);
    }
  },
);

test.each(checkers)(
  "%s: an operation that returns exactly when another is invoked is concurrent with it",
  (_name, check) => {
    for (let seed = 0; seed < 300; seed++) {
      if (check(seed, (time) => time).ok !== true) continue;
      expect(check(seed, (time) => Math.floor(time / 3)).ok, `history ${seed}`).toBe(true);
    }
  },
);
