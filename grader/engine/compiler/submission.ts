/* The forms that a submission takes before and after it is compiled. */

import type { ChapterLayer } from "../course/layers.ts";
import type { TodoCall } from "../course/rubric.ts";
import type { FunctionOutline } from "./list-functions.ts";
import type { CostProbe } from "./transforms/cost-probes.ts";
import type { ModuleImport } from "./transforms/rewrite-modules.ts";

/** A source file of a submission, read from disk or from the editor. */
export interface SourceFile {
  /** The file name, such as "hash.ts", or "12-raft/log.ts" in a layer. */
  readonly file: string;
  /** The path to show in messages and stack traces. */
  readonly path: string;
  readonly text: string;
  /** If set, the file is rejected with this message, and isn't parsed. */
  readonly error?: string;
}

/** The source code of a submission, which is the input of `compileFiles`. */
export interface SubmissionSource {
  readonly slug: string;
  readonly files: readonly SourceFile[];
  /**
   * The contents of index.ts in each overlay folder, base first. The exports of all versions are merged, so grading
   * still works if a learner breaks the file.
   */
  readonly indexes: readonly string[];
  /** The names of the available libraries, such as "sim". */
  readonly libraries: readonly string[];
  /** The earlier chapters that it imports, if any. Their files are among `files`. */
  readonly layerOptions?: readonly LayerOptions[] | undefined;
  /** Takes the place of `layerOptions` after `chooseLayers`. */
  readonly layers?: readonly LayerChoice[] | undefined;
  /**
   * If set, the code records the line that requests each effect and has probes, which slows it down. The chapter's
   * original stubs, by file name, tell the learner's functions from the supplied ones.
   */
  readonly lineTracking?: { readonly stubs: { readonly [file: string]: string } } | undefined;
}

/** A compiled file of a submission. If the file was rejected, it has an `error` and no code. */
export interface CompiledFile {
  readonly file: string;
  readonly path: string;
  /** The reason why the file was rejected, including its path and line. */
  readonly error?: string;
  /** Marks a file that was rejected for a line with bytes that aren't valid text. */
  readonly hasInvalidText?: true;
  /** Whether loading the file only defines things. It is absent if the file was rejected, and so never runs. */
  readonly isInert?: boolean;
  /** The body of a function that the module loader runs. */
  readonly code: string;
  readonly imports: readonly ModuleImport[];
  /** The "file:line" of each loop and function. The instrumented code refers to them by index. */
  readonly locations: readonly string[];
  /** What cost tests insert into `code`, in order. */
  readonly costProbes: readonly CostProbe[];
  /** Whether the code names a float array, such as `Float64Array`. It can't get hold of one in any other way. */
  readonly hasFloatArrays: boolean;
  /** The probes in `code`, if it was compiled with line tracking. */
  readonly probes?: FileProbes;
}

/** A compiled submission. It is plain data, so that it can be sent to a worker. */
export interface CompiledSubmission {
  readonly slug: string;
  /** Maps each export of index.ts to the file that defines it. */
  readonly exports: { readonly [name: string]: string };
  readonly files: readonly CompiledFile[];
  /** The `#lib/*` and `#protocol/*` modules that the files import. */
  readonly libraries: readonly string[];
  /** The earlier chapters that it imports, if any. Their files are among `files`. */
  readonly layers?: readonly LayerChoice[];
  /** The calls of `todo` in the chapter's own files. */
  readonly todos: readonly TodoCall[];
}

/** What `chooseLayers` needs to know about a layer, apart from the learner's files. */
export interface LayerOptions extends Pick<ChapterLayer, "slug" | "parts"> {
  readonly substitute: readonly SourceFile[] | undefined;
  readonly isAbsent: boolean;
  readonly isReplaced?: boolean;
}

/** The code that a submission runs as one of its layers. */
export interface LayerChoice {
  /** The layer's slug, such as "12-raft". */
  readonly chapter: string;
  readonly isSubstitute: boolean;
  /** The parts that the layer needs and in which the learner still has a `todo`. If the chapter is absent, all of them. */
  readonly unfinishedParts: readonly string[];
  /** Those of its `optionalParts` that still have a `todo`, if there are any and its other parts are finished. */
  readonly unfinishedOptionalParts?: readonly string[];
}

/** The probes of a file, and what a diagnosis needs to know about its code. */
export interface FileProbes {
  /** The kind and line of each probe. The code refers to them by index. */
  readonly probes: readonly (readonly [kind: ProbeKind, line: number])[];
  readonly functions: readonly ProbedFunction[];
  /** The source text, for quoting lines. */
  readonly source: string;
}

/**
 * What a probe reports.
 *
 * - `"entry"`, `"block"`: a function, or a loop body or a case, is entered.
 * - `"statement"`: an expression statement is reached.
 * - `"true"`, `"false"`: a condition has that value.
 * - `"tie"`: the operands of `<`, `<=`, `>` or `>=` are equal.
 */
export type ProbeKind = "entry" | "block" | "statement" | "true" | "false" | "tie";

/** A function of the submission, and how it relates to the stub. */
export interface ProbedFunction extends Omit<FunctionOutline, "code"> {
  /** Whether the function came with the exercise, and is unchanged. */
  readonly isSupplied: boolean;
  /** The parts whose `todo` the function has in the stub. */
  readonly parts: readonly string[];
}
