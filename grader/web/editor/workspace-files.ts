import type { SubmissionSource } from "../../compiler/compile-files.ts";
import { findNotStartedParts } from "../../runner/score.ts";
import { isLocalServer } from "../client/local-api.ts";
import { browserShelf, type FileStorage, folderShelf, noShelf, type Texts } from "./file-storage.ts";
import { canClaim, claimsFile, firstClaims } from "./properties-pane.tsx";

const stubs = import.meta.glob<Texts>("../../suites/[0-9][0-9]-*/stubs.json", { import: "default" });
const libraries = Object.keys(import.meta.glob("../../../lib/*/index.ts")).map(
  (path) => path.split("/").at(-2) ?? "",
);

/** The files of a chapter as a reader has them: the stubs, with what they wrote over them. */
export class WorkspaceFiles {
  readonly slug: string;
  readonly #stubs: Texts;
  readonly #shelf: FileStorage;
  #own: { [file: string]: string } = {};

  private constructor(slug: string, stubs: Texts, shelf: FileStorage) {
    this.slug = slug;
    this.#stubs = stubs;
    this.#shelf = shelf;
    for (const [file, text] of Object.entries(shelf.texts)) this.#take(file, text);
  }

  /** A reader's own work, or what somebody sent them. */
  static async open(slug: string, sent?: Texts): Promise<WorkspaceFiles> {
    const texts = await stubs[`../../suites/${slug}/stubs.json`]?.();
    const claims = canClaim ? await firstClaims(slug) : {};
    const own = () => (isLocalServer ? folderShelf(slug) : browserShelf(slug));
    return new WorkspaceFiles(slug, { ...texts, ...claims }, sent ? noShelf(sent) : await own());
  }

  /** Calls back with the name of a file that another program has changed. */
  onOutside(heard: (file: string) => void): void {
    this.#shelf.onOutside((file, text) => {
      if (text === this.text(file)) return;
      this.#take(file, text);
      heard(file);
    });
  }

  /** The files that differ from the stubs. */
  get changed(): Texts {
    return { ...this.#own };
  }

  get files(): string[] {
    return [...new Set([...Object.keys(this.#stubs), ...Object.keys(this.#own)])].filter(
      (file) => file !== "index.ts" && file !== "protocol.ts",
    );
  }

  /** The contract. A reader cannot change it. */
  get protocol(): string {
    return this.#stubs["protocol.ts"] ?? "";
  }

  text(file: string): string {
    return this.#own[file] ?? this.#stubs[file] ?? "";
  }

  isChanged(file: string): boolean {
    return this.#own[file] !== undefined;
  }

  write(file: string, text: string): void {
    this.#take(file, text);
    this.#shelf.keep(file, text, !this.isChanged(file));
  }

  #take(file: string, text: string): void {
    if (text === this.#stubs[file]) delete this.#own[file];
    else this.#own[file] = text;
  }

  reset(file: string): void {
    this.write(file, this.#stubs[file] ?? "");
  }

  /** Parts whose stubs all stand as they were. */
  get untouched(): ReadonlySet<string> {
    return findNotStartedParts(
      Object.values(this.#stubs),
      this.files.map((file) => this.text(file)),
    );
  }

  /** All as the grader wants it. */
  written(): SubmissionSource {
    return {
      slug: this.slug,
      files: this.files
        .filter((file) => file !== claimsFile)
        .sort()
        .map((file) => ({ file, path: `exercises/${this.slug}/${file}`, text: this.text(file) })),
      indexes: [this.#stubs["index.ts"] ?? ""],
      libraries,
    };
  }
}
