import { diff3Merge } from "node-diff3";
import { listStoredKeys, readStoredJson, removeStored, writeStored } from "#book/client/storage.ts";
import type { FileBackup } from "#engine/course/backups/backup-store.ts";
import { editReasons } from "#engine/course/backups/edit-reasons.ts";
import { attempt } from "#support/attempt.ts";
import type { FileContents, FileStorage } from "./file-storage.ts";

/** An edit that hasn't reached the store yet, and the stored text that it replaces. */
interface UnsavedEdit {
  readonly text: string;
  readonly expected: string;
  /** An earlier edit that was on its way to the store, and may have taken the place of `expected`. */
  readonly sent?: string | undefined;
  /** Whether the edit is more than typing. */
  readonly isUnmergeable?: boolean;
}

const retryDelayMs = 2000;

/** Reads a stored conflict, which is JSON with a `text`. Up to release 2.3, it was only the text. */
const parseConflict = (stored: string): string => attempt(() => JSON.parse(stored).text) ?? stored;

/**
 * Keeps the editor's copy of a chapter in sync with a store, without ever discarding either side's text.
 *
 * Whatever a change replaces becomes a backup first, unless the reader types over their own typing. Every save is a
 * compare-and-set. If the file changed in the meantime, the edit becomes a backup. Typing on other lines is then merged
 * into the file, and in any other case the store wins.
 * Failed saves are retried. If the store saves after a delay, edits first go to a write-ahead log in localStorage, from
 * which the next page load recovers them.
 */
export class FileSaver {
  /** The reason why saving currently fails, as a sentence for the reader. */
  failure: string | undefined;
  /**
   * For each file that was changed elsewhere, its text before that: as the reader last edited it here, or else as it was first
   * shown. It stays until the file has that text again, or the reader dismisses it. It is as `decodeLosslessly` reads it.
   */
  readonly conflicts = new Map<string, string>();
  /** The files that aren't valid text, as `decodeLosslessly` reads them. They can be replaced, but not edited. */
  invalid: FileContents = {};
  readonly #slug: string;
  readonly #storage: FileStorage;
  readonly #notify: (changedFile?: string) => void;
  /** The last text that the store is known to have held. */
  readonly #saved = new Map<string, string>();
  readonly #unsaved = new Map<string, string>();
  /** The label of the backup that each file's stored text needs before the unsaved edit replaces it. */
  readonly #reasons = new Map<string, string>();
  /** The last text that the reader typed here. */
  readonly #typed = new Map<string, string>();
  /** The files whose unsaved edit is more than typing. An undo or a whole version means nothing on top of another text. */
  readonly #unmergeable = new Set<string>();
  readonly #sent = new Map<string, string>();
  /** This tab's prefix in the write-ahead log. */
  readonly #logPrefix: string;
  /** Reads and writes run one at a time, so that a slow read can't undo a later write. */
  #queue: Promise<unknown> = Promise.resolve();
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `notify` gets each file that another tab or program changes, and no file if only `failure` or `conflicts` may have changed. */
  constructor(slug: string, storage: FileStorage, notify: (changedFile?: string) => void) {
    this.#slug = slug;
    this.#storage = storage;
    this.#notify = notify;
    this.#logPrefix = `unsaved/${slug}/${Date.now()}-${Math.random()}/`;
  }

  /** Reads the files, and starts following the store. Rejects if the store can't be read. */
  async start(): Promise<void> {
    const { texts, invalid = {} } = await this.#storage.read();
    for (const [file, text] of Object.entries(texts)) this.#saved.set(file, text);
    this.invalid = invalid;
    if (this.#storage.saveDelayMs > 0) await this.#recoverEdits();
    await this.#refreshConflicts();
    this.#storage.onChange(() => this.#enqueue(() => this.#refresh()));
    // A page in the background may be closed without notice, and one that was suspended has missed events.
    document.addEventListener("visibilitychange", () =>
      this.#enqueue(() => (document.hidden ? this.#save() : this.#refresh())),
    );
    addEventListener("beforeunload", (event) => this.failure && event.preventDefault());
  }

  /** The current text of each file, including unsaved edits. */
  get texts(): FileContents {
    return Object.fromEntries([...this.#saved, ...this.#unsaved]);
  }

  /** The edits that the store doesn't have yet. */
  get unsaved(): FileContents {
    return Object.fromEntries(this.#unsaved);
  }

  /** Saves what the reader has typed, or has brought back with Undo or Redo. */
  edit(file: string, text: string, isUndo = false): void {
    const isOwn = this.#typed.has(file) && this.#typed.get(file) === this.texts[file];
    if (isOwn || !isUndo) this.#typed.set(file, text);
    if (isUndo) this.#unmergeable.add(file);
    if (!isOwn) this.#replace(file, text, isUndo ? editReasons.undo : editReasons.typing);
    // While saving works, an unsaved edit is only the last few keystrokes.
    else if (isUndo && this.failure) this.#replace(file, text, editReasons.undoneTyping);
    else this.#change(file, text, isUndo ? editReasons.undoneTyping : undefined);
  }

  /** Replaces a file's text. `reason` labels the backup of the old one, as in "before the import". */
  replace(file: string, text: string, reason: string): void {
    this.#unmergeable.add(file);
    this.#replace(file, text, reason);
  }

  #replace(file: string, text: string, reason: string): void {
    const unsaved = this.#unsaved.get(file);
    if (unsaved !== undefined) this.#enqueue(() => this.#storage.addBackup(file, unsaved, reason));
    this.#change(file, text, reason);
  }

  /** Like `replace`, but a backup on disk comes back with its exact bytes. Rejects with a message for the reader. */
  async restore(file: string, { text, checksum }: FileBackup, reason: string): Promise<void> {
    await this.flush();
    if (checksum === undefined && text === this.texts[file]) return;
    if (checksum === undefined || this.#unsaved.has(file)) {
      this.replace(file, text, reason);
      this.#notify(file);
    } else {
      // In the queue, no read can take this for a change from elsewhere.
      const restoring = this.#queue.then(() => this.#storage.restore?.(file, checksum, reason));
      this.#queue = restoring.then(() => this.#refresh(file)).catch(() => {});
      await restoring;
    }
    await this.flush();
  }

  /** Dismisses a file's conflict. Both versions remain, as the file or among its backups. */
  settle(file: string): void {
    this.conflicts.delete(file);
    this.#notify();
    this.#enqueue(async () => {
      await this.#storage.writeConflict(file, undefined);
      await this.#refreshConflicts();
    });
  }

  #change(file: string, text: string, reason: string | undefined): void {
    if (reason && !this.#reasons.has(file)) this.#reasons.set(file, reason);
    this.#unsaved.set(file, text);
    this.#updateLog(file);
    this.#scheduleSave(this.#storage.saveDelayMs);
  }

  /** Saves any edits without waiting for further keystrokes. */
  async flush(): Promise<void> {
    this.#scheduleSave(0);
    await this.#queue;
  }

  #scheduleSave(delayMs: number): void {
    const save = () => this.#enqueue(() => this.#save());
    clearTimeout(this.#timer);
    if (delayMs === 0) save();
    else this.#timer = setTimeout(save, delayMs);
  }

  #enqueue(task: () => Promise<unknown>): void {
    this.#queue = this.#queue.then(task).catch(reportError);
  }

  async #save(): Promise<void> {
    let failure: string | undefined;
    for (const file of [...this.#unsaved.keys()])
      await this.#saveFile(file).catch(({ message }: Error) => {
        failure = message;
      });
    if (this.conflicts.size > 0) await this.#refreshConflicts();
    if (failure) this.#scheduleSave(retryDelayMs);
    if (failure === this.failure) return;
    this.failure = failure;
    this.#notify();
  }

  async #saveFile(file: string): Promise<void> {
    const text = this.#unsaved.get(file) as string;
    const expected = this.#saved.get(file) ?? "";
    // An edit during the request replaces `text`, and has a reason of its own.
    const reason = this.#reasons.get(file);
    this.#reasons.delete(file);
    this.#sent.set(file, text);
    const stored = await this.#storage.write(file, text, expected, reason).catch((error) => {
      if (reason) this.#reasons.set(file, reason);
      throw error;
    });
    this.#saved.set(file, stored);
    const latest = this.#unsaved.get(file) as string;
    if (stored !== text || stored === latest) this.#unsaved.delete(file);
    const canMerge = !this.#unmergeable.has(file) && stored !== expected;
    if (!this.#unsaved.has(file)) this.#unmergeable.delete(file);
    if (stored !== text && stored !== latest) await this.#reconcile(file, latest, expected, canMerge);
    this.#updateLog(file);
    if (stored !== text) await this.#refresh();
    else if (file in this.invalid) await this.#refresh(file);
  }

  /** Deals with an edit that was made to `base`, although the file has another text by now. */
  async #reconcile(file: string, text: string, base: string, canMerge: boolean): Promise<void> {
    const versions = [text, base, this.texts[file] ?? ""];
    const [ours = [], old = [], theirs = []] = versions.map((each) => each.split("\n"));
    const regions = diff3Merge(ours, old, theirs);
    if (canMerge && regions.every(({ ok }) => ok))
      this.#replace(file, regions.flatMap(({ ok = [] }) => ok).join("\n"), editReasons.typing);
    this.conflicts.set(file, text);
    // The editor must show the new text at once, or the next keystroke would overwrite it.
    this.#notify(file);
    await this.#storage.addBackup(file, text, "your edit that conflicted");
    await this.#storage.writeConflict(file, JSON.stringify({ text }));
  }

  /** Takes over what the store has. Every change is from elsewhere, except in a file that this page has just `replaced`. */
  async #refresh(replaced?: string): Promise<void> {
    // A store that is unreachable now is noticed by the next save.
    const { texts, invalid = {} } = (await this.#storage.read().catch(() => undefined)) ?? {};
    if (!texts) return;
    const wasInvalid = this.invalid;
    this.invalid = invalid;
    let hasChanged = false;
    for (const file of new Set([...this.#saved.keys(), ...Object.keys(texts)])) {
      const text = texts[file];
      const before = this.#saved.get(file);
      // For a file with an unsaved edit, the compare-and-set will detect the change.
      if (this.#unsaved.has(file) || (text === before && invalid[file] === wasInvalid[file])) continue;
      const isVersionBefore = !this.conflicts.has(file) || this.#typed.get(file) === before;
      if (before !== undefined && file !== replaced && isVersionBefore)
        this.conflicts.set(file, wasInvalid[file] ?? before);
      if (text === undefined) this.#saved.delete(file);
      else this.#saved.set(file, text);
      this.#notify(file);
      hasChanged = true;
    }
    if (hasChanged || this.conflicts.size > 0) await this.#refreshConflicts();
  }

  /** The store also knows what was changed while no page was open. */
  async #refreshConflicts(): Promise<void> {
    const stored = await this.#storage.readConflicts().catch(() => ({}));
    for (const [file, conflict] of Object.entries(stored)) this.conflicts.set(file, parseConflict(conflict));
    for (const [file, text] of this.conflicts) {
      if (text !== (this.invalid[file] ?? this.#saved.get(file))) continue;
      this.conflicts.delete(file);
      await this.#storage.writeConflict(file, undefined);
    }
    this.#notify();
  }

  #updateLog(file: string): void {
    if (this.#storage.saveDelayMs === 0) return;
    const text = this.#unsaved.get(file);
    const expected = this.#saved.get(file) ?? "";
    if (text === undefined) removeStored(this.#logPrefix + file);
    else
      writeStored(this.#logPrefix + file, {
        text,
        expected,
        sent: this.#sent.get(file),
        isUnmergeable: this.#unmergeable.has(file),
      } satisfies UnsavedEdit);
  }

  /** Takes over the edits that earlier pages logged but didn't save, oldest first. */
  async #recoverEdits(): Promise<void> {
    for (const key of listStoredKeys(`unsaved/${this.#slug}/`)) {
      const file = key.slice(key.lastIndexOf("/") + 1);
      const edit = readStoredJson<UnsavedEdit>(key);
      const current = this.texts[file] ?? "";
      if (edit && edit.text !== current) {
        if (![edit.expected, edit.sent].includes(current))
          await this.#reconcile(file, edit.text, edit.expected, !edit.isUnmergeable);
        else if (edit.isUnmergeable) this.replace(file, edit.text, editReasons.typing);
        else this.#replace(file, edit.text, editReasons.typing);
      }
      removeStored(key);
    }
  }
}
