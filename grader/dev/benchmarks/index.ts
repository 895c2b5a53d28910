import { UsageError } from "../../course/chapters.ts";
import { bookRows } from "./book.ts";
import { exploreRows } from "./explore.ts";
import { verdictRows } from "./grading.ts";
import { checkRows } from "./linearizability.ts";
import { raftRows } from "./raft.ts";
import { print, type Row } from "./result.ts";
import { ringRows } from "./ring.ts";
import { sandboxRows } from "./sandbox.ts";
import { kernelRows } from "./simulator.ts";
import { transactionRows } from "./transactions.ts";
import { pictureRows } from "./viewer.ts";
import { watchRows } from "./watch.ts";

const groups: { readonly [name: string]: () => Iterable<Row> | AsyncIterable<Row> } = {
  verdicts: verdictRows,
  watch: watchRows,
  sandbox: sandboxRows,
  kernel: kernelRows,
  explore: exploreRows,
  raft: raftRows,
  ring: ringRows,
  picture: pictureRows,
  book: bookRows,
  check: checkRows,
  transactions: transactionRows,
};

/** Measures the groups of rows with these names, or all if none is named, and prints each row as soon as it is there. */
export async function runBenchmarks(names: readonly string[]): Promise<void> {
  const unknown = names.find((name) => !Object.hasOwn(groups, name));
  if (unknown !== undefined)
    throw new UsageError(
      `There is no benchmark "${unknown}": choose from ${Object.keys(groups).join(", ")}.`,
    );
  for (const [name, rows] of Object.entries(groups)) {
    if (names.length === 0 || names.includes(name)) for await (const row of rows()) print(row);
  }
}
