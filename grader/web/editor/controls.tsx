import { useEffect, useRef } from "preact/hooks";
import type { PartRubric } from "../../course/rubric.ts";
import { gradeShortcut } from "./code-mirror.ts";
import type { GradingState } from "./results-pane.tsx";
import type { WorkspaceFiles } from "./workspace-files.ts";

const listFormat = new Intl.ListFormat("en");
const formatPartTitle = ({ part, title }: PartRubric) => `${part} ${title}`;

interface FileTabsProps {
  readonly workspace: WorkspaceFiles;
  readonly files: readonly string[];
  readonly selected: string;
  /** Returns the parts that are implemented in a file. */
  findParts(file: string): readonly PartRubric[];
  onSelect(file: string): void;
}

/** Renders one tab per file, with a dot on each file that differs from its stub. */
export function FileTabs({ workspace, files, selected, findParts, onSelect }: FileTabsProps) {
  const list = useRef<HTMLDivElement>(null);
  // Scroll only the tabs. `scrollIntoView` would also move the chapter's text.
  useEffect(() => {
    const tab = list.current?.querySelector<HTMLElement>("[aria-selected=true]");
    if (!list.current || !tab) return;
    const min = tab.offsetLeft + tab.offsetWidth - list.current.clientWidth;
    list.current.scrollLeft = Math.min(tab.offsetLeft, Math.max(min, list.current.scrollLeft));
  }, [selected]);
  return (
    <div class="tabs" role="tablist" aria-label="Files" ref={list}>
      {files.map((name) => (
        <button
          type="button"
          role="tab"
          key={name}
          aria-selected={name === selected}
          title={findParts(name).map(formatPartTitle).join(", ") || "Not graded"}
          class={workspace.files.includes(name) ? "" : "read-only"}
          onClick={() => onSelect(name)}
        >
          {name.replace(/\.ts$/, "")}
          {workspace.isChanged(name) && (
            <i role="img" aria-label="changed" title="You have edited this file" />
          )}
        </button>
      ))}
    </div>
  );
}

interface GradeBarProps {
  /** The parts that the main button grades. */
  readonly parts: readonly PartRubric[];
  readonly state: GradingState;
  onGrade(wholeChapter: boolean): void;
}

/** Renders the grading buttons and the elapsed time. */
export function GradeBar({ parts, state, onGrade }: GradeBarProps) {
  const label = listFormat.format(parts.map(parts.length > 1 ? ({ part }) => part : formatPartTitle));
  return (
    <div class="actions">
      <button type="button" class="main" onClick={() => onGrade(false)}>
        Grade {label} <kbd>{gradeShortcut}</kbd>
      </button>
      <button type="button" onClick={() => onGrade(true)}>
        Whole chapter
      </button>
      <span class="time" aria-live="polite">
        {state.kind === "running" && "running…"}
        {state.kind === "done" &&
          `${(state.ms / 1000).toFixed(1)} s${state.isFinal ? "" : ", shrinking the failure…"}`}
      </span>
    </div>
  );
}
