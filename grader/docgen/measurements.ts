import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { UsageError } from "../course/chapters.ts";
import { projectRoot } from "../course/paths.ts";
import { loadInProcess, resolveWorkAttribute } from "../runner/load-in-process.ts";

/**
 * The numbers of a chapter, which come from runs: `text figure=NAME` is what `figures` in the `figures.ts` of its folder in grader/ gives for
 * the solutions, and for wrong answers by their names. They are made when the first one is needed.
 */
export class ChapterMeasurements {
  readonly #slug: string;
  readonly #source: string;
  readonly #quoted = new Set<string>();
  #made: Promise<{ readonly [name: string]: string }> | undefined;

  /** `path` is that of the chapter's text. */
  constructor(path: string) {
    this.#slug = basename(path, ".md");
    this.#source = `grader/${this.#slug}/figures.ts`;
  }

  async quote(name: string): Promise<string> {
    const figure = (await this.#all())[name];
    if (figure === undefined) throw new UsageError(`${this.#source} makes no figure ${name}`);
    this.#quoted.add(name);
    return figure;
  }

  /** A sentence for each figure that is made, and stands nowhere in the text. */
  async unused(): Promise<string[]> {
    const names = Object.keys(await this.#all()).filter((name) => !this.#quoted.has(name));
    return names.map((name) => `${this.#source} makes the figure ${name}, and the chapter does not show it`);
  }

  #all() {
    this.#made ??= this.#make();
    return this.#made;
  }

  async #make(): Promise<{ readonly [name: string]: string }> {
    const source = join(projectRoot, this.#source);
    if (!existsSync(source)) return {};
    const { figures } = await import(source);
    const wrong = (name: string) =>
      loadInProcess(resolveWorkAttribute(this.#slug, `grader/${this.#slug}/wrong/${name}`));
    return figures(await loadInProcess(resolveWorkAttribute(this.#slug, "solutions")), wrong);
  }
}
