import { type FaultKind, formatReplay, type RunResult, run, type Scenario } from "#lib/nemesis";
import type { Failure } from "#lib/sim";
import { pluralize, Trace } from "#lib/trace";
import { loadModuleInstances } from "../runner/worker/module-instances.ts";
import { reportProgress } from "../runner/worker/progress.ts";
import { defaultRuns, getSettings } from "../runner/worker/settings.ts";
import { addTestNote } from "../runner/worker/test-notes.ts";
import { AssertionFailure, UndecidedError } from "./assert.ts";

export interface FuzzOptions {
  /** Fewer operations than this a run, on the average, would prove nothing; 1 unless told. */
  readonly minCompleted?: number;
}

export interface FuzzResult {
  readonly runCount: number;
  readonly completed: number;
  /** In how many runs each fault struck. */
  readonly runsByFault: ReadonlyMap<FaultKind, number>;
  readonly hashes: readonly string[];
}

/** The seeds of a campaign: base seed 0 gives 1, 2, 3 …, base seed 3 gives 3000001, 3000002 … */
export function listSeeds(base: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => base * 1_000_000 + i + 1);
}

/**
 * Runs a scenario on as many seeds as the grader was told, and fails with the first run that breaks a claim. One run in
 * 50 is made twice, and one with a copy of the work for each life of each node: equal seeds must give equal runs.
 */
export async function fuzz<Exercise extends object>(
  scenario: Scenario<Exercise>,
  work: Exercise,
  options: FuzzOptions = {},
): Promise<FuzzResult> {
  const { seed: base, runs: seeds } = getSettings();
  const struck = new Map<FaultKind, number>();
  const hashes: string[] = [];
  const { minCompleted = 1 } = options;
  let completed = 0;
  const most = Math.max(seeds, defaultRuns);
  for (const [i, seed] of listSeeds(base, most).entries()) {
    // In a few unlucky runs, even right work completes little. So a short campaign goes on before it blames the work for that.
    if (i >= seeds && completed >= i * minCompleted) break;
    if (i % Math.ceil(seeds / 50) === 0)
      reportProgress(`${i} of ${i < seeds ? seeds : most} runs of ${scenario.name} were done`);
    const result = decided(scenario, work, seed);
    if (result.failure) throw brokenRun(scenario, work, result, result.failure);
    if (i % 50 === 0) again(scenario, work, result);
    completed += result.completed;
    for (const kind of result.faultCounts.keys()) struck.set(kind, (struck.get(kind) ?? 0) + 1);
    hashes.push(result.hash);
  }
  await isFactory(scenario, work, listSeeds(base, 1)[0] as number);
  const runCount = hashes.length;
  notVacuous(scenario, runCount, completed, struck, runCount * minCompleted);
  addTestNote(accountOf(scenario, runCount, completed, struck));
  return { runCount, completed, runsByFault: struck, hashes };
}

/** "05/move: 200 runs, 24,800 operations completed; struck in % of the runs: loss 48, crash 43". */
function accountOf<Exercise>(
  { name, faults = [] }: Scenario<Exercise>,
  seeds: number,
  completed: number,
  struck: ReadonlyMap<FaultKind, number>,
): string {
  const shares = faults.map((kind) => `${kind} ${Math.round((100 * (struck.get(kind) ?? 0)) / seeds)}`);
  return `${name}: ${pluralize(seeds, "run")}, ${pluralize(completed, "operation")} completed; struck in % of the runs: ${shares.join(", ")}`;
}

/** Runs a scenario once, with the seed that its story was written for. */
export function runScenario<Exercise extends object>(
  scenario: Scenario<Exercise>,
  work: Exercise,
  options: FuzzOptions & { readonly seed?: number } = {},
): RunResult {
  const result = decided(scenario, work, options.seed ?? 1);
  if (result.failure) throw brokenRun(scenario, work, result, result.failure);
  const { minCompleted = 1 } = options;
  if (result.completed < minCompleted) {
    const wanted = minCompleted === 1 ? "one operation" : `${minCompleted} operations`;
    const found = result.completed === 0 ? "none did" : `only ${result.completed} did`;
    throw new AssertionFailure(
      `In ${scenario.name}, at least ${wanted} should complete, but ${found}: your code gave no answer`,
      { replay: formatReplay(result) },
    );
  }
  return result;
}

/** One run; where a checker could not make up its mind, one with half of the operations, and then with a quarter. */
function decided<Exercise extends object>(
  scenario: Scenario<Exercise>,
  work: Exercise,
  seed: number,
): RunResult {
  const whole = run(scenario, work, { seed });
  if (whole.failure?.kind !== "undecided") return whole;
  for (const oneIn of [2, 4]) {
    // Recorded, so that it can be told by what is left out.
    const smaller = run(scenario, work, { seed, operationStride: oneIn, recorder: new Trace() });
    if (smaller.failure?.kind !== "undecided") return smaller;
  }
  return whole;
}

/** What a failing run says. Its story is told from the replay string, when the verdict is there. */
function brokenRun<Exercise extends object>(
  scenario: Scenario<Exercise>,
  work: Exercise,
  result: RunResult,
  { kind, invariant: claim, message, error }: Failure,
): Error {
  if (kind === "undecided") {
    return new UndecidedError(
      `It could not be decided whether ${claim}, in ${formatReplay(result)}: ${message}`,
    );
  }
  const { seed, injectedFaults: deviations } = result;
  const { failure } = run(scenario, work, { seed, ...(deviations && { injectedFaults: deviations }) });
  if (!failure)
    return unequal(scenario.name, seed, "The run failed the first time, but not the second time.");
  const broken = new AssertionFailure(message, { invariant: claim, replay: formatReplay(result) });
  // What the work threw knows where; what the grader found has no place in the learner's code.
  if (error instanceof Error && error.stack) broken.stack = error.stack;
  return broken;
}

function again<Exercise extends object>(
  scenario: Scenario<Exercise>,
  work: Exercise,
  first: RunResult,
): void {
  const second = decided(scenario, work, first.seed);
  if (second.hash === first.hash) return;
  throw unequal(first.scenario, first.seed, "Two runs with the same seed went differently.");
}

async function isFactory<Exercise extends object>(
  scenario: Scenario<Exercise>,
  work: Exercise,
  seed: number,
): Promise<void> {
  const realms = await loadModuleInstances(scenario.name.slice(0, 2), 40);
  let used = 0;
  const source = () => realms[used++ % realms.length] as Exercise;
  const apart = run(scenario, source, { seed, isFactory: true });
  if (apart.hash === run(scenario, work, { seed }).hash) return;
  throw new AssertionFailure(
    "A run went differently when each node had its own copy of your modules. So keep state in the node's fields or on its disk, and not in a variable of a module or in a static field: all nodes share these, and no crash clears them",
    {
      invariant: "nodes share nothing but messages",
      replay: formatReplay({ scenario: scenario.name, seed }),
    },
  );
}

function unequal(scenario: string, seed: number, what: string): AssertionFailure {
  return new AssertionFailure(
    `${what} Something else than the seed decides, perhaps a variable of a module, which keeps its value after a run`,
    { invariant: "the same seed gives the same run", replay: formatReplay({ scenario, seed }) },
  );
}

function notVacuous<Exercise>(
  scenario: Scenario<Exercise>,
  seeds: number,
  completed: number,
  struck: ReadonlyMap<FaultKind, number>,
  minCompleted: number,
): void {
  if (completed < minCompleted) {
    throw new AssertionFailure(
      `Only ${completed} operations completed in ${seeds} runs of ${scenario.name}, but at least ${minCompleted} should`,
    );
  }
  // With few seeds, a fault may well not be drawn; and "disk" needs a crash between a write and its sync, which the design may not have.
  const expected = seeds < 50 ? [] : (scenario.faults ?? []).filter((kind) => kind !== "disk");
  const missing = expected.filter((kind) => !struck.has(kind));
  if (missing.length > 0) {
    throw new Error(
      `The campaign ${scenario.name} proves nothing about ${missing.join(", ")}: it never struck in ${seeds} runs`,
    );
  }
}
