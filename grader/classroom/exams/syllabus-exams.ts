/* Reads the exam commands that the syllabus prints, so that the tests check the exams that a class would get. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { findTarget } from "#engine/compiler/targets.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { planDeadlines } from "../settings/plan-deadlines.ts";
import { type ExamRequest, loadExamChapters } from "./build-exam.ts";

/** What one of the syllabus's commands asks for. */
export interface SyllabusExam extends Omit<ExamRequest, "secret" | "history"> {
  readonly avoid: readonly string[];
}

/** Returns the midterm and the final of the plan with this many weeks. */
export async function loadSyllabusExams(weeks: string): Promise<[SyllabusExam, SyllabusExam]> {
  const syllabus = readFileSync(join(projectRoot, "docs/syllabus.md"), "utf8");
  const commands = syllabus.slice(syllabus.indexOf(`--weeks=${weeks}`)).split("\n");
  const plan = await planDeadlines(projectRoot, weeks, "2027-01-11");
  const assigned = Object.keys(plan.chapters).map((key) => key.slice(0, 2));
  const targets = assigned.map((chapter) => findTarget(projectRoot, chapter));
  const chapters = await loadExamChapters(projectRoot, targets, plan);
  const readCommand = (name: string): SyllabusExam => {
    const command = commands.find((line) => line.includes(`--name=${name}`)) ?? "";
    const readFlag = (flag: string) => new RegExp(`--${flag}="?([\\w,]+)`).exec(command)?.[1]?.split(",");
    return {
      name,
      chapters: chapters.filter(({ slug }) => (readFlag("chapters") ?? assigned).includes(slug.slice(0, 2))),
      points: Number(readFlag("points")),
      versionCount: Number(readFlag("version-count")),
      avoid: readFlag("avoid") ?? [],
    };
  };
  return [readCommand("midterm"), readCommand("final")];
}
