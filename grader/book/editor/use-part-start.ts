import { diffIndices } from "node-diff3";
import { useEffect, useRef, useState } from "preact/hooks";
import { listPartFiles, type PartRubric, type Rubric } from "#engine/course/rubric.ts";
import type { StepTarget } from "../client/editor-target.ts";
import { onPageTurn } from "../client/paging.ts";
import type { CodeEditor } from "./code-mirror.ts";
import { findOpenPart } from "./grading/parts-to-grade.ts";
import { findPartHeading } from "./layout.ts";
import type { EditorNavigation } from "./navigation.ts";
import { findStepPlace } from "./step-place.ts";
import type { WorkspaceFiles } from "./storage/workspace-files.ts";

/** Returns the number that a line of the stub has now, or undefined if the reader has changed that line. */
function followLine(stub: string[], lines: string[], line: number): number | undefined {
  let shift = 0;
  for (const { buffer1, buffer2 } of diffIndices(stub, lines)) {
    const [start, length] = buffer1;
    if (line <= start) break;
    if (line <= start + length) return undefined;
    shift += buffer2[1] - length;
  }
  return line + shift;
}

/** Moves on to a part, and to one of its files, when the reader turns to its page. */
export function usePageTurns(
  rubric: Rubric,
  navigation: EditorNavigation,
  setCurrentPart: (part: PartRubric) => void,
): void {
  const openFile = useRef("");
  openFile.current = navigation.place.file;
  useEffect(() => {
    const moveTo = (part: PartRubric | undefined) => {
      if (!part) return;
      // Both must change in one render, or else the old file would choose the part again.
      setCurrentPart(part);
      navigation.openInBackground(
        listPartFiles(part).includes(openFile.current) ? openFile.current : part.file,
      );
    };
    onPageTurn(() => moveTo(findOpenPart(rubric)));
    // No page turns while the whole chapter is shown.
    addEventListener("popstate", () =>
      moveTo(rubric.parts.find(({ part }) => `#${findPartHeading(part)?.id}` === location.hash)),
    );
  }, []);
}

/** Starts each part with the cursor on its first `todo`. */
export function usePartStart(
  workspace: WorkspaceFiles,
  part: PartRubric,
  navigation: EditorNavigation,
  editor: { readonly current: CodeEditor | undefined },
): void {
  const [started] = useState(() => new Set<string>());
  const lastPlace = useRef(navigation.place);
  useEffect(() => {
    const { file, cursor, followedLine } = navigation.place;
    const hasOwnTarget = navigation.place !== lastPlace.current && (cursor ?? followedLine) !== undefined;
    lastPlace.current = navigation.place;
    const call = part.todos?.find((each) => each.file === file);
    // From then on, the cursor stays where the reader leaves it.
    const key = `${part.part} ${file}`;
    if (!call || started.has(key)) return;
    started.add(key);
    if (hasOwnTarget) return;
    // Work on an earlier part may have moved the call.
    const lines = workspace.text(file).split(/\r?\n/);
    const line = followLine(workspace.stub(file).split("\n"), lines, call.line);
    // Typing should replace the call, but not a condition on the same line.
    if (line) editor.current?.startAt(line, lines[line - 1]?.split("(").length === 2);
  }, [navigation.place, part]);
}

/** Returns a function that opens the code at the place of one of a part's steps. */
export function useStepStart(workspace: WorkspaceFiles, navigation: EditorNavigation) {
  const lastStep = useRef("");
  useEffect(() => {
    // A file that is replaced loses its cursor.
    workspace.onExternalChange(() => {
      lastStep.current = "";
    });
  }, []);
  return (part: PartRubric, { number, grades, mentions }: StepTarget): void => {
    const step = `${part.part} ${number}`;
    // Someone who grades the step that they are editing wants the cursor to stay where it is.
    if (grades && step === lastStep.current && workspace.files.includes(navigation.place.file))
      return navigation.openForPart(part, navigation.place.file);
    lastStep.current = step;
    const files = new Set([...listPartFiles(part), ...workspace.files]);
    const texts = new Map([...files].map((file) => [file, workspace.text(file)]));
    const order = part.todos?.map((call) => call.function) ?? [];
    const { file = part.file, line, selects } = findStepPlace(part.part, mentions, texts, order) ?? {};
    navigation.openForPart(part, file, line === undefined ? undefined : { line, selects });
  };
}
