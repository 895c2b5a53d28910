import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { readProgress } from "#book/client/progress-store.ts";
import type { FileBackup, PassBackup } from "#engine/course/backups/backup-store.ts";
import { describeCodePass, formatPassName } from "#engine/course/backups/passed-code.ts";
import { summarizeFigures } from "#engine/report/cost-table.ts";
import { diffFile } from "#engine/skip/step-edit.ts";
import { decodeText, encodeLosslessly } from "#support/decode-text.ts";
import { EditView } from "../results/skip.tsx";
import type { WorkbenchModel } from "../use-workbench.ts";
import { findPass } from "./backups.ts";
import {
  arrangeHistory,
  describeCause,
  describePassFiles,
  getPassTime,
  type HistoryRows,
} from "./history-rows.ts";
import { saveCurrentPasses } from "./passes.ts";

const timeFormat = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium" });
const formatTime = (time: number) => (time === 0 ? "Time unknown" : timeFormat.format(time));

const changesNote = "Restoring removes the lines with a minus, and adds those with a plus.";
const noChangesNote =
  "This differs from your code at most in blank lines, line endings, encoding, or characters that show as \ufffd.";

const reportFailure = ({ message }: Error) => alert(`The version couldn't be restored. ${message}`);

type VersionProps = { readonly model: WorkbenchModel; readonly files: PassBackup["files"] };

/** Renders what restoring some files would change, below the button that does so. */
function Restoration({ model: { workspace, showPanel }, files }: VersionProps) {
  const versions = new Map(Object.entries(files));
  const excerpts = [...versions].flatMap(([file, { text }]) => diffFile(file, workspace.text(file), text));
  const restore = () =>
    workspace
      .replaceAll(versions, "before restoring a backup")
      .then((isRestored) => isRestored && showPanel(undefined), reportFailure);
  return (
    <div class="restoration">
      <button type="button" class="button" onClick={restore}>
        Restore this version
      </button>
      <EditView note={excerpts.length > 0 ? changesNote : noChangesNote} excerpts={excerpts} />
    </div>
  );
}

function Row(props: VersionProps & { title: string; facts: string; children?: ComponentChildren }) {
  const [isOpen, setOpen] = useState(false);
  const isCurrent = Object.entries(props.files).every(
    ([file, { text, exactText = text }]) => exactText === props.model.workspace.exactText(file),
  );
  return (
    <li>
      <button type="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <b>{props.title}</b>
        <small>
          {props.facts}
          {isCurrent && " · same as your code now"}
        </small>
        {props.children}
      </button>
      {isOpen && <Restoration {...props} />}
    </li>
  );
}

/** Lists the passes that need a file, and then its other versions. Choosing one shows what restoring it would change. */
export function FileHistory(model: WorkbenchModel) {
  const { workspace, file } = model;
  const [rows, setRows] = useState<HistoryRows>();
  const load = async () => {
    const [backups, passes] = await Promise.all([workspace.listBackups(file), workspace.listPasses()]);
    setRows(arrangeHistory(file, workspace.stub(file), backups, passes));
  };
  useEffect(() => void load(), [workspace.text(file)]);
  useEffect(() => void saveCurrentPasses(workspace).then(load), []);
  if (!rows) return <p role="status">Loading…</p>;
  const renderPass = (pass: PassBackup) => {
    const figures = readProgress().figures[`${pass.part}/${pass.fingerprint}`];
    const title = `✓ ${describeCodePass(pass).replace("p", "P")}${figures ? ` · ${summarizeFigures(figures)}` : ""}`;
    const facts =
      formatTime(getPassTime(pass)) + describePassFiles(pass, (name) => workspace.exactText(name));
    return <Row key={formatPassName(pass)} model={model} files={pass.files} title={title} facts={facts} />;
  };
  const renderVersion = (version: FileBackup, i: number, all: readonly FileBackup[]) => {
    const older = new Set((all[i + 1]?.text ?? workspace.stub(file)).split("\n"));
    const pass = findPass(version);
    const facts = formatTime(version.time) + (pass ? ` · this file was in code that ${pass}` : "");
    const key = version.checksum ?? version.text;
    return (
      <Row key={key} model={model} files={{ [file]: version }} title={describeCause(version)} facts={facts}>
        <code>{version.text.split("\n").find((line) => !older.has(line))}</code>
      </Row>
    );
  };
  const renderFold = (summary: string, items: readonly ComponentChildren[]) =>
    items.length > 0 && (
      <details>
        <summary>{`${summary} (${items.length})`}</summary>
        <ol>{items}</ol>
      </details>
    );
  return (
    <>
      <h2>{file}</h2>
      <p>
        {Object.values(rows).flat().length > 0
          ? "Choose a version to see what it changes. A pass comes back with its saved files, and what you replace is kept here too."
          : "There is no earlier version yet. One is kept when your code passes, and before anything but your typing replaces it."}
      </p>
      <ol>{rows.passes.map(renderPass)}</ol>
      {renderFold("Steps of parts that have passed", rows.earlierSteps.map(renderPass))}
      <ol>{rows.versions.map(renderVersion)}</ol>
      {renderFold("Before an Undo or a Redo", rows.undone.map(renderVersion))}
    </>
  );
}

/** Shows how the open file differs from the version before it was changed elsewhere, and offers that version. */
export function OutsideChange(model: WorkbenchModel) {
  const { workspace, file, showPanel } = model;
  const text = workspace.saver.conflicts.get(file);
  if (text === undefined) return <p>There is no change to show. The file's history has its versions.</p>;
  const restore = async () => {
    // A backup on disk also has the version's exact bytes.
    const version =
      (await workspace.listBackups(file)).find((each) => (each.exactText ?? each.text) === text) ?? text;
    if (await workspace.replace(file, version, "from another tab or program")) showPanel(undefined);
  };
  const excerpts = diffFile(file, decodeText(encodeLosslessly(text)), workspace.text(file));
  const note =
    excerpts.length > 0
      ? "The lines with a minus were in the version before, and those with a plus are in the file now."
      : "The file differs from the version before only in blank lines, or in characters that show as \ufffd.";
  return (
    <div class="restoration">
      <p>
        <button type="button" class="button" onClick={() => restore().catch(reportFailure)}>
          Restore the version before
        </button>{" "}
        <button type="button" onClick={() => showPanel("history")}>
          All versions
        </button>
      </p>
      <EditView note={note} excerpts={excerpts} />
    </div>
  );
}
