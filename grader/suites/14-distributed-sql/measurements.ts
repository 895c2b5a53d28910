import type { Cost, Exercise } from "#protocol/14-distributed-sql";
import { countedCost } from "./unit/6-cost.ts";

/** The numbers of the chapter, from real runs of the work that is given. A check compares them with what stands there. */
export function figures(work: Exercise): { readonly [name: string]: string } {
  return { costs: costs(work) };
}

/** What a commit costs by the work's own formula, and what it costs in a run. */
function costs(work: Exercise): string {
  const line = (rowCount: number, by: string, { messages, entries, delaysToCommit }: Cost): string => {
    const name = `${rowCount} ${rowCount === 1 ? "row" : "rows"}, ${by}`;
    return `${name.padEnd(22)}${[messages, entries, delaysToCommit].map((it) => String(it).padStart(10)).join("")}`;
  };
  return [
    `${"".padEnd(22)}  messages   entries    delays`,
    ...[1, 2, 5].flatMap((rowCount) => [
      line(rowCount, "by formula", work.commitCost(rowCount)),
      line(rowCount, "measured", countedCost(work, rowCount)),
    ]),
  ].join("\n");
}
