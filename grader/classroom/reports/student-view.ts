/* Removes from a mark whatever would reveal the inputs that grade a resubmission. */

import type { PartReport, TestReport } from "#engine/report/json.ts";
import { formatViolation } from "#lib/trace";
import type { ChapterMark, GradebookChapter } from "../gradebook/gradebook.ts";

const withheld =
  "This test failed on the inputs that decide your mark, but we have no practice run that shows the failure. The failing run stays secret while work on this chapter can still earn points. To look for the bug at home, grade the part with a larger --runs, or with other values of --seed.";

/**
 * Returns the mark as its student may see it. Statuses and points are those of the graded runs, but messages, traces
 * and measurements come from practice runs. A failure that only a graded run has is shown once the chapter has closed.
 * Everything that a student receives must be made from the result.
 */
export function toStudentView(mark: ChapterMark, { isClosed }: GradebookChapter): ChapterMark {
  const { submission } = mark;
  if (!submission) return mark;
  const viewPart = (part: PartReport): PartReport => {
    const practice = submission.practiceReports.find((other) => other.part === part.part);
    const viewTest = (test: TestReport) =>
      practice?.tests.find(({ name }) => name === test.name) ?? (isClosed ? test : withholdRun(test));
    // Code could spell out its inputs by choosing which `todo` to reach.
    const { progress, ...rest } = part;
    const next = practice?.progress?.next ?? progress?.remaining[0];
    return {
      ...rest,
      ...(progress && next && { progress: { ...progress, next } }),
      tests: part.tests.map(viewTest),
    };
  };
  return {
    ...mark,
    submission: {
      ...submission,
      report: { ...submission.report, parts: submission.report.parts.map(viewPart) },
      readExplanations: () =>
        submission.readExplanations().filter(({ isPractice }) => isClosed || isPractice),
    },
  };
}

/** Keeps only the text that the suite wrote in advance. Submitted code can copy its inputs into any message. */
function withholdRun({ name, status, anomaly }: TestReport): TestReport {
  if (status === "passed") return { name, status, message: "" };
  if (status === "not-started") return { name, status, message: "This test stopped at a todo." };
  const message = anomaly?.name ? `${anomaly.name}.\n${withheld}` : withheld;
  return { name, status, message: formatViolation(message, anomaly?.rule) };
}
