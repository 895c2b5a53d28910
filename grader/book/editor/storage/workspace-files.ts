import { checkCode, loadStubs } from "#book/client/code-check.ts";
import { isLocalServer } from "#book/client/local-api.ts";
import { waitForScores } from "#book/client/progress.ts";
import { addLayers, type LayerReader } from "#engine/compiler/add-layers.ts";
import type { SourceFile, SubmissionSource } from "#engine/compiler/submission.ts";
import type { FileBackup, PassBackup } from "#engine/course/backups/backup-store.ts";
import type { CodePass } from "#engine/course/backups/passed-code.ts";
import {
  getFileLayer,
  listLayerSlugs,
  selectLayerFiles,
  toExercisePath,
  toLayerFiles,
} from "#engine/course/layers.ts";
import {
  type CodeFingerprinter,
  describePassingCode,
  findPassingCode,
  passingCodeAssurance,
} from "#engine/progress/passing-code.ts";
import type { LayerSources } from "../grading/request.ts";
import { FileSaver } from "./file-saver.ts";
import {
  createBrowserStorage,
  createFolderStorage,
  type FileContents,
  type FileStorage,
} from "./file-storage.ts";
import { fetchSubstitute, type UnsealedSubstitute } from "./substitutes.ts";

const libraries = Object.keys(import.meta.glob("../../../../lib/*/index.ts")).map(
  (path) => path.split("/").at(-2) ?? "",
);

/** The reader's own files of each chapter. The editor and the figures share them, unsaved edits included. */
const openChapters = new Map<string, Promise<WorkspaceFiles>>();

/** The changes that this edition of the book makes to the stub of a file that the reader has already edited. */
export interface StubUpdate {
  readonly oldStub: string;
  readonly newStub: string;
}

/** A text, or a backup, which may have bytes that its text doesn't tell. */
export type FileVersion = string | FileBackup;

/** Returns the text of a version. */
export const getText = (version: FileVersion): string =>
  typeof version === "string" ? version : version.text;

/** A chapter's files as the editor sees them: the stubs, overlaid with the reader's edits. */
export class WorkspaceFiles {
  readonly slug: string;
  /** Saves typing, and knows its failures and conflicts. To replace a whole file, use `replace` here, which protects passes. */
  readonly saver: FileSaver;
  /** Whether there was no room to back up the code of the latest pass. */
  isPassUnsaved = false;
  readonly #stubs: FileContents;
  readonly #storage: FileStorage;
  readonly #layers = new Map<string, { own: WorkspaceFiles; substitute: UnsealedSubstitute | undefined }>();
  readonly #changeListeners: ((file: string) => void)[] = [];
  readonly #statusListeners: (() => void)[] = [];

  private constructor(slug: string, stubs: FileContents, storage: FileStorage) {
    this.slug = slug;
    this.#stubs = stubs;
    this.#storage = storage;
    this.saver = new FileSaver(slug, storage, (file) => this.#notify(file));
  }

  /** Opens the reader's own files. */
  static open(slug: string): Promise<WorkspaceFiles> {
    const files = openChapters.get(slug) ?? WorkspaceFiles.#load(slug);
    openChapters.set(slug, files);
    files.catch(() => openChapters.delete(slug));
    return files;
  }

  /** Returns the chapters that this page has opened. */
  static async listOpen(): Promise<WorkspaceFiles[]> {
    const results = await Promise.allSettled(openChapters.values());
    return results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
  }

  static async #load(slug: string): Promise<WorkspaceFiles> {
    const texts = await loadStubs(slug);
    const storage = isLocalServer ? createFolderStorage(slug) : createBrowserStorage(slug, texts);
    const files = new WorkspaceFiles(slug, texts, storage);
    const openLayer = async (layer: string) => {
      const [own, substitute] = await Promise.all([WorkspaceFiles.open(layer), fetchSubstitute(layer)]);
      own.onExternalChange((file) => files.#notify(`${layer}/${file}`));
      files.#layers.set(layer, { own, substitute });
    };
    await Promise.all([files.saver.start(), ...listLayerSlugs(slug).map(openLayer)]);
    return files;
  }

  /** Calls the listener with the name of each file that changes by other means than typing. */
  onExternalChange(listener: (file: string) => void): void {
    this.#changeListeners.push(listener);
  }

  /** Calls the listener whenever the saver's `failure` or `conflicts`, a stub update or the backups may have changed. */
  onStatusChange(listener: () => void): void {
    this.#statusListeners.push(listener);
  }

  #notify(changedFile?: string): void {
    if (changedFile) for (const listener of this.#changeListeners) listener(changedFile);
    for (const listener of this.#statusListeners) listener();
  }

  /** The files that differ from the stubs. */
  get changed(): FileContents {
    return Object.fromEntries(Object.entries(this.saver.texts).filter(([file]) => this.isChanged(file)));
  }

  /** The names of the editable files. */
  get files(): string[] {
    return Object.keys({ ...this.#stubs, ...this.changed }).filter(
      // An imported archive may have had tests and notes too, which are kept only for the next export.
      (file) => /^[\w-]+\.ts$/.test(file) && !["index.ts", "protocol.ts"].includes(file),
    );
  }

  /** Returns the text of one of the chapter's files, or of a layer's, such as "12-raft/log.ts". */
  text(file: string): string {
    const layer = this.#layers.get(getFileLayer(file) ?? "")?.own;
    if (layer) return layer.text(file.slice(layer.slug.length + 1));
    return this.saver.texts[file] ?? this.#stubs[file] ?? "";
  }

  /** Like `text`, for comparing versions. See `decodeLosslessly`. */
  exactText(file: string): string {
    const layer = this.#layers.get(getFileLayer(file) ?? "")?.own;
    return layer?.exactText(file.slice(layer.slug.length + 1)) ?? this.saver.invalid[file] ?? this.text(file);
  }

  /** Returns the text that a file had before the reader edited it. */
  stub(file: string): string {
    return this.#stubs[file] ?? "";
  }

  /** Saving a file that isn't valid text would destroy its bytes. */
  isEditable(file: string): boolean {
    return this.files.includes(file) && !(file in this.saver.invalid);
  }

  isChanged(file: string): boolean {
    return this.text(file) !== (this.#stubs[file] ?? "");
  }

  /** Resolves once what the reader has typed is saved, or has failed to be. */
  flush(): Promise<void> {
    return this.saver.flush();
  }

  /**
   * Replaces a file's whole text, and keeps the old one as a backup. `reason` labels that, as in "before the reset".
   * Returns false if the file has code that passes, and the reader chose to keep it.
   */
  replace(file: string, text: FileVersion, reason: string): Promise<boolean> {
    return this.replaceAll(new Map([[file, text]]), reason);
  }

  /** Like `replace`, for files that belong together. With a `question`, it asks even if none of their code passes. */
  async replaceAll(
    texts: ReadonlyMap<string, FileVersion>,
    reason: string,
    question?: string,
  ): Promise<boolean> {
    await this.flush();
    const changes = new Map(
      [...texts].map(([file, version]) => [
        toExercisePath(this.slug, file),
        typeof version === "string" ? version : (version.exactText ?? version.text),
      ]),
    );
    const passes = (await waitForScores()).filter(({ change }) => !change);
    const passing = await findPassingCode(changes, passes, [this.slug], WorkspaceFiles.fingerprint);
    const warning =
      passing.parts.length > 0 ? `${describePassingCode(passing)} ${passingCodeAssurance} ` : "";
    if ((warning || question) && !confirm(warning + (question ?? "Go on?"))) return false;
    await this.replaceConfirmed(texts, reason);
    return true;
  }

  /** Like `replaceAll`, once the reader has agreed. */
  async replaceConfirmed(texts: ReadonlyMap<string, FileVersion>, reason: string): Promise<void> {
    for (const [file, text] of texts) {
      if (typeof text !== "string") await this.saver.restore(file, text, reason);
      if (typeof text !== "string" || text === this.text(file)) continue;
      this.saver.replace(file, text, reason);
      this.#notify(file);
    }
    await this.flush();
  }

  /** Fingerprints the reader's code as it would be after some replacements. */
  static readonly fingerprint: CodeFingerprinter = async (slug, replacements, parts) => {
    const read = async (chapter: string) => {
      const folder = toExercisePath(chapter, "");
      const replaced = [...replacements].flatMap(([path, text]) =>
        path.startsWith(folder) ? [[path.slice(folder.length), text]] : [],
      );
      const { texts, invalid } = (await WorkspaceFiles.open(chapter)).saver;
      return { ...texts, ...invalid, ...Object.fromEntries(replaced) };
    };
    const layers = listLayerSlugs(slug).map(async (layer) => toLayerFiles(layer, await read(layer)));
    const texts = Object.assign(await read(slug), ...(await Promise.all(layers)));
    const reply = await checkCode({ slug, texts, parts });
    return parts.map(({ part }) => reply[part]?.code?.fingerprint);
  };

  /** Backs up the `needed` ones among some texts that have passed. */
  async savePass(texts: FileContents, needed: readonly string[], pass: CodePass): Promise<void> {
    const files = Object.fromEntries(needed.map((file) => [file, texts[file] ?? ""]));
    this.isPassUnsaved = !(await this.#storage.addPass(files, pass));
    this.#notify();
  }

  /** Returns a file's backups, newest first. */
  async listBackups(file: string): Promise<FileBackup[]> {
    return (await this.#storage.listBackups(file)).sort((a, b) => b.time - a.time);
  }

  /** Returns the chapter's passes, in no particular order. */
  listPasses(): Promise<PassBackup[]> {
    return this.#storage.listPasses();
  }

  reset(file: string): void {
    this.replace(file, this.#stubs[file] ?? "", "before the reset");
  }

  /** Returns how a file's stub has changed since the reader started editing it. A removed file's new stub is empty. */
  findStubUpdate(file: string): StubUpdate | undefined {
    const oldStub = this.#storage.getOriginalStub?.(file);
    const newStub = this.#stubs[file] ?? "";
    return oldStub === undefined || oldStub === newStub ? undefined : { oldStub, newStub };
  }

  /** Marks a file's stub update as handled. */
  adoptStub(file: string): void {
    this.#storage.adoptStub?.(file);
    this.#notify();
  }

  /** The compiler's option for a replay, in which effects record their lines. */
  get lineTracking(): SubmissionSource["lineTracking"] {
    return { stubs: this.#stubs };
  }

  /** Returns the files in the form that the compiler takes, with their current text unless `texts` has another. */
  toSource(texts: FileContents = {}): SubmissionSource {
    const files = this.#listSourceFiles(this.files, texts);
    const readLayer: LayerReader = (layer, isSubstitute) => {
      const { own, substitute } = this.#layers.get(layer) ?? {};
      if (isSubstitute) return substitute?.files ?? [];
      return own?.text("index.ts")
        ? own.#listSourceFiles([...own.files, "index.ts"], selectLayerFiles(texts, layer))
        : [];
    };
    const indexes = [...new Set([this.#stubs["index.ts"] ?? "", this.text("index.ts")])];
    return addLayers({ slug: this.slug, files, indexes, libraries }, readLayer);
  }

  /** The layers' files as the editor may show them, by their paths in a learner's project. A substitute has only its types. */
  get visibleLayerFiles(): FileContents {
    const files = [...this.#layers].flatMap(([layer, { own, substitute }]) => {
      if (!own.text("index.ts"))
        return substitute ? [[toExercisePath(layer, "index.ts"), substitute.types]] : [];
      return own.#listSourceFiles([...own.files, "index.ts"], {}).map(({ path, text }) => [path, text]);
    });
    return Object.fromEntries(files);
  }

  /** The submissions with which to find out whether a layer is at fault. */
  get layerSources(): LayerSources {
    return new Map([...this.#layers].map(([layer, { own }]) => [layer, own.toSource()]));
  }

  #listSourceFiles(names: readonly string[], texts: FileContents): SourceFile[] {
    return names
      .toSorted()
      .map((file) => ({ file, path: toExercisePath(this.slug, file), text: texts[file] ?? this.text(file) }));
  }
}
