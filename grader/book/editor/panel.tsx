/* Whatever is too long to go below the code takes the lesson's place. */
import { useLayoutEffect, useRef } from "preact/hooks";
import type { PartRubric } from "#engine/course/rubric.ts";
import { updateLandmark } from "./layout.ts";
import { Checklist, CurrentHints } from "./results/checklist.tsx";
import { Comparison } from "./results/comparison.tsx";
import { CostPanel, CostRunView } from "./results/costs.tsx";
import { ResultsPane } from "./results/results-pane.tsx";
import { SkipChanges, SkipNotice } from "./results/skip.tsx";
import { FileHistory, OutsideChange } from "./storage/history.tsx";
import { useTakeoverSlot } from "./takeover/use-takeover-slot.tsx";
import type { PanelName, WorkbenchModel } from "./use-workbench.ts";

const titles: { readonly [name in PanelName]: string } = {
  run: "The run",
  hints: "Hints",
  tests: "All tests",
  comparison: "Your code and ours",
  skip: "What changed",
  history: "History",
  "outside-change": "Changed elsewhere",
  costs: "What it costs",
  "cost-run": "The run behind the figure",
};

/** Gives screen readers a top-level heading, since the chapter's is on a page that is hidden. */
export function WorkbenchHeading({ part }: { part: PartRubric }) {
  return <h1 class="visually-hidden">{`Workbench: ${part.part} ${part.title}`}</h1>;
}

/** Returns a ref for the open panel, which takes the focus, and on closing returns it to the control that opens it. */
function usePanelFocus(panel: PanelName | undefined) {
  const body = useRef<HTMLElement>(null);
  const previous = useRef(panel);
  useLayoutEffect(() => {
    updateLandmark();
    if (panel) body.current?.focus();
    else if (previous.current && document.activeElement === document.body) {
      const opener = document.querySelector<HTMLElement>(`[data-opens="${previous.current}"]`);
      (opener ?? document.querySelector<HTMLElement>("#code .menu summary"))?.focus();
    }
    previous.current = panel;
  }, [panel]);
  return body;
}

/** Renders the open panel, if any. */
export function Panel(model: WorkbenchModel) {
  const { workspace, panel, grading, selection, showPanel } = model;
  const { part } = selection;
  const takeover = useTakeoverSlot(
    part.part,
    (grading.kind === "running" && !grading.result) || panel !== "run",
  );
  const body = usePanelFocus(panel);
  if (!panel) return null;
  const onUndone = () => {
    if (panel === "skip") showPanel(undefined);
    model.submit(false);
  };
  const link = {
    workspace,
    takeOver: takeover.takeOver,
    onGoTo: model.goTo,
    mark: model.mainMark,
    onKeyframe: model.showKeyframe,
  };
  return (
    <div id="panel">
      <WorkbenchHeading part={part} />
      <div class="bar">
        <button type="button" class="plain" onClick={() => showPanel(undefined)}>
          ← Back to the <span class="if-wide">lesson</span>
          <span class="if-narrow">code</span>
        </button>
        <h2 class="eyebrow">{titles[panel]}</h2>
      </div>
      <section
        key={panel}
        ref={body}
        id={panel === "run" || panel === "cost-run" ? "results" : panel}
        aria-label={titles[panel]}
        tabindex={0}
      >
        {panel === "run" &&
          takeover.render(
            link,
            <ResultsPane
              isOutdated={model.isOutdated(selection.verdict)}
              state={grading}
              selection={selection}
              link={link}
              onPassingRun={model.addPassingRun}
            />,
          )}
        {panel === "costs" && <CostPanel {...model} />}
        {panel === "cost-run" && <CostRunView {...model} link={link} />}
        {panel === "hints" && <CurrentHints {...model} />}
        {panel === "tests" && <Checklist {...model} />}
        {(panel === "hints" || panel === "tests" || panel === "skip") && (
          <SkipNotice workspace={workspace} part={part} onReplaced={onUndone} />
        )}
        {panel === "skip" && <SkipChanges workspace={workspace} part={part} />}
        {panel === "history" && <FileHistory key={model.file} {...model} />}
        {panel === "outside-change" && <OutsideChange {...model} />}
        {panel === "comparison" && <Comparison workspace={workspace} part={part.part} />}
      </section>
    </div>
  );
}
