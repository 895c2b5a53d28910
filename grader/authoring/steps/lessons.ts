/* Checks what can be known about a lesson's steps without grading them: their size, and their agreement with the text. */
import { diffIndices } from "node-diff3";
import { findTodos, listTodoParts } from "#engine/compiler/find-todos.ts";
import { readChapterText } from "#engine/course/chapter-text.ts";
import { findPart, readPristineStubs } from "#engine/course/chapters.ts";
import { listLessonSteps, readLesson } from "#engine/course/lessons.ts";
import { folders } from "#engine/course/paths.ts";
import { listStepHeadings, type PartRubric, type Rubric } from "#engine/course/rubric.ts";
import { PartialSolution } from "#engine/variants/partial-solution.ts";
import { outlineSource } from "#engine/variants/source-outline.ts";
import { readStepCode, type StepCode } from "#engine/variants/step-code.ts";
import { readStepPatches } from "#engine/variants/step-patches.ts";
import { stepPlansFile } from "#engine/variants/step-plans.ts";
import { UsageError } from "#support/usage-error.ts";

/** A step should take about 20 lines. This leaves room for one that can't be divided. */
const maxLinesPerStep = 30;

/** A part that is taught in steps. */
export interface SteppedLesson {
  readonly rubric: Rubric;
  readonly part: string;
  /** Its section of the chapter. */
  readonly text: string;
  readonly stubs: { readonly [file: string]: string };
  /** It is empty if the part has neither patches nor a plan. */
  readonly steps: readonly StepCode[];
}

/** Returns the lessons among some of a chapter's parts. An instructor's own chapter needn't store the code of its steps. */
export function readLessons(root: string, rubric: Rubric, parts = rubric.parts): SteppedLesson[] {
  const solution = new PartialSolution(root, rubric);
  const chapterText = readChapterText(root, rubric.chapter);
  const stubs = readPristineStubs(root, rubric.chapter);
  return parts.flatMap((own) => {
    const { part } = own;
    const text = readLesson(chapterText, part);
    const hasPatches = readStepPatches(root, rubric.chapter, part).length > 0;
    if (hasPatches && part in solution.plans)
      throw new UsageError(`${part} has patches, so remove its plan from ${stepPlansFile}.`);
    if (hasPatches || part in solution.plans)
      return { rubric, part, text, stubs, steps: readStepCode(root, rubric, part, solution) };
    const needsCode = listStepHeadings(own).length > 0 && !rubric.isLocal;
    return needsCode ? { rubric, part, text, stubs, steps: [] } : [];
  });
}

/**
 * Counts the lines that each step adds, apart from comments and lone brackets. All of a patch counts. A plan
 * chooses only the statements of functions, so those are what counts for it.
 */
export function countStepLines({ steps }: SteppedLesson): number[] {
  const split = (code: string) => code.split("\n").map((line) => line.trim());
  const listFunctionLines = (source: string) =>
    outlineSource(source)
      .flatMap((item) => item.members ?? item)
      .flatMap(({ node, statements, body = statements.length > 0 ? node : undefined }) =>
        body ? split(source.slice(body.start, body.end)) : [],
      );
  return steps.map(({ diff, after, quotation }) => {
    const listLines = (source = "") =>
      (quotation === undefined ? listFunctionLines(source) : split(source)).filter((line) =>
        /^[^\w/*]*\w/.test(line),
      );
    return diff
      .flatMap(({ file, before }) => diffIndices(listLines(before), listLines(after.get(file))))
      .flatMap(({ buffer2Content }) => buffer2Content).length;
  });
}

/** Says where to change the code of a lesson's steps. */
export function describeStepFix({ rubric, part, steps }: SteppedLesson): string {
  return steps[0]?.quotation === undefined
    ? `Edit the plan of ${part} in ${folders.suites}/${rubric.chapter}/${stepPlansFile}.`
    : `To edit the patches: npm run check ${part} -- --edit`;
}

/** Returns one message per problem. The rubric must come from `loadRubricWithTodos`. */
export function lintSteps(lesson: SteppedLesson): string[] {
  const { rubric, part, text, steps } = lesson;
  if (steps.length === 0)
    return [`${part} needs a plan in ${stepPlansFile}, or else patches: npm run check ${part} -- --edit`];
  const passages = listLessonSteps(text);
  const problems = listStepHeadings(findPart(rubric, part))
    .slice(steps.length)
    .map((heading) => `"${heading}" has no patch.`);
  for (const [i, count] of countStepLines(lesson).entries())
    if (count > maxLinesPerStep)
      problems.push(
        `Step ${i + 1} takes ${count} lines, but the maximum is ${maxLinesPerStep}. Split it in the text and the suite.`,
      );
  for (const { name, step } of listWrittenFunctions(lesson)) {
    const shortName = name.replace(/.*\./, "");
    const asked = passages.findIndex((passage) => passage.text.includes(`\`${shortName}\``)) + 1;
    if (step > 0 && step < asked && steps[asked - 1]?.diff.length === 0)
      problems.push(
        `The text introduces ${shortName} in step ${asked}, which has no code, but step ${step} writes it.`,
      );
  }
  for (const [file, code] of steps.at(-1)?.after ?? [])
    for (const other of new Set(listTodoParts(lesson.stubs[file] ?? "")))
      if (Number(other.slice(3)) > Number(part.slice(3)) && !listTodoParts(code).includes(other))
        problems.push(`Its steps remove the todo("${other}") of a later part from ${file}.`);
  return problems.map((problem) => `${part}: ${problem} ${describeStepFix(lesson)}`);
}

/** Lists the functions that have the part's `todo`, in the rubric's order, each with the step that first edits it. */
function listWrittenFunctions({ rubric, part, steps }: SteppedLesson): { name: string; step: number }[] {
  return (findPart(rubric, part).todos ?? []).map(({ file, function: name, fingerprint }) => {
    const isUntouched = ({ after }: StepCode) =>
      findTodos([{ file, path: file, text: after.get(file) ?? "" }]).some(
        (call) =>
          call.function === name && call.part === part && (call.isShared || call.fingerprint === fingerprint),
      );
    return { name, step: steps.findIndex((step) => !isUntouched(step)) + 1 };
  });
}

/** Returns the `order` that the part's rubric needs, unless verdicts already ask for its functions in the order of its steps. */
export function deriveOrder(lesson: SteppedLesson): string[] | undefined {
  const current = listWrittenFunctions(lesson);
  const sorted = current.toSorted((a, b) => a.step - b.step);
  const names = [...new Set(sorted.map(({ name }) => name))];
  const { order = names } = findPart(lesson.rubric, lesson.part);
  return sorted.every((each, i) => each === current[i]) && order.join() === names.join() ? undefined : names;
}

/** Returns the `stepFiles` that the part's rubric needs, unless it has them already. */
export function deriveStepFiles({ rubric, part, steps }: SteppedLesson): PartRubric["stepFiles"] {
  const own = findPart(rubric, part);
  const entries = steps
    .slice(0, listStepHeadings(own).length)
    .map(({ diff }, i) => [i + 1, diff.map(({ file }) => file).sort()] as const)
    .filter(([, files]) => files.join() !== own.file);
  const stepFiles = Object.fromEntries(entries);
  return JSON.stringify(stepFiles) === JSON.stringify(own.stepFiles ?? {}) ? undefined : stepFiles;
}
