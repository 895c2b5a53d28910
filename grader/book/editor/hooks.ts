import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { SubmissionSource } from "#engine/compiler/submission.ts";
import { findCodePass } from "#engine/course/backups/passed-code.ts";
import { listStepHeadings, type PartRubric, type Rubric } from "#engine/course/rubric.ts";
import type { PartSummary } from "#engine/progress/events.ts";
import type { FailureReport } from "#engine/replay/failure-report.ts";
import type { PassingRun } from "#engine/replay/passing-run.ts";
import { summarizePart } from "#engine/report/part-summary.ts";
import type { ChapterVerdict, PartVerdict } from "#engine/runner/score.ts";
import type { PartProgress } from "#engine/session/grading-session.ts";
import { getLastingText, type RecheckResult } from "#engine/session/recheck-step.ts";
import { countSteps } from "../client/progress.ts";
import { updateProgress } from "../client/progress-store.ts";
import { CodeEditor } from "./code-mirror.ts";
import { warmUp } from "./grading/browser-workers.ts";
import { rememberLayerPart } from "./grading/chapters.ts";
import { fingerprintParts, readOwnCode, recordGrading } from "./grading/graded-code.ts";
import type { GradingResult, GradingState } from "./grading/request.ts";
import { grade, stopGrading } from "./grading/runner.ts";
import {
  isSuperseded,
  loadVerdict,
  readBlockingTest,
  rememberBlockingTest,
  rememberFailures,
  saveVerdict,
  snapshotCode,
} from "./grading/saved-verdict.ts";
import { LanguageClient, type LanguageStatus } from "./language/client.ts";
import type { EditorTypeError } from "./language/service.ts";
import type { EditorNavigation } from "./navigation.ts";
import { listenForShortcuts } from "./shortcuts.ts";
import type { WorkspaceFiles } from "./storage/workspace-files.ts";

/** The file that defines a chapter's types. The editor shows it read-only. */
export const protocolFile = "protocol.ts";

/** A grading that a worker couldn't finish, which is no fault of the submission. */
export interface GradingFailure {
  readonly message: string;
  retry(): void;
}

const idle = { kind: "idle" } as const;

/** Returns the state of grading, the last grading's failure, if any, and the functions that change them. */
export function useGrading(
  workspace: WorkspaceFiles,
  rubric: Rubric,
  onStart: (parts: readonly PartRubric[]) => void,
) {
  const [recheck, setRecheck] = useState<string>();
  const [stepsBefore, setStepsBefore] = useState<{ readonly [part: string]: number }>({});
  const [examples, setExamples] = useState<{ readonly [testId: string]: FailureReport }>({});
  const [failure, setFailure] = useState<GradingFailure>();
  const [state, setState] = useState<GradingState>(() => loadVerdict(rubric));
  useLayoutEffect(() => {
    saveVerdict(state);
  }, [state]);
  const gradeParts = async (parts: readonly PartRubric[], current = parts[0] as PartRubric) => {
    const texts = snapshotCode(workspace);
    const source = workspace.toSource();
    const timeMs = Date.now();
    const running = { kind: "running", texts, timeMs } as const;
    setState({ ...running, parts: [] });
    setFailure(undefined);
    setRecheck(undefined);
    setExamples({});
    const blockingTest = readBlockingTest([current, ...parts]);
    const savedSteps = countSavedSteps(rubric);
    setStepsBefore(savedSteps);
    const { savePass, record } = createSavers(workspace, parts, timeMs, savedSteps);
    let progress = parts.map((part): PartProgress => ({ rubric: part, outcomes: new Map() }));
    let explained: GradingResult | undefined;
    onStart(parts);
    const result = await grade({
      source,
      layerSources: workspace.layerSources,
      lineTracking: workspace.lineTracking,
      rubric,
      parts: parts.toSorted((a, b) => Number(b === current) - Number(a === current)),
      blockingTest,
      getLastPassedSteps: (part) => savedSteps[part],
      onRecheck: (result) => setRecheck(recordRecheck(result, savePass)),
      onExample: (testId, report) => setExamples((old) => ({ ...old, [testId]: report })),
      onProgress: (latest) => {
        progress = progress.map((old) => (old.rubric.part === latest.rubric.part ? latest : old));
        record(progress.flatMap(({ verdict }) => verdict ?? []));
        setState({ ...running, parts: progress, result: explained });
      },
      onStepExplained: (result) => {
        explained = result;
        rememberFailures(result);
        setState({ ...running, parts: progress, result });
      },
      onResult: (result) => {
        record(result.verdict.parts);
        rememberFailures(result);
        const done = { kind: "done", result, texts, timeMs, isFinal: false } as const;
        setState((current) => (current.kind === "done" ? { ...current, ...done } : done));
      },
      onFailure: (message) => {
        setFailure({ message, retry: () => gradeParts(parts, current) });
        setState(keepExplained);
      },
    });
    if (!result) return;
    // The recheck of earlier passes starts from the recorded progress.
    await record(result.verdict.parts);
    announceVerdict(source, result.verdict);
    setState((current) => (current.kind === "done" ? { ...current, isFinal: true } : current));
  };
  const grading: GradingState = isSuperseded(state) ? idle : state;
  return { grading, examples, failure, recheck, stepsBefore, gradeParts, ...createActions(setState) };
}

function announceVerdict(source: SubmissionSource, verdict: ChapterVerdict): void {
  for (const part of verdict.parts) rememberLayerPart(source, part);
  // The page listens for this event to rerun its figures.
  dispatchEvent(new CustomEvent("graded", { detail: verdict }));
}

/** Returns what stays on display after a worker has failed. */
function keepExplained(state: GradingState): GradingState {
  if (state.kind !== "running") return state;
  return state.result ? { ...state, isStopped: true } : idle;
}

function createActions(setState: (update: (old: GradingState) => GradingState) => void) {
  return {
    addPassingRun(part: string, run: PassingRun | null) {
      setState((old) =>
        old.kind === "done" ? { ...old, passingRuns: { ...old.passingRuns, [part]: run } } : old,
      );
    },
    stop() {
      stopGrading();
      setState((old) => (old.kind === "running" ? { ...old, isStopped: true } : old));
    },
  };
}

/** Returns the number of each part's steps that have passed. */
function countSavedSteps({ parts }: Rubric): { readonly [part: string]: number } {
  return Object.fromEntries(
    parts.map((part) => [part.part, countSteps(part.part, listStepHeadings(part).length).reached]),
  );
}

type PassSaver = (summary: Pick<PartSummary, "part" | "status" | "passedSteps" | "code">) => void;

/** Returns the functions that save the passes and the results of a grading that starts now. */
function createSavers(
  workspace: WorkspaceFiles,
  parts: readonly PartRubric[],
  timeMs: number,
  stepsBefore: { readonly [part: string]: number },
) {
  const fingerprints = fingerprintParts(workspace, parts);
  const savePass = createPassSaver(workspace, fingerprints, stepsBefore);
  return { savePass, record: createRecorder(fingerprints, timeMs, savePass) };
}

/** Returns a function that backs up the code as it is now, if a result is a pass. */
function createPassSaver(
  workspace: WorkspaceFiles,
  fingerprints: ReturnType<typeof fingerprintParts>,
  stepsBefore: { readonly [part: string]: number },
): PassSaver {
  const texts = readOwnCode(workspace);
  const allFiles = workspace.files;
  // The results of one grading supersede each other, so they must be saved in order.
  let saving = Promise.resolve();
  return (summary) => {
    const pass = findCodePass(summary, stepsBefore[summary.part]);
    if (!pass) return;
    saving = saving.then(async () =>
      workspace.savePass(texts, (await fingerprints)[pass.part]?.neededFiles ?? allFiles, pass),
    );
  };
}

/** Moves on from a step that has just passed, without waiting for the others. Returns any sentence about the last failure. */
function recordRecheck(result: RecheckResult, savePass: PassSaver): string | undefined {
  const { part, passedStep = 0 } = result;
  savePass({ part, status: "in-progress", passedSteps: passedStep });
  if (passedStep > 0) updateProgress({ type: "step-passed", part, step: passedStep });
  return getLastingText(result);
}

/** Returns a function that saves whatever is new in some verdicts. It doesn't wait for the run to end, since it may be stopped. */
function createRecorder(
  fingerprints: ReturnType<typeof fingerprintParts>,
  timeMs: number,
  savePass: PassSaver,
): (verdicts: readonly PartVerdict[]) => Promise<void> {
  const recorded = new Set<string>();
  return async (verdicts) => {
    verdicts.forEach(rememberBlockingTest);
    const graded = await fingerprints;
    const summaries = verdicts
      .map((verdict) => ({ ...summarizePart(verdict), ...graded[verdict.rubric.part] }))
      .filter((summary) => !recorded.has(JSON.stringify(summary)));
    for (const summary of summaries) recorded.add(JSON.stringify(summary));
    summaries.forEach(savePass);
    if (summaries.length > 0) recordGrading({ type: "graded", summaries, timeMs });
  };
}

/** Returns the client of the chapter's language service, and rerenders the component when its status changes. */
export function useLanguageClient(workspace: WorkspaceFiles): LanguageClient {
  const [, setStatus] = useState<LanguageStatus>();
  const readFiles = () =>
    Object.fromEntries([
      ...[...workspace.files, protocolFile, "index.ts"].map((file) => [file, workspace.text(file)]),
      ...Object.entries(workspace.visibleLayerFiles),
    ]);
  return useState(() => new LanguageClient(workspace.slug, readFiles, setStatus))[0];
}

/** Mounts a code editor in the element that `container` is attached to, and keeps it in sync with the workspace. */
export function useCodeEditor(
  workspace: WorkspaceFiles,
  navigation: EditorNavigation,
  language: LanguageClient,
  onSubmit: (wholeChapter: boolean) => void,
  onEdit: () => void,
) {
  const container = useRef<HTMLDivElement>(null);
  const editor = useRef<CodeEditor>(undefined);
  const [fileErrors, onTypeErrors] = useState<readonly EditorTypeError[]>();
  const [, setVersion] = useState(0);
  const rerender = () => setVersion((version) => version + 1);
  // The listeners below are registered once, so they read the current arguments through a ref.
  const latest = useRef({ navigation, onSubmit, onEdit });
  latest.current = { navigation, onSubmit, onEdit };

  const showOpenFile = () => {
    const { place, references } = latest.current.navigation;
    const text = references[place.file] ?? workspace.text(place.file);
    editor.current?.show(place.file, text, !workspace.isEditable(place.file));
  };
  const reload = () => {
    rerender();
    showOpenFile();
    // The change may be in a file that the open one imports.
    editor.current?.checkTypes();
  };
  useEffect(() => {
    const onChange = (name: string, text: string, isUndo: boolean) => {
      if (workspace.files.includes(name) && text !== workspace.text(name)) latest.current.onEdit();
      if (workspace.files.includes(name)) workspace.saver.edit(name, text, isUndo);
      // Any edit can change whether the results are stale.
      rerender();
    };
    const submit = (wholeChapter: boolean) => latest.current.onSubmit(wholeChapter);
    editor.current = new CodeEditor(container.current as HTMLElement, {
      language,
      onChange,
      onTypeErrors,
      onBack: () => latest.current.navigation.back(),
      onDefinition: (definition, origin) => latest.current.navigation.jump(definition, origin),
    });
    workspace.onExternalChange((file) => {
      editor.current?.endUndo(file);
      reload();
    });
    // The compilers are large downloads, which someone who is only reading doesn't need.
    const startWorkers = () => {
      warmUp({ source: workspace.toSource(), lineTracking: workspace.lineTracking });
      language.start();
      editor.current?.checkTypes();
    };
    container.current?.addEventListener("focusin", startWorkers, { once: true });
    listenForShortcuts(workspace, editor.current, submit);
  }, []);
  useEffect(() => {
    const { file, cursor, followedLine, isBackground } = navigation.place;
    // Keys that were meant for one file must not end up in another.
    const isLeaving = file !== editor.current?.file && container.current?.matches(":focus-within");
    if (followedLine !== undefined && isLeaving) document.getElementById("outcome")?.focus();
    showOpenFile();
    if (followedLine !== undefined)
      return editor.current?.reveal(followedLine, navigation.place.isFunctionStart);
    if (cursor) editor.current?.goTo(cursor);
    if (!isBackground) editor.current?.focus();
  }, [navigation.place]);
  return { container, editor, fileErrors };
}
