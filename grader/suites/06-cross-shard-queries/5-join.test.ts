import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  type Choices,
  checkProperty,
  createMany,
  drawKeys,
  fail,
  largeCount,
  measureCost,
  runScenario,
  stepDefinition,
  vary,
} from "#engine/testkit/index.ts";
import type { Cell, Row } from "#lib/query";
import { type Anomaly, canonical } from "#lib/sim";
import { formatComparison, formatValue } from "#lib/trace";
import type { Exercise, JoinPlan, JoinSide, Movement } from "#protocol/06-cross-shard-queries";
import * as work from "#work/06-cross-shard-queries";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";
import { nestedLoopJoin, serializeUnordered } from "./scenarios/join.ts";

const exercise: Exercise = work;

/** The order of a join's rows doesn't matter, so it mustn't be reported as the difference. */
const sortRows = (rows: readonly Row[]) => rows.toSorted((a, b) => (canonical(a) < canonical(b) ? -1 : 1));

function checkHashJoin(drawDomain: (random: Choices) => readonly Cell[]): void {
  checkProperty(
    (random) => {
      const keys = drawDomain(random);
      const leftKey = vary("item");
      const rightKey = vary("label");
      // Without a unique column, a table can have identical rows.
      const drawRows = (key: string, other: string) =>
        random.list(
          0,
          31,
          () => ({ [other]: random.pick([1, 2, null]), [key]: random.pick(keys) }),
          "logarithmic",
        );
      const left = drawRows(leftKey, "pieces");
      const right = drawRows(rightKey, "price");
      const expected = nestedLoopJoin(
        { shardKey: leftKey, joinKey: leftKey, rows: left },
        { shardKey: rightKey, joinKey: rightKey, rows: right },
      );
      const actual = exercise.hashJoin(left, right, [leftKey, rightKey]);
      if (Array.isArray(actual) && serializeUnordered(actual) === serializeUnordered(expected)) return;
      fail(
        anomalies.wrongJoin,
        `the join of ${formatValue(left, 200)} and ${formatValue(right, 200)} on ${leftKey} = ${rightKey}: ` +
          `expected ${formatComparison(Array.isArray(actual) ? sortRows(actual) : actual, sortRows(expected))}`,
      );
    },
    { runs: 60 },
  );
}

/** The arguments of `planJoin`. */
interface JoinInput {
  readonly left: JoinSide;
  readonly right: JoinSide;
  readonly shardCount: number;
}

type Moves = Pick<JoinPlan, "left" | "right">;

const movements: readonly Movement[] = ["local", "broadcast", "shuffle"];

function drawJoin(random: Choices): JoinInput {
  const shardCount = random.chance(0.2) ? random.size(1, 500) : random.between(2, 8);
  const smaller = random.size(0, random.pick([20, 1_000_000]));
  // The best plan changes where the ratio of the sizes is near the number of shards.
  const larger = smaller * random.between(1, 2 * shardCount) + random.size(0, smaller + 3);
  const [leftCount = 0, rightCount = 0] = random.shuffle([smaller, larger]);
  const drawSide = (joinKey: string, rowCount: number) => {
    return { shardKey: random.pick([`${joinKey}_id`, joinKey]), joinKey, rowCount };
  };
  return { left: drawSide(vary("item"), leftCount), right: drawSide(vary("label"), rightCount), shardCount };
}

/** Says what goes wrong with a plan, if anything. */
function findPlanError({ left, right, shardCount }: JoinInput, moves: Moves): string | undefined {
  if (shardCount === 1 || left.rowCount === 0 || right.rowCount === 0) return undefined;
  if (moves.left === "broadcast" && moves.right === "broadcast") return "every pair meets on every shard";
  if (moves.left === "broadcast" || moves.right === "broadcast") return undefined;
  const endsOnKeyOwner = (side: JoinSide, move: Movement) =>
    move === "shuffle" || side.shardKey === side.joinKey;
  if (endsOnKeyOwner(left, moves.left) && endsOnKeyOwner(right, moves.right)) return undefined;
  return "matching rows can end up on different shards";
}

function countMovedRows({ left, right, shardCount }: JoinInput, moves: Moves): number {
  const copies = { local: 0, broadcast: shardCount - 1, shuffle: (shardCount - 1) / shardCount };
  return left.rowCount * copies[moves.left] + right.rowCount * copies[moves.right];
}

const describeSide = ({ shardKey, joinKey, rowCount }: JoinSide) =>
  `${rowCount} rows (shard key ${shardKey}, join key ${joinKey})`;

/** Checks generated plans. The reason that `check` gives to `reject` completes the sentence "Your plan …". */
function checkPlans(
  check: (input: JoinInput, plan: JoinPlan, reject: (anomaly: Anomaly, reason: string) => never) => void,
  runs: number,
): void {
  checkProperty(
    (random) => {
      const input = drawJoin(random);
      const { left, right, shardCount } = input;
      const plan = exercise.planJoin(left, right, shardCount);
      const reject = (anomaly: Anomaly, reason: string) =>
        fail(
          anomaly,
          `on ${shardCount} shards, the left table has ${describeSide(left)}, ` +
            `and the right has ${describeSide(right)}. Your plan ${formatValue(plan)} ${reason}`,
        );
      if (!movements.includes(plan?.left) || !movements.includes(plan?.right))
        reject(anomalies.invalidResult, "is not a JoinPlan");
      check(input, plan, reject);
    },
    { runs },
  );
}

const isClose = (a: number, b: number) => Math.abs(a - b) <= 1e-6 + 1e-12 * b;

describe("Step 1: Hash joins", () => {
  test("hashJoin returns each matching pair once", () =>
    checkHashJoin((random) =>
      random.chance(0.3) ? [1, 0, -1, 10, 2 ** 32] : drawKeys(random, random.between(2, 12)),
    ));

  test("null matches nothing, but other empty values do", () =>
    checkHashJoin((random) => (random.chance(0.3) ? [null, 0, 1] : [null, "null", "", "0"])));

  test("hashJoin accepts any number of keys, and of rows per key", () => {
    const createRows = (key: string, other: string) =>
      createMany(
        (i) => ({ [key]: vary(`item ${Math.max(0, i - largeCount)}`), [other]: i }),
        2 * largeCount + 1,
      );
    const orders = createRows("item", "pieces");
    const items = createRows("label", "price");
    for (const [left, right] of [
      [orders, items.slice(largeCount)],
      [orders.slice(largeCount), items],
    ] as const) {
      assertEqual(
        exercise.hashJoin(left, right, ["item", "label"])?.length,
        2 * largeCount + 1,
        anomalies.wrongJoin,
        `one table has ${largeCount + 1} distinct keys. The other has the same keys, ` +
          `and repeats one of them ${largeCount} times. The number of rows in their join`,
      );
    }
  });

  test("hashJoin runs in linear time", () =>
    measureCost<Exercise>("06", ({ hashJoin }, countSteps) => {
      const left = Array.from({ length: 1_000 }, (_, id) => ({ id, item: vary(`item ${id}`) }));
      // In the second join, all the right rows have the same key.
      for (const [step, pairCount] of [
        [1, 500],
        [0, 1_000],
      ] as const) {
        const right = left.map((_, i) => ({ label: vary(`item ${500 + i * step}`), price: i }));
        let actual: Row[] = [];
        const used = countSteps(() => {
          actual = hashJoin(left, right, ["item", "label"]);
        });
        assertEqual(
          actual?.length,
          pairCount,
          anomalies.wrongJoin,
          "the number of rows in a join of 1,000 orders with 1,000 items",
        );
        assertEqual(
          new Set(actual.filter((row) => row?.item === row?.label).map((row) => row?.price)).size,
          pairCount,
          anomalies.wrongJoin,
          "the number of items that appear next to their order in that join",
        );
        const maxSteps = 20_000 + pairCount;
        assertThat(
          used <= maxSteps,
          anomalies.slowJoin,
          `joining 1,000 orders with 1,000 items took too many steps: expected at most ${maxSteps}, got ${used}. ${stepDefinition}`,
        );
      }
    }));
});

describe("Step 2: Co-located, shuffle or broadcast", () => {
  test("the plan brings each matching pair together on exactly one shard", () =>
    checkPlans((input, plan, reject) => {
      const error = findPlanError(input, plan);
      if (error) reject(anomalies.incorrectPlan, `is incorrect, because ${error}`);
    }, 200));

  test("the plan moves as few rows as possible", () =>
    checkPlans((input, plan, reject) => {
      const candidates = movements.flatMap((left) => movements.map((right) => ({ left, right })));
      const costs = candidates
        .filter((moves) => !findPlanError(input, moves))
        .map((moves) => countMovedRows(input, moves));
      const moved = countMovedRows(input, plan);
      const best = Math.min(...costs);
      if (moved > best && !isClose(moved, best))
        reject(anomalies.costlyPlan, `moves ${moved} rows, but the best plan moves ${best}`);
      if (!isClose(plan.rowsMoved, moved))
        reject(anomalies.wrongEstimate, `moves ${moved} rows, but its rowsMoved is ${plan.rowsMoved}`);
    }, 400));
});

describe("The whole part", () => {
  test("four shards execute the plan correctly", () => {
    runScenario(scenarios.join, work, { minCompleted: 4 });
  });
});
