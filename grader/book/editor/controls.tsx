import { useEffect, useRef, useState } from "preact/hooks";
import type { PartRubric } from "#engine/course/rubric.ts";
import type { PartVerdict } from "#engine/runner/score.ts";
import { gradeShortcut } from "./code-mirror.ts";
import { formatScore } from "./contract-pane.tsx";
import type { GradingState } from "./grading/request.ts";
import { protocolFile } from "./hooks.ts";
import { setLayout } from "./layout.ts";
import { hasRun } from "./results/test-lists.tsx";
import type { WorkspaceFiles } from "./storage/workspace-files.ts";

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

/** Renders one tab per file. They scroll if they don't fit, except for that of protocol.ts, which every part needs. */
export function FileTabs(props: FileTabsProps) {
  const { files, selected } = props;
  const list = useRef<HTMLDivElement>(null);
  const [hidden, setHidden] = useState({ isBefore: false, isAfter: false });
  const measure = () => {
    const { scrollLeft = 0, scrollWidth = 0, clientWidth = 0 } = list.current ?? {};
    setHidden({ isBefore: scrollLeft > 1, isAfter: scrollLeft + clientWidth < scrollWidth - 1 });
  };
  // Scroll only the tabs. `scrollIntoView` would also move the chapter's text.
  useEffect(() => {
    const box = list.current as HTMLElement;
    const tab = box.querySelector<HTMLElement>("[aria-selected=true]");
    const observer = new ResizeObserver(() => {
      if (tab) {
        const min = tab.offsetLeft + tab.offsetWidth + arrowWidth - box.clientWidth;
        box.scrollLeft = Math.min(tab.offsetLeft - arrowWidth, Math.max(min, box.scrollLeft));
      }
      measure();
    });
    for (const element of [box, ...box.children]) observer.observe(element);
    return () => observer.disconnect();
  }, [selected, files.length]);
  // The arrows are only for pointers, since focusing a tab scrolls it into view.
  const renderArrow = (direction: 1 | -1) => (
    <button
      type="button"
      class={direction < 0 ? "arrow before" : "arrow after"}
      tabIndex={-1}
      aria-hidden="true"
      title="More files"
      onClick={() => list.current?.scrollBy({ left: direction * 0.6 * list.current.clientWidth })}
    >
      {direction < 0 ? "‹" : "›"}
    </button>
  );
  return (
    <div class="tabs" role="tablist" aria-label="Files">
      <div class="tab-strip">
        <div ref={list} onScroll={measure}>
          {files.map((name) => name !== protocolFile && <FileTab key={name} {...props} name={name} />)}
        </div>
        {hidden.isBefore && renderArrow(-1)}
        {hidden.isAfter && renderArrow(1)}
      </div>
      <FileTab {...props} name={protocolFile} />
    </div>
  );
}

/** The width of an arrow that covers the end of the tabs, in pixels, as in workspace.css. */
const arrowWidth = 32;

/** Renders a tab, with a pencil if the file differs from its stub. A dot would suggest unsaved changes. */
function FileTab({ workspace, name, selected, findParts, onSelect }: FileTabsProps & { name: string }) {
  return (
    <button
      type="button"
      role="tab"
      aria-selected={name === selected}
      title={findParts(name).map(formatPartTitle).join(", ") || "Not graded"}
      class={workspace.files.includes(name) ? "" : "read-only"}
      onClick={() => onSelect(name)}
    >
      {name}
      {workspace.isChanged(name) && (
        <svg viewBox="0 0 12 12" role="img" aria-label="edited">
          <title>You have edited this file</title>
          <path d="M1.5 10.5 2 8l6-6 2 2-6 6z" />
        </svg>
      )}
    </button>
  );
}

interface GradeBarProps {
  /** The parts that the main button grades. */
  readonly parts: readonly PartRubric[];
  readonly state: GradingState;
  /** The verdict of the part whose contract is shown. */
  readonly verdict: PartVerdict | undefined;
  /** Whether the code has been edited since that verdict. */
  readonly isOutdated: boolean;
  onGrade(wholeChapter: boolean): void;
  onStop(): void;
}

/** Renders the number of tests that pass, the elapsed time, and the grading buttons. */
export function GradeBar({ parts, state, verdict: latest, isOutdated, onGrade, onStop }: GradeBarProps) {
  const isRunning = state.kind === "running" && !state.isStopped;
  const verdict = isOutdated ? undefined : latest;
  const passed = verdict?.tests.filter(({ status }) => status === "passed");
  const isUntested = verdict?.tests.every(({ outcome }) => !hasRun(outcome));
  return (
    <div class="actions">
      <span class="tally" role="status">
        {latest && isOutdated && (
          <span>
            Edited <span class="unit">since grading</span>
          </span>
        )}
        {isUntested && <span>No test ran</span>}
        {passed && !isUntested && (
          <span>
            <b>
              {passed.length} of {verdict?.tests.length}
            </b>{" "}
            <span class="unit">tests pass</span>
          </span>
        )}{" "}
        <span class="time">
          {state.kind === "running" && (isRunning ? "running…" : "stopped")}
          {state.kind === "done" &&
            verdict &&
            (state.isFinal ? `${(state.ms / 1000).toFixed(1)} s` : "replaying…")}
        </span>
      </span>
      <button type="button" onClick={() => (isRunning ? onStop() : onGrade(true))}>
        {isRunning ? "Stop" : "Whole chapter"}
      </button>
      <button type="button" class="main" onClick={() => onGrade(false)}>
        Grade {listFormat.format(parts.map(({ part }) => part))} <kbd>{gradeShortcut}</kbd>
      </button>
    </div>
  );
}

/** One of the workbench's three panes, "Summary" for the code above the start of the result, or "Run" for a full-width run. */
export type PaneName = "Contract" | "Code" | "Result" | "Summary" | "Run";

/** Renders the buttons that choose a pane. They appear only if the workbench is too narrow for all three. */
export function PaneSwitcher({ pane, onSelect }: { pane: PaneName; onSelect(pane: PaneName): void }) {
  return (
    <div class="pane-switcher">
      {(["Contract", "Code", "Result"] as const).map((name) => (
        <button
          type="button"
          key={name}
          aria-pressed={name === (pane === "Summary" ? "Code" : pane === "Run" ? "Result" : pane)}
          onClick={() => onSelect(name)}
        >
          {name}
        </button>
      ))}
      <button type="button" class="plain expand" onClick={() => setLayout("full")}>
        Hide the text
      </button>
      <CloseButton />
    </div>
  );
}

/** Renders the buttons above the summary of a result, which lead to what it leaves out. */
export function SummaryBar({
  verdict,
  onSelect,
}: {
  verdict: PartVerdict | undefined;
  onSelect(pane: PaneName): void;
}) {
  return (
    <div class="summary-bar">
      <span class="eyebrow">{formatScore(verdict) ?? "Result"}</span>
      <button type="button" class="plain" onClick={() => onSelect("Result")}>
        See the run
      </button>
      <button type="button" class="plain" onClick={() => onSelect("Contract")}>
        Tests and hints
      </button>
      <button type="button" class="plain" aria-label="Hide the summary" onClick={() => onSelect("Code")}>
        ✕
      </button>
    </div>
  );
}

/** Renders the button that leaves the whole window to the text. */
export function CloseButton() {
  const close = () => {
    setLayout("closed");
    document.getElementById("write")?.focus({ preventScroll: true });
  };
  return (
    <button type="button" class="plain close" aria-label="Close the editor" onClick={close}>
      ✕
    </button>
  );
}
