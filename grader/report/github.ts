import { appendFileSync } from "node:fs";
import type { GradeReport, PartReport } from "./json.ts";

/** In a workflow of GitHub, notes failures beside the code, and the points on the page of the run. Elsewhere it does nothing. */
export function annotateGitHub(report: GradeReport, env: NodeJS.ProcessEnv): string[] {
  if (env.GITHUB_ACTIONS !== "true") return [];
  if (env.GITHUB_STEP_SUMMARY) appendFileSync(env.GITHUB_STEP_SUMMARY, summary(report));
  return report.chapters.flatMap(({ parts }) => parts.flatMap(annotation));
}

/** The first failure of a part: GitHub shows only ten in a step. */
function annotation({ part, title, tests }: PartReport): string[] {
  const failed = tests.find(({ status }) => status === "failed");
  if (!failed) return [];
  const [, file, line] = /(exercises\/[\w-]+\/[\w-]+\.ts):(\d+)/.exec(failed.message) ?? [];
  const place = file === undefined ? "" : `file=${file},line=${line},`;
  return [
    `::error ${place}title=${property(`${part} ${title}`)}::${data(`${failed.name}\n${failed.message}`)}`,
  ];
}

function data(text: string): string {
  return text.replaceAll("%", "%25").replaceAll("\r", "%0D").replaceAll("\n", "%0A");
}

function property(text: string): string {
  return data(text).replaceAll(":", "%3A").replaceAll(",", "%2C");
}

const signs = { passed: "✓", failed: "✗", "not-started": "○", error: "?" } as const;

function summary({ points, maxPoints, chapters }: GradeReport): string {
  const rows = chapters.flatMap(({ parts }) =>
    parts.map(
      ({ part, title, status, points, maxPoints, stretch }) =>
        `| ${signs[status]} ${part} ${title}${stretch ? " (stretch)" : ""} | ${points} of ${maxPoints} |`,
    ),
  );
  return [
    "",
    `### ${points} of ${maxPoints} points`,
    "",
    "| Part | Points |",
    "| --- | ---: |",
    ...rows,
    "",
  ].join("\n");
}
