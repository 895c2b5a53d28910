import type { CompiledSubmission } from "../../compiler/compile-files.ts";
import type { Pool, PoolJob, PoolResult } from "../../runner/pool.ts";

/** A suite has passed with these exports, which were made of this code. */
interface Pass {
  readonly suite: string;
  readonly used: readonly string[];
  readonly code: string;
}

/**
 * Runs suites on another host, and remembers with which code each suite has passed. With the same code and the same seeds, a suite does
 * exactly the same again, so a test needn't wait for that.
 */
export class CachingPool implements Pool {
  readonly #host: Pool;
  readonly #passes: Pass[] = [];

  constructor(host: Pool) {
    this.#host = host;
  }

  async run(job: PoolJob): Promise<PoolResult> {
    const result = await this.#host.run(job);
    for (const { suite, errors, testNames: names, passed, usedExports: used } of result.suites) {
      const isClean =
        errors.length + result.uncaughtErrors.length === 0 && names.every((name) => passed.has(name));
      if (isClean && used) this.#passes.push({ suite, used, code: codeOf(job.submission, used) });
    }
    return result;
  }

  /** Whether the suite has passed with a work that differs from this one only in files that the suite doesn't reach. */
  hasPassed(suite: string, work: CompiledSubmission): boolean {
    return this.#passes.some((pass) => pass.suite === suite && pass.code === codeOf(work, pass.used));
  }

  cancel(): Promise<void> {
    return this.#host.cancel();
  }

  close(): Promise<void> {
    return this.#host.close();
  }
}

/** The files of these exports, and all files that they import, as one text. */
function codeOf({ exports, files }: CompiledSubmission, used: readonly string[]): string {
  const homes = used.map((name) => exports[name]);
  const reached = new Set(homes);
  const texts: (string | undefined)[] = [];
  for (const name of reached) {
    const { code, imports = [] } = files.find(({ file }) => file === name) ?? {};
    texts.push(code);
    for (const { from } of imports) if (from.startsWith("./")) reached.add(from.slice(2));
  }
  return JSON.stringify([homes, texts]);
}
