import { existsSync } from "node:fs";
import { join } from "node:path";
import { Writable } from "node:stream";
import type { Plugin } from "vite";
import type { Reporter, TestModule, TestSpecification, Vitest } from "vitest/node";
import type { CompiledSubmission } from "../compiler/compile-files.ts";
import { findTestFile } from "../course/chapters.ts";
import { exercisePath, folders, projectRoot } from "../course/paths.ts";
import { type Pool, type PoolJob, type PoolResult, type SuiteResult, workerNodeFlags } from "./pool.ts";
import type { SerializedError } from "./worker/explain-error.ts";

/** Runs the suites as what they are, test files of vitest, each in a fork of its own. That takes longer than warm forks, and has vitest's page. */
export class VitestPool implements Pool {
  readonly #root: string;
  readonly #vitest: Vitest;
  readonly #work: WorkPlugin;
  readonly #heard: Heard;

  private constructor(root: string, vitest: Vitest, work: WorkPlugin, heard: Heard) {
    this.#root = root;
    this.#vitest = vitest;
    this.#work = work;
    this.#heard = heard;
  }

  /** With `ui`, vitest serves its page, with writing and execution off. */
  static async open(root: string, { ui = false }: { readonly ui?: boolean } = {}): Promise<VitestPool> {
    const { createVitest } = await import("vitest/node");
    const [work, heard] = [new WorkPlugin(root), new Heard()];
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
        setupFiles: [join(projectRoot, "grader/runner/worker/vitest-setup.ts")],
        reporters: [heard],
        includeTaskLocation: ui,
        disableConsoleIntercept: true,
        // The watchdog has the say over time: it also ends what vitest cannot.
        testTimeout: 0,
        hookTimeout: 0,
        teardownTimeout: 1000,
        sequence: { sequencer: InOrder as never },
        include: [`${folders.suites}/[0-9][0-9]-*/*.test.ts`],
      },
      { plugins: [work], server: { watch: null }, logLevel: "silent" },
      { stdout: heard.listener(), stderr: heard.listener() },
    );
    await vitest.standalone();
    return new VitestPool(root, vitest, work, heard);
  }

  async run({ submission: work, suites, settings }: PoolJob): Promise<PoolResult> {
    this.#heard.forget();
    this.#work.current = work;
    const own = this.#vitest.getRootProject();
    for (const { moduleGraph } of Object.values(own.vite.environments)) moduleGraph.invalidateAll();
    const files = Object.fromEntries(
      suites.map((suite) => [findTestFile(this.#root, work.slug, suite), suite]),
    );
    own.provide("workbook", settings);
    own.provide("suites", files);
    await this.#vitest.runTestSpecifications(Object.keys(files).map((file) => own.createSpecification(file)));
    const { modules, strays, lastWords } = this.#heard;
    return {
      suites: modules.map((module) => resultOf(module, files[module.moduleId] ?? "")),
      uncaughtErrors: strays,
      rawOutput: lastWords,
    };
  }

  async cancel(): Promise<void> {
    await this.#vitest.cancelCurrentRun("keyboard-input");
  }

  /** Where vitest's page is. */
  get address(): string {
    return `http://localhost:${this.#vitest.vite.config.server.port}/__vitest__/`;
  }

  async close(): Promise<void> {
    await this.#vitest.close();
  }
}

function resultOf(module: TestModule, suite: string): SuiteResult {
  const tests = [...module.children.allTests()];
  const inState = (state: string) =>
    new Set(tests.filter((test) => test.result().state === state).map((test) => test.name));
  return {
    suite,
    errors: module.errors() as readonly SerializedError[],
    passed: inState("passed"),
    skipped: inState("skipped"),
    testNames: tests.map((test) => test.name),
  };
}

/** What vitest and its forks had to say about one run. */
class Heard implements Reporter {
  modules: readonly TestModule[] = [];
  strays: readonly SerializedError[] = [];
  lastWords = "";

  forget(): void {
    [this.modules, this.strays, this.lastWords] = [[], [], ""];
  }

  onTestRunEnd(modules: readonly TestModule[], strays: readonly unknown[]): void {
    this.modules = modules;
    // That a fork died is known from its journal, and is no error of the other parts.
    this.strays = (strays as readonly SerializedError[]).filter(
      ({ message = "" }) => !/^\[vitest-pool\]|^Worker exited/.test(message),
    );
  }

  listener(): Writable {
    return new Writable({
      write: (chunk, _encoding, done) => {
        if (this.lastWords.length < 20_000) this.lastWords += String(chunk);
        done();
      },
    });
  }
}

const prefix = "\0work:";

/** Says what `#work/NN-slug` is: a module that binds the work under test, as a warm fork does. */
class WorkPlugin implements Plugin {
  readonly name = "workbook:work";
  readonly enforce = "pre";
  current: CompiledSubmission | undefined;
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  resolveId = (id: string): string | undefined => {
    const [, kind, name = ""] = /^#(work|protocol|lib)\/([a-z0-9-]+)$/.exec(id) ?? [];
    if (kind === "work") return prefix + name;
    const path =
      kind === "lib"
        ? join(projectRoot, "lib", name, "index.ts")
        : exercisePath(this.#root, name, "protocol.ts");
    return kind !== undefined && existsSync(path) ? path : undefined;
  };

  load = (id: string): string | undefined =>
    id.startsWith(prefix) && this.current ? moduleOf(this.current) : undefined;
}

function moduleOf(work: CompiledSubmission): string {
  const names = work.libraries.map((name) => JSON.stringify(name));
  const exported = Object.keys(work.exports);
  return [
    `import { loadSubmission } from ${JSON.stringify(join(projectRoot, "grader/runner/worker/module-loader.ts"))};`,
    ...names.map((name, i) => `import * as library${i} from ${name};`),
    `const libraries = { ${names.map((name, i) => `${name}: library${i}`).join(", ")} };`,
    `const work = await loadSubmission(${JSON.stringify(work)}, libraries);`,
    ...exported.map((name, i) => `const export${i} = work[${JSON.stringify(name)}];`),
    `export { ${exported.map((name, i) => `export${i} as ${name}`).join(", ")} };`,
  ].join("\n");
}

/** Runs the parts as they are given: the one that a learner has changed comes first. */
class InOrder {
  async sort(specifications: TestSpecification[]): Promise<TestSpecification[]> {
    return specifications;
  }
  async shard(specifications: TestSpecification[]): Promise<TestSpecification[]> {
    return specifications;
  }
}
