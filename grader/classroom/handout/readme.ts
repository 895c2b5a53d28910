import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadRubric } from "#engine/course/chapters.ts";
import { formatPartRange, getChapterNumber } from "#engine/course/learning-path.ts";
import { stillsFolder } from "#engine/course/live-figures.ts";
import type { HandoutOptions } from "./options.ts";

const gradingNotes = {
  open: [
    "The test suites are in `grader/suites/`, and you are free to read them. Try each part on your own first, because",
    "finding the edge cases is much of the lesson.",
    "",
    "They are ordinary Vitest files. Once `npm start` or `npm run grade` has installed the packages, `npx vitest {{slug}}/1`",
    "runs the tests of that chapter's part 1 on your code. Add `--ui` to see them in your browser. Points and the diagnosis",
    "come only from `npm run grade`. [Debugging](chapters/debugging.md#run-the-suites-with-vitest) says what else differs.",
  ].join("\n"),
  sealed: [
    "The test suites are in `grader/suites/`, packed so that you won't run into spoilers by accident. You still get full",
    "feedback: the violated invariant, a trace of the run, and a command that replays it. Vitest can't run packed suites,",
    "so to rerun them on every save, use `npm run grade` with `--watch`.",
  ].join("\n"),
  none:
    "This handout has no test suites, because your instructor runs them. `npm run grade` loads and " +
    "type-checks your code and runs the chapters' examples. It awards no points, and exits with status 2.",
} as const;

/**
 * Renders a handout's README from learners-readme.md. Template lines that start with `<!-- suites -->` are dropped if
 * the handout has no suites.
 */
export async function renderReadme(root: string, options: HandoutOptions): Promise<string> {
  const { chapters, suites } = options;
  const read = (path: string) => readFileSync(join(root, path), "utf8");
  const formatRow = async (slug: string) => {
    const { title, summary = "", parts } = await loadRubric(root, slug);
    // A summary describes the whole core, which is more than the short course builds.
    const assigned = parts.filter(({ part }) => options.assignment?.flat().includes(part));
    const work = options.shortCourse ? assigned.map((part) => part.title).join("; ") : summary;
    return `| ${slug.slice(0, 2)} | [${title}](chapters/${slug}.md) | ${work} |`;
  };
  const firstText = `chapters/${chapters[0]}.md`;
  const opener =
    read(firstText)
      .split("\n")
      .find((line) => line.includes(stillsFolder)) ?? "";
  const placeholders: { readonly [name: string]: string } = {
    first: chapters[0]!.slice(0, 2),
    firstDue: formatChapterNumbers(options.deadlines?.[0]?.parts ?? chapters.slice(0, 1)),
    firstText,
    opener: opener.replace(stillsFolder, `chapters/${stillsFolder}`),
    chapters: (await Promise.all(chapters.map(formatRow))).join("\n"),
    deadlines: formatDeadlines(options),
    graded: [...listAssignedWork(options), gradingNotes[suites].replace("{{slug}}", chapters[0]!)].join(
      "\n\n",
    ),
  };
  const template = read("grader/classroom/handout/learners-readme.md");
  const text = suites === "none" ? template.replace(/^<!-- suites -->.*\n/gm, "") : template;
  return text
    .replace(/^<!-- suites -->/gm, "")
    .replace(/\{\{(\w+)\}\}/g, (_, name: string) => placeholders[name] ?? "");
}

/** Returns the paragraphs that say what counts in each chapter. There are none if the instructor hasn't chosen any work. */
function listAssignedWork({ assignment = [], readings = [] }: HandoutOptions): string[] {
  const graded = assignment.map((parts) => ({ number: getChapterNumber(parts[0] ?? ""), parts }));
  const lines = [
    ...graded.map(
      ({ number, parts }) =>
        `- In chapter ${number}, ${parts.length > 1 ? "the parts that count are" : "the part that counts is"} ${parts.join(", ")}.`,
    ),
    ...readings
      .filter((chapter) => !graded.some(({ number }) => number === chapter))
      .map((number) => `- In chapter ${number}, read through the recap. No part counts.`),
  ].sort();
  return lines.length > 0
    ? ["Your instructor has chosen these parts, whatever the text says:", lines.join("\n")]
    : [];
}

/** Returns a table with a row for each deadline, followed by the late policy. It is empty if there are no deadlines. */
function formatDeadlines({ assignment = [], deadlines = [], latePolicy = "" }: HandoutOptions): string {
  if (deadlines.length === 0) return "";
  const undated = assignment.flat().filter((part) => !deadlines.some(({ parts }) => parts.includes(part)));
  const rows = [
    ...deadlines,
    ...(undated.length > 0 ? [{ parts: undated, text: "No deadline yet" }] : []),
  ].map(
    ({ parts, text }) =>
      `| ${text} | ${formatPartRange(parts)} | \`npm run pack ${formatChapterNumbers(parts)}\` |`,
  );
  const table = [
    "| Due, unless you have an extension | Parts | To pack them |",
    "| --- | --- | --- |",
    ...rows,
  ];
  return `${`${table.join("\n")}\n\n${latePolicy}`.trimEnd()}\n\n`;
}

const formatChapterNumbers = (parts: readonly string[]) =>
  [...new Set(parts.map(getChapterNumber))].join(" ");
