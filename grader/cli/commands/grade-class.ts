import { createServer } from "node:net";
import { availableParallelism } from "node:os";
import { resolve } from "node:path";
import { pluralize } from "#lib/trace";
import { createLocalGrader, gradeClass } from "../../classroom/grading/batch.ts";
import { type ClassPolicy, readPolicy, readSeedFile } from "../../classroom/grading/policy.ts";
import { publishResults } from "../../classroom/grading/publish.ts";
import { createQueueGrader, loadBullMq, startQueueWorker } from "../../classroom/grading/queue.ts";
import { type SubmissionRecord, sha256Hex } from "../../classroom/grading/result-store.ts";
import { selectChapters } from "../../classroom/handout/build.ts";
import { displayPath, isFolder } from "../../compiler/overlay.ts";
import { UsageError } from "../../course/chapters.ts";
import { chaptersRoot } from "../../course/paths.ts";
import { checkSandbox } from "../../runner/sandbox/doctor.ts";
import { checkSandboxSupport, createSandboxCommand } from "../../runner/sandbox/launch.ts";
import type { SandboxCommand } from "../../runner/worker/sandbox-pool.ts";
import { defaultRuns, defaultSeed } from "../../runner/worker/settings.ts";
import { parseArguments, parseInteger } from "../args.ts";

const flags = {
  out: {
    placeholder: "OUT",
    description: "the folder for the results; pass the same folder to resume",
  },
  config: {
    placeholder: "class.json",
    description: "the class's chapters, due dates, points and seed; see docs/instructors.md",
  },
  chapters: { placeholder: "01,05", description: "grade only these chapters" },
  seed: {
    placeholder: "S",
    description: "the base seed, which must be kept secret from learners",
  },
  runs: {
    placeholder: "N",
    description: "the number of runs per fuzz test (default: 200)",
  },
  jobs: {
    placeholder: "N",
    description: "the number of submissions to grade in parallel (default: half the CPU cores)",
  },
  shard: {
    placeholder: "I/N",
    description: "grade only shard I of N, to split a class across machines",
  },
  queue: {
    placeholder: "redis://HOST",
    description: "distribute submissions through this Redis server; without DIR, act only as a worker",
  },
} as const;

/** Grades a folder of submissions in sandboxes, locally or through a queue. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("grade:class", args, flags, 1);
  const { out, chapters, shard, queue } = values;
  const [submissionsFolder] = positionals;
  const jobs = parseInteger("jobs", values.jobs, 1, Math.ceil(availableParallelism() / 2));
  const root = chaptersRoot;
  if (queue !== undefined) await loadBullMq();
  if (submissionsFolder === undefined && queue !== undefined) return await runAsWorker(queue, root, jobs);
  if (submissionsFolder === undefined || !isFolder(submissionsFolder))
    throw new UsageError("Specify the folder of submissions: npm run grade:class DIR -- --out=OUT.");
  if (out === undefined)
    throw new UsageError("Specify a folder for the results: npm run grade:class DIR -- --out=OUT.");
  const policy = values.config === undefined ? undefined : readPolicy(values.config, root);
  const numbers = policy && Object.keys(policy.chapters).join(",");
  const secretSeed = policy && readSeedFile(policy, String(values.config));
  const config = {
    chapters: selectChapters(root, chapters ?? numbers),
    seed: parseInteger("seed", values.seed ?? secretSeed, 0, defaultSeed),
    runs: parseInteger("runs", values.runs, 1, defaultRuns),
  };
  const options = {
    root,
    submissionsFolder: resolve(submissionsFolder),
    out: resolve(out),
    config,
    shard: parseShard(shard),
  };
  const sandboxCommand = await createVerifiedSandboxCommand();
  await lockOutputFolder(options.out);
  const startMs = performance.now();
  const onDone = (record: SubmissionRecord, done: number, total: number) =>
    printProgress(formatRecord(record), done, total, performance.now() - startMs);
  let records: SubmissionRecord[];
  if (queue === undefined) {
    records = await gradeClass({
      ...options,
      jobs,
      grade: createLocalGrader(root, config, options.out, sandboxCommand),
      onDone,
    });
  } else {
    const queueGrader = await createQueueGrader(queue, root, config, options.out);
    const localWorker = await startQueueWorker(queue, root, sandboxCommand, jobs);
    // Enqueue everything at once, and let each worker take jobs at its own pace.
    records = await gradeClass({ ...options, jobs: 1000, grade: queueGrader.grade, onDone });
    await Promise.all([localWorker.close(), queueGrader.close()]);
  }
  return publishAndSummarize(root, options.out, records, policy);
}

/** Writes the class's reports, prints a summary and returns the exit status. */
export function publishAndSummarize(
  root: string,
  out: string,
  records: readonly SubmissionRecord[],
  policy?: ClassPolicy,
): number {
  publishResults(root, out, records, policy);
  const ungraded = records.filter(({ report }) => !report).length;
  console.log(
    `${pluralize(records.length - ungraded, "submission")} graded, ${ungraded} ungraded: ${displayPath(out)}/index.html`,
  );
  return ungraded === 0 ? 0 : 2;
}

/** Returns the command that starts a sandbox. Throws if sandboxes are unavailable or fail their self-test. */
async function createVerifiedSandboxCommand(): Promise<SandboxCommand> {
  const problem = checkSandboxSupport() ?? (await checkSandbox()).find(({ failure }) => failure !== "");
  if (!problem) return await createSandboxCommand();
  const reason =
    typeof problem === "string"
      ? problem
      : `${problem.guarantee}: ${problem.failure}. See \`npm run doctor\`.`;
  throw new UsageError(`Nothing was graded, because no secure sandbox is available. ${reason}`);
}

/** Grades the submissions that other machines enqueue, until the process is interrupted. */
async function runAsWorker(url: string, root: string, jobs: number): Promise<never> {
  await startQueueWorker(url, root, await createVerifiedSandboxCommand(), jobs, (name) =>
    console.log(`graded ${escapeName(name)}`),
  );
  console.log("Waiting for submissions from the queue. Press Ctrl+C to stop.");
  return await new Promise(() => {});
}

function parseShard(text = "1/1"): { index: number; count: number } {
  const [index = 0, count = 0] = /^(\d{1,4})\/(\d{1,4})$/.exec(text)?.slice(1).map(Number) ?? [];
  if (index >= 1 && index <= count) return { index, count };
  throw new UsageError(`--shard: expected I/N, such as 2/5 for the second of five shards, got "${text}".`);
}

/**
 * Prevents two graders from using the same output folder. The lock is a Linux abstract socket, which the kernel
 * releases however the process exits.
 */
async function lockOutputFolder(out: string): Promise<void> {
  const server = createServer().unref();
  await new Promise<void>((done, fail) => {
    server.on("error", () =>
      fail(
        new UsageError(`Another grader is already writing to ${displayPath(out)}. Wait for it to finish.`),
      ),
    );
    server.listen({ path: `\0workbook-class-${sha256Hex(out)}` }, done);
  });
}

/** Prints the result of one submission, followed by a progress bar if the output is a terminal. */
function printProgress(line: string, done: number, total: number, elapsedMs: number): void {
  const left = pluralize(Math.ceil(((elapsedMs / done) * (total - done)) / 60_000), "minute");
  if (!process.stdout.isTTY) {
    console.log(`${done}/${total} ${line}${done < total ? ` (about ${left} left)` : ""}`);
    return;
  }
  const full = Math.floor((30 * done) / total);
  const bar = `${"█".repeat(full)}${"░".repeat(30 - full)} ${done} of ${total}, about ${left} left`;
  process.stdout.write(`\r\u001b[K${line}\n${done < total ? bar : ""}`);
}

function formatRecord({ name, report, ungradedReason }: SubmissionRecord): string {
  return `${escapeName(name)}: ${report ? `${report.points} of ${report.maxPoints}` : `ungraded: ${ungradedReason}`}`;
}

/** Escapes control characters, because submission names come from untrusted file names. */
function escapeName(name: string): string {
  return JSON.stringify(name).slice(1, -1);
}
