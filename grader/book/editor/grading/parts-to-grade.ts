import { useRef, useState } from "preact/hooks";
import { hasFullMarks } from "#book/client/progress.ts";
import { listPartFiles, type PartRubric, type Rubric } from "#engine/course/rubric.ts";
import { findPartHeading } from "../layout.ts";

const hasStub = ({ todos = [] }: PartRubric, file: string) => todos.some((call) => call.file === file);

/** Returns the parts that are implemented in a file, and any earlier, unfinished ones that also have a stub in it. */
export function findFileParts(rubric: Rubric, file: string): PartRubric[] {
  const last = rubric.parts.findLastIndex((part) => listPartFiles(part).includes(file));
  const isUnfinished = (part: PartRubric) => hasStub(part, file) && !hasFullMarks(rubric.chapter, part.part);
  return rubric.parts
    .slice(0, last + 1)
    .filter((part) => listPartFiles(part).includes(file) || isUnfinished(part));
}

/**
 * Returns the part that a file is opened for: the current one if it has work there, or else the file's first unfinished
 * part, or else its last. A file such as protocol.ts has none.
 */
export function choosePart(
  rubric: Rubric,
  file: string,
  current: PartRubric | undefined,
): PartRubric | undefined {
  if (current && (listPartFiles(current).includes(file) || hasStub(current, file))) return current;
  const parts = findFileParts(rubric, file);
  return parts.find(({ part }) => !hasFullMarks(rubric.chapter, part)) ?? parts.at(-1);
}

/** Returns the part whose page is open. There is none on the other pages, or if all pages are shown. */
export function findOpenPart(rubric: Rubric): PartRubric | undefined {
  const open = rubric.parts.filter(({ part }) => findPartHeading(part)?.closest(".page:not([hidden])"));
  return open.length === 1 ? open[0] : undefined;
}

/**
 * Tracks the part that the reader is working on, which changes with the file and on request. The Grade
 * button runs it and the file's earlier parts, but never a later one.
 *
 * @param file The open file, or "" if the reader didn't choose it.
 */
export function usePartsToGrade(rubric: Rubric, file: string) {
  const latest = useRef({ part: findOpenPart(rubric), parts: rubric.parts.slice(0, 1) });
  const [, rerender] = useState({});
  const setCurrentPart = (part: PartRubric | undefined) => {
    if (part) latest.current = { ...latest.current, part };
    rerender({});
  };
  const part = choosePart(rubric, file, latest.current.part);
  if (part) {
    const position = rubric.parts.indexOf(part);
    const earlier = findFileParts(rubric, file).filter((other) => rubric.parts.indexOf(other) < position);
    latest.current = { part, parts: [...earlier, part] };
  }
  return { partsToGrade: latest.current.parts, setCurrentPart };
}
