import type { CompiledSubmission } from "../../compiler/compile-files.ts";
import type { QuestionBankEntry } from "../../course/question.ts";

/** What a run is told from outside. It crosses into the forks, so it is data. */
export interface RunSettings {
  /** The base seed: the same one gives the same verdict. */
  readonly seed: number;
  /** How many nemesis runs a campaign does. */
  readonly runs: number;
  /** Where the forks write what happens. */
  readonly journalFolder?: string;
  /** Tests, by suite, that an earlier attempt has finished: they do not run again. */
  readonly finishedTests?: { readonly [suite: string]: readonly string[] };
  /** Files of the work, by name, that never come back from being loaded, and the sentence that says so: they are left out. */
  readonly unloadableFiles?: { readonly [file: string]: string };
  /** Whether a part ends with its first test that does not pass. */
  readonly stopAtFirstFailure?: boolean;
  /** For `npm run replay`. */
  readonly replay?: { readonly line: string; readonly slug: string };
  /** For what a failing run is told by. */
  readonly retell?: RetellSettings;
  /** For questions about the work: which ones, and the folder for `0.json`, `1.json` … */
  readonly ask?: {
    readonly slug: string;
    readonly folder: string;
    readonly picked: readonly QuestionBankEntry[];
  };
  /** For a chapter without suites: the examples that it prints, each a built script of its own. */
  readonly tried?: { readonly slug: string; readonly examples: readonly TriedExample[] };
  /** For `npm run properties`. */
  readonly claims?: ClaimSettings;
}

export interface ClaimSettings {
  /** The file with the claims. */
  readonly file: CompiledSubmission;
  /** The designs to try them on, by the names of their tests. */
  readonly designs: { readonly [test: string]: CompiledSubmission };
  readonly runs: ChosenRuns;
  /** Only the claims with these names; all unless told. */
  readonly names?: readonly string[];
  /** Whether the designs are right ones: then a claim that falls is told as a story, and tried no further. */
  readonly areRight: boolean;
}

/** The runs of a chapter in which claims are judged. */
export interface ChosenRuns {
  /** The scenarios that the tests of a part use. */
  readonly own: readonly string[];
  /** Whether all campaigns of the chapter are run, since a part has no tests with runs. */
  readonly all: boolean;
}

export interface TriedExample {
  readonly place: string;
  readonly file: string;
  readonly prints: readonly string[];
}

/** What a fork is to retell, and where it puts it: `0.json`, `1.json` … in the folder. */
export interface RetellSettings {
  readonly slug: string;
  readonly folder: string;
  /** The replay strings. */
  readonly runs: readonly string[];
}

export const defaultSeed = 0;
export const defaultRuns = 200;

let current: RunSettings = { seed: defaultSeed, runs: defaultRuns };

/** The settings of this run; the defaults outside of one. */
export function getSettings(): RunSettings {
  return current;
}

export function setSettings(next: RunSettings): void {
  current = next;
}
