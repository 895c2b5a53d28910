import { isDeepStrictEqual } from "node:util";
import { writeSubmission } from "#engine/course/chapters.ts";
import { suitePath } from "#engine/course/paths.ts";
import { reachedTodosFile } from "#engine/course/rubric.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { buildPartReport } from "#engine/report/json.ts";
import type { Grader } from "#engine/runner/grader.ts";
import type { PartVerdict } from "#engine/runner/score.ts";
import { recordReachedTodos, scoreStubs } from "#engine/session/untouched-chapter.ts";
import type { DerivedFile } from "./derived-files.ts";

/**
 * Checks that a chapter's stubs earn nothing, and that its reached-todos.json leads to the same report as running the tests.
 * `outdated` has that file, if it needs rewriting. An instructor's own chapter needn't have one.
 */
export function checkStubResults(
  grader: Grader,
  chapter: string,
): Promise<{ problems: string[]; outdated: DerivedFile[] }> {
  return withTempFolder(async (folder) => {
    const overlay = [writeSubmission(grader.root, chapter, {}, folder)];
    const verdict = await grader.grade({ chapter, overlay });
    const problems = verdict.parts.flatMap(listProblems);
    const { isLocal, reachedTodos } = verdict.rubric;
    if (problems.length > 0 || (isLocal && !reachedTodos)) return { problems, outdated: [] };
    const record = recordReachedTodos(verdict, overlay);
    if (!isDeepStrictEqual(record, reachedTodos)) {
      const path = suitePath(grader.root, chapter, reachedTodosFile);
      const reason = "it doesn't say at which todo each test now stops";
      return { problems, outdated: [{ path, text: JSON.stringify(record, null, 2), reason }] };
    }
    const predicted = (await scoreStubs(grader.root, chapter, overlay))?.parts.map(buildPartReport);
    for (const [index, report] of verdict.parts.map(buildPartReport).entries())
      if (!isDeepStrictEqual(report, predicted?.[index]))
        problems.push(
          `${reachedTodosFile} leads to another report on ${report.part} than its tests do. That is a bug in untouched-chapter.ts.`,
        );
    return { problems, outdated: [] };
  });
}

function listProblems({ rubric: { part }, status, points, tests }: PartVerdict): string[] {
  if (status !== "not-started" || points > 0)
    return [
      `The stubs of ${part} must be "not-started" and earn nothing, but are "${status}". To see why: npm run grade ${part}`,
    ];
  return tests.flatMap(({ name, outcome: { todo } }) => {
    if (todo === undefined) return `"${name}" of ${part} reaches no todo in the stubs.`;
    return todo > part ? `"${name}" of ${part} needs ${todo}, a later part.` : [];
  });
}
