import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { getOptionalFile, getPageName } from "#engine/course/chapter-text.ts";
import { chapterPath, folders, projectRoot } from "#engine/course/paths.ts";
import { loadInProcess, resolveWorkAttribute } from "#engine/runner/load-in-process.ts";
import { UsageError } from "#support/usage-error.ts";

type Tables = { readonly [name: string]: string };

/** A chapter's two pages show figures from the same measurements, which take seconds. */
const tablesBySlug = new Map<string, Promise<Tables>>();

/**
 * Supplies the content of a chapter's `figure=NAME` blocks. It comes from the `figures` function in the suite's
 * `measurements.ts`, which runs the solution and any wrong answers that it needs. That function is called at most once.
 * It can also supply the data of a diagram, as JSON.
 */
export class ChapterMeasurements {
  readonly #slug: string;
  readonly #modulePath: string;
  readonly #usedNames = new Set<string>();

  /** Takes the path of the chapter's Markdown file. */
  constructor(path: string) {
    this.#slug = getPageName(path);
    this.#modulePath = `${folders.suites}/${this.#slug}/measurements.ts`;
  }

  /** Returns the text of the named figure, and marks the figure as used. */
  async render(name: string): Promise<string> {
    const table = (await this.#getTables())[name];
    if (table === undefined) throw new UsageError(`${this.#modulePath} has no figure named ${name}`);
    this.#usedNames.add(name);
    return table;
  }

  /** Returns an error message for each figure that neither was passed to `render` nor is on the optional page. */
  async reportUnused(): Promise<string[]> {
    const optionalPath = chapterPath(projectRoot, getOptionalFile(this.#slug));
    const optionalWords = existsSync(optionalPath) ? readFileSync(optionalPath, "utf8").split(/\s/) : [];
    const unused = Object.keys(await this.#getTables()).filter(
      (name) => !this.#usedNames.has(name) && !optionalWords.includes(`figure=${name}`),
    );
    return unused.map(
      (name) => `${this.#modulePath} computes the figure ${name}, but the chapter doesn't show it`,
    );
  }

  #getTables(): Promise<Tables> {
    return tablesBySlug.getOrInsertComputed(this.#slug, () => this.#measure());
  }

  async #measure(): Promise<Tables> {
    const path = join(projectRoot, this.#modulePath);
    if (!existsSync(path)) return {};
    const { figures } = await import(pathToFileURL(path).href);
    const load = (target: string) => loadInProcess(resolveWorkAttribute(this.#slug, target));
    const loadWrongAnswer = (name: string) => load(`${folders.suites}/${this.#slug}/wrong/${name}`);
    return figures(await load(folders.solutions), loadWrongAnswer);
  }
}
