import { availableParallelism } from "node:os";
import { assertPointsPossible } from "#classroom/gradebook/check-settings.ts";
import { gradeWithDoubts } from "#classroom/gradebook/grade-class.ts";
import { migrateFolder } from "#classroom/gradebook/migrate.ts";
import { assertCurrentPoints } from "#classroom/gradebook/points-rule.ts";
import { withdrawMarks } from "#classroom/gradebook/record-exports.ts";
import { assertSameTerm, recordTerm } from "#classroom/gradebook/term.ts";
import type { BatchOptions } from "#classroom/grading/batch.ts";
import type { JobRunner } from "#classroom/grading/job.ts";
import { createQueueRunner, loadBullMq, startQueueWorker } from "#classroom/grading/queue.ts";
import { parseQueueAddress, type QueueAddress } from "#classroom/grading/queue-connection.ts";
import { createVerifiedSandboxCommand, runJob } from "#classroom/grading/run-job.ts";
import { assertProtocolsAreRecorded } from "#classroom/handout/changed-stubs.ts";
import { classFiles, classFlag, lockClassFolder } from "#classroom/settings/class-files.ts";
import { getChapterSlug, getColumnKey, listChapterColumns } from "#classroom/settings/columns.ts";
import { answersTo, findSubmitter, normalizeName, type Submitter } from "#classroom/settings/roster.ts";
import { selectColumns } from "#classroom/settings/select-columns.ts";
import type { DownloadLog } from "#classroom/store/download.ts";
import { hashJson } from "#classroom/store/hash.ts";
import { GradebookStore } from "#classroom/store/store.ts";
import { type ClassFolder, readClassFolder } from "#classroom/work/class-folder.ts";
import { findRezoningStep } from "#classroom/work/class-work.ts";
import { listCollectedColumns } from "#classroom/work/filed-downloads.ts";
import { chaptersRoot } from "#engine/course/paths.ts";
import type { SandboxCommand } from "#engine/runner/worker/sandbox-client/sandbox-pool.ts";
import { joinWords, pluralize } from "#lib/text";
import { UsageError } from "#support/usage-error.ts";
import { type ParsedArguments, parseArguments, parseInteger } from "../args.ts";
import { readDownload } from "../class-download.ts";
import { createProgressPrinter, previewMarks, printLine, publishMarks, storeLog } from "../class-output.ts";

const flags = {
  class: classFlag,
  chapters: {
    placeholder: "11,12a",
    description: "the chapters in the export; without an export, the chapters to update (default: all)",
  },
  "dry-run": {
    description: "store nothing, and print the intake table and the marks that would change",
  },
  times: {
    placeholder: "FILE",
    description: "the submission times: a CSV file, Moodle's grading worksheet, or JSON from Canvas's API",
  },
  "time-zone": {
    placeholder: "Europe/Berlin",
    description: "the time zone of the times in that file (default: the class's)",
  },
  taken: {
    placeholder: "TIME",
    description:
      'when the export was downloaded, or "now". A 0 for missing work needs this or the platform\'s table',
  },
  "on-time": { description: "count work whose time is unknown as on time" },
  "confirm-chapters": {
    description: "accept an export that seems to be for another deadline than --chapters",
  },
  only: { placeholder: "LOGIN", description: "grade only these students or teams, separated by commas" },
  regrade: { description: "replace the stored results that came from an earlier grader or earlier tests" },
  fresh: { description: "grade again even what is up to date; outdated results still need --regrade" },
  reassign: {
    description: "apply today's sections, teams and time zone to assignments that were exported with others",
  },
  jobs: {
    placeholder: "N",
    description: "the number of submissions to read or grade in parallel (default: one per CPU core)",
  },
  shard: {
    placeholder: "I/N",
    description: "grade only shard I of N, in this machine's copy of the class folder",
  },
  queue: {
    placeholder: "redis://HOST",
    description: "distribute submissions through this Redis server; without --class, act only as a worker",
  },
} as const;

type Flags = ParsedArguments<typeof flags>["values"];

/** Adds exports to a class's gradebook, grades what is new or was asked for, and publishes the marks. */
export async function command(args: string[]): Promise<number> {
  const { positionals: exports, values } = parseArguments("class grade", args, flags, 10_000);
  // A worker and its sandbox take turns, so a job keeps only one core busy.
  const jobs = parseInteger("jobs", values.jobs, 1, availableParallelism());
  const queue = values.queue === undefined ? undefined : parseQueueAddress(values.queue);
  if (queue !== undefined) await loadBullMq();
  if (
    queue !== undefined &&
    exports.length === 0 &&
    Object.keys(values).every((name) => /^(queue|jobs)$/.test(name))
  )
    return await runAsWorker(queue, jobs);
  const { path } = readClassFolder(values.class, chaptersRoot);
  if (!values["dry-run"]) await lockClassFolder(path);
  const migrated = await migrateFolder(readClassFolder(path, chaptersRoot));
  const chapters = chooseChapters(migrated, exports, values);
  const log = applyRequests(migrated, chapters, values);
  const stored = readClassFolder(path, chaptersRoot, { log, keepsTestStudent: exports.length > 0 });
  const slugs = [...new Set(chapters.map(getChapterSlug))];
  assertProtocolsAreRecorded(chaptersRoot, slugs);
  await assertPointsPossible(stored);
  assertSameTerm(stored);
  assertCurrentPoints(stored, values.regrade && values.only === undefined ? slugs : []);
  const download =
    exports.length > 0 ? await readDownload(stored, exports, chapters, values, jobs) : undefined;
  const folder = download?.folder ?? stored;
  const includes = chooseSubmitters(folder, chapters, values);
  let failures = 0;
  const printProgress = createProgressPrinter();
  const storeAndGrade = async (target: ClassFolder) => {
    const store = new GradebookStore(target.path);
    for (const pack of download?.packs ?? []) store.writePack(pack);
    // Nothing counts until this write, so an interrupted intake changes no mark.
    if (download || log !== migrated.log || !store.isCurrent()) storeLog(target);
    await gradeSubmissions(target, queue, {
      chapters: slugs,
      otherChapters: download ? folder.chapters.filter((slug) => !slugs.includes(slug)) : [],
      jobs,
      includes,
      isRegrade: values.regrade ?? false,
      isFresh: values.fresh ?? false,
      onProgress(progress) {
        if (progress.problem !== undefined && progress.gradedParts.length === 0) failures++;
        printProgress(progress);
      },
    });
  };
  if (values["dry-run"]) {
    if (download)
      console.log(
        "To show the marks, the new work is now graded in a temporary copy. If the table is enough, press Ctrl+C.\n",
      );
    return await previewMarks(folder, chapters, storeAndGrade);
  }
  recordTerm(folder);
  await storeAndGrade(folder);
  if (values.shard === undefined)
    return await publishMarks(
      folder,
      listChapterColumns(folder.policy, slugs),
      values.only === undefined ? undefined : includes,
    );
  console.log(
    `Shard ${values.shard} is done, with ${pluralize(failures, "failure")}. Pass this class folder to \`npm run class merge\`.`,
  );
  return failures === 0 ? 0 : 2;
}

/** Returns the log without the exported marks and facts that `--regrade` and `--reassign` ask to have decided again. */
function applyRequests(folder: ClassFolder, chapters: readonly string[], values: Flags): DownloadLog {
  const { regrade: isRegrade, reassign: isReassigned, only } = values;
  if (!isRegrade && !isReassigned) return folder.log;
  const includes = only === undefined ? undefined : chooseSubmitters(folder, chapters, values);
  const [step] =
    isReassigned && !includes ? chapters.flatMap((one) => findRezoningStep(folder, one) ?? []) : [];
  if (step)
    throw new UsageError(
      `--reassign would also apply the new time zone. ${step} To keep the old zone, add --only.`,
    );
  // The installments of a chapter share their results.
  const regraded = listChapterColumns(folder.policy, chapters.map(getChapterSlug));
  const log = isRegrade ? withdrawMarks(folder, { columns: regraded, includes, isRegrade }) : folder.log;
  return isReassigned
    ? withdrawMarks({ ...folder, log }, { columns: chapters, includes, isReassigned })
    : log;
}

/** Returns the columns to collect or regrade. */
function chooseChapters(
  { root, policy, downloads, chapters: slugs }: ClassFolder,
  exports: readonly string[],
  values: Flags,
): string[] {
  const listed = listChapterColumns(policy, slugs);
  const named = values.chapters === undefined ? undefined : selectColumns(root, policy, values.chapters);
  if (exports.length > 0) {
    if (!named && listed.length > 1)
      throw new UsageError(
        `Say which chapters the export is for, as in --chapters=${getColumnKey(listed[0] ?? "")}.`,
      );
    assertOneInstallmentEach(named ?? listed);
    return named ?? listed;
  }
  const needless = (["times", "time-zone", "taken", "on-time", "confirm-chapters"] as const).find(
    (name) => values[name] !== undefined,
  );
  if (needless) throw new UsageError(`--${needless} applies to the intake of an export, but none was given.`);
  const collected = listed.filter((slug) => listCollectedColumns(downloads).has(slug));
  const chosen = collected.filter((slug) => named?.includes(slug) ?? true);
  const absent = named
    ? named.find((slug) => !chosen.map(getChapterSlug).includes(getChapterSlug(slug)))
    : collected.length === 0 && listed[0];
  if (!absent) return chosen;
  throw new UsageError(
    `There are no submissions of ${absent} to regrade. ` +
      `Add them with: npm run class grade EXPORT -- --class=DIR --chapters=${getColumnKey(absent)}`,
  );
}

/** An export has one deadline, by which its undated work, its extensions and its feedback go. */
function assertOneInstallmentEach(columns: readonly string[]): void {
  for (const slug of columns.map(getChapterSlug)) {
    const keys = columns.filter((column) => getChapterSlug(column) === slug).map(getColumnKey);
    if (keys.length > 1)
      throw new UsageError(
        `Chapter ${slug.slice(0, 2)} is due in installments: ${joinWords(keys)}. Name the one that the export is for, ` +
          `as in --chapters=${keys[0]}. Its work counts toward the others too, by the time at which it was handed in.`,
      );
  }
}

/** Returns the predicate that `--only` and `--shard` describe. */
function chooseSubmitters(
  { roster }: ClassFolder,
  chapters: readonly string[],
  { only, shard = "1/1" }: Flags,
): (submitter: Submitter) => boolean {
  const [index = 0, count = 0] = /^(\d{1,4})\/(\d{1,4})$/.exec(shard)?.slice(1).map(Number) ?? [];
  if (index < 1 || index > count)
    throw new UsageError(`--shard: expected I/N, such as 2/5 for the second of five shards, got "${shard}".`);
  const names = only?.split(",").map((name) => name.trim());
  const unknown = names?.find((name) => !chapters.some((chapter) => findSubmitter(roster, name, chapter)));
  if (unknown !== undefined)
    throw new UsageError(
      `--only: "${unknown}" is neither an enrolled student's login nor a team in ${classFiles.roster}.`,
    );
  return (submitter) =>
    (names?.some((name) => answersTo(submitter, name)) ?? true) &&
    Number.parseInt(hashJson(normalizeName(submitter.name)).slice(0, 8), 16) % count === index - 1;
}

async function gradeSubmissions(
  folder: ClassFolder,
  queue: QueueAddress | undefined,
  options: Omit<BatchOptions, "run">,
): Promise<void> {
  if (queue === undefined) {
    // Applying a new policy runs no code, so it needs no sandbox and works on any machine.
    let sandbox: Promise<SandboxCommand> | undefined;
    const run: JobRunner = async (job, save) => {
      sandbox ??= createVerifiedSandboxCommand();
      save(await runJob(folder.root, job, await sandbox));
    };
    return await gradeWithDoubts(folder, { ...options, run });
  }
  const sandbox = await createVerifiedSandboxCommand();
  const runner = await createQueueRunner(queue, folder.root, folder.path);
  const worker = await startQueueWorker(queue, folder.root, sandbox, options.jobs);
  console.log(`Using the queue ${runner.name}. A machine that names another has a different course or key.`);
  try {
    // Enqueue everything at once, and let each worker take jobs at its own pace.
    await gradeWithDoubts(folder, { ...options, jobs: 1000, run: runner.run });
  } finally {
    await Promise.all([worker.close(), runner.close()]);
  }
}

/** Grades the submissions that other machines enqueue, until the process is interrupted. */
async function runAsWorker(queue: QueueAddress, jobs: number): Promise<never> {
  const { name } = await startQueueWorker(
    queue,
    chaptersRoot,
    await createVerifiedSandboxCommand(),
    jobs,
    (label) => printLine(`graded ${label}`),
  );
  console.log(`Waiting for submissions from the queue ${name}. Press Ctrl+C to stop.`);
  return await new Promise(() => {});
}
