import type { Operation } from "#lib/history";
import { MisuseError } from "#lib/sim";
import { formatNumber } from "#lib/text";
import { getOrAdd } from "../map-key.ts";
import type { Verdict, Witness } from "../verdict.ts";
import { buildCallTable, sortOperations } from "./calls.ts";
import type { Model } from "./model.ts";
import { SearchPortfolio } from "./portfolio.ts";
import { checkQueue } from "./queue-check.ts";
import { WitnessSearch } from "./search-witness.ts";
import { TransitionCache } from "./transitions.ts";
import { checkZones } from "./zones.ts";

/** Options for {@link linearizable}. */
export interface LinearizableOptions {
  /**
   * The maximum number of steps of the complete search, summed over all partitions. One step tries to linearize one operation.
   * The search also stops when it holds about 100 bytes for each step of this budget, or of the default if that is more.
   *
   * @default 10_000_000
   */
  readonly budget?: number;
  /** Called as soon as the search has found a violation, since shrinking its witness can take longer than finding it. */
  readonly onViolation?: () => void;
}

const defaultBudget = 10_000_000;
/** Steps alone don't bound memory, because a state can be of any size. */
const bytesPerStep = 100;
const initialStepsPerTurn = 1000;

/**
 * Checks whether a history is linearizable: whether each operation can be assigned an instant between its invocation
 * and its response such that running `model` in that order produces the observed outputs (Herlihy and Wing,
 * "Linearizability: A Correctness Condition for Concurrent Objects", TOPLAS 12(3), 1990).
 *
 * An operation with the outcome `fail` never took effect. One with the outcome `info` or `open` may have taken effect
 * at any time after its invocation, or never.
 *
 * A register or a `queue` whose values are all distinct is checked in O(n log n) time. The general problem is NP-complete
 * (Gibbons and Korach, 1997), so other histories go to the backtracking search of Wing and Gong
 * (1993) with the memoization of Lowe (2017). Its worst case is exponential in the number of concurrent operations, and
 * the verdict is `unknown` if it exhausts the budget. If it makes slow progress, cheaper searches that try only the
 * likeliest orders run alongside it.
 *
 * @throws {MisuseError} If the budget is less than 1, an `ok` operation has no response time at or after its
 *   invocation, or the model breaks the contract of {@link Model}.
 * @example
 * ```ts
 * const verdict = linearizable(history.operations, kv);
 * if (verdict.ok === false) console.log(verdict.witness.text);
 * ```
 */
export function linearizable<Input, Output, State>(
  operations: readonly Operation<Input, Output>[],
  model: Model<Input, Output, State>,
  { budget = defaultBudget, onViolation }: LinearizableOptions = {},
): Verdict {
  if (!(budget >= 1))
    throw new MisuseError(`Invalid budget for linearizable(): expected at least 1 step, got ${budget}.`);
  const searches: PartitionSearch<Input, Output, State>[] = [];
  for (const [key, partition] of partitionByKey(operations, model)) {
    const verdict =
      checkZones(partition, model, key, operations) ?? checkQueue(partition, model, key, operations);
    if (verdict === undefined) searches.push(new PartitionSearch(partition, model, key));
    else if (verdict.ok === false) return verdict;
  }
  return searchAll(searches, budget, onViolation);
}

/**
 * Searches the partitions round-robin, smallest first, and doubles the steps per turn after each round. This keeps one
 * intractable partition from using up the budget before a violation is found in another.
 */
function searchAll<Input, Output, State>(
  searches: PartitionSearch<Input, Output, State>[],
  budget: number,
  onViolation: (() => void) | undefined,
): Verdict {
  const maxBytes = bytesPerStep * Math.max(budget, defaultBudget);
  let remaining = budget;
  let totalBytes = searches.reduce((sum, { search }) => sum + search.bytes, 0);
  // A set lets go of each partition, and of its memory, as soon as it is decided.
  const pending = new Set(searches.splice(0).sort((a, b) => a.operations.length - b.operations.length));
  for (let stepsPerTurn = initialStepsPerTurn; pending.size > 0; stepsPerTurn *= 2) {
    for (const partition of pending) {
      const { search } = partition;
      const stepsBefore = search.complete.steps;
      const otherBytes = totalBytes - search.bytes;
      let result = search.run(Math.min(stepsPerTurn, remaining), maxBytes - otherBytes);
      // A partition that is probably not linearizable gets extra steps, since one violation decides the whole history.
      if (result === undefined && search.isStalled && remaining > 4 * stepsPerTurn)
        result = search.run(3 * stepsPerTurn, maxBytes - otherBytes);
      remaining -= search.complete.steps - stepsBefore;
      totalBytes = otherBytes + (result ? 0 : search.bytes);
      if (result === false) {
        onViolation?.();
        return { ok: false, witness: partition.explain() };
      }
      if (result === true) pending.delete(partition);
      else if (remaining <= 0) return partition.giveUp(`its budget of ${formatNumber(budget)} steps`);
      else if (totalBytes > maxBytes)
        return partition.giveUp(
          `the ${formatNumber(Math.round(maxBytes / 1e6))} MB of memory that its budget allows`,
        );
    }
  }
  return { ok: true };
}

/** The resumable search of one partition. */
class PartitionSearch<Input, Output, State> {
  readonly operations: readonly Operation<Input, Output>[];
  readonly search: SearchPortfolio<Input, Output, State>;
  readonly #key: string | undefined;
  readonly #slotCount: number;
  readonly #transitions: TransitionCache<Input, Output, State>;

  constructor(
    operations: readonly Operation<Input, Output>[],
    model: Model<Input, Output, State>,
    key: string | undefined,
  ) {
    const required = operations.filter((operation) => operation.outcome === "ok");
    const optional = operations.filter(
      (operation) => operation.outcome !== "ok" && !model.isReadOnly?.(operation.input, undefined),
    );
    this.operations = sortOperations(required, optional);
    this.#key = key;
    this.#transitions = new TransitionCache(model);
    const calls = buildCallTable(this.operations, required.length, this.#transitions);
    this.#slotCount = calls.slotCount;
    this.search = new SearchPortfolio(calls, this.#transitions);
  }

  explain(): Witness {
    const culprit = this.operations[this.search.complete.stuckAt] as Operation<Input, Output>;
    const inputId = this.#transitions.internInput(culprit.input);
    const expected = this.#transitions.collectOutputs(this.search.complete.stuckStates, inputId);
    const { excessSteps } = this.search;
    return new WitnessSearch(this.#transitions, this.#key).find(this.operations, {
      culprit,
      expected,
      excessSteps,
    });
  }

  giveUp(limit: string): Verdict {
    const where = this.#key === undefined ? "" : ` on key ${this.#key}`;
    const reason =
      `the search exhausted ${limit}${where} ` +
      `(${formatNumber(this.operations.length)} operations, up to ${formatNumber(this.#slotCount)} of them concurrent)`;
    return { ok: "unknown", reason };
  }
}

function partitionByKey<Input, Output, State>(
  operations: readonly Operation<Input, Output>[],
  model: Model<Input, Output, State>,
): Map<string | undefined, Operation<Input, Output>[]> {
  const partitions = new Map<string | undefined, Operation<Input, Output>[]>();
  for (const operation of operations) {
    assertValidTimes(operation);
    if (operation.outcome === "fail") continue;
    const key = model.partitionKey?.(operation.input);
    if (model.partitionKey && typeof key !== "string") {
      throw new MisuseError(
        `The model "${model.name}" returned ${String(key)} as the key of operation ${operation.id}. ` +
          "partitionKey() must return a string for every input.",
      );
    }
    getOrAdd(partitions, key, () => []).push(operation);
  }
  return partitions;
}

function assertValidTimes({ id, outcome, invokedAt, returnedAt }: Operation<unknown, unknown>): void {
  if (outcome !== "ok") return;
  // The comparison is also false if either time is missing.
  if ((returnedAt as number) >= invokedAt) return;
  throw new MisuseError(
    `Operation ${id} is ok, but has invokedAt = ${invokedAt} and returnedAt = ${returnedAt}. ` +
      "A response can't precede its invocation. Record operations with a History, which sets both fields.",
  );
}
