/* Shows a passing part's costs: a line under the pass, a panel with the chart, the profile and the figures, and the run behind each. */
import { RetryNotice } from "#book/client/retry-notice.tsx";
import { LoadChart } from "#drawing/load-chart.tsx";
import { slugifyHeading } from "#engine/course/slugify-heading.ts";
import {
  type CostFigure,
  type CostProblem,
  costTimes,
  type MeasuredCosts,
  openFigureId,
  toSavedFigures,
} from "#engine/report/cost-figures.ts";
import {
  describeCostProblem,
  describeLimits,
  describeOpenResult,
  describeProgress,
  formatFigure,
  listCostRows,
} from "#engine/report/cost-table.ts";
import type { CostTarget } from "#lib/nemesis";
import type { WorkbenchModel } from "../use-workbench.ts";
import { ProfileBars } from "./cost-profile.tsx";
import { type RunLink, RunView } from "./run-view.tsx";
import { type OpenedRun, type PassedCode, useWorkerResult } from "./use-costs.ts";

const outdatedNotice = "This is the code from before your edit. Grade it again.";

/** Leads to a target's section, and opens its file beside that. */
function TargetLink({
  target: { heading, file },
  navigation,
}: WorkbenchModel & { readonly target: Pick<CostTarget, "heading" | "file"> }) {
  const openFile = () => navigation.place.file !== file && navigation.startAt({ file, isBackground: true });
  return (
    <a href={`#${slugifyHeading(heading)}`} onClick={openFile}>
      {heading}
    </a>
  );
}

function openRun({ costs, showPanel }: WorkbenchModel, run: OpenedRun): void {
  costs?.setOpened(run);
  showPanel("cost-run");
}

/** Says why there are no figures, and opens the run that broke a guarantee, if one did. */
function ProblemNotice({ problem, ...model }: WorkbenchModel & { readonly problem: CostProblem }) {
  const { violation } = problem;
  const message = describeCostProblem(problem);
  if (!violation) return <RetryNotice message={message} onRetry={() => model.costs?.retry()} />;
  const run = { ...violation, title: "This measurement doesn't count.", text: problem.problem };
  return (
    <p class="cost-line" role="alert">
      {message}{" "}
      <button type="button" class="plain" onClick={() => openRun(model, run)}>
        See that run
      </button>
    </p>
  );
}

/** Names the open problem, with its figure once that is known. */
function OpenProblemLine({
  problem,
  ...model
}: WorkbenchModel & { readonly problem: NonNullable<MeasuredCosts["openProblem"]> }) {
  const { result, bestPerSecond } = problem;
  return (
    <>
      <TargetLink {...model} target={problem} />.{" "}
      {!result
        ? "Measuring…"
        : "problem" in result
          ? "It has no figure."
          : describeOpenResult(result.perSecond, bestPerSecond)}
    </>
  );
}

/** Shows the open problem's figure and profile, above those of the targets, which have all been reached by then. */
function OpenProblemSection(model: WorkbenchModel) {
  const { costs } = model;
  const problem = costs?.measured?.openProblem;
  if (!problem) return null;
  const { result } = problem;
  const before = costs.previous?.values[openFigureId];
  return (
    <div class="open-problem">
      <p>
        <OpenProblemLine {...model} problem={problem} />
        {before !== undefined && ` Before, yours was ${formatFigure("capacity.perSecond", before)}.`}
      </p>
      {result && "problem" in result && <ProblemNotice {...model} problem={result} />}
      {result && "profile" in result && (
        <ProfileBars
          {...model}
          code={costs.code}
          request={{ ...costs.request, isOpenProblem: true }}
          profile={result.profile}
        />
      )}
      <p>
        <b>Under the load of the three targets:</b>
      </p>
    </div>
  );
}

/** Sums up the costs, opens their panel, and names the next target. */
export function CostLine(model: WorkbenchModel) {
  const { costs, panel, showPanel } = model;
  if (!costs || costs.isOutdated) return null;
  const { measured, problem, isPending } = costs;
  if (problem) return <ProblemNotice {...model} problem={problem} />;
  const { values, reachedCount } = (measured ? toSavedFigures(measured) : costs.saved) ?? {};
  if (!values && isPending) return <p class="cost-line">Measuring how fast it is…</p>;
  const [latency, capacity] = (["alone.latencyMs", "capacity.perSecond"] as const).map((id) =>
    formatFigure(id, values?.[id] ?? 0),
  );
  const next = measured?.targets.find(({ isReached }) => !isReached);
  const isOpen = panel === "costs";
  return (
    <p class="cost-line">
      {values && `A request takes ${latency}, and your capacity is ${capacity}. `}
      <button
        type="button"
        class="plain"
        data-opens="costs"
        aria-expanded={isOpen}
        onClick={() => showPanel(isOpen ? undefined : "costs")}
      >
        {isOpen ? "Close the chart" : "See where the time goes"}
      </button>
      {reachedCount !== undefined && (
        <span>
          {measured ? describeProgress(measured) : `Targets reached: ${reachedCount}.`}{" "}
          {measured?.openProblem && <OpenProblemLine {...model} problem={measured.openProblem} />}
          {next && (
            <>
              Next is <TargetLink {...model} target={next} />.
            </>
          )}
        </span>
      )}
    </p>
  );
}

function describeMarks({ load, measure }: CostFigure): string {
  if (load === "alone" && measure !== "latencyMs")
    return `The marked rows are the ${measure === "syncs" ? "handlers whose syncs" : "messages that"} count.`;
  const request =
    load === "alone" || load === "failover" ? "the request" : "the slowest of the first requests,";
  return `The marked rows are ${request} and its reply.`;
}

/** Shows the profile beside the plot of latency against load, and lists the figures and the targets. */
export function CostPanel(model: WorkbenchModel) {
  const { costs, grading } = model;
  const isWaiting = grading.kind === "running" || (costs && !costs.problem);
  if (!costs?.measured)
    return (
      <p>
        {isWaiting
          ? "Measuring…"
          : "The code in the editor hasn't passed this part, so it has no figures. Grade it first."}
      </p>
    );
  const { measured, previous, isOutdated } = costs;
  const { delayMs, handlingMs, syncMs } = costTimes;
  return (
    <>
      {isOutdated && (
        <p role="status">
          <b>{outdatedNotice}</b>
        </p>
      )}
      <OpenProblemSection {...model} />
      <div class={`cost-pictures ${isOutdated ? "outdated" : ""}`}>
        <ProfileBars {...model} code={costs.code} request={costs.request} profile={measured.profile} />
        <LoadChart costs={isOutdated ? withdrawTargets(measured) : measured} previous={previous?.curve} />
      </div>
      <FigureTable {...model} measured={measured} />
      {measured.targets.map((target) => (
        <p>
          {target.isReached && !isOutdated && <b>✓ Reached. </b>}
          <TargetLink {...model} target={target} />. {describeLimits(target, measured)}
        </p>
      ))}
      <p>
        A message travels for {delayMs} ms. Handling it keeps a node busy for {handlingMs} ms, and a sync for{" "}
        {syncMs} ms. {measured.note} Click a bar to see its line, or a figure to see its run.{" "}
        <a href="./guide.html#what-your-design-costs">None of this affects points.</a>
      </p>
    </>
  );
}

function withdrawTargets(costs: MeasuredCosts): MeasuredCosts {
  return { ...costs, targets: costs.targets.map((target) => ({ ...target, isReached: false })) };
}

/** Lists the figures. Each of the reader's is a button that opens its run. */
function FigureTable({ measured, ...model }: WorkbenchModel & { readonly measured: MeasuredCosts }) {
  const previous = model.costs?.previous;
  return (
    <table>
      <thead>
        <tr>
          <th scope="col">Each {measured.operation}</th>
          <th scope="col">Yours</th>
          {previous && <th scope="col">Before</th>}
          <th scope="col">Ours</th>
        </tr>
      </thead>
      <tbody>
        {listCostRows(measured).map(({ id, figure, label, yours, ours }) => (
          <tr>
            <th scope="row">{label}</th>
            <td>
              <button
                type="button"
                class="plain"
                title="See the run"
                onClick={() =>
                  openRun(model, { ...figure, title: `${label}: ${yours}.`, text: describeMarks(figure) })
                }
              >
                {yours}
              </button>
            </td>
            {previous && <td>{id in previous.values && formatFigure(id, Number(previous.values[id]))}</td>}
            <td>{ours}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** Says what a run is about, and steps through it from the operation that was measured. */
export function CostRunView(model: WorkbenchModel & { readonly link: RunLink }) {
  const { costs, showPanel, link } = model;
  if (!costs?.opened) return <CostPanel {...model} />;
  const { opened, code, isOutdated, measured } = costs;
  return (
    <section class="verdict">
      <p class="cost-line">
        {isOutdated && (
          <span role="status">
            <b>{outdatedNotice}</b>
          </span>
        )}
        <b>{opened.title}</b> {opened.text}{" "}
        {measured && (
          <button type="button" class="plain" onClick={() => showPanel("costs")}>
            Back to the chart
          </button>
        )}
      </p>
      <MeasuredRunView key={opened.replay} code={code} run={opened} link={link} />
    </section>
  );
}

function MeasuredRunView({ code, run, link }: { code: PassedCode; run: OpenedRun; link: RunLink }) {
  const { replay, events, marked = [], endMs } = run;
  const { result, error, retry } = useWorkerResult(code, "reruns", async (worker) => {
    const [first, last] = events ?? [1, 0];
    // A long span would bury the marked events.
    const span = Array.from({ length: Math.min(last - first + 1, 100) }, (_, i) => first + i);
    return { recording: await worker.recordRun(replay, endMs), keyEvents: [...span, ...marked] };
  });
  if (error !== undefined)
    return <RetryNotice message={`The run couldn't be recorded. ${error}`} onRetry={retry} />;
  if (!result) return <p class="failure-details">Recording a run of your code…</p>;
  return <RunView run={result} texts={code.texts} link={link} event={events?.[0]} marked={marked} />;
}
