import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { formatViolation, pluralize } from "#lib/trace";
import type { FailureReport } from "../../replay/failure-report.ts";
import {
  formatCap,
  formatPoints,
  formatTestHeading,
  type PartVerdict,
  type TestVerdict,
} from "../../runner/score.ts";
import type { TestOutcome } from "../../runner/worker/journal.ts";
import { isLocalServer } from "../client/local-api.ts";
import type { LineDiagnostic } from "./code-mirror.ts";
import { takeCrashedTests } from "./crash-marker.ts";
import { Hints } from "./hints.tsx";
import { NextStep } from "./next-step.tsx";
import type { GradingResult, PartProgress } from "./runner.ts";
import { snapshotCode } from "./saved-verdict.ts";
import { ShareButton } from "./share-button.tsx";
import {
  LinkedText,
  OtherFailures,
  PartOutput,
  PassedTests,
  PrintedLines,
  RemainingTodos,
} from "./test-lists.tsx";
import { TraceFigure } from "./trace-figure.tsx";
import { ViewerButton } from "./viewer-frame.tsx";
import type { WorkspaceFiles } from "./workspace-files.ts";

/** The state of grading in the editor. `isFinal` is false while failing runs are still being shrunk. */
export type GradingState =
  | { readonly kind: "idle" }
  | { readonly kind: "running"; readonly parts: readonly PartProgress[] }
  | {
      readonly kind: "done";
      readonly result: GradingResult;
      readonly ms: number;
      readonly isFinal: boolean;
      /** The code that was graded, as `snapshotCode` returns it. */
      readonly code: string;
      /** Whether the reader has followed the link to the next part. */
      readonly hasMovedOn?: boolean;
    };

type GoTo = (where: string) => void;

interface ResultsPaneProps {
  readonly state: GradingState;
  readonly onGoTo: GoTo;
  readonly onMoveOn: () => void;
  readonly workspace: WorkspaceFiles;
}

/** Renders the grading progress and results below the editor. */
export function ResultsPane({ state, onGoTo, onMoveOn, workspace }: ResultsPaneProps) {
  const container = useRef<HTMLElement>(null);
  const [crashedTests] = useState(takeCrashedTests);
  // Scroll to the first failure, without `scrollIntoView`, which would also move the chapter's text.
  useEffect(() => {
    const failure = container.current?.querySelector<HTMLElement>(".part.failed, .part.error");
    if (failure) container.current?.scrollTo({ top: failure.offsetTop - 12 });
  }, [state.kind]);
  if (state.kind === "idle")
    return (
      <section class="verdict idle">
        {crashedTests !== undefined && (
          <article>
            <p>
              The page crashed during “{crashedTests}”. Does an array or a map grow without bound? Your code
              has been saved.
            </p>
          </article>
        )}
        <p>
          {isLocalServer
            ? "The editor saves your code in exercises/, so you can also use your own editor."
            : "The editor saves your code in this browser."}{" "}
          Grade it whenever you like. If it violates an invariant, the grader shows you the failing run.
        </p>
      </section>
    );
  if (state.kind === "running")
    return (
      <section class="verdict">
        {state.parts.length === 0 && <p>Starting the grader…</p>}
        {state.parts.map((part) =>
          part.verdict ? (
            <PartResult
              key={part.rubric.part}
              part={part.verdict}
              reports={noReports}
              onGoTo={onGoTo}
              workspace={workspace}
              isOnlyPart={state.parts.length === 1}
            />
          ) : (
            <RunningPart key={part.rubric.part} part={part} />
          ),
        )}
      </section>
    );
  const { verdict, reports, printed } = state.result;
  return (
    <section class="verdict" aria-live="polite" ref={container} tabindex={0}>
      {state.code === snapshotCode(workspace) ? (
        !state.hasMovedOn && <NextStep verdict={verdict} onGoTo={onGoTo} onMoveOn={onMoveOn} />
      ) : (
        <p class="stale">Your code has changed since these results. Grade it again to update them.</p>
      )}
      {verdict.parts.map((part) => (
        <PartResult
          key={part.rubric.part}
          part={part}
          reports={reports}
          printed={printed}
          onGoTo={onGoTo}
          workspace={workspace}
          isOnlyPart={verdict.parts.length === 1}
        />
      ))}
    </section>
  );
}

const noReports: ReadonlyMap<string, FailureReport> = new Map();

/** Renders a part whose tests are still running. */
function RunningPart({ part }: { part: PartProgress }) {
  const { rubric, outcomes, running } = part;
  return (
    <div class="part">
      <h3>
        {rubric.part} {rubric.title}
        <span>
          {outcomes.size} of {rubric.tests.length}
        </span>
      </h3>
      <TestDots tests={rubric.tests.map((name) => [name, outcomes.get(name), running === name])} />
    </div>
  );
}

function TestDots({
  tests,
}: {
  tests: (readonly [string, Pick<TestOutcome, "status"> | undefined, boolean])[];
}) {
  return (
    <div class="dots" aria-hidden="true">
      {tests.map(([name, outcome, isRunning]) => (
        <i key={name} title={name} class={outcome?.status ?? (isRunning ? "running" : "")} />
      ))}
    </div>
  );
}

interface PartProps {
  readonly part: PartVerdict;
  readonly reports: ReadonlyMap<string, FailureReport>;
  readonly printed?: GradingResult["printed"];
  readonly onGoTo: GoTo;
  readonly workspace: WorkspaceFiles;
  readonly isOnlyPart: boolean;
}

function PartResult({ part, reports, printed, onGoTo, workspace, isOnlyPart }: PartProps) {
  const { rubric, status, points, maxPoints, tests } = part;
  const notPassed = tests.filter((test) => test.status !== "passed");
  const failed = notPassed.filter((test) => test.status !== "not-started");
  const [first, ...rest] = [...failed, ...notPassed.filter((test) => test.status === "not-started")];
  const addsFailingRun = ({ outcome }: TestVerdict) =>
    outcome.replay && outcome.message !== first?.outcome.message;
  const second = first?.outcome.replay ? undefined : rest.find(addsFailingRun);
  const detailed = [first, second].filter((test) => test !== undefined);
  // A load error fails every test, so repeating it would add nothing. Neither would hints, which are about the algorithm.
  const loadError = first && isLoadError(first) ? first.outcome.message : undefined;
  const others = rest.filter((test) => test !== second && test.outcome.message !== loadError);
  const isQuiet = status === "passed" || status === "not-started";
  return (
    <div class={`part ${status}`}>
      <h3>
        {rubric.part} {rubric.title}
        <span>
          {status === "not-started"
            ? "not started"
            : `${formatPoints(points)} of ${formatPoints(maxPoints)} points`}
        </span>
      </h3>
      <TestDots tests={tests.map((test) => [test.name, test, false])} />
      {part.cappedBy !== undefined && (
        <p class="invariant">
          <LinkedText text={formatCap(part) ?? ""} onGoTo={onGoTo} />
        </p>
      )}
      {(!isQuiet || isOnlyPart) &&
        detailed.map((test) => (
          <FailureDetails
            key={test.name}
            test={test}
            part={part}
            reports={reports}
            printed={printed}
            onGoTo={onGoTo}
            workspace={workspace}
            hints={test === first && !isQuiet && loadError === undefined && <Hints part={part} />}
          />
        ))}
      {!isQuiet && <OtherFailures tests={others} onGoTo={onGoTo} />}
      <PassedTests tests={tests} isOpen={isOnlyPart && isQuiet} />
      {!detailed.some(({ id }) => printed?.[id]?.length) && <PartOutput part={part} isOpen={isOnlyPart} />}
    </div>
  );
}

function FailureDetails({
  test,
  part,
  reports,
  printed,
  onGoTo,
  workspace,
  hints,
}: Omit<PartProps, "isOnlyPart"> & { test: TestVerdict; hints: ComponentChildren }) {
  const { message, invariant, where, faults = [], trace = [], finalStates = [], replay } = test.outcome;
  const report = [...reports.values()].find((candidate) => candidate.replay === replay);
  return (
    <article class={test.status}>
      <h4>{isLoadError(test) ? "Your code couldn't be loaded" : formatTestHeading(test)}</h4>
      {invariant && <p class="invariant">{formatViolation(invariant)}</p>}
      <p>
        <LinkedText text={message} onGoTo={onGoTo} />
        {where && (
          <>
            {" "}
            <LinkedText text={where} onGoTo={onGoTo} />
          </>
        )}
      </p>
      {test.status === "not-started" && (
        <RemainingTodos message={message} workspace={workspace} onGoTo={onGoTo} />
      )}
      {hints}
      {faults.length > 0 && (
        <details open={faults.length <= 3}>
          <summary>{pluralize(faults.length, "injected fault")}</summary>
          <ol>
            {faults.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ol>
        </details>
      )}
      {trace.length > 0 && !report?.viewerData && <pre class="output">{trace.join("\n")}</pre>}
      {report?.viewerData && (
        <>
          <TraceFigure lines={trace} replay={replay ?? ""} />
          {finalStates.map((line) => (
            <p key={line} class="final-state">
              {line}
            </p>
          ))}
        </>
      )}
      <PrintedLines lines={printed?.[test.id] ?? []} scope={replay ? "in this run" : "in this test"} />
      {replay && (
        <p class="run-actions">
          {report?.viewerData && (
            <ViewerButton run={report.viewerData} part={formatPartTitle(part)} test={test.name} />
          )}
          {!isLocalServer && report?.viewerData && (
            <ShareButton
              run={{ texts: workspace.changed, replay, part: formatPartTitle(part), test: test.name }}
            />
          )}
        </p>
      )}
    </article>
  );
}

const isLoadError = ({ outcome }: TestVerdict) => outcome.kind === "ModuleLoadError";
const formatPartTitle = ({ rubric }: PartVerdict) => `${rubric.part} ${rubric.title}`;

/** Returns the test failures that point to a line of this file, at most one per line. Stale results have none. */
export function listTestDiagnostics(
  state: GradingState,
  workspace: WorkspaceFiles,
  file: string,
): LineDiagnostic[] {
  if (state.kind !== "done" || state.code !== snapshotCode(workspace)) return [];
  const messages = new Map<number, string>();
  for (const { outcome } of state.result.verdict.parts.flatMap((part) => part.tests)) {
    const match = new RegExp(`/${file}:(\\d+)`).exec(outcome.where ?? outcome.message);
    if (match && outcome.status === "failed") messages.set(Number(match[1]), outcome.message);
  }
  return [...messages].map(([line, message]) => ({ line, message }));
}
