import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { listRecordedLines, pluralize, type RecordedEvent } from "#lib/trace";
import type { RunViewerData } from "../../replay/viewer/data.ts";
import type { FailureCause } from "../../runner/worker/journal.ts";
import { EventList } from "../../stage/event-list.tsx";
import { findScene } from "../../stage/find-scene.ts";
import { Inspector } from "../../stage/inspector.tsx";
import type { Scene } from "../../stage/scene.ts";
import { Stage } from "../../stage/stage.tsx";
import type { FileContents } from "./file-storage.ts";
import type { LineMark } from "./step-marks.ts";
import type { ShownStep } from "./use-step-marks.ts";
import type { WorkspaceFiles } from "./workspace-files.ts";

/** The connection between a failing run and the editor. */
export interface RunLink {
  readonly workspace: WorkspaceFiles;
  /** The line that the current step is about. */
  readonly mark: LineMark | undefined;
  onStep(step: ShownStep | undefined): void;
  onGoTo(where: string): void;
}

interface RunViewProps {
  readonly run: RunViewerData;
  /** The code that produced the run. */
  readonly texts: FileContents;
  readonly link: RunLink;
  readonly cause?: FailureCause | undefined;
}

/** Loads a chapter's scene, and returns undefined until that has finished. */
export function useScene(slug: string): { readonly scene: Scene | undefined } | undefined {
  const [loaded, setLoaded] = useState<{ readonly scene: Scene | undefined }>();
  useEffect(() => {
    // If the scene can't be downloaded, the generic one will do.
    findScene(slug)
      .catch(() => undefined)
      .then((scene) => setLoaded({ scene }));
  }, []);
  return loaded;
}

/** Plays a failing run on the chapter's scene, and reports each step to the editor. It never starts automatically. */
export function RunView({ run, texts, link, cause }: RunViewProps) {
  const { recording, faults } = run;
  const loaded = useScene(link.workspace.slug);
  const [requested, request] = useState(run.cause?.event);
  const [current, setCurrent] = useState(0);
  const [isInspecting, setInspecting] = useState(false);
  const isInitial = useRef(true);
  useEffect(() => () => link.onStep(undefined), []);
  const onStep = (events: readonly RecordedEvent[], lead: RecordedEvent | undefined) => {
    link.onStep({ recording, lead, events, texts, cause, isInitial: isInitial.current });
    isInitial.current = false;
    setCurrent((previous) => lead?.number ?? previous);
    request(undefined);
  };
  const select = (number: number) => {
    setCurrent(number);
    request(number);
  };
  if (!loaded) return null;
  return (
    <>
      <CurrentCode link={link} />
      <Stage
        title="Failing run"
        {...{ recording, onStep }}
        scene={loaded.scene}
        event={requested}
        autoplay={false}
        isDetailed
      />
      <details class="run-details" onToggle={({ currentTarget }) => setInspecting(currentTarget.open)}>
        <summary>Every event, and the state of each node</summary>
        {isInspecting && <RunEvents run={run} current={current} onSelect={select} />}
      </details>
      {faults.length > 0 && (
        <details class="run-details">
          <summary>{pluralize(faults.length, "injected fault")}</summary>
          <ol>
            {faults.map((text) => (
              <li>{text}</li>
            ))}
          </ol>
        </details>
      )}
    </>
  );
}

function RunEvents(props: { run: RunViewerData; current: number; onSelect(event: number): void }) {
  const { run, current, onSelect } = props;
  const [lines, keyEvents] = useMemo(
    () => [listRecordedLines(run.recording), new Set(run.keyEvents)] as const,
    [run],
  );
  return (
    <>
      <EventList {...{ lines, current, keyEvents, onSelect }} />
      <Inspector recording={run.recording} current={current} onSelect={onSelect} />
    </>
  );
}

/** Quotes the current step's line, for screens that can't show the code and the run at once. */
function CurrentCode({ link: { mark, workspace, onGoTo } }: { link: RunLink }) {
  const location = mark && `${mark.file}:${mark.line}`;
  return (
    <button type="button" class="current-code" disabled={!mark} onClick={() => location && onGoTo(location)}>
      {mark ? `${location} · ${mark.label}` : "Step through the run to see which line does what."}
      {mark && <code>{workspace.text(mark.file).split("\n")[mark.line - 1]?.trim()}</code>}
    </button>
  );
}
