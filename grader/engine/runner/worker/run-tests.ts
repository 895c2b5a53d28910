import type { RunSettings } from "#engine/testkit/context/settings.ts";
import type { SuiteTest } from "./chapter-modules.ts";
import { countOmittedLines, hasPrinted } from "./console.ts";
import type { JournalEntry, TestOutcome } from "./journal.ts";
import { isImpatient } from "./liveness/progress.ts";
import { isStateless, runWithSharing } from "./sharing.ts";
import { runTest } from "./test-outcome.ts";

/** The settings that decide which of a suite's tests run. */
export interface TestSelection
  extends Pick<
    RunSettings,
    "finishedTests" | "onlyTest" | "stopAtFirstFailure" | "stepEnds" | "assumedPasses"
  > {
  /** The outcomes of the tests that were independent in earlier runs of the same code and seeds, by suite. */
  readonly knownOutcomes?: { readonly [suite: string]: readonly (readonly [string, TestOutcome])[] };
}

/** Returns whether the tests so far have left nothing behind that could change the outcome of another. */
const isAsLoaded = (): boolean => isStateless() && !isImpatient();

/**
 * Runs the selected tests of a suite in order, and passes the entries of its journal to `write`. A test that is left out
 * is recorded as pending. Returns the outcomes of the tests that ran, by title.
 *
 * @param takePass Returns the outcome of a test that has already passed elsewhere, and needn't run.
 */
export async function runSelectedTests(
  suite: string,
  tests: readonly SuiteTest[],
  selection: TestSelection,
  write: (entry: JournalEntry) => void,
  takePass?: (index: number) => TestOutcome | undefined,
): Promise<Map<string, TestOutcome>> {
  const { finishedTests, onlyTest, stopAtFirstFailure = false, stepEnds = [], assumedPasses } = selection;
  // After a hang, the tests have shorter time limits than those under which the known ones ran.
  const known = new Map(finishedTests?.[suite]?.length ? [] : selection.knownOutcomes?.[suite]);
  const outcomes = new Map<string, TestOutcome>();
  let isStopped = false;
  let haveStepsPassed = true;
  for (const [index, { name, run }] of tests.entries()) {
    if (finishedTests?.[suite]?.includes(name)) continue;
    if (isStopped || name !== (onlyTest ?? name)) {
      write({ event: "end", test: name, outcome: { status: "pending", message: "" } });
      continue;
    }
    if (assumedPasses?.includes(name)) {
      write({ event: "end", test: name, outcome: { status: "passed", message: "" } });
      continue;
    }
    const outcome =
      takePass?.(index) ??
      (isAsLoaded() ? known.get(name) : undefined) ??
      (await runWithSharing(() => {
        write({ event: "start", test: name });
        return runTest(run);
      }));
    outcomes.set(name, outcome);
    isStopped = stopAtFirstFailure && outcome.status !== "passed";
    if (haveStepsPassed && stepEnds.includes(name)) {
      const ended = [...outcomes.values()];
      haveStepsPassed = ended.every(({ status }) => status === "passed");
      // Code that doesn't load fails no step in particular.
      isStopped ||= ended.some(({ status, kind }) => status === "failed" && kind !== "ModuleLoadError");
    }
    write({ event: "end", test: name, outcome });
    if (isAsLoaded() && !hasPrinted()) write({ event: "independent", test: name });
  }
  const count = countOmittedLines();
  if (count > 0) write({ event: "more-output", count });
  write({ event: "done" });
  return outcomes;
}
