import { runBenchmarks } from "../../dev/benchmarks/index.ts";
import { parseArguments } from "../args.ts";

/** Prints a JSON line for each measurement, as it is made. */
export async function command(args: string[]): Promise<number> {
  const { positionals } = parseArguments("bench", args, {}, Number.POSITIVE_INFINITY);
  await runBenchmarks(positionals);
  return 0;
}
