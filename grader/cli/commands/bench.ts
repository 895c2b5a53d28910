import { runBenchmarks } from "../../dev/benchmarks/index.ts";
import { readArguments } from "../args.ts";

/** Prints a JSON line for each measurement, as it is made. */
export async function command(args: string[]): Promise<number> {
  const { positionals } = readArguments("bench", args, {}, Number.POSITIVE_INFINITY);
  await runBenchmarks(positionals);
  return 0;
}
