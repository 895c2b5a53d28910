import type { FailoverTrial } from "./failover-trial.ts";

/** Formats trials as the lines of a table, with one column per store. */
export function formatComparison(trials: readonly FailoverTrial[]): string[] {
  const rows: readonly (readonly [string, (trial: FailoverTrial) => string])[] = [
    ["", ({ title }) => title],
    [`requests per second, ${trials[0]?.clientCount} clients`, ({ perSecond }) => perSecond.toFixed(0)],
    ["leader killed: new leader after", ({ electionTimeMs }) => formatSeconds(electionTimeMs)],
    ["leader killed: writes resume after", ({ failoverMs }) => formatSeconds(failoverMs)],
    ["all nodes killed: writes resume after", ({ fullRestartMs }) => formatSeconds(fullRestartMs)],
    ["history", ({ verdicts }) => verdictLabels[String(verdicts[2].ok)]!],
  ];
  const cells = rows.map(([name, formatCell]) => [name, ...trials.map(formatCell)]);
  const widths = cells[0]!.map((_, column) => Math.max(...cells.map((row) => row[column]!.length)));
  return cells.map((row) =>
    row
      .map((cell, column) => (column === 0 ? cell.padEnd(widths[0]!) : cell.padStart(widths[column]!)))
      .join("   "),
  );
}

/** Formats a duration in milliseconds as seconds: "0.83 s". */
export function formatSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(2)} s`;
}

const verdictLabels: { readonly [ok: string]: string } = {
  true: "linearizable",
  false: "not linearizable",
  unknown: "undecided",
};
