import { hostname } from "node:os";
import { setTimeout } from "node:timers/promises";
import { listChapters, UsageError } from "../../course/chapters.ts";
import type { SandboxCommand } from "../../runner/worker/sandbox-pool.ts";
import { computeGradingVersion, type GradeFunction } from "./batch.ts";
import {
  type GradingConfig,
  type GradingResult,
  gradeSubmission,
  prepareScratchFolder,
} from "./grade-submission.ts";
import { sha256Hex } from "./result-store.ts";

/** What BullMQ brings, as far as we use it. */
interface Library {
  readonly Queue: new (name: string, options: object) => Queue;
  readonly Worker: new (
    name: string,
    work: (job: Job) => Promise<GradingResult>,
    options: object,
  ) => Closable;
}

interface Closable {
  on(event: "error", listener: (error: Error) => void): void;
  close(force?: boolean): Promise<void>;
}

interface Queue extends Closable {
  waitUntilReady(): Promise<unknown>;
  add(name: string, task: Task, options: object): Promise<unknown>;
  getJob(id: string): Promise<Job | undefined>;
  getJobState(id: string): Promise<string>;
}

interface Job {
  readonly data: Task;
  readonly returnvalue: GradingResult | null;
  readonly failedReason?: string;
  remove(): Promise<void>;
}

/** A submission on its way to another machine. */
interface Task {
  readonly exam: GradingConfig;
  readonly name: string;
  readonly files: readonly (readonly [file: string, text: string])[];
}

const packages = "bullmq@6.7.12 ioredis@5.11.1";

/** Loads BullMQ, or says how to install it. */
export async function loadBullMq(): Promise<Library> {
  try {
    await import("ioredis" as string);
    return (await import("bullmq" as string)) as Library;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_MODULE_NOT_FOUND") throw error;
    throw new UsageError(
      `--queue needs packages that \`npm ci\` leaves out: npm install --no-save ${packages}`,
    );
  }
}

/**
 * A helper renews its lock on a submission while it grades. If the lock is 10 s old, the helper is gone, and another one gets the submission:
 * 15 s after the end at the latest. A submission that has ended three helpers is given up.
 */
const locks = { lockDuration: 10_000, stalledInterval: 5_000, maxStalledCount: 2 };

/** How often we ask for each result. */
const lookMs = 1000;

/** Only machines with the same course find each other, because others might give other marks. */
const queueName = (root: string) =>
  `workbook-${computeGradingVersion(root, { chapters: listChapters(root), seed: 0, runs: 0 }).slice(0, 16)}`;

/** Commands wait for a Redis that is away for a while, instead of failing. */
const connectionTo = (url: string) => ({ connection: { url, maxRetriesPerRequest: null } });

/** Grades submissions from the queue on this machine, `jobs` at a time, until it is closed. */
export async function startQueueWorker(
  url: string,
  root: string,
  launch: SandboxCommand | undefined,
  jobs: number,
  onDone: (name: string) => void = () => {},
): Promise<{ close(): Promise<void> }> {
  const { Worker } = await loadBullMq();
  prepareScratchFolder(root);
  const work = async ({ data: { exam, name, files } }: Job) => {
    const result = await gradeSubmission(root, exam, { files: new Map(files) }, launch);
    onDone(name);
    return result;
  };
  const worker = new Worker(queueName(root), work, { ...connectionTo(url), ...locks, concurrency: jobs });
  // It goes on by itself when Redis is back.
  worker.on("error", () => {});
  return { close: () => worker.close(true) };
}

/** Puts submissions into the queue, and takes the results out of it. */
export async function createQueueGrader(
  url: string,
  root: string,
  exam: GradingConfig,
  out: string,
): Promise<{ readonly grade: GradeFunction; close(): Promise<void> }> {
  const { Queue } = await loadBullMq();
  const queue = new Queue(queueName(root), connectionTo(url));
  await answers(queue, url);
  return {
    close: () => queue.close(),
    async grade({ id, name, files }, key, keep) {
      // The same after a restart, so that nothing is asked twice. Another class has another one.
      const jobId = sha256Hex([hostname(), out, id, key].join("\0"));
      let state = "unknown";
      while (state !== "completed" && state !== "failed") {
        // New, or forgotten by a Redis that was started again.
        if (state === "unknown") await queue.add("submission", { exam, name, files: [...files] }, { jobId });
        await setTimeout(lookMs);
        state = await queue.getJobState(jobId);
      }
      const job = await queue.getJob(jobId);
      keep(job?.returnvalue ?? { ungradedReason: `No machine could grade it: ${job?.failedReason}.` });
      // Not before the result is safe.
      await job?.remove();
    },
  };
}

async function answers(queue: Queue, url: string): Promise<void> {
  const failed = new Promise<Error>((resolve) => queue.on("error", resolve));
  const error = await Promise.race([queue.waitUntilReady().then(() => undefined), failed]);
  if (!error) return;
  await queue.close();
  throw new UsageError(`${url} doesn't answer (${error.message}): start Redis there, or correct --queue.`);
}
