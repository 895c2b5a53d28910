/* Draws a profile as bars: one for each node under load, and one for a lone request. */
import type { CostRequest } from "#engine/replay/costs/cost-run.ts";
import type { CostProfile, TimedActivity } from "#engine/report/cost-figures.ts";
import {
  describeBottleneck,
  formatBatch,
  formatShare,
  labelActivity,
  labelStage,
} from "#engine/report/cost-table.ts";
import type { WorkbenchModel } from "../use-workbench.ts";
import { type PassedCode, useWorkerResult } from "./use-costs.ts";

interface ProfileProps extends WorkbenchModel {
  readonly code: PassedCode;
  readonly request: CostRequest;
  readonly profile: CostProfile;
}

interface BarProps {
  readonly activities: readonly TimedActivity[];
  /** The time that the whole width stands for. */
  readonly totalMs: number;
  describe(activity: TimedActivity): string;
  /** Returns the function that opens an activity's line, if it has one. */
  findOpener(activity: TimedActivity): (() => void) | undefined;
}

/** The bar is for the eye and the mouse. The list below it says the same in words, and serves the keyboard. */
function Bar({ activities, totalMs, describe, findOpener }: BarProps) {
  return (
    <>
      <div class="time-bar" aria-hidden="true">
        {activities.map((activity) => (
          <button
            type="button"
            tabindex={-1}
            class={activity.kind}
            style={{ width: `${(100 * activity.ms) / totalMs}%` }}
            title={describe(activity)}
            disabled={!findOpener(activity)}
            onClick={findOpener(activity)}
          />
        ))}
      </div>
      <ul>
        {activities.map((activity) => (
          <li class={activity.kind}>
            {findOpener(activity) ? (
              <button type="button" class="plain" title="See the line" onClick={findOpener(activity)}>
                {describe(activity)}
              </button>
            ) : (
              describe(activity)
            )}
          </li>
        ))}
      </ul>
    </>
  );
}

/** Shows the bars at once, and links them to their lines when a slower worker has found those. */
export function ProfileBars({ code, request, profile, workspace, goTo }: ProfileProps) {
  const { perSecond, seed } = profile;
  const { result } = useWorkerResult(code, "reruns", (worker) =>
    worker.measure({ name: "profile", request: { ...request, perSecond, seed } }),
  );
  const { nodes, stages } = result && "nodes" in result ? result : profile;
  // After an edit, the line may be another one.
  const findOpener = ({ source }: TimedActivity) =>
    source && code.texts[source.file] === workspace.text(source.file)
      ? () => goTo(`${source.file}:${source.line}`)
      : undefined;
  const latencyMs = stages.reduce((sum, { ms }) => sum + ms, 0);
  return (
    <div class="cost-profile">
      <p>
        <b>{describeBottleneck(profile)}</b>
      </p>
      {nodes.map(({ node, busyMs, activities, requestsPerSync }) => (
        <>
          <p>
            <b>{node}</b> is busy {formatShare(busyMs)}
            {requestsPerSync !== undefined && `, with ${formatBatch(requestsPerSync)}`}
          </p>
          <Bar
            activities={activities}
            totalMs={1000}
            describe={(activity) => `${labelActivity(activity)} ${formatShare(activity.ms)}`}
            findOpener={findOpener}
          />
        </>
      ))}
      <p>
        <b>A lone request</b> takes {latencyMs} ms
      </p>
      <Bar
        activities={stages}
        totalMs={latencyMs}
        describe={(stage) => `${labelStage(stage)}: ${stage.ms} ms`}
        findOpener={findOpener}
      />
    </div>
  );
}
