import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { attempt } from "#support/attempt.ts";
import { writeFileAtomic } from "#support/files.ts";
import type { ChapterTarget } from "../compiler/targets.ts";
import { statePath } from "../course/paths.ts";
import { listReplacedLayers } from "../runner/layer-findings.ts";
import { type ChapterVerdict, findPrimaryFailure, isLoadError, type TestVerdict } from "../runner/score.ts";
import { formatWholeTestReplay } from "../runner/test-replay.ts";
import type { RunRecording } from "../runner/worker/journal.ts";
import { type BlockingTest, findBlockingTest } from "./blocking-test.ts";

/** The options with which a part was graded. */
export interface GradingOptions {
  readonly seed: number;
  readonly runs: number;
  /** The value of `--against`, if any. */
  readonly against?: string | undefined;
  /** Whether `--trust` was given for that folder. */
  readonly trust?: boolean | undefined;
}

/** What a failure's short name stands for. */
export interface SavedFailure extends GradingOptions {
  /** The replay string of what the verdict showed. It is absent if the failing run hadn't been shrunk. */
  readonly replay?: string | undefined;
  readonly recording?: RunRecording | undefined;
  /** Whether the test has been graded since without failing. */
  readonly isResolved?: boolean;
}

/** What held up a part's last verdict, which the next grading with the same options runs first. */
export interface LastFailure extends GradingOptions, BlockingTest {}

/** The contents of .workbook/failures.json. */
export interface SavedFailures {
  /** The name of the first failure in the last verdict, if it had one. */
  readonly first?: string | undefined;
  /** One entry per failing part, starting with the most recent verdict. */
  readonly leads?: readonly LastFailure[];
  /** The failing layers that were replaced when each part was last graded, by part. */
  readonly replacedLayers?: { readonly [part: string]: readonly string[] };
  /** The latest failure of each test, by short name. */
  readonly byName: { readonly [name: string]: SavedFailure };
}

/** Returns the path of the file that holds the `SavedFailures`. */
export const getFailuresFile = (root: string) => statePath(root, "failures.json");

/** Returns the saved failures, or undefined if nothing has been graded or the file is unreadable. */
export function readFailures(root: string): SavedFailures | undefined {
  const saved = attempt(() => JSON.parse(readFileSync(getFailuresFile(root), "utf8")) as SavedFailures);
  return saved?.byName ? saved : undefined;
}

/** Saves the failures of a verdict. A test that has since passed keeps its last failing run, which can still be replayed. */
export function saveFailures(
  root: string,
  verdicts: readonly ChapterVerdict[],
  options: GradingOptions,
): void {
  const saved = readFailures(root);
  const against = resolveAgainst(options.against);
  const parts = verdicts.flatMap((verdict) => verdict.parts);
  // An update of the course may have moved or removed tests.
  const isOutdated = (name: string) =>
    parts.some(
      ({ rubric, tests }) => name.startsWith(`${rubric.part}/test`) && tests.every(({ id }) => id !== name),
    );
  const byName = Object.fromEntries(
    Object.entries(saved?.byName ?? {}).filter(([name]) => !isOutdated(name)),
  );
  const tests = parts.flatMap((part) => part.tests.filter(({ status }) => status !== "pending"));
  for (const test of tests) {
    const previous = byName[test.id];
    if (test.status === "failed")
      byName[test.id] = { ...options, against, ...describeRun(test, options.seed) };
    else if (previous) byName[test.id] = { ...previous, against, trust: options.trust, isResolved: true };
  }
  const [first] = parts.flatMap((part) => findPrimaryFailure(part)?.id ?? []);
  // A typo in the middle of a fix says nothing about the failure that is being fixed.
  const tested = parts.filter((part) => !part.tests.some(isLoadError));
  const leads = [
    ...tested.flatMap((part) => {
      const blockingTest = findBlockingTest(part);
      return blockingTest ? { ...options, against, ...blockingTest } : [];
    }),
    ...listBlockingTests(saved).filter(({ part }) => !tested.some(({ rubric }) => rubric.part === part)),
  ];
  const replacedLayers = { ...saved?.replacedLayers };
  for (const part of parts) if (part.layers) replacedLayers[part.rubric.part] = listReplacedLayers(part);
  writeFileAtomic(
    getFailuresFile(root),
    JSON.stringify({ first, leads, replacedLayers, byName } satisfies SavedFailures),
  );
}

function listBlockingTests(saved: SavedFailures | undefined): readonly LastFailure[] {
  return Array.isArray(saved?.leads) ? saved.leads.filter((lead) => typeof lead?.part === "string") : [];
}

/** Returns the last failure of each part that was graded with the same options, most recent first. */
export function listLastFailures(root: string, options: GradingOptions): LastFailure[] {
  return listBlockingTests(readFailures(root)).filter(
    ({ seed, runs, against }) =>
      seed === options.seed && runs === options.runs && against === resolveAgainst(options.against),
  );
}

/** Returns the name of the first test of a chapter, or of the given parts, that failed when it was last graded. */
export function findFirstFailure(
  failures: SavedFailures | undefined,
  { slug, parts }: ChapterTarget,
): string | undefined {
  const prefixes = parts?.map((part) => `${part}/`) ?? [slug.slice(0, 2)];
  const { first } = failures ?? {};
  if (first && prefixes.some((prefix) => first.startsWith(prefix))) return first;
  return Object.entries(failures?.byName ?? {})
    .filter(([name, { isResolved }]) => !isResolved && prefixes.some((prefix) => name.startsWith(prefix)))
    .map(([name]) => name)
    .sort((a, b) => a.localeCompare(b, "en", { numeric: true }))[0];
}

/** Saves the name of the first example that failed, in a handout without suites. */
export function saveFailedExample(root: string, name: string | undefined, options: GradingOptions): void {
  const byName = {
    ...readFailures(root)?.byName,
    ...(name && { [name]: { ...options, against: resolveAgainst(options.against) } }),
  };
  writeFileAtomic(getFailuresFile(root), JSON.stringify({ first: name, byName } satisfies SavedFailures));
}

/** Makes the value of `--against` independent of the working directory. */
function resolveAgainst(against: string | undefined): string | undefined {
  return against === undefined || against === "solutions" || against === "exercises"
    ? against
    : resolve(against);
}

function describeRun({ id, outcome }: TestVerdict, seed: number): Pick<SavedFailure, "replay" | "recording"> {
  const { replay, recording, trace } = outcome;
  if (replay === undefined) return { replay: formatWholeTestReplay(id, seed) };
  // Without a trace, the run may not fail in isolation. Nondeterminism, for example, shows only when runs are compared.
  return trace === undefined ? {} : { replay, recording };
}
