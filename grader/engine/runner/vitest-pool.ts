import { existsSync } from "node:fs";
import { join, sep } from "node:path";
import { Writable } from "node:stream";
import type { Plugin } from "vite";
import type { Reporter, TestModule, TestSpecification, Vitest } from "vitest/node";
import { needsVitestApi, vitestApiFile } from "../build/bundle-cache.mjs";
import type { CompiledSubmission } from "../compiler/compile-files.ts";
import { findTestFile } from "../course/chapters.ts";
import { exercisePath, folders, projectRoot } from "../course/paths.ts";
import { type Pool, type PoolJob, type PoolResult, type SuiteResult, workerNodeFlags } from "./pool.ts";
import type { SerializedError } from "./worker/explain-error.ts";

/** Spells a path as Vite does. Importing Vite's own function would load all of Vite at the start of every command. */
function normalizePath(path: string): string {
  return path.replaceAll(sep, "/");
}

/** Runs the suites with vitest itself, each in a new process. This is slower than `WorkerPool`, but supports `--ui`. */
export class VitestPool implements Pool {
  readonly #root: string;
  readonly #vitest: Vitest;
  readonly #plugin: SubmissionPlugin;
  readonly #reporter: CollectingReporter;

  private constructor(root: string, vitest: Vitest, plugin: SubmissionPlugin, reporter: CollectingReporter) {
    this.#root = root;
    this.#vitest = vitest;
    this.#plugin = plugin;
    this.#reporter = reporter;
  }

  /** Starts vitest. With `ui`, it also serves its web UI, with file editing and code execution disabled. */
  static async open(root: string, { ui = false }: { readonly ui?: boolean } = {}): Promise<VitestPool> {
    const { createVitest } = await import("vitest/node");
    const [plugin, reporter] = [new SubmissionPlugin(root), new CollectingReporter()];
    const vitest = await createVitest(
      "test",
      {
        config: false,
        root,
        dir: root,
        watch: ui,
        ui,
        open: false,
        api: ui ? { allowWrite: false, allowExec: false } : false,
        pool: "forks",
        isolate: true,
        maxWorkers: 2,
        execArgv: workerNodeFlags,
        setupFiles: [join(projectRoot, "grader/engine/runner/worker/vitest-setup.ts")],
        reporters: [reporter],
        includeTaskLocation: ui,
        disableConsoleIntercept: true,
        // Timeouts are left to the watchdog, which unlike vitest can interrupt synchronous code.
        testTimeout: 0,
        hookTimeout: 0,
        teardownTimeout: 1000,
        sequence: { sequencer: FifoSequencer as never },
        include: [`${folders.suites}/[0-9][0-9]-*/*.test.ts`],
      },
      { plugins: [plugin], server: { watch: null }, logLevel: "silent" },
      { stdout: reporter.createOutputStream(), stderr: reporter.createOutputStream() },
    );
    await vitest.standalone();
    return new VitestPool(root, vitest, plugin, reporter);
  }

  async run({ submission, suites, settings }: PoolJob): Promise<PoolResult> {
    this.#reporter.reset();
    this.#plugin.current = submission;
    const project = this.#vitest.getRootProject();
    for (const { moduleGraph } of Object.values(project.vite.environments)) moduleGraph.invalidateAll();
    const files = Object.fromEntries(
      suites.map((suite) => [normalizePath(findTestFile(this.#root, submission.slug, suite) ?? ""), suite]),
    );
    project.provide("workbook", settings);
    project.provide("suites", files);
    await this.#vitest.runTestSpecifications(
      Object.keys(files).map((file) => project.createSpecification(file)),
    );
    const { modules, uncaughtErrors, rawOutput } = this.#reporter;
    return {
      suites: modules.map((module) => toSuiteResult(module, files[module.moduleId] ?? "")),
      uncaughtErrors,
      rawOutput,
    };
  }

  async cancel(): Promise<void> {
    await this.#vitest.cancelCurrentRun("keyboard-input");
  }

  /** The URL of vitest's web UI. */
  get address(): string {
    return `http://localhost:${this.#vitest.vite.config.server.port}/__vitest__/`;
  }

  async close(): Promise<void> {
    await this.#vitest.close();
  }
}

function toSuiteResult(module: TestModule, suite: string): SuiteResult {
  const tests = [...module.children.allTests()];
  const getNamesInState = (state: string) =>
    new Set(tests.filter((test) => test.result().state === state).map((test) => test.name));
  return {
    suite,
    errors: module.errors() as readonly SerializedError[],
    passed: getNamesInState("passed"),
    skipped: getNamesInState("skipped"),
    testNames: tests.map((test) => test.name),
  };
}

/** Collects the results and the output of one vitest run. */
class CollectingReporter implements Reporter {
  modules: readonly TestModule[] = [];
  uncaughtErrors: readonly SerializedError[] = [];
  rawOutput = "";

  reset(): void {
    [this.modules, this.uncaughtErrors, this.rawOutput] = [[], [], ""];
  }

  onTestRunEnd(modules: readonly TestModule[], uncaughtErrors: readonly unknown[]): void {
    this.modules = modules;
    // A worker's death is detected from its journal. Counting it as an uncaught error would fail the other parts too.
    this.uncaughtErrors = (uncaughtErrors as readonly SerializedError[]).filter(
      ({ message = "" }) => !/^\[vitest-pool\]|^Worker exited/.test(message),
    );
  }

  createOutputStream(): Writable {
    return new Writable({
      write: (chunk, _encoding, done) => {
        if (this.rawOutput.length < 20_000) this.rawOutput += String(chunk);
        done();
      },
    });
  }
}

const virtualPrefix = "\0work:";

/** Resolves `#work/NN-slug` to a virtual module that loads the current submission the way `WorkerPool` does. */
class SubmissionPlugin implements Plugin {
  readonly name = "workbook:submission";
  readonly enforce = "pre";
  current: CompiledSubmission | undefined;
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  /** Vitest resolves its own name before any plugin can, so the import is rewritten instead. */
  transform = async (code: string, id: string) => {
    if (!(await needsVitestApi("vitest", id))) return undefined;
    const path = JSON.stringify(normalizePath(join(projectRoot, vitestApiFile)));
    return { code: code.replace(/(?<=from )["']vitest["']/g, () => path), map: null };
  };

  resolveId = (id: string): string | undefined => {
    const [, kind, name = ""] = /^#(work|protocol|lib)\/([a-z0-9-]+)$/.exec(id) ?? [];
    if (kind === "work") return virtualPrefix + name;
    const path =
      kind === "lib"
        ? join(projectRoot, "lib", name, "index.ts")
        : exercisePath(this.#root, name, "protocol.ts");
    return kind !== undefined && existsSync(path) ? normalizePath(path) : undefined;
  };

  load = (id: string): string | undefined =>
    id.startsWith(virtualPrefix) && this.current ? generateSubmissionModule(this.current) : undefined;
}

function generateSubmissionModule(submission: CompiledSubmission): string {
  const names = submission.libraries.map((name) => JSON.stringify(name));
  const exported = Object.keys(submission.exports);
  return [
    `import { loadSubmission } from ${JSON.stringify(join(projectRoot, "grader/engine/runner/worker/module-loader.ts"))};`,
    ...names.map((name, i) => `import * as library${i} from ${name};`),
    `const libraries = { ${names.map((name, i) => `${name}: library${i}`).join(", ")} };`,
    `const work = await loadSubmission(${JSON.stringify(submission)}, libraries);`,
    ...exported.map((name, i) => `const export${i} = work[${JSON.stringify(name)}];`),
    `export { ${exported.map((name, i) => `export${i} as ${name}`).join(", ")} };`,
  ].join("\n");
}

/** Makes vitest run the files in the order given. */
class FifoSequencer {
  async sort(specifications: TestSpecification[]): Promise<TestSpecification[]> {
    return specifications;
  }
  async shard(specifications: TestSpecification[]): Promise<TestSpecification[]> {
    return specifications;
  }
}
