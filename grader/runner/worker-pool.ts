import { type ChildProcess, spawn } from "node:child_process";
import { builtTasks, bundleProgram, bundleProtocol } from "../build/bundle-cache.mjs";
import { getSuitesScript } from "../course/chapters.ts";
import { type Pool, type PoolJob, type PoolResult, type SuiteResult, workerNodeFlags } from "./pool.ts";
import type { SerializedError } from "./worker/explain-error.ts";
import { readHeartbeat } from "./worker/heartbeat-file.ts";
import type { WorkerRequest, WorkerResponse } from "./worker/main.ts";
import type { SandboxCommand } from "./worker/sandbox-pool.ts";

/**
 * How long the first fork has had a core when a second joins it. A second fork first spends a second on its start, and on compiling what the
 * first one has compiled long ago, so it would bring the verdict on a short chapter no sooner.
 */
const secondAfterMs = 2_000;

export interface WorkerPoolOptions {
  /** Whether each suite gets a fork of its own, and does not begin where another has ended. */
  readonly isolate?: boolean;
  /** How to start the sandboxes in which the work runs, if it must not run beside the suites. */
  readonly sandbox?: SandboxCommand;
}

/** Runs suites in forks that last as long as nothing happens to them. */
export class WorkerPool implements Pool {
  readonly #root: string;
  readonly #program: string;
  readonly #isFresh: boolean;
  readonly #launch: SandboxCommand | undefined;
  readonly #forks = new Set<Fork>();
  #isCancelled = false;

  private constructor(
    root: string,
    program: string,
    { isolate: isFresh = false, sandbox: launch }: WorkerPoolOptions,
  ) {
    this.#root = root;
    this.#program = program;
    this.#isFresh = isFresh;
    this.#launch = launch;
    // It starts while others still read the work.
    this.#forks.add(new Fork(program));
  }

  static async open(root: string, options: WorkerPoolOptions = {}): Promise<WorkerPool> {
    return new WorkerPool(root, await bundleProgram("fork"), options);
  }

  get isSandboxed(): boolean {
    return this.#launch !== undefined;
  }

  /** Runs suites one after another, and on a second core as soon as that pays. */
  async run({ submission: work, suites, settings }: PoolJob): Promise<PoolResult> {
    const scripts = {
      tasks: await builtTasks(),
      suites: await getSuitesScript(this.#root, work.slug),
      protocol: await bundleProtocol(this.#root, work.slug),
    };
    const result = {
      suites: [] as SuiteResult[],
      uncaughtErrors: [] as PoolResult["uncaughtErrors"][number][],
      rawOutput: "",
    };
    const waiting = [...suites];
    this.#isCancelled = false;
    const serve = async (): Promise<void> => {
      for (let suite = waiting.shift(); suite && !this.#isCancelled; suite = waiting.shift()) {
        const fork = this.#freeFork();
        const { report, strays, lastWords } = await fork.run({
          suite,
          work,
          settings,
          scripts,
          launch: this.#launch,
        });
        for (const stray of strays) result.uncaughtErrors.push({ ...stray, suite });
        if (report) result.suites.push(resultOf(report));
        else result.rawOutput += lastWords;
        if (!report || report.isSpoilt || this.#isFresh) this.#end(fork);
      }
    };
    const first = serve();
    const others: Promise<void>[] = [];
    // Not by the clock: on a busy machine a fork that waits for a core would get company that waits as well.
    const timer = setInterval(() => {
      const usedMs = Math.max(...[...this.#forks].map((fork) => fork.usedMs(settings.journalFolder)));
      if (waiting.length === 0 || usedMs < secondAfterMs) return;
      clearInterval(timer);
      others.push(serve());
    }, 50);
    await first;
    clearInterval(timer);
    await Promise.all(others);
    return result;
  }

  #freeFork(): Fork {
    const fork = [...this.#forks].find(({ isFree }) => isFree) ?? new Fork(this.#program);
    this.#forks.add(fork);
    return fork;
  }

  #end(fork: Fork): void {
    this.#forks.delete(fork);
    fork.end();
  }

  async cancel(): Promise<void> {
    this.#isCancelled = true;
  }

  async close(): Promise<void> {
    for (const fork of this.#forks) this.#end(fork);
  }
}

function resultOf({ suite, errors, passed, skipped, names, used }: WorkerResponse): SuiteResult {
  return {
    suite,
    errors,
    testNames: names,
    usedExports: used,
    passed: new Set(passed),
    skipped: new Set(skipped),
  };
}

/** What came of an order. */
interface Answer {
  /** Undefined if the fork has died. */
  readonly report: WorkerResponse | undefined;
  readonly strays: readonly SerializedError[];
  readonly lastWords: string;
}

class Fork {
  readonly #process: ChildProcess;
  #heard = "";
  #strays: SerializedError[] = [];
  #answer: ((answer: Answer) => void) | undefined;
  #isGone = false;

  constructor(program: string) {
    this.#process = spawn(process.execPath, [...workerNodeFlags, program], {
      stdio: ["ignore", "pipe", "pipe", "ipc"],
    });
    for (const stream of [this.#process.stdout, this.#process.stderr]) {
      stream?.on("data", (chunk) => {
        if (this.#heard.length < 20_000) this.#heard += String(chunk);
      });
    }
    this.#process.on("message", (message: { stray: SerializedError } | { report: WorkerResponse }) => {
      if ("stray" in message) this.#strays.push(message.stray);
      else this.#tell(message.report);
    });
    const gone = () => {
      this.#isGone = true;
      this.#tell(undefined);
    };
    this.#process.on("close", gone);
    this.#process.on("error", gone);
  }

  get isFree(): boolean {
    return this.#answer === undefined && !this.#isGone;
  }

  /** How long it has had a core, by what it notes in a run's folder. */
  usedMs(folder = ""): number {
    return readHeartbeat(folder, this.#process.pid ?? 0)?.cpuMs ?? 0;
  }

  run(order: WorkerRequest): Promise<Answer> {
    this.#strays = [];
    return new Promise((done) => {
      this.#answer = done;
      if (this.#isGone) this.#tell(undefined);
      else this.#process.send(order);
    });
  }

  end(): void {
    if (this.#process.connected) this.#process.disconnect();
  }

  #tell(report: WorkerResponse | undefined): void {
    const done = this.#answer;
    this.#answer = undefined;
    done?.({ report, strays: this.#strays, lastWords: this.#heard });
  }
}
