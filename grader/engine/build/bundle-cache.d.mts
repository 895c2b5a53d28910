/*
 * Unless noted otherwise, each function returns the path of a cached bundle, and rebuilds the bundle first if any of
 * its sources has changed.
 */

/** Bundles one of the grader's own programs as an ES module. */
export declare function bundleProgram(
  name:
    | "worker"
    | "cluster-node"
    | "sql-engine"
    | "history-checker"
    | "history-viewer"
    | "compiler"
    | "tokenizer"
    | "change-finder"
    | "find-submission"
    | "class-job"
    | "update-finisher"
    | "book-bundler"
    | "book-renderer"
    | "book-server",
): Promise<string>;
/** Bundles the thread that finds language traps, and the rules that it loads. */
export declare function bundleTrapFinder(): Promise<{ main: string; rules: string }>;
/** Bundles the CLI together with one command, whose file is relative to the project root. */
export declare function bundleCli(file: string): Promise<string>;
/** Bundles a program that runs inside a sandbox. */
export declare function bundleSandboxProgram(name: "sandbox" | "escapes" | "intake"): Promise<string>;
/** Bundles the browser script of the trace viewer. */
export declare function bundleViewer(scenePath?: string): Promise<string>;
/** Bundles a chapter's test files, scenarios and questions, for a worker to load. */
export declare function bundleSuites(root: string, slug: string): Promise<string>;
/** The module that gives suites `expect` and `test.each`, relative to the project's root. */
export declare const vitestApiFile: string;
/** Returns whether an import must resolve to `vitestApiFile`. A suite that uses only `test` doesn't pay for loading it. */
export declare function needsVitestApi(id: string, importer?: string): Promise<boolean>;
/** Returns the "file:line" of the first [line, column] in a bundle of suites that is their own code. It rebuilds them. */
export declare function findSuiteLine(
  root: string,
  slug: string,
  frames: number[][],
): Promise<string | undefined>;
/** Bundles a module that exports a task, for a worker to load. */
export declare function bundleTask(file: string): Promise<string>;
/** Bundles the run-time exports of a chapter's protocol.ts and those of its layers, for a worker to load. */
export declare function bundleProtocol(
  root: string,
  slug: string,
  layers: readonly string[],
): Promise<string>;
/** Evaluates a chapter's rubric and caches it as JSON. */
export declare function bundleRubric(root: string, slug: string): Promise<string>;
/** Bundles TypeScript source code for a worker to load. Returns the bundled code, and doesn't cache it. */
export declare function bundleText(text: string): Promise<string>;

/** Returns a hash of the texts, as 16 hexadecimal digits. */
export declare function hashTexts(texts: readonly (string | Uint8Array)[]): string;
/** Returns a hash of a file's content, or "missing". It rereads the file only if that may have changed. */
export declare function hashFile(path: string): string;
