/*
 * Gives the verdict on a chapter that is still its stubs, without a compiler, a type checker or a worker. The only thing
 * that running the tests would tell is at which `todo` each one stops, and the rubric has a record of that.
 */
import { existsSync } from "node:fs";
import { NotImplemented } from "#lib/exercise";
import { readTextFile } from "#support/text-file.ts";
import { readFiles, readSubmissionSource } from "../compiler/compile-folder.ts";
import { findTodos } from "../compiler/find-todos.ts";
import { chooseLayers } from "../compiler/link-layers.ts";
import { listOverlayFiles, type Overlay } from "../compiler/overlay.ts";
import { loadRubricWithTodos } from "../compiler/stub-todos.ts";
import { listChapters, readPristineStubs } from "../course/chapters.ts";
import { listLayerSlugs } from "../course/layers.ts";
import { exercisePath } from "../course/paths.ts";
import type { ReachedTodos, TodoCall } from "../course/rubric.ts";
import { type ChapterVerdict, type PartVerdict, scoreChapter, scorePart } from "../runner/score.ts";
import type { TestOutcome } from "../runner/worker/journal.ts";

/** Returns whether the learner's files of a chapter, and of the chapters that it imports, are exactly the stubs. */
export function isUntouched(root: string, slug: string): boolean {
  const layers = listLayerSlugs(slug).filter((layer) => listChapters(root).includes(layer));
  return [slug, ...layers].every((chapter) => {
    const stubs = readPristineStubs(root, chapter);
    const files = new Set([...Object.keys(stubs), ...listOverlayFiles([exercisePath(root, chapter)])]);
    return [...files].every((file) => {
      const path = exercisePath(root, chapter, file);
      return existsSync(path) && readTextFile(path) === stubs[file];
    });
  });
}

/** Names the calls of `todo` without their line numbers, so that editing a stub's comments leaves the record as it is. */
function nameTodos(calls: readonly TodoCall[]): Map<string, TodoCall> {
  const named = new Map<string, TodoCall>();
  for (const call of calls) {
    const first = `${call.part} ${call.file} ${call.function}`;
    let name = first;
    for (let number = 2; named.has(name); number++) name = `${first} (${number})`;
    named.set(name, call);
  }
  return named;
}

const locateTodo = ({ path, line }: TodoCall) => `${path}:${line}`;

/**
 * Returns the verdict that the stubs in `overlay` get with the default seed and number of runs. Returns undefined if the
 * chapter has no record, or if it lacks a part or names a `todo` that is gone.
 */
export async function scoreStubs(
  root: string,
  slug: string,
  overlay: Overlay,
): Promise<ChapterVerdict | undefined> {
  const rubric = await loadRubricWithTodos(root, slug);
  const todos = findTodos(readFiles(overlay));
  const { layers } = chooseLayers(readSubmissionSource(slug, overlay));
  const byName = nameTodos(todos);
  const parts: PartVerdict[] = [];
  for (const part of rubric.parts) {
    const { usual = "", exceptions = {} } = rubric.reachedTodos?.[part.part] ?? {};
    const outcomes = new Map<string, TestOutcome>();
    for (const test of part.tests) {
      const call = byName.get(exceptions[test] ?? usual);
      if (!call) return undefined;
      outcomes.set(test, toOutcome(call));
    }
    parts.push(scorePart(part, { outcomes, todos, layers, output: [], omittedLines: 0, typeErrors: [] }));
  }
  return scoreChapter(rubric, parts, []);
}

function toOutcome(call: TodoCall): TestOutcome {
  const { name, message } = new NotImplemented(call.part);
  return { status: "not-started", kind: name, message, todo: call.part, where: locateTodo(call) };
}

/** Builds the record from a real verdict on the stubs in `overlay`. */
export function recordReachedTodos({ parts }: ChapterVerdict, overlay: Overlay): ReachedTodos {
  const named = nameTodos(findTodos(readFiles(overlay)));
  const names = new Map([...named].map(([name, call]) => [locateTodo(call), name]));
  return Object.fromEntries(
    parts.map(({ rubric, tests }) => {
      const reached = tests.map(({ name, outcome }) => [name, names.get(outcome.where ?? "") ?? ""] as const);
      const count = (todo: string) => reached.filter(([, other]) => other === todo).length;
      const [usual = ""] = reached.map(([, todo]) => todo).sort((a, b) => count(b) - count(a));
      const exceptions = reached.filter(([, todo]) => todo !== usual);
      return [
        rubric.part,
        { usual, ...(exceptions.length > 0 && { exceptions: Object.fromEntries(exceptions) }) },
      ];
    }),
  );
}
