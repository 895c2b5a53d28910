import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { listOverlayFiles } from "#engine/compiler/overlay.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { solutionPath } from "#engine/course/paths.ts";
import { listVariants } from "#engine/variants/variants.ts";
import { classFiles } from "../gradebook/class-folder.ts";
import { getChapterSlug } from "../gradebook/columns.ts";
import type { ChapterMark, Gradebook, GradebookChapter } from "../gradebook/gradebook.ts";
import { computeFinalPoints } from "../gradebook/marks.ts";
import { findOverrides } from "../gradebook/policy.ts";
import { renderChapterPage, renderCodePage } from "./chapter-page.tsx";
import { renderClassPage } from "./class-page.tsx";
import { getCoursePagePath, renderCoursePage } from "./course-page.tsx";
import { platformFolders, toGradebookCsv, toPlatformFiles } from "./csv-exports.ts";
import { type FeedbackInput, renderFeedback } from "./feedback.tsx";
import { type PackedFeedback, writeFeedbackArchives } from "./feedback-archives.ts";
import { toJUnitXml } from "./junit.ts";
import { getCodePath, getFeedbackFolder } from "./mark-views.tsx";
import { getClassTitle, keepOnePerSubmitter, listChapterMarks } from "./marks.ts";
import { OutputFolder } from "./output-folder.ts";
import { writeAssets } from "./page.tsx";
import { toStudentView } from "./student-view.ts";

/** The result of {@link writeReports}. */
export interface WrittenReports {
  /** The absolute path of the class page. */
  readonly classPage: string;
  /** The files that were created or changed, relative to the reports folder. */
  readonly changed: readonly string[];
}

/**
 * Brings the class's reports folder up to date with the gradebook. The README lists the files. It leaves unchanged files
 * alone, and doesn't touch the similarity report or the exams.
 */
export function writeReports(gradebook: Gradebook): WrittenReports {
  const path = join(gradebook.folder.path, classFiles.reports);
  const out = new OutputFolder(path);
  // The marks come first, so that they are available even if a page fails to render.
  out.write("gradebook.csv", toGradebookCsv(gradebook));
  const imports = toPlatformFiles(gradebook);
  for (const [file, text] of imports) out.write(file, text);
  // Importing a file from an earlier run would bring back old marks. Release 1.3 wrote one for each platform.
  for (const platform of platformFolders) {
    out.removeStale(platform);
    rmSync(join(path, `${platform}.csv`), { force: true });
  }
  writeCourse(out, gradebook);
  for (const chapter of gradebook.chapters) writeChapter(out, gradebook, chapter, [...imports.keys()]);
  writeAssets(out);
  out.write("index.html", renderClassPage(gradebook, [...imports.keys()]));
  const slugs = listChapters(gradebook.folder.root);
  const columns = readdirSync(path).filter((name) => slugs.includes(getChapterSlug(name)));
  for (const folder of ["course", ...columns]) out.removeStale(folder);
  return { classPage: join(path, "index.html"), changed: out.changed };
}

function writeCourse(out: OutputFolder, gradebook: Gradebook): void {
  for (const { student, course } of gradebook.rows)
    if (course)
      out.write(getCoursePagePath(student), renderCoursePage(getClassTitle(gradebook), student, course));
}

function writeChapter(
  out: OutputFolder,
  gradebook: Gradebook,
  chapter: GradebookChapter,
  imports: readonly string[],
): void {
  const { slug } = chapter;
  const { root } = gradebook.folder;
  const marks = listChapterMarks(gradebook, slug);
  out.write(`${slug}/junit.xml`, toJUnitXml(marks));

  const site = getClassTitle(gradebook);
  const solution = chapter.isSolutionReleased ? readSolution(root, getChapterSlug(slug)) : {};
  const render = (recipient: string, mark: ChapterMark): PackedFeedback => {
    const input: FeedbackInput = { site, chapter, recipient, mark: toStudentView(mark), solution };
    return { input, files: renderFeedback(input) };
  };
  const packed: PackedFeedback[] = [];
  for (const entry of marks) {
    const feedback = render(entry.student.name, entry.mark);
    for (const [file, text] of feedback.files) out.write(`${getFeedbackFolder(entry)}/${file}`, text);
    if (!entry.mark.submitter.isTeam) packed.push(feedback);
  }
  for (const entry of keepOnePerSubmitter(marks)) {
    const { submitter, submission } = entry.mark;
    if (submission) out.write(getCodePath(entry), renderCodePage(site, chapter, entry));
    if (submitter.isTeam) packed.push(render(submitter.name, toTeamMark(gradebook, chapter, entry.mark)));
  }
  const archives = writeFeedbackArchives(out, chapter, packed);
  const downloads = [
    ...imports.filter((file) => file.endsWith(`/${slug}.csv`)).map((file) => `../${file}`),
    ...archives,
  ];
  const variants = listVariants(root, getChapterSlug(slug));
  out.write(`${slug}/index.html`, renderChapterPage({ site, chapter, marks, variants, downloads }));
}

/** Canvas and Moodle show a team's feedback to all of its members, so it must leave out what concerns only one. */
function toTeamMark(gradebook: Gradebook, chapter: GradebookChapter, mark: ChapterMark): ChapterMark {
  const shared = {
    ...mark,
    ...findOverrides(gradebook.folder.policy, mark.submitter, undefined, mark.chapter),
  };
  const variesByMember = listChapterMarks(gradebook, mark.chapter).some(
    ({ mark: other }) =>
      other.submitter.name === mark.submitter.name &&
      !other.override &&
      !other.isExcused &&
      other.submission?.points !== mark.submission?.points,
  );
  return {
    ...shared,
    points: computeFinalPoints(shared, chapter),
    isExcused: false,
    lateDays: undefined,
    variesByMember,
    history: [],
  };
}

function readSolution(root: string, slug: string): FeedbackInput["solution"] {
  const folder = solutionPath(root, slug);
  const files = listOverlayFiles([folder]).filter((file) => file !== "index.ts");
  return Object.fromEntries(files.map((file) => [file, readFileSync(join(folder, file), "utf8")]));
}
