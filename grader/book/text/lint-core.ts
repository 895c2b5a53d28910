/* Checks that a chapter's core has the shape of a whole story. Whether it tells one is for a reader to judge. */
import { formatCoreTime, goingFurtherHeading, listCoreSections, readCoreText } from "#engine/course/core.ts";
import type { Rubric } from "#engine/course/rubric.ts";
import { selectShortSections } from "#engine/course/short-course.ts";

/** Returns one message per problem in a chapter's core. The check of the outline reports a chapter that has none. */
export function lintCore(text: string, rubric: Pick<Rubric, "chapter" | "parts">): string[] {
  const core = readCoreText(text);
  if (core === "") return [];
  const problems: string[] = [];
  const sections = listCoreSections(text, rubric);
  if (sections.every(({ part }) => part === undefined)) problems.push("needs a graded part");
  const estimate = `about ${formatCoreTime(sections)}`;
  if (!core.replace(/\s+/g, " ").includes(estimate))
    problems.push(`must say that it takes "${estimate}", which is the sum of its parts and readings`);
  const short = selectShortSections(rubric.chapter.slice(0, 2), sections);
  const shortEstimate = `about ${formatCoreTime(short)}`;
  if (short.length > 0 && !core.replace(/[\s>]+/g, " ").includes(shortEstimate))
    problems.push(`must say that it takes "${shortEstimate}" in the short course`);
  for (const { part, stretch } of rubric.parts)
    if (stretch && sections.some((section) => section.part === part))
      problems.push(`has the stretch part ${part}: move it under "${goingFurtherHeading}"`);
  const ending = core.slice(core.lastIndexOf("\n## "));
  const next = String(Number(rubric.chapter.slice(0, 2)) + 1).padStart(2, "0");
  if (!ending.startsWith("\n## Recap")) problems.push('must end with the section "Recap"');
  else if (!ending.includes(`](${next}-`) && !ending.includes("](summary.md"))
    problems.push(`must lead on: link its recap to chapter ${next}, or to summary.md if there is none`);
  return problems.map((problem) => `: the core ${problem}`);
}
