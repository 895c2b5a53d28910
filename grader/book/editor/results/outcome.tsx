/* What goes below the code: a result in a sentence or two, and the buttons that act on it. */

import { useState } from "preact/hooks";
import { nameVersion } from "#book/client/code-claims.ts";
import { isFullClone, isLocalServer } from "#book/client/local-api.ts";
import { getOpenPassage } from "#book/client/paging.ts";
import { findClosingAnchor } from "#book/client/passages.ts";
import { readProgress, readScore } from "#book/client/progress-store.ts";
import { RetryNotice } from "#book/client/retry-notice.tsx";
import { findStepAnchor } from "#book/client/steps.ts";
import { startSentence } from "#drawing/start-sentence.ts";
import { listStepHeadings } from "#engine/course/rubric.ts";
import { findNextTarget } from "#engine/progress/saved-figures.ts";
import {
  countPassedSteps,
  findLinkedStep,
  formatStepChange,
  formatStepNotice,
  formatStepRange,
} from "#engine/report/step-progress.ts";
import { formatLayerFaults, formatLayerNotices, formatReplacements } from "#engine/runner/layer-findings.ts";
import { formatNextFunction, formatRemaining, formatWritten } from "#engine/runner/part-progress.ts";
import {
  formatTestMessage,
  hasPendingTests,
  isClusterFailure,
  isLoadError,
  type PartVerdict,
  sum,
  type TestVerdict,
} from "#engine/runner/score.ts";
import { pluralize } from "#lib/text";
import { formatRule } from "#lib/trace";
import { gradeShortcut } from "../code-mirror.ts";
import { takeCrashedTests } from "../grading/crash-marker.ts";
import { type GradingState, getExplained } from "../grading/request.ts";
import type { VerdictSelection } from "../selection.ts";
import { exportWork } from "../storage/transfer.ts";
import { TypeErrorList, WarningList } from "../type-errors.tsx";
import type { PanelName, WorkbenchModel } from "../use-workbench.ts";
import { formatPartPoints } from "./checklist.tsx";
import { CostLine } from "./costs.tsx";
import { formatPathPlace, NextLinks } from "./next-step.tsx";
import { PassRecheckNotice, usePassRecheck } from "./pass-recheck.tsx";
import { nameFailure, shrinkingNotice } from "./results-pane.tsx";
import { LinkedText, PartOutput, PrintedLines } from "./test-lists.tsx";

/** A result in brief. The title and the text share a paragraph, and the note has a quieter one. */
interface BriefResult {
  readonly kind: "passed" | "failed" | "unfinished";
  readonly title: string;
  readonly text?: string | undefined;
  readonly note?: string | undefined;
}

/** Renders the notices, the result and the buttons. */
export function Outcome(model: WorkbenchModel) {
  const { grading, selection, goTo } = model;
  const result = describeResult(model);
  const stage = grading.kind === "done" && !grading.isFinal ? "explaining" : grading.kind;
  const isStale = selection.verdict !== undefined && model.isOutdated(selection.verdict);
  const isPartDone = result?.kind === "passed" && model.pass === "part";
  return (
    <section id="outcome" aria-label="Result" tabindex={-1} data-stage={stage}>
      <Notices {...model} />
      <div role="status">
        {result && (
          <div class={`brief ${result.kind} ${isPartDone ? "whole" : ""} ${isStale ? "stale" : ""}`}>
            <p>
              <b>
                <LinkedText text={result.title + (result.kind === "failed" ? ":" : ".")} onGoTo={goTo} />
              </b>{" "}
              <LinkedText text={result.text ?? ""} onGoTo={goTo} />
            </p>
            {result.note && (
              <p>
                <LinkedText text={result.note} onGoTo={goTo} />
              </p>
            )}
          </div>
        )}
      </div>
      <CostLine {...model} />
      {isPartDone && !model.panel && <ExportOffer />}
      <Actions {...model} hasFailure={result?.kind === "failed"} />
    </section>
  );
}

/** Tells the reader of a hosted book where their work is. It appears before they start, and whenever they finish a part. */
function ExportOffer() {
  if (isLocalServer) return null;
  return (
    <span class="export-offer">
      Your work is saved only in this browser.{" "}
      <button type="button" class="plain" onClick={exportWork}>
        Export it
      </button>
    </span>
  );
}

function describeResult(model: WorkbenchModel): BriefResult | undefined {
  const { verdict, test, example } = model.selection;
  if (model.pass) return describePass(model, model.pass);
  if (!verdict || !test) return undefined;
  if (test.status === "not-started") return describeUnfinished(verdict, test);
  const rule = formatRule(test.outcome.anomaly?.rule);
  if (!example) return { kind: "failed", title: nameFailure(test), text: shrinkingNotice, note: rule };
  const { message, description = message, where } = example;
  return {
    kind: "failed",
    title: nameFailure(test),
    text: `${startSentence(description).replace(/(?<![.?!])$/, ".")} ${where ?? ""}`,
    note: isLoadError(test) ? "No test ran." : (rule ?? `Test: ${test.name}.`),
  };
}

function describePass(
  { selection, grading, isOutdated }: WorkbenchModel,
  pass: "part" | number,
): BriefResult {
  const { part, step = 1, verdict, test } = selection;
  const whole = verdict ? `All ${pluralize(verdict.tests.length, "test")}` : "All tests";
  const subject = pass === "part" ? whole : formatStepRange(step, pass);
  if (verdict && grading.kind !== "idle" && isOutdated(verdict))
    return {
      kind: "unfinished",
      title: `${subject} passed before your edit`,
      text: `That was ${nameVersion(grading.timeMs)}.`,
    };
  const title = `${subject} ${step === pass ? "passes" : "pass"}`;
  if (pass === "part")
    return {
      kind: "passed",
      title,
      text: verdict && `${formatPartPoints(verdict)}.`,
      note: formatPathPlace(part),
    };
  const anomaly = test?.status === "failed" ? test.outcome.anomaly?.name : undefined;
  return {
    kind: "passed",
    title,
    note: anomaly && `Step ${pass + 1} deals with the next failure: ${anomaly}.`,
  };
}

/** Says how far the reader is with a part whose tests stopped at a `todo`, and which function to write next. */
function describeUnfinished({ status, progress, rubric }: PartVerdict, test: TestVerdict): BriefResult {
  const written = progress && formatWritten(progress);
  const title = status === "not-started" ? "Not started" : `In progress${written ? `: ${written}` : ""}`;
  if (!progress) return { kind: "unfinished", title, text: formatTestMessage(test) };
  const notes = formatRemaining(progress);
  const [nextPath] = progress.next.where.split(":");
  const elsewhere = progress.remaining.find(({ where }) => where.split(":")[0] !== nextPath);
  if (elsewhere) notes.push(`This part continues at ${elsewhere.where}.`);
  return {
    kind: "unfinished",
    title,
    text: `Next: ${formatNextFunction(rubric.part, progress.next)}`,
    note: notes.join(" "),
  };
}

/** Renders what only some gradings have to report. */
function Notices(model: WorkbenchModel) {
  const { workspace, rubric, language, grading, failure, pass, goTo: onGoTo } = model;
  const { part, verdict, test } = model.selection;
  const [crashedTests] = useState(takeCrashedTests);
  const passRecheck = usePassRecheck(workspace, grading, model.costs?.isPending);
  const printed = (test && !pass && getExplained(grading)?.result.printed[test.id]) || [];
  // A substitute needs nothing from the reader, so only the run's panel mentions it.
  const requiredLayers = verdict?.layers?.filter(({ isSubstitute }) => !isSubstitute) ?? [];
  return (
    <div class="grading-notices">
      {failure && <RetryNotice message={failure.message} onRetry={failure.retry} />}
      {crashedTests !== undefined && grading.kind === "idle" && (
        <p class="layer-fault" role="alert">
          The page crashed during “{crashedTests}”. Does an array or a map grow without bound? Your code has
          been saved.
        </p>
      )}
      {passRecheck && <PassRecheckNotice {...passRecheck} />}
      {verdict &&
        [
          ...formatLayerNotices({ layers: requiredLayers }),
          ...formatReplacements([{ ...verdict, part: part.part }]),
        ].map((notice) => <p class="layer-notice">{notice}</p>)}
      {verdict &&
        formatLayerFaults(verdict).map(({ chapter, text }) => (
          <p class="layer-fault" role="status">
            {text} <a href={`./${chapter}.html`}>Open chapter {chapter.slice(0, 2)}</a>
          </p>
        ))}
      <WarningList rubric={rubric} verdict={verdict} language={language} onGoTo={onGoTo} />
      {verdict && <TypeErrorList errors={model.typeErrors} onGoTo={onGoTo} />}
      {verdict &&
        model.panel !== "run" &&
        (printed.length > 0 ? (
          <PrintedLines lines={printed} scope="in this run" />
        ) : (
          <PartOutput part={verdict} isOpen />
        ))}
    </div>
  );
}

function Actions(model: WorkbenchModel & { readonly hasFailure: boolean }) {
  const {
    grading,
    pass,
    selection: { part, verdict },
  } = model;
  const isStale = verdict !== undefined && model.isOutdated(verdict);
  const isDone = pass !== undefined && !isStale;
  const renderOpener = (panel: PanelName, label: string) => (
    <button
      type="button"
      data-opens={panel}
      aria-expanded={model.panel === panel}
      onClick={() => model.showPanel(model.panel === panel ? undefined : panel)}
    >
      {label}
    </button>
  );
  return (
    <div class="actions">
      {(model.hasFailure || (pass === "part" && verdict)) &&
        renderOpener("run", labelRunButton(model.selection))}
      {(!pass || hasTargetHints(model)) && renderOpener("hints", "Hint")}
      {isDone && pass === "part" && isFullClone && renderOpener("comparison", "Compare with ours")}
      <p class="remark">
        {grading.kind === "running" && <span class="grading-progress">{formatProgress(grading)} </span>}
        <span role="status">{isStale ? "Edited since grading" : !pass && <Remark {...model} />}</span>
        {!verdict && !pass && grading.kind !== "running" && model.panel !== "run" && <ExportOffer />}
      </p>
      {grading.kind === "running" && !grading.isStopped && (
        <button type="button" class="plain" onClick={model.stop}>
          Stop
        </button>
      )}
      {isDone && <WayForward {...model} />}
      <button
        type="button"
        class={isDone ? "" : "main"}
        title={`Grade ${part.part} (${gradeShortcut})`}
        onClick={() => model.submit(false)}
      >
        Grade
      </button>
    </div>
  );
}

function hasTargetHints({ pass, selection: { part } }: WorkbenchModel): boolean {
  const target = findNextTarget(readProgress(), part.part, readScore(part.part));
  return pass === "part" && part.targetHints?.[target?.number ?? 0] !== undefined;
}

function labelRunButton({ test, report, isExplaining }: VerdictSelection): string {
  if (test && isLoadError(test)) return "See the error";
  if (!test || !isClusterFailure(test) || isExplaining) return "See the run";
  // A verdict on many runs together has no failing run to play.
  return report?.viewerData ? "See the run" : "See the details";
}

function formatProgress({ parts, isStopped }: GradingState & { kind: "running" }): string {
  const ended = sum(parts.map(({ outcomes }) => outcomes.size));
  const total = sum(parts.map(({ rubric }) => rubric.tests.length));
  const graded = parts.filter(({ verdict }) => verdict && !hasPendingTests(verdict)).length;
  const tally =
    parts.length > 1 ? `${graded} of ${parts.length} parts graded` : `${ended} of ${total} tests run`;
  if (total === 0) return isStopped ? "Stopped." : "Running the tests…";
  if (isStopped) return `Stopped with ${tally}.`;
  return ended === total && parts.some(({ verdict }) => verdict?.layers)
    ? "Checking your ring and Raft…"
    : `${tally}…`;
}

/** Says which step a failure belongs to, if not the one on display, or else what has changed since the last grading. */
function Remark({ selection, grading, stepsBefore, recheck }: WorkbenchModel) {
  const { part, step, verdict, isChosen } = selection;
  if (isChosen || (!verdict && grading.kind !== "running")) return null;
  const passed = verdict && countPassedSteps(verdict);
  if (!verdict || passed === undefined) return <>{recheck}</>;
  const linked = findLinkedStep(verdict);
  const renderLink = (text: string | undefined) =>
    linked === step ? text : <a href={`#${findStepAnchor(part.part, linked ?? 1)}`}>{text}</a>;
  if (passed === listStepHeadings(part).length)
    return (
      <>
        {recheck ?? "Every step passes."}{" "}
        {linked ? renderLink(`Step ${linked} teaches this rule.`) : formatStepNotice(verdict)}
      </>
    );
  const before = stepsBefore[part.part] ?? passed;
  if (passed < before) return <>{renderLink(formatStepChange(before, passed, false))}</>;
  return <>{linked === step ? recheck : renderLink(`This result is from step ${linked}.`)}</>;
}

/** Leads from a pass to the next step, then to the end of the lesson, and then to the next part. */
function WayForward({ rubric, pass, selection: { part, step } }: WorkbenchModel) {
  if (typeof pass === "number") {
    const anchor = findStepAnchor(part.part, pass + 1);
    return anchor ? (
      <a class="button" href={`#${anchor}`}>
        Next: step {pass + 1}
      </a>
    ) : null;
  }
  const page = getOpenPassage()?.page;
  const closing = step && page && findClosingAnchor(page);
  if (!closing) return <NextLinks rubric={rubric} part={part} />;
  return (
    <a class="button" href={`#${closing}`}>
      Next: {document.getElementById(closing)?.textContent}
    </a>
  );
}
