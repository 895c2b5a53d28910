import { countCall, countIteration, resetStepBudget, takeRunawayLocation, todo } from "#lib/exercise";
import type { CompiledFile, CompiledSubmission } from "../../compiler/compile-files.ts";
import { submissionConsole } from "./console.ts";
import { evaluate } from "./evaluate.ts";
import { lastLocation } from "./last-location.ts";
import { getSettings } from "./settings.ts";
import type { LoadedSubmission, SubmissionExports } from "./submission-exports.ts";

/** A file of the work could not be loaded, or lacks an export. The message says which, why, and what to do. */
export class ModuleLoadError extends Error {
  override readonly name = "NotLoaded";
}

/*
 * Imports are read through getters that swallow errors, so at the end of the stack they are suddenly undefined. What the work
 * calls is therefore held by constants, and modules are handed to it as plain objects.
 */
const [countRound, countEntry] = [countIteration, countCall];

/** Each name with what takes its value; or with the name under which it goes out again. */
type Wanted = readonly (readonly [name: string, to: string | ((value: unknown) => void)])[];
type Body = (scope: Scope) => Promise<void>;
/** What the calls mean that guard.ts adds. */
interface Guards {
  readonly __round: (site: number, count: number) => void;
  readonly __enter: (site: number) => void;
}
interface Scope extends Guards {
  readonly __import: (from: string, wanted: Wanted) => Promise<void>;
  readonly __export: (name: string, read: () => unknown) => void;
  readonly console: typeof submissionConsole;
}
const scopeNames: readonly (keyof Scope)[] = ["__import", "__export", "__round", "__enter", "console"];

const works = new Map<string, LoadedSubmission>();
let onLoading: (file: string | undefined) => void = () => {};

/** Tells the listener which file is being loaded for the first time, and then that none is. */
export function setLoadingListener(listener: (file: string | undefined) => void): void {
  onLoading = listener;
}

/** Whether a frame of a stack stands in the work. Lines and columns are those that the learner wrote. */
export function toSubmissionLocation(path: string, line: number): string | undefined {
  for (const work of works.values()) if (work.hasPath(path)) return `${path}:${line}`;
  return undefined;
}

/** Called by the module that stands for `#work/NN-slug`: the exports of the work, each bound apart. */
export async function loadSubmission(
  work: CompiledSubmission,
  libraries: { [name: string]: unknown },
): Promise<SubmissionExports> {
  return await registerSubmission(work.slug, new BoundWork(work, libraries));
}

/** From here on, this is the chapter's work. */
export async function registerSubmission(slug: string, bound: LoadedSubmission): Promise<SubmissionExports> {
  works.set(slug, bound);
  const first = await bound.instantiate();
  onLoading(undefined);
  onLoading = () => {};
  return first;
}

/** Tells the listener. */
export function reportLoading(file: string): void {
  onLoading(file);
}

/**
 * The work again, with module variables of its own: what one node keeps outside of itself, another does not find.
 * The test file must have imported `#work/NN-slug`.
 */
export async function instantiateSubmission(number: string): Promise<SubmissionExports> {
  const [, work] = [...works].find(([slug]) => slug.startsWith(number)) ?? [];
  if (!work) throw new Error(`import the #work of chapter ${number} before asking for a realm of it`);
  return await work.instantiate();
}

/** What of a chapter's work could not be loaded, and why. */
export function getLoadErrors(slug: string): string[] {
  return [...(works.get(slug)?.loadErrors ?? [])];
}

class BoundWork implements LoadedSubmission {
  readonly #work: CompiledSubmission;
  readonly #libraries: { [name: string]: object } = {};
  /** Files that failed in one realm: they would in all, and a runaway loop takes its time. */
  readonly #failures = new Map<string, string>();
  readonly #bodies = new Map<string, Body>();
  /** What is to be done when a file has been loaded: others that form a circle with it wait for its values. */
  readonly #waiting = new Map<SubmissionExports, (() => void)[]>();
  /** What is told by the stand-ins of exports that are not there. */
  readonly loadErrors = new Set<string>();
  readonly #guards: ReadonlyMap<string, Guards>;

  constructor(work: CompiledSubmission, libraries: { [name: string]: unknown }) {
    this.#work = work;
    for (const name in libraries) this.#libraries[name] = { ...(libraries[name] as object) };
    // The count of rounds is not the work's to set back.
    if ("#lib/exercise" in libraries) this.#libraries["#lib/exercise"] = { todo };
    for (const [file, why] of Object.entries(getSettings().unloadableFiles ?? {}))
      this.#failures.set(file, why);
    let before = 0;
    this.#guards = new Map(
      work.files.map(({ file, locations: sites }) => {
        const guards = guardsFor(sites, before);
        before += sites.length;
        return [file, guards];
      }),
    );
  }

  hasPath(path: string): boolean {
    return this.#work.files.some((file) => file.path === path);
  }

  /** A life of all the files: each is loaded once, in order, and a failure stays with the file that has it. */
  async instantiate(): Promise<SubmissionExports> {
    const loaded = new Map<string, SubmissionExports | ModuleLoadError>();
    const result: SubmissionExports = {};
    for (const [name, file] of Object.entries(this.#work.exports)) {
      const exports = await this.#load(file, loaded);
      if (exports instanceof ModuleLoadError) result[name] = this.#standIn(exports.message);
      else if (name in exports) result[name] = exports[name];
      else
        result[name] = this.#standIn(
          `${this.#pathOf(file)} does not export ${name}: write \`export\` before it, as the stub did.`,
        );
    }
    return result;
  }

  #standIn(why: string): () => never {
    this.loadErrors.add(why);
    return standIn(why);
  }

  async #load(
    name: string,
    loaded: Map<string, SubmissionExports | ModuleLoadError>,
  ): Promise<SubmissionExports | ModuleLoadError> {
    // A file that is being loaded further up gives what it has so far, as ES modules in a circle do.
    const known = loaded.get(name);
    if (known) return known;
    const file = this.#work.files.find((candidate) => candidate.file === name);
    const failed = (why: string) => {
      const failure = new ModuleLoadError(why);
      this.#failures.set(name, why);
      loaded.set(name, failure);
      return failure;
    };
    const before = this.#failures.get(name) ?? file?.error;
    if (before) return failed(before);
    if (!file) {
      const meant = `${name.replace(/\.js$/, "")}.ts`;
      if (this.#work.files.some((other) => other.file === meant))
        return failed(`An import asks for "./${name}", and the file is called ${meant}: write "./${meant}".`);
      const number = this.#work.slug.slice(0, 2);
      return failed(
        `${name} is missing: \`npm run reset ${number}\` brings the stub back, and keeps your other files in another folder.`,
      );
    }
    const exports: SubmissionExports = {};
    loaded.set(name, exports);
    resetStepBudget();
    onLoading(name);
    try {
      await this.#body(file)(this.#scope(file, exports, loaded));
      // Plain values from now on: a work's exports do not change once they are there.
      for (const exported of Object.keys(exports)) {
        Object.defineProperty(exports, exported, { value: exports[exported], enumerable: true });
      }
      for (const set of this.#waiting.get(exports) ?? []) set();
      this.#waiting.delete(exports);
      return exports;
    } catch (error) {
      return failed(error instanceof ModuleLoadError ? error.message : this.#sentence(file, error));
    } finally {
      resetStepBudget();
      takeRunawayLocation();
    }
  }

  #scope(
    file: CompiledFile,
    exports: SubmissionExports,
    loaded: Map<string, SubmissionExports | ModuleLoadError>,
  ): Scope {
    return {
      __import: async (from, wanted) => {
        const given = await this.#import(
          file,
          from,
          wanted.map(([name]) => name),
          loaded,
        );
        for (const [name, to] of wanted) this.#link(given, name, to, exports);
      },
      __export: (exported, read) => define(exports, exported, read),
      ...(this.#guards.get(file.file) as Guards),
      console: submissionConsole,
    };
  }

  #link(given: SubmissionExports, name: string, to: Wanted[number][1], exports: SubmissionExports): void {
    if (typeof to === "string") {
      const names =
        name === "*" ? Object.keys(given).map((one) => [one, one] as const) : [[name, to] as const];
      for (const [inner, outer] of names) define(exports, outer, () => given[inner]);
      return;
    }
    const set = () => to(name === "*" ? given : given[name]);
    try {
      set();
    } catch {
      // It is still being loaded, further up in the circle.
      this.#waiting.set(given, [...(this.#waiting.get(given) ?? []), set]);
    }
  }

  async #import(
    file: CompiledFile,
    from: string,
    names: string[],
    loaded: Map<string, SubmissionExports | ModuleLoadError>,
  ): Promise<SubmissionExports> {
    const library = this.#libraries[from] as SubmissionExports | undefined;
    if (library) {
      const missing = names.find((name) => name !== "default" && name !== "*" && !(name in library));
      if (missing)
        throw new ModuleLoadError(`${file.path} imports ${missing} from ${from}, which has no such export.`);
      return library;
    }
    if (!from.startsWith("./")) return {};
    const target = await this.#load(from.slice(2), loaded);
    if (target instanceof ModuleLoadError) throw new ModuleLoadError(target.message);
    const missing = names.find((name) => name !== "*" && !(name in target));
    if (missing && this.#isDone(from, loaded)) {
      throw new ModuleLoadError(`${file.path} imports ${missing} from "${from}", which does not export it.`);
    }
    return target;
  }

  #isDone(from: string, loaded: Map<string, SubmissionExports | ModuleLoadError>): boolean {
    return Object.keys(loaded.get(from.slice(2)) ?? {}).length > 0;
  }

  /** Compiled once for all realms. */
  #body(file: CompiledFile): Body {
    let body = this.#bodies.get(file.file);
    if (!body) {
      // On one line with the code, so that its lines are those of the file.
      const text = `"use strict"; (async ({ ${scopeNames.join(", ")} }) => { ${file.code}\n})`;
      body = evaluate(text, file.path) as Body;
      this.#bodies.set(file.file, body);
    }
    return body;
  }

  #pathOf(name: string): string {
    return this.#work.files.find((file) => file.file === name)?.path ?? name;
  }

  #sentence(file: CompiledFile, error: unknown): string {
    const thrown = error instanceof Error ? error : new Error(String(error));
    const frame = new RegExp(`${verbatim(file.path)}:(\\d+):\\d+`).exec(thrown.stack ?? "");
    const where = frame && `${file.path}:${frame[1]}`;
    if (thrown.name === "RunawayLoop") return `${thrown.message} It did so while the file was loaded.`;
    return `${where ?? file.path} throws while it is loaded: ${thrown.message}.`;
  }
}

/** A file numbers its own loops and functions; the lifeline numbers those of the whole work, so `before` says how many come before. */
function guardsFor(sites: readonly string[], before: number): Guards {
  return {
    __round: (number, count) => {
      lastLocation[0] = before + number;
      countRound(sites[number] as string, count);
    },
    __enter: (number) => {
      lastLocation[0] = before + number;
      countEntry(sites[number] as string);
    },
  };
}

function define(exports: SubmissionExports, name: string, read: () => unknown): void {
  Object.defineProperty(exports, name, { enumerable: true, configurable: true, get: read });
}

/** Takes the place of an export that is not there: calling it, or making one, says why. */
function standIn(why: string): () => never {
  return function notLoaded(): never {
    throw new ModuleLoadError(why);
  };
}

function verbatim(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
}
