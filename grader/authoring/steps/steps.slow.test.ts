import { expect, test } from "vitest";
import { loadRubricWithTodos } from "#engine/compiler/stub-todos.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { deriveOrder, deriveStepFiles, lintSteps, readLessons } from "./lessons.ts";

test.each(listChapters(projectRoot))(
  "the steps of %s are short, follow the text, and leave later parts to do",
  async (slug) => {
    for (const lesson of readLessons(projectRoot, await loadRubricWithTodos(projectRoot, slug))) {
      expect(lintSteps(lesson)).toEqual([]);
      expect(deriveOrder(lesson), `Run npm run check ${lesson.part} -- --update`).toBeUndefined();
      expect(deriveStepFiles(lesson), `Run npm run check ${lesson.part} -- --update`).toBeUndefined();
    }
  },
);
