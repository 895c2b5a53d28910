import { expect, test, vi } from "vitest";
import { listCoreChapters, readPathDefinition } from "#engine/course/chapters.ts";
import { isQuizzedPart, type PathDefinition } from "#engine/course/learning-path.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { openQuestionSource } from "#quiz/question-source.ts";
import { command } from "./quiz.ts";

const scores = vi.hoisted((): object[] => []);
vi.mock("#engine/progress/learner-progress.ts", () => ({
  readPathSettings: () => ({}),
  listCheckedScores: () => scores,
}));

const mainPath = readPathDefinition(projectRoot) as PathDefinition;

async function printQuiz(target: string): Promise<string> {
  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  await command([target, "--answers", "--count=20"]);
  const text = log.mock.calls.join("\n");
  log.mockRestore();
  return text;
}

test("a quiz asks about an optional part only once it is named or started", async () => {
  expect(new Set((await printQuiz("08")).match(/^08\.\d/gm))).toEqual(new Set(["08.1", "08.2"]));
  expect(await printQuiz("08.3")).toMatch(/See section 08.3 of \S*chapters.further-08-clocks.md/);
  scores.push({ part: "08.3", status: "failed" });
  expect(await printQuiz("08")).toMatch(/^08\.3\//m);
});

test("a class is quizzed on its assigned parts, and on the core of a chapter that has none", () => {
  const assignment: PathDefinition = { ...mainPath, kind: "assignment", chapters: [["08.1"]] };
  const parts = ["08.1", "08.2", "10.1", "10.7"];
  expect(parts.filter((part) => isQuizzedPart(part, assignment))).toEqual(["08.1", "10.1"]);
});

test.each(await listCoreChapters(projectRoot))(
  "the core of %s has a round of questions, all its own",
  (slug) => {
    const parts = openQuestionSource(projectRoot, slug).all.map(({ id }) => id.split("/")[0] as string);
    expect(parts.filter((part) => !slug.startsWith(part.slice(0, 2)))).toEqual([]);
    expect(parts.filter((part) => isQuizzedPart(part, mainPath)).length).toBeGreaterThanOrEqual(5);
  },
);
