import { runBenchmarks } from "#authoring/benchmarks/index.ts";
import { parseArguments } from "../args.ts";

/** Runs the named benchmark groups, or all of them, and prints one line of JSON per result. */
export async function command(args: string[]): Promise<number> {
  const { positionals } = parseArguments("bench", args, {}, Number.POSITIVE_INFINITY);
  await runBenchmarks(positionals);
  return 0;
}
