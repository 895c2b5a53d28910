/* The state of the workbench, which connects the lesson, the editor and grading. */
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { listLayerSlugs, toExercisePath } from "#engine/course/layers.ts";
import { listPartFiles, listStepHeadings, type PartRubric, type Rubric } from "#engine/course/rubric.ts";
import { countPassedSteps } from "#engine/report/step-progress.ts";
import type { CodeClaim } from "../client/code-claims.ts";
import type { EditorTarget } from "../client/editor-target.ts";
import { onPageTurn } from "../client/paging.ts";
import { countSteps, hasFullMarks } from "../client/progress.ts";
import type { CodeEditor } from "./code-mirror.ts";
import { useScoreCheck } from "./grading/graded-code.ts";
import { getExplained } from "./grading/request.ts";
import { isStale } from "./grading/saved-verdict.ts";
import { protocolFile, useCodeEditor, useGrading, useLanguageClient } from "./hooks.ts";
import { hasRoomForBoth, onTextLink } from "./layout.ts";
import {
  findLessonPlace,
  findSavedCursor,
  findShownLesson,
  recordEdit,
  type ShownLesson,
  saveCursor,
} from "./lesson.ts";
import { useNavigation } from "./navigation.ts";
import { listTestDiagnostics } from "./results/results-pane.tsx";
import { useCosts } from "./results/use-costs.ts";
import { useSelection, type VerdictSelection } from "./selection.ts";
import { useStepRules } from "./steps/use-step-rules.ts";
import type { WorkspaceFiles } from "./storage/workspace-files.ts";
import { useTypeErrors } from "./type-errors.tsx";
import { useKeyframeMarks } from "./use-keyframe-marks.ts";

/** The panels that can take the lesson's place. */
export type PanelName =
  "run" | "hints" | "tests" | "comparison" | "skip" | "costs" | "cost-run" | "history" | "outside-change";

/** The chapter that the workbench is for. */
export interface WorkbenchProps {
  readonly workspace: WorkspaceFiles;
  readonly rubric: Rubric;
  /** The reader's latest request. There is none if the editor was merely left open, and then the text keeps the focus. */
  readonly target: EditorTarget | undefined;
}

/** The value of `useWorkbench`. */
export type WorkbenchModel = ReturnType<typeof useWorkbench>;

/** Holds the workbench's state. */
export function useWorkbench(props: WorkbenchProps) {
  const { workspace, rubric, target } = props;
  const [panel, showPanel] = useState<PanelName | undefined>(
    location.hash.startsWith("#run=") ? "run" : undefined,
  );
  const { lesson, files, navigation } = useLesson(props, () => showPanel(undefined));
  const { file } = navigation.place;
  const language = useLanguageClient(workspace);
  const [typeErrors, checkTypes] = useTypeErrors(workspace, rubric, language);
  const graded = useGrading(workspace, rubric, checkTypes);
  const { grading } = graded;
  const { judge, isOutdated } = useScoreCheck(workspace, grading);
  const selection = useSelection(lesson, grading, graded.examples);
  const pass = findPass(selection, graded);

  const costs = useCosts(workspace, grading, selection, panel === "costs", isOutdated);
  // A run is of one version of the code, while the chart follows each grading.
  useLayoutEffect(() => void (panel === "cost-run" && showPanel("costs")), [costs?.code]);

  const submit = (wholeChapter: boolean) => {
    if (wholeChapter) showPanel("tests");
    graded.gradeParts(wholeChapter ? rubric.parts : [lesson.part], lesson.part);
  };
  const codeEditor = useCodeEditor(workspace, navigation, language, submit, () => recordEdit(lesson));
  useStepRules(props, lesson, navigation.place, codeEditor.editor);
  useSavedCursor(lesson, file, codeEditor.editor);
  const explained = getExplained(grading);
  const failure =
    explained && !pass ? { cause: selection.test?.outcome.cause, texts: explained.texts } : undefined;
  const isWithdrawn = ({ texts }: CodeClaim) =>
    texts === explained?.texts ? judge(selection.verdict) === "changed" : isStale({ texts }, workspace);
  const marks = useKeyframeMarks(workspace, navigation, codeEditor.editor, failure, isWithdrawn);
  const goTo = (location: string) => {
    const { name, line, text } = resolveLocation(workspace, location, file);
    if (!hasRoomForBoth()) showPanel(undefined);
    navigation.open(name, { line }, text);
  };
  useLayoutEffect(() => {
    if (target?.part) submit(false);
  }, [target]);
  // Hints and a failing run have served their purpose once the step passes.
  useLayoutEffect(() => {
    if (
      pass &&
      grading.kind === "running" &&
      !explained &&
      (panel === "hints" || panel === "run" || panel === "comparison")
    )
      showPanel(undefined);
  }, [pass]);
  const isEdited = judge(undefined) !== "same";
  useEffect(() => {
    codeEditor.editor.current?.setDiagnostics(pass ? [] : listTestDiagnostics(grading, workspace, file));
  }, [explained?.result, grading.kind === "done" && grading.isFinal, file, pass, isEdited]);

  const state = { workspace, rubric, files, file, navigation, panel, language, typeErrors, selection, pass };
  return { ...state, ...graded, ...codeEditor, ...marks, isOutdated, costs, showPanel, submit, goTo };
}

/** Saves the cursor when the reader leaves the page. */
function useSavedCursor(
  lesson: ShownLesson,
  file: string,
  editor: { readonly current: CodeEditor | undefined },
): void {
  useLayoutEffect(() => {
    const save = () => editor.current && saveCursor(lesson, { file, offset: editor.current.offset });
    addEventListener("pagehide", save);
    return () => removeEventListener("pagehide", save);
  }, [lesson, file]);
}

/** Follows the text from step to step, and moves the code along with it. */
function useLesson({ workspace, rubric, target }: WorkbenchProps, uncoverText: () => void) {
  const readOnly = workspace.isChanged("index.ts") ? ["index.ts", protocolFile] : [protocolFile];
  const files = [...new Set([...rubric.parts.flatMap(listPartFiles), ...workspace.files, ...readOnly])];
  const [lesson, setLesson] = useState<ShownLesson>(
    () => findShownLesson(rubric) ?? { part: rubric.parts[0] as PartRubric, step: undefined },
  );
  const navigation = useNavigation(
    () => ({
      ...((!target && findSavedCursor(workspace, lesson)) || findLessonPlace(workspace, lesson)),
      isBackground: true,
    }),
    files,
  );
  const latest = useRef(lesson);
  useLayoutEffect(() => {
    onTextLink(() => uncoverText());
    onPageTurn(() => {
      uncoverText();
      const shown = findShownLesson(rubric);
      if (!shown) return;
      setLesson(shown);
      // Someone who comes back from looking something up wants the cursor where they left it.
      if (shown.part !== latest.current.part || (shown.step && shown.step !== latest.current.step))
        navigation.startAt({ ...findLessonPlace(workspace, shown), isBackground: true });
      latest.current = shown;
    });
  }, []);
  useLayoutEffect(() => {
    if (!target) return;
    if (target.origin) uncoverText();
    // Someone who only grades, or returns to the editor, wants the cursor to stay where it is.
    if (target.part || !target.origin) return navigation.open(undefined);
    const place = findLessonPlace(workspace, lesson);
    navigation.startAt(target.file && target.file !== place.file ? { file: target.file } : place);
  }, [target]);
  return { lesson, files, navigation };
}

/**
 * Returns "part" if the whole part passes, or else the number of steps that do, if the one on display is among them.
 * The next step is expected to fail then, so its failure waits until the reader turns to it.
 */
function findPass(
  { part, step = Infinity, verdict, isChosen }: VerdictSelection,
  { grading, stepsBefore }: ReturnType<typeof useGrading>,
): "part" | number | undefined {
  const stepCount = listStepHeadings(part).length;
  const { reached, confirmed } = countSteps(part.part, stepCount);
  // A grading starts with the step that failed last time, and saves its pass long before there is a verdict.
  if (!verdict && grading.kind === "running")
    return reached > (stepsBefore[part.part] ?? reached) && step <= reached ? reached : undefined;
  if (verdict ? verdict.status === "passed" : hasFullMarks(part.part)) return "part";
  const passed = verdict ? (countPassedSteps(verdict) ?? 0) : confirmed;
  const hasRegressed = passed < (stepsBefore[part.part] ?? 0);
  return step <= passed && passed < stepCount && !isChosen && !hasRegressed ? passed : undefined;
}

/** Finds the tab for "path:line". A layer's file gets a read-only one, which is named by its path as in the language service. */
function resolveLocation(workspace: WorkspaceFiles, location: string, openFile: string) {
  const [, folder = "", file = openFile, line = "1"] =
    /(?:([\w-]+)\/)?([\w-]+\.ts):(\d+)$/.exec(location) ?? [];
  const isLayer = listLayerSlugs(workspace.slug).includes(folder);
  const text = workspace.text(isLayer ? `${folder}/${file}` : file);
  return { name: isLayer ? toExercisePath(folder, file) : file, line: Number(line), text };
}
