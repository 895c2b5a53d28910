import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { biomeScript } from "#authoring/carry/carry-edits.ts";
import type { DerivedFile } from "#authoring/derived-files.ts";
import { matchTitles } from "#authoring/test-run/select-tests.ts";
import type { ChapterTarget } from "#engine/compiler/targets.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { ResultCache } from "#engine/runner/result-cache.ts";
import { pluralize } from "#lib/text";
import { displayPath, writeFileAtomic } from "#support/files.ts";
import { red } from "#support/style.ts";
import { runProcessSync } from "#support/subprocess.ts";

/** What `npm run check` was asked to do. */
export interface ChapterCheckRequest extends ChapterTarget {
  readonly update: boolean;
  readonly luck: boolean;
  /** The only variants to grade. If it is empty, all are graded. */
  readonly variantNames: readonly string[];
  /** About one mutant in this many is tested. */
  readonly sample: number;
}

/** The command that runs Biome's formatter and linter. */
export const biome = [process.execPath, biomeScript, "check"];

export const vitestConfig = join(projectRoot, "grader/vitest.config.ts");

/** Runs the tools of one stage of `npm run check`, and prints and counts what they find. */
export class ChapterCheck {
  readonly request: ChapterCheckRequest;
  /** The advice for whatever is merely out of date. */
  readonly updateAdvice: string;
  problemCount = 0;

  /** @param command The command that repeats this stage. */
  constructor(request: ChapterCheckRequest, command: string) {
    this.request = request;
    this.updateAdvice = `To rewrite what is out of date: ${command} -- --update`;
  }

  print(text: string): void {
    console.log(`  ${text.trimEnd().replace(/\n(?=.)/g, "\n    ")}`);
  }

  fail(...problems: readonly string[]): void {
    for (const problem of problems) this.print(`${red("✗")} ${problem}`);
    this.problemCount += problems.length;
  }

  /** Leaves out the problems that name another chapter and not this one, and prints their number. */
  omitOtherChapters(problems: readonly string[]): string[] {
    const slugs = listChapters(projectRoot);
    const own = problems.filter(
      (text) => text.includes(this.request.slug) || !slugs.some((slug) => text.includes(slug)),
    );
    if (own.length < problems.length)
      this.print(`Ignoring ${pluralize(problems.length - own.length, "problem")} in other chapters.`);
    return own;
  }

  /** Returns the results of earlier checks of some code. Each has its own cache, since one keeps only a few versions of a part. */
  openCache(name: string): ResultCache {
    return new ResultCache(
      projectRoot,
      Boolean(process.env.WORKBOOK_STATELESS),
      join("check", this.request.slug, name),
    );
  }

  /** Writes outdated files if that was requested, and otherwise reports them. */
  sync(files: readonly DerivedFile[]): void {
    for (const { path, text, reason } of files) {
      if (!this.request.update) {
        this.fail(`${displayPath(path)} is out of date: ${reason}.\n${this.updateAdvice}`);
        continue;
      }
      writeFileAtomic(path, text);
      if (!/\.(md|tsv)$/.test(path)) this.run([...biome, "--write", path]);
      this.print(`${displayPath(path)} was updated.`);
    }
  }

  /** Runs a program in the project's root. Returns its output if it succeeds, and otherwise reports that. */
  run([program = "", ...args]: readonly string[], advise = (_output: string) => ""): string {
    const { status, stdout, stderr, summary } = runProcessSync(program, args, { cwd: projectRoot });
    const output = (stdout + stderr).trim();
    if (status === 0) return output;
    this.fail(`${output || summary}\n${advise(output)}`);
    return "";
  }

  /** Runs the project's test files whose paths contain one of `filters`, except for the tests whose titles name only other chapters. */
  async runTests(mode: "test" | "ci" | "full", filters: readonly string[], title = ""): Promise<void> {
    const { createVitest } = await import("vitest/node");
    const vitest = await createVitest("test", {
      config: vitestConfig,
      mode,
      testNamePattern: `^(?=.*(${matchTitles([this.request.slug])})).*${title}`,
      watch: false,
      maxWorkers: 1,
      reporters: [{}],
      passWithNoTests: true,
    });
    try {
      const { testModules, unhandledErrors } = await vitest.start([...filters]);
      for (const error of unhandledErrors) this.fail((error as Error).message);
      // A chapter's folder needn't have tests, but a file that has been renamed must not go unchecked.
      for (const filter of filters.filter((each) => !each.endsWith("/")))
        if (!testModules.some(({ moduleId }) => moduleId.includes(filter)))
          this.fail(`No test file matches "${filter}". Correct that name in grader/cli/check/.`);
      for (const module of testModules) {
        for (const suite of [module, ...module.children.allSuites()])
          for (const { message } of suite.errors()) this.fail(`${displayPath(module.moduleId)}: ${message}`);
        for (const test of module.children.allTests("failed"))
          for (const error of test.result().errors ?? [])
            this.#reportAssertion(`${test.fullName} (${displayPath(module.moduleId)})`, error);
      }
    } finally {
      await vitest.close();
    }
  }

  /** Most of these tests expect an empty list of problems, which reads better than its diff. */
  #reportAssertion(
    title: string,
    error: Partial<Record<"message" | "expected" | "actual" | "diff", string>>,
  ): void {
    const { message = "", expected = "", actual = "", diff = "" } = error;
    const items = actual.split(/\n(?= {2}[^ }\]]|\]$)/).slice(1, -1);
    if (!/^(Array )?\[\]$/.test(expected) || items.length === 0) {
      this.fail(`Failed: ${title}\n${message}\n${stripVTControlCharacters(diff).slice(0, 1500)}`);
      return;
    }
    const all = items.map((item) => item.replace(/^ *"|",$/g, ""));
    const problems = title.includes(this.request.slug) ? all : this.omitOtherChapters(all);
    const details = [message.replace(/expected \[.*/s, ""), ...problems].join("\n").trim();
    if (problems.length > 0) this.fail(`Failed: ${title}\n${details}`);
  }
}
