/* Exports and imports the reader's work, as an archive that `npm run pack` and `npm run unpack` use too. */
import { loadStubs } from "#book/client/code-check.ts";
import { course } from "#book/client/course-path.ts";
import { createElement } from "#book/client/create-element.ts";
import { isLocalServer } from "#book/client/local-api.ts";
import { recheckProgress, waitForScores } from "#book/client/progress.ts";
import { confirmSaved, readProgress, updateProgress } from "#book/client/progress-store.ts";
import { removeStored, writeStored } from "#book/client/storage.ts";
import {
  decodeWorkFile,
  describeNameClash,
  formatArchiveName,
  maxArchiveFiles,
  packWork,
  placeWork,
  readBroughtWork,
} from "#engine/course/work-archive.ts";
import { describePassingCode, findPassingCode } from "#engine/progress/passing-code.ts";
import { noProgressNote, planProgressImport } from "#engine/progress/transfer.ts";
import { pluralize } from "#lib/text";
import { encodeLosslessly, isValidText } from "#support/decode-text.ts";
import { readBrowserFiles } from "./file-storage.ts";
import { saveCurrentPasses } from "./passes.ts";
import { WorkspaceFiles } from "./workspace-files.ts";

/** The number of characters that an import must leave free in the browser's storage, so that typing can still be saved. */
const reservedLength = 300_000;

/** Downloads the changed and added files of all chapters, including unsaved edits, and the progress. */
export async function exportWork(): Promise<void> {
  const files = new Map<string, string | Uint8Array>(isLocalServer ? [] : readBrowserFiles());
  for (const { slug, changed, saver } of await WorkspaceFiles.listOpen())
    for (const [file, text] of Object.entries(isLocalServer ? changed : saver.unsaved)) {
      const exactText = saver.invalid[file];
      const path = ["exercises", slug, file].filter(Boolean).join("/");
      files.set(path, exactText === undefined ? text : encodeLosslessly(exactText));
    }
  const archive = packWork({ files, progress: readProgress() });
  const href = URL.createObjectURL(new Blob([archive as BlobPart], { type: "application/zip" }));
  createElement("a", { href, download: formatArchiveName(new Date()) }).click();
  URL.revokeObjectURL(href);
}

/** Imports an archive, a folder or source files, and tells the reader what has changed. */
export async function importWork({ slug }: WorkspaceFiles, uploads: readonly File[]): Promise<void> {
  if (uploads.length === 0) return;
  const plan = await planImport(slug, uploads).catch(({ message }: Error) =>
    alert(`Nothing was imported. ${message}`),
  );
  if (!plan || !(await confirmImport(plan.changes))) return;
  for (const { workspace, file, text } of plan.changes)
    await workspace.replaceConfirmed(new Map([[file, text]]), "before the import");
  const kept = plan.progress === undefined ? [noProgressNote] : await addProgress(plan.progress);
  recheckProgress();
  for (const workspace of await WorkspaceFiles.listOpen()) await saveCurrentPasses(workspace);
  const failure = plan.changes.map(({ workspace }) => workspace.saver.failure).find(Boolean);
  const lines = [
    `Imported ${pluralize(plan.changes.length, "changed file")}${plan.progress ? " and the progress" : ""}.`,
    ...(failure ? [`${failure} The files will be gone when you leave this page.`] : []),
    ...plan.skipped,
    ...kept,
    ...plan.changes.map(({ path }) => path),
  ];
  alert(lines.join("\n"));
}

interface ImportedFile {
  readonly workspace: WorkspaceFiles;
  readonly file: string;
  readonly text: string;
  readonly path: string;
}

/** Returns whether the reader agrees to replace whatever work they have in some files. */
async function confirmImport(changes: readonly ImportedFile[]): Promise<boolean> {
  const replaced = changes.filter(({ workspace, file }) => workspace.isChanged(file));
  const texts = new Map(changes.map(({ path, text }) => [path, text]));
  const passing = await findPassingCode(
    texts,
    await waitForScores(),
    Object.keys(course),
    WorkspaceFiles.fingerprint,
  );
  const lines = [
    ...(passing.parts.length > 0 ? [describePassingCode(passing)] : []),
    `Replace your work in ${pluralize(replaced.length, "file")}? Each one's history will keep your version.`,
    ...replaced.map(({ path }) => path),
  ];
  return replaced.length === 0 || confirm(lines.join("\n"));
}

/** Works out which files an import would change. Throws a message for the reader if it can't go ahead. */
async function planImport(slug: string, uploads: readonly File[]) {
  const { files, skipped, progress } = await readUploads(slug, uploads);
  // Whatever the browser holds must fit into the next export, along with the files that the reader has yet to edit.
  const saved = [...readBrowserFiles().keys()];
  if (new Set([...saved, ...files.keys()]).size > maxArchiveFiles / 2)
    throw new Error(`The book can hold at most ${maxArchiveFiles / 2} files.`);
  const changes: ImportedFile[] = [];
  // Each entry of the progress is stored under a longer key than it has in the archive.
  let length = 3 * JSON.stringify(progress ?? {}).length;
  for (const [path, bytes] of files) {
    // The browser stores text, so it would lose any bytes that aren't valid.
    if (!isValidText(bytes)) throw new Error(`${path} isn't Unicode text. Save it as UTF-8, and try again.`);
    const text = decodeWorkFile(bytes) as string;
    const [, folder = "", file = ""] = /^exercises\/(?:([^/]+)\/)?(.*)$/.exec(path) ?? [];
    const workspace = await WorkspaceFiles.open(folder);
    const siblings = [...workspace.files, "index.ts"].map((name) => `exercises/${folder}/${name}`);
    const clash = describeNameClash(path, [...saved, ...siblings, ...changes.map((change) => change.path)]);
    if (clash) throw new Error(clash);
    // An untouched stub is nobody's work, and must not replace any.
    if (text === workspace.stub(file) || text === workspace.text(file)) continue;
    changes.push({ workspace, file, text, path });
    // The old text only moves, to a backup.
    length += JSON.stringify([path, text, workspace.stub(file)]).length;
  }
  // Where storage is blocked, an import is the only way to resume downloaded work.
  if (hasRoom(0) && !hasRoom(length + reservedLength))
    throw new Error(
      "Your browser's storage for this site has no room for it. In a clone, use npm run unpack.",
    );
  return { changes, skipped, progress };
}

function hasRoom(length: number): boolean {
  const isStored = writeStored("room", "x".repeat(length));
  removeStored("room");
  return isStored;
}

async function readUploads(slug: string, uploads: readonly File[]) {
  const brought = uploads.map((upload) => ({
    path: upload.webkitRelativePath || upload.name,
    size: upload.size,
    read: async () => new Uint8Array(await upload.arrayBuffer()),
  }));
  const [first, ...others] = new Set(brought.map(({ path }) => path.replace(/\/.*/, "")));
  if (others.length > 0 && brought.some(({ path }) => /\.zip$/i.test(path)))
    throw new Error("Choose one archive at a time.");
  const chapters = Object.keys(course);
  const work = await readBroughtWork(others.length > 0 ? "Your selection" : (first ?? ""), brought, chapters);
  const loadAllStubs = async () =>
    new Map(await Promise.all(chapters.map(async (each) => [each, await loadStubs(each)] as const)));
  const files = await placeWork(work, loadAllStubs, async (problem) => {
    if (confirm(`${problem} Import into ${slug}, which is open?`)) return slug;
    throw new Error("Open the editor in the right chapter, and import there.");
  });
  return { ...work, files };
}

/** Adds an archive's progress. Returns a sentence for whatever it leaves out. */
async function addProgress(archived: unknown): Promise<string[]> {
  const { event, notes } = planProgressImport(archived, readProgress());
  updateProgress(event);
  if (!(await confirmSaved())) notes.push("The progress couldn't be saved, so keep the archive.");
  return notes;
}
