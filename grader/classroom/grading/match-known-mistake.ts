import { diceSimilarity } from "../../compiler/did-you-mean.ts";
import type { TestReport } from "../../report/json.ts";
import type { Variant } from "../../variants/variants.ts";

/** From here on, two messages say the same with other names and numbers. */
const alike = 0.8;

/**
 * The wrong answer of a part that was told most nearly what these tests say. A wrong answer is known by what it is told first, so the first
 * message in which the words of any are found decides. If there is none, the likest line does.
 */
export function findClosestWrongAnswer(
  tests: readonly TestReport[],
  wrong: readonly Variant[],
): string | undefined {
  const messages = tests.filter(({ status }) => status === "failed").map(({ message }) => message);
  for (const message of messages) {
    const quoted = wrong.filter(({ expect }) => expect && message.includes(expect.message));
    const longest = best(quoted, ({ expect }) => expect?.message.length ?? 0);
    if (longest) return longest.answer.name;
  }
  const lines = messages.flatMap((message) => message.split("\n"));
  const likest = best(wrong, ({ expect }) =>
    Math.max(0, ...lines.map((line) => diceSimilarity(expect?.message ?? "", line))),
  );
  return likest && likest.score >= alike ? likest.answer.name : undefined;
}

/** The answer with the highest score: the first one, if several have it. */
function best(
  answers: readonly Variant[],
  scoreOf: (answer: Variant) => number,
): { answer: Variant; score: number } | undefined {
  const scored = answers.map((answer) => ({ answer, score: scoreOf(answer) }));
  return scored.sort((a, b) => b.score - a.score)[0];
}
