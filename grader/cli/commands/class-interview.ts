import { availableParallelism } from "node:os";
import { join } from "node:path";
import { readGradebook } from "#classroom/gradebook/build-gradebook.ts";
import type { Gradebook } from "#classroom/gradebook/gradebook.ts";
import { createVerifiedSandboxCommand } from "#classroom/grading/run-job.ts";
import type { InterviewPlan } from "#classroom/interviews/build-interview.ts";
import { createInterviewRequest, prepareInterview } from "#classroom/interviews/prepare-interview.ts";
import { renderInterviews, type StudentInterview } from "#classroom/interviews/sheets.tsx";
import type { GradebookColumn } from "#classroom/marking/mark-types.ts";
import { getClassTitle, type StudentMark } from "#classroom/reports/marks.ts";
import { OutputFolder } from "#classroom/reports/output-folder.ts";
import { writeAssets } from "#classroom/reports/page.tsx";
import { classFiles, classFlag, movePrintedWork } from "#classroom/settings/class-files.ts";
import { getChapterSlug } from "#classroom/settings/columns.ts";
import { isSameName } from "#classroom/settings/roster.ts";
import { selectColumns } from "#classroom/settings/select-columns.ts";
import { readClassFolder } from "#classroom/work/class-folder.ts";
import { chaptersRoot } from "#engine/course/paths.ts";
import { pluralize } from "#lib/text";
import { displayPath } from "#support/files.ts";
import { isFullDisk } from "#support/full-disk.ts";
import { UsageError } from "#support/usage-error.ts";
import { parseArguments, parseInteger } from "../args.ts";
import { printLine } from "../class-output.ts";

const options = {
  class: classFlag,
  chapters: { placeholder: "01,05", description: "the chapters to ask about, each on a sheet of its own" },
  only: { placeholder: "LOGIN", description: "print only these students' sheets, separated by commas" },
  jobs: {
    placeholder: "N",
    description: "the number of sheets to prepare in parallel (default: one per CPU core)",
  },
} as const;

/** Writes a sheet and a key for each student, from the submission that counts. It only reads the gradebook. */
export async function command(args: string[]): Promise<number> {
  const { values } = parseArguments("class interview", args, options, 0);
  const jobs = parseInteger("jobs", values.jobs, 1, availableParallelism());
  const gradebook = await readGradebook(readClassFolder(values.class, chaptersRoot));
  const columns = chooseChapters(gradebook, values.chapters);
  const logins = values.only?.split(",").map((login) => login.trim());
  const unknown = logins?.find(
    (login) => !gradebook.rows.some(({ student }) => isSameName(student.login, login)),
  );
  if (unknown !== undefined)
    throw new UsageError(
      `--only: "${unknown}" isn't the login of an enrolled student in ${classFiles.roster}.`,
    );
  const sandbox = await createVerifiedSandboxCommand();

  movePrintedWork(gradebook.folder.path);
  const path = join(gradebook.folder.path, classFiles.interviews);
  const out = new OutputFolder(path);
  writeAssets(out);
  let failures = 0;
  for (const chapter of columns) {
    const marks = listLatestMarks(gradebook, chapter).filter(
      ({ student }) => logins?.some((login) => isSameName(student.login, login)) ?? true,
    );
    // Teammates share one search, even if their turns overlap, so that they get the same sheet.
    const plans = new Map<string, Promise<InterviewPlan>>();
    const interviews = await prepareAll(
      marks,
      jobs,
      async ({ mark: { column: slug, heldSubmission, submission = heldSubmission } }) => {
        if (!submission)
          return { questions: [], shortfall: "There is no graded submission of this chapter." };
        const column = gradebook.columns.find((other) => other.slug === slug) ?? chapter;
        const request = createInterviewRequest(gradebook.folder, column, submission);
        const plan = plans.get(submission.path) ?? prepareInterview(chaptersRoot, out, request, sandbox);
        plans.set(submission.path, plan);
        return await plan.catch((error) => {
          if (isFullDisk(error)) throw error;
          failures++;
          printLine(`The grader failed: ${error.message}`);
          return { questions: [], shortfall: "The grader failed while it prepared this sheet." };
        });
      },
    );
    const titles = {
      site: getClassTitle(gradebook),
      chapter: `${chapter.slug.slice(0, 2)} ${chapter.title}`,
    };
    console.log();
    for (const kind of ["sheets", "keys"] as const) {
      const page = `${getChapterSlug(chapter.slug)}/${kind}.html`;
      out.write(page, renderInterviews(kind, titles, interviews));
      console.log(`Print the ${kind} from ${displayPath(join(path, page))}`);
    }
  }
  console.log("\nA sheet is a prompt for a conversation, not a mark or an accusation. No mark was changed.");
  if (failures > 0)
    console.log(`Run the command again to retry the ${pluralize(failures, "sheet")} that failed.`);
  return failures === 0 ? 0 : 2;
}

/** Returns a column for each chapter: the latest of its installments that the list names, and that has been graded. */
function chooseChapters({ folder, columns }: Gradebook, list: string | undefined): GradebookColumn[] {
  if (list === undefined)
    throw new UsageError("Say which chapter the interview is about, as in --chapters=12.");
  const named = selectColumns(folder.root, folder.policy, list);
  return [...new Set(named.map(getChapterSlug))].map((slug) => {
    const own = named.filter((column) => getChapterSlug(column) === slug);
    const chapter = columns.findLast((candidate) => own.includes(candidate.slug));
    if (chapter) return chapter;
    throw new UsageError(
      `The class has no submissions of ${own[0]}. Grade them first, with \`npm run class grade\`.`,
    );
  });
}

/** Returns each student's mark in a column or, if they didn't hand that in, in the latest installment that they did. */
function listLatestMarks({ rows }: Gradebook, { slug }: GradebookColumn): Omit<StudentMark, "assignment">[] {
  return rows.flatMap(({ student, marks }) => {
    const own = marks.filter(
      ({ column }) => getChapterSlug(column) === getChapterSlug(slug) && column <= slug,
    );
    const mark = own.findLast(({ submission, heldSubmission }) => submission ?? heldSubmission) ?? own.at(-1);
    return mark ? [{ student, mark }] : [];
  });
}

/** Prepares up to `jobs` interviews at a time, and returns them in the order of the roster. */
async function prepareAll(
  marks: readonly Omit<StudentMark, "assignment">[],
  jobs: number,
  prepare: (entry: Omit<StudentMark, "assignment">) => Promise<InterviewPlan>,
): Promise<StudentInterview[]> {
  const interviews: StudentInterview[] = [];
  const queue = marks.entries();
  let done = 0;
  const drainQueue = async () => {
    for (const [index, entry] of queue) {
      const plan = await prepare(entry);
      interviews[index] = { ...plan, student: entry.student };
      const count = pluralize(plan.questions.length, "question");
      printLine(
        `${++done}/${marks.length} ${entry.student.login}: ${count}. ${plan.shortfall ?? ""}`.trimEnd(),
      );
    }
  };
  await Promise.all(Array.from({ length: jobs }, drainQueue));
  return interviews;
}
