import { appendFileSync } from "node:fs";
import { formatLayerAdvice, isLayerBlamed } from "../runner/layer-findings.ts";
import type { GradeReport, PartReport } from "./json.ts";

/**
 * Reports results to GitHub Actions. Appends a table of points to the job summary, and returns the workflow commands
 * that annotate failures in the code, for the caller to print. Outside GitHub Actions it returns an empty array.
 */
export function annotateGitHub(report: GradeReport, env: NodeJS.ProcessEnv): string[] {
  if (env.GITHUB_ACTIONS !== "true") return [];
  if (env.GITHUB_STEP_SUMMARY) appendFileSync(env.GITHUB_STEP_SUMMARY, formatSummary(report));
  return report.chapters.flatMap(({ parts }) => parts.flatMap(formatAnnotation));
}

/** Annotates only a part's first failure, because GitHub shows at most ten errors per step. */
function formatAnnotation({ part, title, tests, layers }: PartReport): string[] {
  const failed = tests.find(({ status }) => status === "failed");
  if (!failed) return [];
  const [, file, line] = /(exercises\/[\w-]+\/[\w-]+\.ts):(\d+)/.exec(failed.message) ?? [];
  const text = [...formatLayerAdvice({ layers }), failed.message, `Test: ${failed.name}`].join("\n");
  const location = file === undefined || isLayerBlamed({ layers }) ? "" : `file=${file},line=${line},`;
  return [`::error ${location}title=${escapeProperty(`${part} ${title}`)}::${escapeData(text)}`];
}

function escapeData(text: string): string {
  return text.replaceAll("%", "%25").replaceAll("\r", "%0D").replaceAll("\n", "%0A");
}

function escapeProperty(text: string): string {
  return escapeData(text).replaceAll(":", "%3A").replaceAll(",", "%2C");
}

const statusSymbols = {
  passed: "✓",
  failed: "✗",
  "in-progress": "◐",
  "not-started": "○",
  error: "?",
} as const;

function formatSummary({ points, maxPoints, chapters }: GradeReport): string {
  const rows = chapters.flatMap(({ parts }) =>
    parts.map(
      ({ part, title, status, points, maxPoints, stretch }) =>
        `| ${statusSymbols[status]} ${part} ${title}${stretch ? " (stretch)" : ""} | ${points} of ${maxPoints} |`,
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
