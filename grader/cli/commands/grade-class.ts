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

const kinds = {
  out: {
    placeholder: "OUT",
    description: "where the results go; with the same folder, the command goes on where it was stopped",
  },
  config: {
    placeholder: "class.json",
    description: "the class's chapters, due dates, points and seed; docs/instructors.md shows one",
  },
  chapters: { placeholder: "01,05", description: "only these chapters" },
  seed: {
    placeholder: "S",
    description: "the class's base seed, which learners must not know",
  },
  runs: {
    placeholder: "N",
    description: "the number of runs in a campaign (200 if you don't say)",
  },
  jobs: {
    placeholder: "N",
    description: "how many submissions are graded at once (one for each two processors)",
  },
  shard: {
    placeholder: "I/N",
    description: "grades only the I-th of N shares of the class, for several machines",
  },
  queue: {
    placeholder: "redis://HOST",
    description:
      "shares the work with all machines that run this command with the same Redis; without DIR, a machine only helps",
  },
} as const;

/** For instructors: grades a class. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("grade:class", args, kinds, 1);
  const { out, chapters, shard, queue } = values;
  const [from] = positionals;
  const jobs = parseInteger("jobs", values.jobs, 1, Math.ceil(availableParallelism() / 2));
  const root = chaptersRoot;
  if (queue !== undefined) await loadBullMq();
  if (from === undefined && queue !== undefined) return await onlyHelp(queue, root, jobs);
  if (from === undefined || !isFolder(from))
    throw new UsageError("Say where the submissions are: npm run grade:class -- DIR --out OUT.");
  if (out === undefined)
    throw new UsageError("Say where the results go: npm run grade:class -- DIR --out OUT.");
  const policy = values.config === undefined ? undefined : readPolicy(String(values.config), root);
  const numbers = policy && Object.keys(policy.chapters).join(",");
  const secret = policy && readSeedFile(policy, String(values.config));
  const exam = {
    chapters: selectChapters(root, chapters ?? numbers),
    seed: parseInteger("seed", values.seed ?? secret, 0, defaultSeed),
    runs: parseInteger("runs", values.runs, 1, defaultRuns),
  };
  const options = {
    root,
    submissionsFolder: resolve(from),
    out: resolve(out),
    config: exam,
    shard: shardOf(shard),
  };
  const launch = await safeLaunch();
  await alone(options.out);
  const begun = performance.now();
  const onDone = (record: SubmissionRecord, done: number, all: number) =>
    tell(lineOf(record), done, all, performance.now() - begun);
  let records: SubmissionRecord[];
  if (queue === undefined) {
    records = await gradeClass({
      ...options,
      jobs,
      grade: createLocalGrader(root, exam, options.out, launch),
      onDone,
    });
  } else {
    const others = await createQueueGrader(queue, root, exam, options.out);
    const own = await startQueueWorker(queue, root, launch, jobs);
    // All at once, because the queue knows who has time.
    records = await gradeClass({ ...options, jobs: 1000, grade: others.grade, onDone });
    await Promise.all([own.close(), others.close()]);
  }
  return conclude(root, options.out, records, policy);
}

/** Writes the pages and tables of a class, and gives back the exit status. */
export function conclude(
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

/** How to start sandboxes. If there are none, or if they don't hold, nothing is graded. */
async function safeLaunch(): Promise<SandboxCommand> {
  const gap = checkSandboxSupport() ?? (await checkSandbox()).find(({ failure: why }) => why !== "");
  if (!gap) return await createSandboxCommand();
  const why = typeof gap === "string" ? gap : `${gap.guarantee}: ${gap.failure}. See \`npm run doctor\`.`;
  throw new UsageError(`Nothing was graded, because there is no safe sandbox. ${why}`);
}

/** Grades what other machines put into the queue, until Ctrl-C. */
async function onlyHelp(url: string, root: string, jobs: number): Promise<never> {
  await startQueueWorker(url, root, await safeLaunch(), jobs, (name) => console.log(`graded ${plain(name)}`));
  console.log("This machine helps, until you press Ctrl-C.");
  return await new Promise(() => {});
}

function shardOf(text = "1/1"): { index: number; count: number } {
  const [index = 0, count = 0] = /^(\d{1,4})\/(\d{1,4})$/.exec(text)?.slice(1).map(Number) ?? [];
  if (index >= 1 && index <= count) return { index, count };
  throw new UsageError(`--shard ${text}: write 2/5 for the second of five shares.`);
}

/** Two graders would do the same work twice. The kernel takes the name back when this process ends, however it ends. */
async function alone(out: string): Promise<void> {
  const server = createServer().unref();
  await new Promise<void>((done, fail) => {
    server.on("error", () =>
      fail(new UsageError(`Another grader is at work on ${displayPath(out)}: wait for its end.`)),
    );
    server.listen({ path: `\0workbook-class-${sha256Hex(out)}` }, done);
  });
}

/** A line for each submission. Below the last one, a terminal has a bar. */
function tell(line: string, done: number, all: number, passedMs: number): void {
  const left = pluralize(Math.ceil(((passedMs / done) * (all - done)) / 60_000), "minute");
  if (!process.stdout.isTTY) {
    console.log(`${done}/${all} ${line}${done < all ? ` (about ${left} left)` : ""}`);
    return;
  }
  const full = Math.floor((30 * done) / all);
  const bar = `${"█".repeat(full)}${"░".repeat(30 - full)} ${done} of ${all}, about ${left} left`;
  process.stdout.write(`\r\u001b[K${line}\n${done < all ? bar : ""}`);
}

function lineOf({ name, report, ungradedReason: why }: SubmissionRecord): string {
  return `${plain(name)}: ${report ? `${report.points} of ${report.maxPoints}` : `ungraded: ${why}`}`;
}

/** A name may hold anything that a file's name can. */
function plain(name: string): string {
  return JSON.stringify(name).slice(1, -1);
}
