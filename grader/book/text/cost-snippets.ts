import { findPart, loadRubric } from "#engine/course/chapters.ts";
import type { MarkdownFence } from "#engine/course/parse-markdown.ts";
import { runMeasurement } from "#engine/replay/costs/run-measurement.ts";
import { formatCostRows } from "#engine/report/cost-text.ts";
import type { Grader } from "#engine/runner/grader.ts";
import { findChapterSlug, resolveWorkAttribute } from "#engine/runner/load-in-process.ts";
import { UsageError } from "#support/usage-error.ts";

/** Measures the implementation named by `work=`, and returns the table of costs that `costs=10.4` would show for it. */
export async function renderCostSnippet(
  { attributes }: MarkdownFence,
  getGrader: () => Promise<Grader>,
): Promise<string> {
  const part = attributes.get("costs") ?? "";
  const slug = findChapterSlug(part.slice(0, 2));
  const grader = await getGrader();
  const { workload = "" } = findPart(await loadRubric(grader.root, slug), part);
  const overlay = resolveWorkAttribute(slug, attributes.get("work"));
  const costs = await runMeasurement(grader, { name: "costs", request: { slug, workload } }, { overlay });
  if ("problem" in costs) throw new UsageError(`costs=${part}: ${costs.problem}`);
  return formatCostRows(costs);
}
