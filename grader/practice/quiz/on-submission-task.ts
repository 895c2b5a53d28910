/*
 * Runs like a suite: makes questions about the work that the fork was given, and leaves each in a file.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "vitest";
import { importQuestions, importSubmission } from "../../runner/worker/chapter-modules.ts";
import { getSettings } from "../../runner/worker/settings.ts";
import { regenerateQuestion } from "./generate.ts";

const { ask } = getSettings();

for (const [i, picked] of (ask?.picked ?? []).entries()) {
  test(picked.id, async () => {
    if (!ask) return;
    const [name, seed] = picked.id.split(":");
    const template = (await importQuestions(ask.slug)).templates.find((it) => it.name === name);
    const question =
      template && regenerateQuestion(template, Number(seed), await importSubmission(ask.slug), picked);
    if (question) writeFileSync(join(ask.folder, `${i}.json`), JSON.stringify(question));
  });
}
