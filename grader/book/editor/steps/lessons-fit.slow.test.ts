/* Checks that each step's text, its last hint and our code for it are about the same lines, in every part that has steps. */
import { expect, test } from "vitest";
import { type CodeDeclaration, splitIntoDeclarations } from "#engine/compiler/declarations.ts";
import { loadRubricWithTodos } from "#engine/compiler/stub-todos.ts";
import { readChapterText } from "#engine/course/chapter-text.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { explanationTags, listLessonSteps, readLesson } from "#engine/course/lessons.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { listPartFiles, type PartRubric } from "#engine/course/rubric.ts";
import { getOurFiles, type StepTexts } from "#engine/skip/chapter-steps.ts";
import { readChapterSteps } from "#engine/skip/read-steps.ts";
import { describeEdit } from "#engine/skip/step-edit.ts";
import { findStepPlace, linesInSight } from "../step-place.ts";

const listNames = (text: string) =>
  [...text.replace(/^```.*?^```/gms, "").matchAll(/`([^`]+)`/g)].map(([, name = ""]) => name);
const listFunctions = (texts: StepTexts) =>
  Object.entries(texts)
    .flatMap(([file, text]) => splitIntoDeclarations(file, text))
    .filter(({ kind, name }) => name !== "" && ["value", "method", "private"].includes(kind));
const findSame = (list: CodeDeclaration[], { file, name }: CodeDeclaration) =>
  list.find((other) => other.file === file && other.name === name);
const shorten = ({ name }: CodeDeclaration) => name.replace(/.*\./, "");
const calls = (caller: CodeDeclaration, callee: CodeDeclaration) =>
  (callee.name.includes(".") ? caller.properties : caller.variables).has(shorten(callee));

/** Finds where the editor opens the last of some steps, as `findLessonPlace` does with the rendered page. */
function openStep(part: PartRubric, passages: string[], code: StepTexts) {
  const text = passages.at(-1) ?? "";
  const task = text.includes(explanationTags.open)
    ? /\*\*Your turn.*?<details>/s
    : /\*\*Your turn.*?([^:]\n\n|$)/s;
  const mentions = {
    instructions: listNames(task.exec(text)?.[0] ?? ""),
    step: listNames(text),
    earlier: passages.slice(0, -1).flatMap(listNames),
  };
  const named = Object.keys(code).filter((file) => passages.flatMap(listNames).includes(file));
  const edited = part.stepFiles ? (part.stepFiles[passages.length] ?? [part.file]) : [];
  const files =
    edited.length > 0
      ? edited
      : [...listPartFiles(part), ...(part.todos ?? []).map(({ file }) => file), ...named];
  const texts = new Map(files.map((file) => [file, code[file] ?? ""]));
  const order = part.todos?.map((call) => call.function) ?? [];
  return (
    findStepPlace(part.part, mentions, texts, order) ??
    findStepPlace(part.part, { ...mentions, instructions: order }, texts, order)
  );
}

test.each(listChapters(projectRoot))(
  "in %s, each step opens on its edit, and its last hint explains our helpers",
  async (slug) => {
    const rubric = await loadRubricWithTodos(projectRoot, slug);
    const steps = readChapterSteps(projectRoot, rubric)!;
    const stubs = listFunctions(steps.stubs);
    const problems: string[] = [];
    for (const part of rubric.parts) {
      const passages = listLessonSteps(readLesson(readChapterText(projectRoot, slug), part.part)).map(
        ({ text }) => text,
      );
      for (const i of passages.keys()) {
        const report = (problem: string) => problems.push(`Step ${i + 1} of ${part.part} ${problem}`);
        const code = getOurFiles(steps, part.part, i);
        const before = listFunctions(code);
        const after = listFunctions(getOurFiles(steps, part.part, i + 1));
        const edited = before.filter((found) => findSame(after, found)?.code !== found.code);
        if (edited.length === 0) continue;

        // A reader who has followed the lesson is sure to have only the functions of the stubs.
        const hint = describeEdit(steps, part, { shown: i + 1, suspects: [] }, steps.stubs);
        const shown = hint.excerpts.flatMap(({ lines }) => lines);
        for (const helper of before.filter((found) => !findSame(stubs, found))) {
          const header = findSame(after, helper)?.source.split("\n")[0]?.trim() ?? "";
          const countCallers = (all: CodeDeclaration[]) =>
            all.filter((caller) => calls(caller, helper)).length;
          if (edited.includes(helper) && !hint.note?.includes(`${shorten(helper)} is a helper of ours`))
            report(`edits ${helper.name} without introducing it`);
          if (countCallers(after) > countCallers(before) && !shown.some(({ text }) => text.includes(header)))
            report(`calls ${helper.name} without showing it`);
        }

        const { file = "", line = 0 } = openStep(part, passages.slice(0, i + 1), code) ?? {};
        const findEnd = ({ end }: CodeDeclaration) => (code[file] ?? "").slice(0, end).split("\n").length;
        const findStart = (found: CodeDeclaration) => findEnd(found) - found.source.split("\n").length + 1;
        const opened = before.find(
          (found) => found.file === file && findStart(found) <= line && line <= findEnd(found),
        );
        const reached = new Set(opened ? [opened] : []);
        for (const caller of reached)
          for (const callee of before)
            if (!findSame(stubs, callee) && calls(caller, callee)) reached.add(callee);
        if (!edited.some((found) => reached.has(found)))
          report(
            `opens on ${opened?.name ?? `${file}:${line}`}, but edits ${edited.map(({ name }) => name)}`,
          );
        // The first exercise dictates its code, so ours must have no other design.
        if (
          part.part === "01.1" &&
          after.some((found) => found.file === part.file && !findSame(stubs, found))
        )
          report("has a helper");
        if (!opened || !edited.includes(opened)) continue;
        const newLines = findSame(after, opened)?.source.split("\n") ?? [];
        const offset = opened.source.split("\n").findIndex((text, n) => text !== newLines[n]);
        const top = Math.max(findStart(opened), line - linesInSight / 2);
        const distance = findStart(opened) + offset - top;
        if (!opened.code.includes("todo(") && (distance < 0 || distance > linesInSight))
          report(
            `edits ${opened.name} ${distance} lines from the top of the view. Name some code near the edit in its task`,
          );
      }
    }
    expect(problems).toEqual([]);
  },
);
