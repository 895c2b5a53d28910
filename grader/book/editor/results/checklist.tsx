import { countSteps, hasFullMarks, isStepSkipped } from "#book/client/progress.ts";
import { readProgress, readScore } from "#book/client/progress-store.ts";
import {
  buildChecklist,
  type ChecklistSection,
  getStepNumber,
  listStepHeadings,
  listSteps,
} from "#engine/course/rubric.ts";
import { findNextSection } from "#engine/course/step-hints.ts";
import { findNextTarget } from "#engine/progress/saved-figures.ts";
import { applyReport } from "#engine/replay/diagnosis/request.ts";
import { toHintedFailure } from "#engine/report/part-summary.ts";
import { explainVerdictPoints, formatOpenSafetyNote } from "#engine/report/score-notes.ts";
import { countPassedSteps } from "#engine/report/step-progress.ts";
import {
  findCurrentStep,
  formatPoints,
  hasPendingTests,
  type PartVerdict,
  type TestVerdict,
} from "#engine/runner/score.ts";
import { findPartHeading } from "../layout.ts";
import { findLessonPlace } from "../lesson.ts";
import { listVerdicts, type VerdictSelection } from "../selection.ts";
import type { WorkbenchModel } from "../use-workbench.ts";
import { Hints } from "./hints.tsx";
import { hasRun, LinkedText } from "./test-lists.tsx";

/** Renders a part's tests as a checklist. After a grading of the whole chapter, each part's result comes first. */
export function Checklist(props: WorkbenchModel) {
  const { selection, grading, isOutdated } = props;
  const { part } = selection;
  const verdict =
    isOutdated(selection.verdict) || (selection.verdict && hasPendingTests(selection.verdict))
      ? undefined
      : selection.verdict;
  const { reached, confirmed } = locateStep(props);
  const notes = verdict ? [...explainVerdictPoints(verdict), ...formatOpenSafetyNote(verdict)] : [];
  const verdicts = listVerdicts(grading);
  return (
    <>
      {verdicts.length > 1 && (
        <ul class="part-list">
          {verdicts.map((graded) => (
            <li key={graded.rubric.part}>
              <a href={`#${findPartHeading(graded.rubric.part)?.id}`}>
                <StatusMark status={graded.status} isInDoubt={isOutdated(graded)} />
                {graded.rubric.part} {graded.rubric.title}
              </a>
            </li>
          ))}
        </ul>
      )}
      <h2>
        {part.part} {part.title}
      </h2>
      <p class="part-summary">
        {verdict ? formatPartPoints(verdict) : `${part.points} points`}.{" "}
        <LinkedText text={notes.join(" ")} onGoTo={props.goTo} />
      </p>
      {buildChecklist(part).map((section, position) => (
        <ChecklistGroup
          key={section.heading}
          {...props}
          section={section}
          distance={position - reached}
          isConfirmed={position < confirmed}
        />
      ))}
    </>
  );
}

/** Like `countSteps`, but prefers the verdict on display. If the part passes, both counts are past the checklist's end. */
function locateStep({ selection, isOutdated }: WorkbenchModel) {
  const { part } = selection;
  const verdict = isOutdated(selection.verdict) ? undefined : selection.verdict;
  const isPassed = verdict ? verdict.status === "passed" : hasFullMarks(part.part);
  const passed = isPassed ? listSteps(part).length : verdict && countPassedSections(verdict);
  if (passed !== undefined) return { reached: passed, confirmed: passed };
  return countSteps(part.part, listStepHeadings(part).length);
}

/** Like `countPassedSteps`, but also counts the tests of the whole part, which have passed if only the costs are left. */
function countPassedSections(verdict: PartVerdict): number | undefined {
  if (countPassedSteps(verdict) === undefined) return undefined;
  return listSteps(verdict.rubric).findIndex(({ heading }) => heading === findCurrentStep(verdict)?.heading);
}

/** Renders the tests under one heading. A step is folded, unless it is the current one, whose `distance` is 0. */
function ChecklistGroup(
  props: WorkbenchModel & { section: ChecklistSection; distance: number; isConfirmed: boolean },
) {
  const { section, distance, selection } = props;
  const list = (
    <ul class="checklist">
      {section.tests.map((title) => (
        <ChecklistItem key={title} {...props} title={title} />
      ))}
    </ul>
  );
  if (listSteps(selection.part).length === 0)
    return (
      <div>
        <h3 class="eyebrow">{section.heading}</h3>
        {list}
      </div>
    );
  // An error of the grader is shown whatever step it is in.
  const hasError = selection.verdict?.tests.some(
    ({ name, status }) => status === "error" && section.tests.includes(name),
  );
  return (
    <details class="step-group" open={distance === 0 || hasError === true}>
      <summary>
        <StatusMark
          status={distance < 0 ? "passed" : distance === 0 ? "in-progress" : ""}
          isInDoubt={!props.isConfirmed}
        />
        {section.heading}
        {isStepSkipped(selection.part.part, getStepNumber(section.heading) ?? 0) && " (skipped)"}
      </summary>
      {list}
    </details>
  );
}

/** Formats a phrase such as "4.5 of 9 points". */
export function formatPartPoints(verdict: PartVerdict): string {
  return `${formatPoints(verdict.points)} of ${formatPoints(verdict.maxPoints)} points`;
}

function ChecklistItem(props: WorkbenchModel & { title: string }) {
  const { title, selection, grading: state, workspace, isOutdated } = props;
  const { part, verdict, test } = selection;
  const progress =
    state.kind === "running" ? state.parts.find(({ rubric }) => rubric.part === part.part) : undefined;
  const result = verdict?.tests.find(({ name }) => name === title);
  const outcome = result?.outcome ?? progress?.outcomes.get(title);
  const isSkipped = outcome && result?.status !== "error" && !hasRun(outcome);
  const isRunning = state.kind === "running" && !state.isStopped && progress?.running === title;
  const liveStatus = isRunning ? "running" : (result ?? outcome)?.status;
  // Until the part has a verdict, any failure may turn out to be beyond the current step.
  const isDeferred = result
    ? result.status !== "passed" && !selection.open.includes(result)
    : liveStatus === "failed" && listSteps(part).length > 0;
  // The part may have passed in the terminal, or in another tab.
  const savedStatus = !verdict && !progress && hasFullMarks(part.part) ? "passed" : undefined;
  const deferredStatus = result && hasFailed(result) && !isSkipped ? "deferred" : "";
  const status =
    liveStatus === "running"
      ? liveStatus
      : isDeferred && !(result && result === test)
        ? deferredStatus
        : isSkipped
          ? "not-run"
          : (liveStatus ?? savedStatus);
  const content = (
    <>
      <StatusMark status={status ?? ""} isInDoubt={liveStatus !== undefined && isOutdated(verdict)} />
      <ItemText title={title} index={workspace.text("index.ts")} />
    </>
  );
  if (!result || isSkipped || !hasFailed(result))
    return (
      <li>
        <div>{content}</div>
      </li>
    );
  const isSelected = result === test;
  const showFailure = () => {
    selection.choose(result);
    props.showPanel("run");
  };
  return (
    <li class={isSelected ? "failed selected" : isDeferred ? "deferred" : "failed"}>
      <button type="button" aria-current={isSelected} onClick={showFailure}>
        {content}
      </button>
    </li>
  );
}

/** Renders the hints for the reader's step, and for the selected failure if there is one. */
export function CurrentHints(props: WorkbenchModel) {
  const { selection, workspace, isOutdated } = props;
  const onReplaced = () => {
    props.showPanel("skip");
    props.navigation.startAt({ ...findLessonPlace(workspace, selection), isBackground: true });
    props.submit(false);
  };
  const { part, verdict, test } = selection;
  const isCurrent = verdict !== undefined && !isOutdated(verdict);
  // The latest failure may be from the terminal, which alone can rank the suspects that it has postponed.
  const saved = verdict ? undefined : readScore(part.part);
  // Hints depend on the failing run, which the verdict describes only for its primary failure.
  const { report, isExplaining: isPending } = selection;
  const failure = {
    ...(saved && !saved.change && { ...saved.lead, isUnranked: undefined }),
    ...(verdict && showsFailure(selection) && toHintedFailure(verdict, test && applyReport(test, report))),
    step: findNextSection(part, locateStep(props).reached),
    target: findNextTarget(readProgress(), part.part, readScore(part.part)),
  };
  return (
    <Hints
      key={part.part}
      workspace={workspace}
      part={part}
      failure={failure}
      onReplaced={onReplaced}
      isPending={isPending}
      isFailing={isCurrent}
    />
  );
}

/** Returns whether the selected test has run and failed. */
function showsFailure({ test }: VerdictSelection): boolean {
  return test !== undefined && hasFailed(test) && (test.status === "error" || hasRun(test.outcome));
}

const hasFailed = ({ status }: TestVerdict) => status === "failed" || status === "error";

/** Renders a title as a sentence, with its citation as a tooltip. The text of index.ts tells functions from ordinary words. */
function ItemText({ title, index }: { title: string; index: string }) {
  const [, rule = title, citation] = /^(.*) \(((?:§|thesis|Figure)[^)]*)\)$/.exec(title) ?? [];
  const [first = ""] = rule.split(/\W/);
  const isFunction = /^[a-z]+$/.test(first) && new RegExp(`[{,]\\s+${first}\\s*[,}]`).test(index);
  const marked = isFunction ? `\`${first}\`${rule.slice(first.length)}` : rule;
  const pieces = `${marked}.`.split(/(`[^`]+`|\b[a-z]+[A-Z]\w*|\b\w+\(\))/).map((piece, i) => {
    if (i % 2 === 1) return <code>{piece.replaceAll("`", "")}</code>;
    return i === 0 ? piece.charAt(0).toUpperCase() + piece.slice(1) : piece;
  });
  return <span title={citation}>{pieces}</span>;
}

const statusLabels: { readonly [status: string]: string } = {
  passed: "Passed:",
  changed: "Grade again to confirm:",
  failed: "Failed:",
  deferred: "Fails so far:",
  error: "Couldn't be graded:",
  "in-progress": "In progress:",
  running: "Running:",
  "not-run": "Not run:",
};

function StatusMark(props: { status: string; isInDoubt: boolean }) {
  const status = props.status === "passed" && props.isInDoubt ? "changed" : props.status;
  return (
    <svg
      class={`status-mark ${status}`}
      viewBox="-11 -11 22 22"
      role="img"
      aria-label={statusLabels[status] ?? "To do:"}
    >
      <circle r={10} />
      {status === "in-progress" && <path d="M0-10A10 10 0 0 0 0 10z" />}
      {status === "changed" && <path d="M-3-2.5A3 3 0 1 1 0 .5V2M0 5v.1" />}
      {status === "passed" && <path d="M-4.5 0-1.5 3.5 4.5-3.5" />}
      {["failed", "error", "deferred"].includes(status) && <path d="M-3.5-3.5 3.5 3.5M3.5-3.5-3.5 3.5" />}
    </svg>
  );
}
