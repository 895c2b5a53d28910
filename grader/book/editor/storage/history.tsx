import { useEffect, useState } from "preact/hooks";
import type { FileBackup } from "#engine/course/backups/backup-store.ts";
import { diffFile } from "#engine/skip/step-edit.ts";
import { EditView } from "../results/skip.tsx";
import type { WorkbenchModel } from "../use-workbench.ts";
import { findPass, undoneTypingReason } from "./backups.ts";

const timeFormat = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium" });

/** Explains the stored reasons that aren't plain by themselves. */
const causes = new Map([
  ["before another program changed it", "What you typed here, before another editor saved the file"],
  ["before you edited it in the book", "The file as it was before you typed here"],
  ["your edit that conflicted", "What you typed here while the file was being saved elsewhere"],
  ["from another tab or program", "What was saved elsewhere, before you restored your edit"],
  ["before an undo", "Before you pressed Undo or Redo"],
  [undoneTypingReason, "Before you pressed Undo or Redo"],
  ["before the undo", "Before you took back a skip"],
  ["before restoring a backup", "Before you restored another version"],
]);

function describeCause({ reason }: FileBackup): string {
  if (reason.startsWith("passed ")) return "Saved when you graded it";
  return causes.get(reason) ?? (reason.charAt(0).toUpperCase() + reason.slice(1) || "A backup");
}

const identify = ({ checksum, text }: FileBackup) => checksum ?? text;
const changesNote = "Restoring removes the lines with a minus, and adds those with a plus.";
const noChangesNote = "This differs from your code at most in blank lines, line endings or encoding.";

/** Lists a file's earlier versions, newest first. Choosing one shows what restoring it would change. */
export function FileHistory({ workspace, file, showPanel }: WorkbenchModel) {
  const [backups, setBackups] = useState<readonly FileBackup[]>();
  const [chosen, setChosen] = useState<number | string>();
  const current = workspace.text(file);
  useEffect(() => void workspace.listBackups(file).then(setBackups), [current]);
  if (!backups) return <p role="status">Loading…</p>;
  const versions = [...Map.groupBy(backups, identify).values()]
    .map((same) => same[0] as FileBackup)
    .filter(({ text }) => text !== workspace.stub(file));
  const restore = (version: FileBackup) =>
    workspace.replace(file, version, "before restoring a backup").then(
      (isRestored) => isRestored && showPanel(undefined),
      ({ message }: Error) => alert(`Nothing was restored. ${message}`),
    );
  const renderVersion = (version: FileBackup, i: number) => {
    const { text, time } = version;
    const id = identify(version);
    const passes = backups.flatMap((each) => (each.text === text && findPass(each)) || []);
    const pass = passes.find((each) => !each.includes("step")) ?? passes[0];
    const older = new Set((versions[i + 1]?.text ?? workspace.stub(file)).split("\n"));
    const firstNewLine = text.split("\n").find((line) => !older.has(line));
    const excerpts = id === chosen ? diffFile(file, current, text) : undefined;
    return (
      <li key={id}>
        <button
          type="button"
          aria-expanded={id === chosen}
          onClick={() => setChosen(id === chosen ? undefined : id)}
        >
          <b>{describeCause(version)}</b>
          <small>
            {time === 0 ? "Time unknown" : timeFormat.format(time)} ·{" "}
            {pass ? <b>✓ {pass}</b> : "no pass on record"}
            {text === current && " · same as your code now"}
          </small>
          <code>{firstNewLine?.trim()}</code>
        </button>
        {excerpts && (
          <div>
            <EditView note={excerpts.length > 0 ? changesNote : noChangesNote} excerpts={excerpts} />
            <button type="button" class="button" onClick={() => restore(version)}>
              Restore this version
            </button>
          </div>
        )}
      </li>
    );
  };
  return (
    <>
      <h2>{file}</h2>
      <p>
        {versions.length > 0
          ? "Choose a version to see how it differs from your code. If you restore it, your code is kept here too."
          : "There is no earlier version yet. One is kept when your code passes, and before anything but your typing replaces it."}
      </p>
      <ol>{versions.map(renderVersion)}</ol>
    </>
  );
}
