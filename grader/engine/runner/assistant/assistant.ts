import { mkdirSync } from "node:fs";
import { constants, setPriority } from "node:os";
import { join } from "node:path";
import { getDefaultLimits } from "../limits.ts";
import type { WorkerRequest } from "../worker/main.ts";
import { WorkerProcess } from "../worker-process.ts";

/** A suite that ends before this has no use for another process. It is also how often the assistant is checked on. */
const intervalMs = 150;

/** The time that an assistant gets to end its test once the worker has finished. Killing it wastes its optimized code. */
const graceMs = 3000;

/** A second process for one suite; see run-ahead.ts. No result depends on it, so it has no watchdog. */
export class Assistant {
  readonly #program: readonly string[];
  #process: WorkerProcess | undefined;
  #deadline: NodeJS.Timeout | undefined;

  constructor(program: readonly string[]) {
    this.#program = program;
  }

  /** Has `worker` run a request, and assists it if that is for a whole suite. */
  async assist(worker: WorkerProcess, request: WorkerRequest): ReturnType<WorkerProcess["run"]> {
    const { task, settings } = request;
    const { journalFolder = "", onlyTest, stopAtFirstFailure, seedKey, finishedTests, runs } = settings;
    const isPartial = onlyTest !== undefined || stopAtFirstFailure || finishedTests?.[request.suite]?.length;
    if (task || isPartial || settings.assumedPasses || seedKey !== undefined)
      return await worker.run(request);
    const folder = join(journalFolder, "assistant");
    mkdirSync(folder, { recursive: true });
    let hasStarted = false;
    const start = () => {
      this.#process ??= this.#launch();
      if (!this.#process.isIdle) return;
      hasStarted = true;
      const exchange = { folder, isAssistant: true };
      void this.#run(this.#process, {
        ...request,
        settings: { ...settings, journalFolder: folder },
        exchange,
      });
    };
    if (this.#process) start();
    const timer = setInterval(() => {
      const usedBytes = this.#process?.readHeartbeat(folder)?.residentBytes ?? 0;
      if (usedBytes > getDefaultLimits(runs).residentBytes) this.stop();
      else if (!hasStarted) start();
    }, intervalMs);
    try {
      return await worker.run({ ...request, exchange: { folder, isAssistant: false } });
    } finally {
      clearInterval(timer);
      if (this.#process?.isIdle === false) this.#deadline ??= setTimeout(() => this.stop(), graceMs).unref();
    }
  }

  /** Kills the process. The next suite starts another. */
  stop(): void {
    clearTimeout(this.#deadline);
    this.#deadline = undefined;
    this.#process?.kill();
    this.#process = undefined;
  }

  async #run(process: WorkerProcess, request: WorkerRequest): Promise<void> {
    const { response } = await process.run(request);
    if (process !== this.#process) return;
    clearTimeout(this.#deadline);
    this.#deadline = undefined;
    if (!response || response.isTainted) this.stop();
  }

  #launch(): WorkerProcess {
    const process = new WorkerProcess(this.#program);
    try {
      // It must never slow down the worker, the type checker or a diagnosis. A pid of 0 would mean this process.
      if (process.pid > 0) setPriority(process.pid, constants.priority.PRIORITY_LOW);
    } catch {
      // It has died already, which its first request will show.
    }
    return process;
  }
}
