import type { FailoverTrial } from "./failover-trial.ts";

/** Trials side by side. */
export function formatComparison(trials: readonly FailoverTrial[]): string[] {
  const rows: readonly (readonly [string, (trial: FailoverTrial) => string])[] = [
    ["", ({ title }) => title],
    [`answers a second, ${trials[0]?.clientCount} clients`, ({ perSecond }) => perSecond.toFixed(0)],
    ["the leader is killed: another leads after", ({ electionTimeMs: leaderMs }) => formatSeconds(leaderMs)],
    ["and a client has written after", ({ failoverMs: writeMs }) => formatSeconds(writeMs)],
    [
      "all are killed: a client has written after",
      ({ fullRestartMs: allBackMs }) => formatSeconds(allBackMs),
    ],
    ["the answers of all clients are", ({ verdicts }) => verdictLabels[String(verdicts[2].ok)]!],
  ];
  const cells = rows.map(([name, formatCell]) => [name, ...trials.map(formatCell)]);
  const widths = cells[0]!.map((_, column) => Math.max(...cells.map((row) => row[column]!.length)));
  return cells.map((row) =>
    row
      .map((cell, column) => (column === 0 ? cell.padEnd(widths[0]!) : cell.padStart(widths[column]!)))
      .join("   "),
  );
}

export function formatSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(2)} s`;
}

const verdictLabels: { readonly [ok: string]: string } = {
  true: "linearizable",
  false: "wrong",
  unknown: "undecided",
};
