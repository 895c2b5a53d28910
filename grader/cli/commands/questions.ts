import { pluralize } from "#lib/trace";
import { findTarget, listChapters, UsageError } from "../../course/chapters.ts";
import { chaptersRoot } from "../../course/paths.ts";
import { hasTemplates } from "../../practice/quiz/chapter-variants.ts";
import { buildQuestionBank, questionBankPath } from "../../practice/quiz/question-bank.ts";
import { writeFileAtomic } from "../../report/json.ts";
import { parseArguments, parseInteger } from "../args.ts";

const kinds = {
  count: {
    type: "string",
    placeholder: "N",
    description: "how many questions a chapter gets (200 if you don't say)",
  },
} as const;

/** For authors: writes each chapter's questions.json, and says why questions were refused. */
export async function command(args: string[]): Promise<number> {
  const { positionals, values } = parseArguments("questions", args, kinds, 1);
  const count = parseInteger("count", values.count, 1, 200);
  const [asked] = positionals;
  const chapters = asked === undefined ? listChapters(chaptersRoot) : [findTarget(chaptersRoot, asked).slug];
  for (const slug of chapters) {
    if (!hasTemplates(chaptersRoot, slug))
      throw new UsageError(`${slug} has no grader/suites/${slug}/questions.ts yet.`);
    const { picked, refused } = await buildQuestionBank(chaptersRoot, slug, count);
    const lines = picked.map((it) => JSON.stringify(it)).join(",\n");
    writeFileAtomic(questionBankPath(chaptersRoot, slug), `[\n${lines}\n]\n`);
    console.log(`${slug}: ${pluralize(picked.length, "question")}`);
    for (const [why, times] of [...refused].sort()) console.log(`  refused ${times} × ${why}`);
  }
  return 0;
}
