/* Checks that each part of a chapter is taught in the steps that its suite has, and that the reader acts in each. */
import { explanationTags, listLessonSteps, readLesson, reflectionHeading } from "#engine/course/lessons.ts";
import { formatEffort, listStepHeadings, type PartRubric, type Rubric } from "#engine/course/rubric.ts";
import { countLessonSteps } from "#engine/course/step-hints.ts";
import { pluralize } from "#lib/text";

/** Formats the line under a part's heading, such as "*22 points · 2 hours, hard · 6 steps*". */
export function formatPartFacts(part: PartRubric): string {
  const stepCount = listStepHeadings(part).length;
  const facts = [
    part.stretch && "Stretch part",
    `${part.points} points`,
    part.effort && formatEffort(part.effort),
    stepCount > 0 && pluralize(stepCount, "step"),
  ];
  return `*${facts.filter(Boolean).join(" · ")}*`;
}

/** Returns one message per problem in the lessons of a chapter, given its whole text. */
export function lintLessons(text: string, { chapter, parts }: Pick<Rubric, "chapter" | "parts">): string[] {
  // GitHub numbers the anchors of equal headings, and a verdict couldn't know that number.
  const repeated = parts.flatMap(listStepHeadings).filter((heading, i, all) => all.indexOf(heading) < i);
  return [
    ...[...new Set(repeated)].map((heading) => `: several parts have "${heading}". Give each its own title`),
    ...parts.flatMap((part) =>
      lintLesson(readLesson(text, part.part), chapter, part).map((problem) => `: ${part.part} ${problem}`),
    ),
  ];
}

function lintLesson(lesson: string, chapter: string, part: PartRubric): string[] {
  const problems: string[] = [];
  const [facts, opening = ""] = lesson.split("\n\n");
  if (facts !== formatPartFacts(part)) problems.push(`must start with the line ${formatPartFacts(part)}`);
  if (/^(Edit|Continue|Open|Write|Implement)\b/.test(opening) || opening.includes("exercises/"))
    problems.push("must open with its problem, and name its file later");
  const path = `exercises/${chapter}/${part.file}`;
  if (!lesson.includes(path)) problems.push(`never names ${path}`);
  const steps = listLessonSteps(lesson);
  const expected = listStepHeadings(part);
  if (steps.map(({ heading }) => heading).join() !== expected.join())
    problems.push(
      `must have the headings of its suite: ${expected.map((heading) => `"### ${heading}"`).join(", ") || "no steps"}`,
    );
  const command = `npm run grade ${part.part}`;
  const asksForRun = (passage: string) => passage.replace(/\s+/g, " ").includes(command);
  const setsTask = (passage: string) => passage.includes("**Your turn.**") || asksForRun(passage);
  if (!asksForRun(lesson.split("\n### Step 2:")[0] ?? ""))
    problems.push(`must ask the reader to run ${command} by the end of its first step`);
  for (const { heading, text } of steps) {
    if (!setsTask(text)) problems.push(`needs a task that starts with **Your turn.** in "${heading}"`);
    const tags = text.split("\n\n").filter((block) => /^<\/?(details|summary)/m.test(block));
    if (tags.length > 0 && tags.join() !== Object.values(explanationTags).join())
      problems.push(
        `may fold one passage in "${heading}", from ${JSON.stringify(explanationTags.open)} ` +
          `to "${explanationTags.close}", with blank lines around both`,
      );
    else if (tags.length > 0 && !setsTask(text.slice(0, text.indexOf(explanationTags.open))))
      problems.push(`must set the task before the folded passage in "${heading}"`);
  }
  if (asksForRun(lesson.split(`\n### ${reflectionHeading}\n`)[1] ?? ""))
    problems.push(`asks for a run after "${reflectionHeading}", which must follow the pass`);
  return problems;
}

/** Returns one message for each step of a part that lacks hints, or has code in them, which a handout would publish. */
export function lintStepHints(part: PartRubric): string[] {
  const problems: string[] = [];
  for (let step = 1; step <= countLessonSteps(part); step++) {
    const hints = part.stepHints?.[step];
    const section = `"## ${part.part} step ${step}"`;
    if (!hints) problems.push(`hints.md needs a section ${section}, with a question and a recipe`);
    else if (/```|=>|`[^`\s][^`]*;`/.test(`${hints.question} ${hints.recipe}`))
      problems.push(`hints.md has code under ${section}. Use only words and names`);
  }
  return problems;
}
