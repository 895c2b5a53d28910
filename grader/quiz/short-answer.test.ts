import { expect, test } from "vitest";
import { listChapters, loadRubric } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { loadShortAnswerTemplates } from "./chapter-variants.ts";
import { generateShortAnswer } from "./short-answer.ts";

test.each(listChapters(projectRoot))(
  "the short answers of %s vary with the seed, and have a mark for each point",
  async (slug) => {
    const { parts } = await loadRubric(projectRoot, slug);
    for (const template of await loadShortAnswerTemplates(projectRoot, slug)) {
      const { name, points } = template;
      expect(
        parts.map(({ part }) => part),
        name,
      ).toContain(name.split("/")[0]);
      const questions = Array.from({ length: 30 }, (_, seed) => generateShortAnswer(template, seed, seed));
      for (const question of questions) {
        expect(
          question.tasks.flatMap(({ marks }) => marks),
          name,
        ).toHaveLength(points);
        expect(JSON.stringify(question), name).not.toMatch(/undefined|NaN|\d\.\d{4}/);
      }
      expect(
        new Set(
          questions.map(({ tasks, mistakes: _, ...shown }) =>
            JSON.stringify([shown, tasks.map(({ ask }) => ask)]),
          ),
        ).size,
        name,
      ).toBeGreaterThan(5);
    }
  },
);
