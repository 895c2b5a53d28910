import { formatTextTable } from "#support/text-table.ts";
import { wrap } from "#support/wrap.ts";
import { formatCommand } from "../course/format-command.ts";
import { slugifyHeading } from "../course/slugify-heading.ts";
import { listReplayArguments } from "../runner/layer-findings.ts";
import type {
  CostProblem,
  MeasuredCosts,
  MeasuredRun,
  NodeProfile,
  PartCosts,
  TimedActivity,
} from "./cost-figures.ts";
import {
  describeBottleneck,
  describeCostProblem,
  describeLimits,
  describeOpenResult,
  describeProgress,
  formatBatch,
  formatShare,
  labelActivity,
  labelStage,
  listCostRows,
} from "./cost-table.ts";

const indent = 4;
/** Nodes whose busy times in a second differ by less than this share a line. */
const sameBusyMs = 20;
const maxStageCount = 7;

/** What a replay must be told, so that it runs the code that was measured. */
export interface MeasuredCode {
  readonly replacedLayers?: readonly string[];
  readonly against?: string | undefined;
  readonly trust?: boolean | undefined;
}

/** Formats a part's costs for the terminal, with its profile, the command that shows a lone request, and its next target. */
export function formatCosts(slug: string, costs: PartCosts, code: MeasuredCode = {}): string[] {
  if ("problem" in costs) return formatProblem(costs, code);
  const { operation, note, figures, profile, targets } = costs;
  const alone = figures.find(({ measure }) => measure === "latencyMs") as MeasuredRun;
  const next = targets.find(({ isReached }) => !isReached);
  const goal = next && !costs.failingPart ? ` Next is ${next.heading}. ${describeLimits(next, costs)}` : "";
  return [
    ...wrap(`Cost of each ${operation}. ${note}`.trim(), indent),
    ...formatCostRows(costs).split("\n").map(addIndent),
    ...wrap(describeBottleneck(profile), indent),
    ...(targets.length > 0 ? formatNodes(profile.nodes).map(addIndent) : []),
    ...wrap(`When quiet: ${formatStages(profile.stages)}.`, indent),
    addIndent(formatReplayCommand(alone, code)),
    ...(targets.length > 0 ? ["", ...wrap(describeProgress(costs) + goal, indent)] : []),
    ...(next ? wrap(`chapters/${slug}.md#${slugifyHeading(next.heading)}`, indent) : []),
  ];
}

/** Formats the result of the open problem, which follows the other costs. */
export function formatOpenProblem(
  slug: string,
  { openProblem }: MeasuredCosts,
  code: MeasuredCode = {},
): string[] {
  if (!openProblem?.result) return [];
  const { heading, bestPerSecond, result } = openProblem;
  if ("problem" in result) return [...wrap(`${heading}.`, indent), ...formatProblem(result, code)];
  return [
    ...wrap(
      `${heading}. ${describeOpenResult(result.perSecond, bestPerSecond)} ${describeBottleneck(result.profile)}`,
      indent,
    ),
    ...wrap(`chapters/${slug}.md#${slugifyHeading(heading)}`, indent),
  ];
}

const addIndent = (line: string) => " ".repeat(indent) + line;

function formatProblem(problem: CostProblem, code: MeasuredCode): string[] {
  const { violation } = problem;
  return [
    ...wrap(describeCostProblem(problem), indent),
    ...(violation ? [addIndent(formatReplayCommand(violation, code))] : []),
  ];
}

/** Gives a line to each of the two busiest nodes, with as many of its activities as fit, and names any that are as busy with the same. */
function formatNodes(nodes: readonly NodeProfile[]): string[] {
  const listActivities = ({ activities }: NodeProfile) => activities.map(labelActivity).join();
  const groups = Map.groupBy(nodes, (node) =>
    nodes.find(
      (other) => other.busyMs - node.busyMs < sameBusyMs && listActivities(other) === listActivities(node),
    ),
  );
  return [...groups].slice(0, 2).map(([first, group]) => {
    const { busyMs, activities, requestsPerSync = 0 } = first as NodeProfile;
    const shares = activities.map((activity) => {
      const batch = activity.kind === "sync" ? ` (${formatBatch(requestsPerSync)})` : "";
      return `${labelActivity(activity)} ${formatShare(activity.ms)}${batch}`;
    });
    const names = group.map(({ node }) => node).join(", ");
    const format = (count: number) =>
      `${names} ${formatShare(busyMs)}: ${shares.slice(0, count).join(", ")}${count < shares.length ? ", …" : ""}`;
    return format(shares.findLastIndex((_, i) => i === 0 || format(i + 1).length <= 80 - indent) + 1);
  });
}

/** Joins consecutive stages of one kind. A path that is still long is summed up by kind instead. */
function formatStages(stages: readonly TimedActivity[]): string {
  const label = (stage: TimedActivity) => (stage.kind === "message" ? "messages" : labelStage(stage));
  const joined: [label: string, ms: number][] = [];
  for (const stage of stages) {
    const last = joined.at(-1);
    if (last?.[0] === label(stage)) last[1] += stage.ms;
    else joined.push([label(stage), stage.ms]);
  }
  if (joined.length <= maxStageCount) return joined.map(([name, ms]) => `${name} (${ms} ms)`).join(", ");
  return [...Map.groupBy(stages, ({ kind }) => kind)]
    .map(([kind, group]) => `${group.reduce((sum, { ms }) => sum + ms, 0)} ms of ${kind}s`)
    .join(", ");
}

/** Formats a part's figures beside ours. */
export function formatCostRows(costs: MeasuredCosts): string {
  const rows = listCostRows(costs).map(({ label, yours, ours }) => [label, yours, ours]);
  return formatTextTable([["", "yours", "ours"], ...rows]);
}

function formatReplayCommand(
  { replay, events }: Pick<MeasuredRun, "replay"> & Partial<MeasuredRun>,
  { replacedLayers, against, trust }: MeasuredCode,
): string {
  return formatCommand("replay", [
    ...listReplayArguments(replay, replacedLayers),
    ...(events ? [`--events=${events.join("-")}`] : []),
    ...(against === undefined ? [] : [`--against=${against}`]),
    ...(trust ? ["--trust"] : []),
  ]);
}
