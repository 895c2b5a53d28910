import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { listOverlayFiles } from "#engine/compiler/overlay.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { solutionPath } from "#engine/course/paths.ts";
import { findAssignmentMark } from "../gradebook/format-marks.ts";
import type { Gradebook } from "../gradebook/gradebook.ts";
import { computeColumnPoints, sumAssignment } from "../marking/counted-work.ts";
import type { ColumnMark, GradebookAssignment, GradebookColumn } from "../marking/mark-types.ts";
import { classFiles } from "../settings/class-files.ts";
import { getChapterSlug, getColumnKey } from "../settings/columns.ts";
import { findOverrides } from "../settings/policy.ts";
import { renderClassPage } from "./class-page.tsx";
import { renderCodePage, renderColumnPage } from "./column-page.tsx";
import { getCoursePagePath, renderCoursePage } from "./course-page.tsx";
import { platformFolders, toGradebookCsv, toPlatformFiles } from "./csv-exports.ts";
import { type FeedbackInput, renderFeedback } from "./feedback.tsx";
import { type PackedFeedback, writeFeedbackArchives } from "./feedback-archives.ts";
import { toJUnitXml } from "./junit.ts";
import { getCodePath, getFeedbackFolder } from "./mark-views.tsx";
import { getClassTitle, keepOnePerSubmitter, listAssignmentChanges, listColumnMarks } from "./marks.ts";
import { OutputFolder } from "./output-folder.ts";
import { writeAssets } from "./page.tsx";
import { recordReplacedColumns } from "./replaced-columns.ts";
import { toStudentView } from "./student-view.ts";

/** The result of {@link writeReports}. */
export interface WrittenReports {
  /** The absolute path of the class page. */
  readonly classPage: string;
  /** The files that were created or changed, relative to the reports folder. */
  readonly changed: readonly string[];
  /** The titles of columns that earlier runs exported, and that the instructor has to remove from the platform. */
  readonly replacedColumns: readonly string[];
}

/**
 * Brings the class's reports folder up to date with the gradebook. The README lists the files. It leaves unchanged files
 * alone, and doesn't touch the similarity report.
 */
export function writeReports(gradebook: Gradebook): WrittenReports {
  const path = join(gradebook.folder.path, classFiles.reports);
  const out = new OutputFolder(path);
  const replacedColumns = recordReplacedColumns(out, path, gradebook);
  // The marks come first, so that they are available even if a page fails to render.
  out.write("gradebook.csv", toGradebookCsv(gradebook));
  const imports = toPlatformFiles(gradebook);
  for (const [file, text] of imports) out.write(file, text);
  // Importing a file from an earlier run would bring back old marks.
  for (const platform of platformFolders) out.removeStale(platform);
  for (const { student, course } of gradebook.rows)
    if (course)
      out.write(getCoursePagePath(student), renderCoursePage(getClassTitle(gradebook), student, course));
  for (const assignment of gradebook.assignments)
    writeAssignment(out, gradebook, assignment, [...imports.keys()]);
  writeAssets(out);
  out.write("index.html", renderClassPage(gradebook, [...imports.keys()]));
  const slugs = listChapters(gradebook.folder.root);
  const columns = readdirSync(path).filter(
    (name) => slugs.includes(getChapterSlug(name)) || /^\d\d[a-z]?(\+\d\d[a-z]?)+$/.test(name),
  );
  for (const folder of ["course", ...columns]) out.removeStale(folder);
  return { classPage: join(path, "index.html"), changed: out.changed, replacedColumns };
}

function writeAssignment(
  out: OutputFolder,
  gradebook: Gradebook,
  assignment: GradebookAssignment,
  imports: readonly string[],
): void {
  const columns = assignment.columns.filter(({ isCollected }) => isCollected);
  if (columns.length === 0) return;
  const feedback = writeFeedback(out, gradebook, assignment, columns);
  const downloads = [
    ...imports.filter((file) => file.endsWith(`/${assignment.slug}.csv`)),
    ...writeFeedbackArchives(out, assignment, feedback),
  ].map((file) => `../${file}`);
  for (const column of columns) {
    const marks = listColumnMarks(gradebook, column.slug);
    out.write(`${column.slug}/junit.xml`, toJUnitXml(marks));
    for (const entry of keepOnePerSubmitter(marks).filter(({ mark }) => mark.submission))
      out.write(getCodePath(entry), renderCodePage(getClassTitle(gradebook), column, entry));
    out.write(`${column.slug}/index.html`, renderColumnPage(gradebook, column, downloads));
  }
}

/** Writes each student's feedback on an assignment's collected chapters, and returns each submitter's, for the platforms. */
function writeFeedback(
  out: OutputFolder,
  gradebook: Gradebook,
  assignment: GradebookAssignment,
  columns: readonly GradebookColumn[],
): PackedFeedback[] {
  const shared = columns.map((column) => ({
    column,
    solution: column.isSolutionReleased
      ? readSolution(gradebook.folder.root, getChapterSlug(column.slug))
      : {},
  }));
  const render = (
    recipient: string,
    marks: readonly ColumnMark[],
    { total, changes }: Pick<FeedbackInput, "total" | "changes">,
  ): PackedFeedback => {
    const sections = shared.flatMap(({ column, solution }) =>
      marks
        .filter((mark) => mark.column === column.slug)
        .map((mark) => ({ column, solution, mark: toStudentView(mark) })),
    );
    const input: FeedbackInput = {
      site: getClassTitle(gradebook),
      assignment,
      recipient,
      total,
      changes,
      sections,
    };
    return { input, files: renderFeedback(input) };
  };
  const packed: PackedFeedback[] = [];
  for (const row of gradebook.rows) {
    const { student, marks } = row;
    const changes = listAssignmentChanges(gradebook.changes, student, assignment);
    const feedback = render(student.name, marks, { total: findAssignmentMark(row, assignment), changes });
    for (const [file, text] of feedback.files)
      out.write(`${getFeedbackFolder({ student, assignment })}/${file}`, text);
    if (feedback.input.sections.every(({ mark }) => !mark.submitter.isTeam)) packed.push(feedback);
  }
  const teamMarks = columns.flatMap((column) =>
    keepOnePerSubmitter(listColumnMarks(gradebook, column.slug))
      .filter(({ mark }) => mark.submitter.isTeam)
      .map(({ mark }) => toTeamMark(gradebook, column, mark)),
  );
  for (const team of new Set(teamMarks.map(({ submitter }) => submitter.name))) {
    const marks = teamMarks.filter(({ submitter }) => submitter.name === team);
    const total = sumAssignment(gradebook.folder.policy, assignment, marks, undefined);
    packed.push(render(team, marks, { total, changes: [] }));
  }
  return packed;
}

/** Canvas and Moodle show a team's feedback to all of its members, so it must leave out what concerns only one. */
function toTeamMark(gradebook: Gradebook, column: GradebookColumn, mark: ColumnMark): ColumnMark {
  const overrides = findOverrides(gradebook.folder.policy, mark.submitter, undefined, {
    chapter: getColumnKey(mark.column),
  });
  const variesByMember = listColumnMarks(gradebook, mark.column).some(
    ({ mark: other }) =>
      other.submitter.name === mark.submitter.name &&
      !other.override &&
      !other.isExcused &&
      other.submission?.points !== mark.submission?.points,
  );
  return {
    ...mark,
    ...overrides,
    points: computeColumnPoints(column, mark, overrides),
    isExcused: false,
    lateDays: undefined,
    variesByMember,
    history: [],
  };
}

function readSolution(root: string, slug: string): { [file: string]: string } {
  const folder = solutionPath(root, slug);
  const files = listOverlayFiles([folder]).filter((file) => file !== "index.ts");
  return Object.fromEntries(files.map((file) => [file, readFileSync(join(folder, file), "utf8")]));
}
