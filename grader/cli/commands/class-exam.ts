import { join } from "node:path";
import { buildExam, loadExamChapters } from "#classroom/exams/build-exam.ts";
import { describeCoverage } from "#classroom/exams/coverage.ts";
import { countRepeats, readExamHistory, writeExam } from "#classroom/exams/exam-folder.ts";
import { readOwnQuestions } from "#classroom/exams/own-questions.ts";
import { examLimits, getExamCode } from "#classroom/exams/pages.tsx";
import { assertPointsPossible } from "#classroom/gradebook/check-settings.ts";
import { classFiles, classFlag, movePrintedWork } from "#classroom/settings/class-files.ts";
import { readClassFolder } from "#classroom/work/class-folder.ts";
import { findTarget } from "#engine/compiler/targets.ts";
import { chaptersRoot } from "#engine/course/paths.ts";
import { pluralize } from "#lib/text";
import { displayPath } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { wrapOutput } from "#support/wrap.ts";
import { parseArguments } from "../args.ts";

const options = {
  class: classFlag,
  name: {
    placeholder: "NAME",
    description: "the exam's name, such as midterm. A different name gives different questions",
  },
  chapters: {
    placeholder: "LIST",
    description:
      'chapters or parts, such as "01,03,12.1" (default: all that class.json assigns). Stretch parts must be named',
  },
  points: {
    placeholder: "N",
    description: "the exam's points, each of which takes a little over three minutes (default: 21)",
  },
  // npm would take --versions for itself.
  "version-count": { placeholder: "N", description: "the number of versions: A, B and so on (default: 1)" },
  avoid: {
    placeholder: "NAMES",
    description: "earlier exams, whose questions aren't reused",
  },
  redraw: {
    placeholder: "NUMBERS",
    description:
      'questions to exchange, by their numbers in version A, such as "7,12". Repeat a number to draw again',
  },
  add: { placeholder: "FILE", description: "a Markdown file with questions of your own" },
  replace: { description: "overwrite a different exam of the same name" },
} as const;

/** Writes a printable exam and its key to the class's folder. */
export async function command(args: string[]): Promise<number> {
  const { values } = parseArguments("class exam", args, options, 0);
  const name = parseName("name", values.name ?? "");
  const points = parseCount("points", values.points ?? "21", examLimits.points);
  const versionCount = parseCount("version-count", values["version-count"] ?? "1", examLimits.versions);
  const earlier = values.avoid === undefined ? [] : splitList(values.avoid);
  if (earlier.includes(name))
    throw new UsageError(`--avoid names this exam, ${name}. List only other exams.`);
  const redrawn = (values.redraw === undefined ? [] : splitList(values.redraw)).map((number) =>
    parseCount("redraw", number, examLimits.points),
  );
  const own = values.add === undefined ? [] : await readOwnQuestions(chaptersRoot, values.add);
  if (points + own.filter(({ replaces }) => replaces === undefined).length > examLimits.points)
    throw new UsageError(
      `An exam has at most ${examLimits.points} points, including those of your own questions. Lower --points.`,
    );
  const folder = readClassFolder(values.class, chaptersRoot, { allowsEmptyRoster: true });
  await assertPointsPossible(folder);
  movePrintedWork(folder.path);
  const examsFolder = join(folder.path, classFiles.exams);
  const history = readExamHistory(
    examsFolder,
    earlier.map((other) => parseName("avoid", other)),
  );
  const named = values.chapters === undefined ? folder.chapters : splitList(values.chapters);
  const targets = named.map((target) => findTarget(chaptersRoot, target));
  const loaded = await loadExamChapters(chaptersRoot, targets, folder.policy);
  const chapters = loaded.filter(({ templates, shortAnswers }) => templates.length + shortAnswers.length > 0);
  for (const { slug } of loaded.filter((chapter) => !chapters.includes(chapter))) {
    const problem = `${slug} has no exam questions, so an exam can't cover it.`;
    if (values.chapters !== undefined || chapters.length === 0)
      throw new UsageError(`${problem} Name other chapters with --chapters.`);
    console.log(problem);
  }

  console.log(`Generating and checking questions on ${pluralize(chapters.length, "chapter")}…\n`);
  const exam = await buildExam({
    secret: folder.secret,
    name,
    chapters,
    points,
    versionCount,
    history,
    redrawn,
    own,
  });
  const paths = writeExam(examsFolder, exam, {
    classTitle: folder.policy.title ?? "Distributed Databases",
    mayReplace: values.replace === true,
  });
  for (const line of describeCoverage(exam, loaded, history)) console.log(wrapOutput([line]).join("\n"));
  for (const [other, count] of countRepeats(examsFolder, exam))
    console.log(
      `\nThis exam shares ${pluralize(count, "question")} with ${other}. ` +
        `To prevent that, add ${other} to --avoid and rerun with --replace.`,
    );
  const codeNotice =
    `This exam's code is ${getExamCode(exam)}. If you have already printed papers with another code, this key doesn't fit them. ` +
    "To get theirs, rerun their command in the release of the course that wrote them.";
  console.log(`\n${wrapOutput([codeNotice]).join("\n")}`);
  console.log(
    `\nOpen these in a browser and print them:\n${paths.map((path) => `  ${displayPath(path)}`).join("\n")}`,
  );
  return 0;
}

/** PowerShell turns the commas of an unquoted list into spaces. */
function splitList(list: string): string[] {
  return list.trim().split(/[\s,]+/);
}

/** A name becomes a folder, so it is lowercase: on Windows and macOS, Final and final would overwrite each other. */
function parseName(flag: string, name: string): string {
  if (/^[a-z0-9][a-z0-9-]{0,39}$/.test(name)) return name;
  throw new UsageError(
    `--${flag}: expected up to 40 lowercase letters, digits and hyphens, as in --${flag}=midterm, got "${name}".`,
  );
}

function parseCount(flag: string, value: string, max: number): number {
  if (/^[1-9]\d*$/.test(value) && Number(value) <= max) return Number(value);
  throw new UsageError(`--${flag}: expected an integer from 1 to ${max}, got "${value}".`);
}
