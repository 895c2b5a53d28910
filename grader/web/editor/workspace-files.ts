import type { SubmissionSource } from "../../compiler/compile-files.ts";
import { findNotStartedParts } from "../../runner/score.ts";
import { isLocalServer } from "../client/local-api.ts";
import {
  createBrowserStorage,
  createFolderStorage,
  createMemoryStorage,
  type FileContents,
  type FileStorage,
} from "./file-storage.ts";
import { fetchStarterProperties, propertiesFile, supportsProperties } from "./properties-pane.tsx";

const stubs = import.meta.glob<FileContents>("../../suites/[0-9][0-9]-*/stubs.json", { import: "default" });
const libraries = Object.keys(import.meta.glob("../../../lib/*/index.ts")).map(
  (path) => path.split("/").at(-2) ?? "",
);

/** A chapter's files as the editor sees them: the stubs, overlaid with the reader's edits. */
export class WorkspaceFiles {
  readonly slug: string;
  readonly #stubs: FileContents;
  readonly #storage: FileStorage;
  #edits: { [file: string]: string } = {};

  private constructor(slug: string, stubs: FileContents, storage: FileStorage) {
    this.slug = slug;
    this.#stubs = stubs;
    this.#storage = storage;
    for (const [file, text] of Object.entries(storage.texts)) this.#update(file, text);
  }

  /** Opens the reader's own files or, if `shared` is given, the files from a shared link. */
  static async open(slug: string, shared?: FileContents): Promise<WorkspaceFiles> {
    const texts = await stubs[`../../suites/${slug}/stubs.json`]?.();
    const properties = supportsProperties ? await fetchStarterProperties(slug) : {};
    const openStorage = () => (isLocalServer ? createFolderStorage(slug) : createBrowserStorage(slug));
    return new WorkspaceFiles(
      slug,
      { ...texts, ...properties },
      shared ? createMemoryStorage(shared) : await openStorage(),
    );
  }

  /** Calls the listener with the name of each file that another program changes. */
  onExternalChange(listener: (file: string) => void): void {
    this.#storage.onExternalChange((file, text) => {
      if (text === this.text(file)) return;
      this.#update(file, text);
      listener(file);
    });
  }

  /** The files that differ from the stubs. */
  get changed(): FileContents {
    return { ...this.#edits };
  }

  /** The names of the editable files. */
  get files(): string[] {
    return [...new Set([...Object.keys(this.#stubs), ...Object.keys(this.#edits)])].filter(
      (file) => file !== "index.ts" && file !== "protocol.ts",
    );
  }

  /** The text of protocol.ts, which is read-only. */
  get protocol(): string {
    return this.#stubs["protocol.ts"] ?? "";
  }

  text(file: string): string {
    return this.#edits[file] ?? this.#stubs[file] ?? "";
  }

  isChanged(file: string): boolean {
    return this.#edits[file] !== undefined;
  }

  write(file: string, text: string): void {
    this.#update(file, text);
    this.#storage.save(file, text, !this.isChanged(file));
  }

  #update(file: string, text: string): void {
    if (text === this.#stubs[file]) delete this.#edits[file];
    else this.#edits[file] = text;
  }

  reset(file: string): void {
    this.write(file, this.#stubs[file] ?? "");
  }

  /** The parts whose stubs are still unchanged. */
  get notStarted(): ReadonlySet<string> {
    return findNotStartedParts(
      Object.values(this.#stubs),
      this.files.map((file) => this.text(file)),
    );
  }

  /** Returns the files in the form that the compiler takes. */
  toSource(): SubmissionSource {
    return {
      slug: this.slug,
      files: this.files
        .filter((file) => file !== propertiesFile)
        .sort()
        .map((file) => ({ file, path: `exercises/${this.slug}/${file}`, text: this.text(file) })),
      indexes: [this.#stubs["index.ts"] ?? ""],
      libraries,
    };
  }
}
