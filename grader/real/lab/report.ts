import colors from "picocolors";
import { pluralize } from "#lib/trace";
import { wrap } from "../../report/wrap.ts";
import type { LabDefinition } from "./registry.ts";
import type { ScenarioResult } from "./result.ts";

const maxEventLines = 40;

/** A scene's line, its sentence, and, if it did not end as it should, what happened in it. */
export function formatScenario(
  { title, status, message, events }: ScenarioResult,
  verbose: boolean,
): string[] {
  const signs = {
    passed: colors.green("✓"),
    failed: colors.red("✗"),
    skipped: colors.dim("–"),
    "not-started": colors.dim("·"),
  };
  const lines = [`  ${signs[status]} ${title}`, ...wrap(message, 6)];
  if (status !== "failed" && !(verbose && status === "passed")) return lines;
  const shown = events.slice(-maxEventLines);
  const omitted = events.length - shown.length;
  const before = omitted > 0 ? [`        … ${pluralize(omitted, "line")} before`] : [];
  return ["", ...lines, "", ...before, ...shown.map((line) => `        ${line}`), ""];
}

/** Prints lines, and never two empty ones after each other. */
export function createPrinter(): (lines: readonly string[]) => void {
  let last = "";
  return (lines) => {
    for (const line of lines) {
      if (line !== "" || last !== "") console.log(line);
      last = line;
    }
  };
}

/** The last lines: how many scenes ended as they should, and the one next thing to do. */
export function formatSummary(
  { slug, scenarios }: Pick<LabDefinition, "slug" | "scenarios">,
  results: readonly ScenarioResult[],
  files: string,
): string[] {
  const withStatus = (status: ScenarioResult["status"]) =>
    results.filter((result) => result.status === status);
  const next = (action: "write" | "fix") =>
    wrap(`Next: ${action} ${files}, and see what npm run grade ${slug.slice(0, 2)} says.`, 0);
  if (withStatus("not-started").length > 0) return ["", ...next("write")];
  const ranCount = results.length - withStatus("skipped").length;
  const syncs = results.reduce((total, { syncCount = 0 }) => total + syncCount, 0);
  const ended = `${withStatus("passed").length} of ${pluralize(ranCount, "scene")} ended as they should`;
  const omitted = scenarios.length - results.length;
  const syncNote =
    syncs > 0 ? `; the coordinator forced its file to the disk ${pluralize(syncs, "time")}` : "";
  const summary = omitted > 0 ? `${ended}; the other ${omitted} were not played.` : `${ended}${syncNote}.`;
  return ["", ...wrap(summary, 0), ...(withStatus("failed").length > 0 ? next("fix") : [])];
}
