/**
 * The benchmarks behind `npm run bench`. Each file measures one part of the project, and each result is printed as a
 * line of JSON. A line has a `ratio` only if both sides ran on the same input in this run; see result.ts.
 *
 * A benchmark belongs here only if it produces a figure in docs/measurements.md, or compares us with a peer.
 * Benchmarks never fail because of a slow result, since timings depend on the machine and its load.
 */
import { UsageError } from "#support/usage-error.ts";
import { benchmarkClassSize } from "./class-size.ts";
import { benchmarkHistoryCommand } from "./history-command.ts";
import { benchmarkLinearizability } from "./linearizability.ts";
import { benchmarkLongReplay } from "./long-replay.ts";
import { benchmarkRaft } from "./raft.ts";
import { type BenchmarkResult, formatBenchmarkResult } from "./result.ts";
import { benchmarkRing } from "./ring.ts";
import { benchmarkSandbox } from "./sandbox.ts";
import { benchmarkSteps } from "./steps.ts";
import { benchmarkTransactions } from "./transactions.ts";

const groups: { readonly [name: string]: () => Iterable<BenchmarkResult> | AsyncIterable<BenchmarkResult> } =
  {
    steps: benchmarkSteps,
    sandbox: benchmarkSandbox,
    raft: benchmarkRaft,
    ring: benchmarkRing,
    linearizability: benchmarkLinearizability,
    transactions: benchmarkTransactions,
    "check-history": benchmarkHistoryCommand,
    "class-size": benchmarkClassSize,
    "long-replay": benchmarkLongReplay,
  };

/** The groups that take too long to run unless they are named. */
const namedOnly = ["class-size", "long-replay"];

/** Runs the named groups, or the usual ones if `names` is empty, and prints each result as soon as it is available. */
export async function runBenchmarks(names: readonly string[]): Promise<void> {
  const unknown = names.find((name) => !Object.hasOwn(groups, name));
  if (unknown !== undefined)
    throw new UsageError(`Unknown benchmark "${unknown}". Choose from: ${Object.keys(groups).join(", ")}.`);
  // Otherwise `npm run grade` would reuse its results.
  process.env.WORKBOOK_STATELESS = "1";
  for (const [name, runGroup] of Object.entries(groups)) {
    if (names.length > 0 ? !names.includes(name) : namedOnly.includes(name)) continue;
    for await (const result of runGroup()) console.log(formatBenchmarkResult(result));
  }
}
