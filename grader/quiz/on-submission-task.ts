import type { QuestionBankEntry, QuizQuestion } from "#engine/course/question.ts";
import { defineTask } from "#engine/runner/task.ts";
import { importQuestions, importSubmission } from "#engine/runner/worker/chapter-modules.ts";
import { regenerateQuestion } from "./generate.ts";

/** Regenerates a question of the bank from a run of the submission. Returns undefined if that isn't possible. */
export const regenerateTask = defineTask<QuestionBankEntry, QuizQuestion | undefined>(
  import.meta.filename,
  async (entry, { chapter }) => {
    const [name, seed] = entry.id.split(":");
    const template = (await importQuestions()).templates.find((candidate) => candidate.name === name);
    return template && regenerateQuestion(template, Number(seed), await importSubmission(chapter), entry);
  },
);
