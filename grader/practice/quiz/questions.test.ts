import { expect, inject, test } from "vitest";
import { listChapters } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import type { QuestionBankEntry } from "../../course/question.ts";
import { ChapterImplementations, hasTemplates, loadTemplates } from "./chapter-variants.ts";
import { generateQuestion } from "./generate.ts";
import { readQuestionBank } from "./question-bank.ts";

const chapters = listChapters(projectRoot).filter((slug) => hasTemplates(projectRoot, slug));
/** So many of its questions are made again. `npm run generate questions` has tried them all, also with wrong answers. */
const count = inject("thorough") ? 6 : 1;

test.each(chapters)("the questions of %s have one answer, whatever the network does", async (slug) => {
  const [picked, templates] = [readQuestionBank(projectRoot, slug), await loadTemplates(projectRoot, slug)];
  expect(picked.length).toBeGreaterThanOrEqual(200);
  const works = new ChapterImplementations(projectRoot, slug);
  for (let i = 0; i < count; i++) {
    const { id, wrong } = picked[Math.floor((picked.length * (i + 0.5)) / count)] as QuestionBankEntry;
    const [name, seed] = id.split(":");
    const template = templates.find((it) => it.name === name);
    expect(
      template,
      `grader/suites/${slug}/questions.ts has no ${name} any more: npm run generate questions`,
    ).toBeDefined();
    if (!template) continue;
    const right = inject("thorough") ? (await works.loadFor(template)).right : [];
    const question = generateQuestion(template, Number(seed), {
      reference: await works.loadSolution(),
      right,
      wrong: [],
    });
    expect(question, `${id}: npm run generate questions`).toMatchObject({ id });
    if (typeof question === "string") continue;
    // A wrong choice that is right would be a trap.
    expect(wrong).not.toContain(question.choices[question.answer]);
  }
});
