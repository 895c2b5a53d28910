import { readFileSync } from "node:fs";
import { statePath } from "../course/paths.ts";
import { writeFileAtomic } from "../report/json.ts";
import type { ChapterVerdict, TestVerdict } from "../runner/score.ts";
import type { RunRecording } from "../runner/worker/journal.ts";
import { seedsPerBase } from "../runner/worker/settings.ts";

/** The options with which a part was graded. */
export interface GradingOptions {
  readonly seed: number;
  readonly runs: number;
  /** "solutions" or the absolute path of a folder, unless the learner's exercises were graded. */
  readonly against?: string | undefined;
}

/** What a failure's short name stands for. */
export interface SavedFailure extends GradingOptions {
  /** The replay string of what the verdict showed. It is absent if the failing run hadn't been shrunk. */
  readonly replay?: string | undefined;
  readonly recording?: RunRecording | undefined;
}

/** The contents of .workbook/failures.json. */
export interface SavedFailures {
  /** The name of the first failure in the last verdict, if it had one. */
  readonly first?: string | undefined;
  /** The latest failure of each test, by short name. */
  readonly byName: { readonly [name: string]: SavedFailure };
}

const getPath = (root: string) => statePath(root, "failures.json");

/** Returns the saved failures, or undefined if nothing has been graded or the file is unreadable. */
export function readFailures(root: string): SavedFailures | undefined {
  try {
    const saved = JSON.parse(readFileSync(getPath(root), "utf8")) as SavedFailures;
    return saved.byName ? saved : undefined;
  } catch {
    return undefined;
  }
}

/** Saves the failures of a verdict. A test that has since passed keeps its last failing run, which can still be replayed. */
export function saveFailures(
  root: string,
  verdicts: readonly ChapterVerdict[],
  options: GradingOptions,
): void {
  const byName = { ...readFailures(root)?.byName };
  const tests = verdicts.flatMap(({ parts }) => parts.flatMap((part) => part.tests));
  for (const test of tests) {
    const previous = byName[test.id];
    if (test.status === "failed") byName[test.id] = { ...options, ...describeRun(test, options.seed) };
    else if (previous) byName[test.id] = { ...previous, against: options.against };
  }
  const first = tests.find(({ status }) => status === "failed")?.id;
  writeFileAtomic(getPath(root), JSON.stringify({ first, byName } satisfies SavedFailures));
}

function describeRun({ id, outcome }: TestVerdict, seed: number): Pick<SavedFailure, "replay" | "recording"> {
  const { replay, recording, trace } = outcome;
  if (replay === undefined) return { replay: `${id}:${seed * seedsPerBase}` };
  // Without a trace, the run may not fail by itself. Nondeterminism, for example, shows only when runs are compared.
  return trace === undefined ? {} : { replay, recording };
}
