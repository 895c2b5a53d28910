import type { Trial } from "./failover-trial.ts";

/** Trials side by side. */
export function tableOf(trials: readonly Trial[]): string[] {
  const rows: readonly (readonly [string, (trial: Trial) => string])[] = [
    ["", ({ title }) => title],
    [`answers a second, ${trials[0]?.clientCount} clients`, ({ perSecond }) => perSecond.toFixed(0)],
    ["the leader is killed: another leads after", ({ leaderMs }) => seconds(leaderMs)],
    ["and a client has written after", ({ writeMs }) => seconds(writeMs)],
    ["all are killed: a client has written after", ({ allBackMs }) => seconds(allBackMs)],
    ["the answers of all clients are", ({ verdicts }) => told[String(verdicts[2].ok)]!],
  ];
  const cells = rows.map(([name, cellOf]) => [name, ...trials.map(cellOf)]);
  const widths = cells[0]!.map((_, column) => Math.max(...cells.map((row) => row[column]!.length)));
  return cells.map((row) =>
    row
      .map((cell, column) => (column === 0 ? cell.padEnd(widths[0]!) : cell.padStart(widths[column]!)))
      .join("   "),
  );
}

export function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(2)} s`;
}

const told: { readonly [ok: string]: string } = {
  true: "linearizable",
  false: "wrong",
  unknown: "undecided",
};
