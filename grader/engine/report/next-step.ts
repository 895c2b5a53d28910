import { basename, join } from "node:path";
import { joinWords } from "#lib/text";
import { displayPath } from "#support/files.ts";
import { wrap, wrapHanging } from "#support/wrap.ts";
import { findPartPage } from "../course/chapter-text.ts";
import { getChapterNumber, type PathReading } from "../course/learning-path.ts";
import { chapterPath, chaptersRoot, exercisePath } from "../course/paths.ts";
import { getStepNumber, listPartFiles, listStepHeadings, type PartRubric } from "../course/rubric.ts";
import { slugifyHeading } from "../course/slugify-heading.ts";
import type { LearnerProgress } from "../progress/learner-progress.ts";
import { findBlockingPart } from "../runner/layer-findings.ts";
import { formatNextFunction } from "../runner/part-progress.ts";
import {
  type ChapterVerdict,
  findCurrentStep,
  findNextPart,
  findPrimaryFailure,
  missesOnlyConventions,
  type PartVerdict,
} from "../runner/score.ts";
import { hasLoadError } from "./failures.ts";
import { formatPartList } from "./path-text.ts";
import { findLinkedStep, formatStepNotice } from "./step-progress.ts";
import { listDueParts, type TerminalContext } from "./terminal.ts";

/** Returns the context in which a chapter's verdict is formatted. */
export type ContextLookup = (slug: string) => TerminalContext;

/** Formats what to do next, after a sentence for each chapter in which there is something to read first. */
function formatNext(step: string, readings: readonly PathReading[] = []): string {
  const lines = [...new Set(readings.map(({ chapter }) => chapter))].flatMap((slug, i) => {
    const sections = readings
      .filter(({ chapter }) => chapter === slug)
      .map(({ heading }) => (heading ? `“${heading}”` : "the opening"));
    const file = displayPath(chapterPath(chaptersRoot, `${slug}.md`));
    return wrapHanging(
      i === 0 ? "Next: " : "      ",
      `${i === 0 ? "in" : "In"} ${file}, read ${joinWords(sections)}.`,
    );
  });
  return [...lines, ...wrapHanging(lines.length > 0 ? "Then: " : "Next: ", step)].join("\n");
}

/**
 * Tells the learner what to do next, after a link to their step if the part has steps.
 *
 * @param progress The learner's path, including these verdicts. Without it, as for someone else's code, only they count.
 */
export function formatNextStep(
  verdicts: readonly ChapterVerdict[],
  getContext: ContextLookup,
  progress?: LearnerProgress,
): string {
  const open = findOpenPart(verdicts, progress);
  const verdict = open && verdicts.find(({ parts }) => parts.includes(open));
  if (open && verdict) {
    // Whoever grades a single part has found their way to it.
    const isAhead =
      open.status === "not-started" && verdict.parts.length > 1 && open.rubric.part === progress?.next?.part;
    const readings = isAhead && progress.latest ? progress.path.listReadings(progress.latest) : [];
    const next = formatNext(describeWork(verdict, open, getContext(verdict.rubric.chapter)), readings);
    return [...formatLessonLink(verdict.rubric.chapter, open), next].join("\n");
  }
  const [first, ...others] = verdicts;
  if (!first) return "";
  const context = getContext(first.rubric.chapter);
  const praise = formatFullMarks(verdicts, context, progress);
  if (progress) return [...praise, formatPathSequel(progress)].join("\n");
  return [...praise, ...(others.length > 0 ? [] : [formatNext(describeSequel(first, context))])].join("\n");
}

/** Returns a line that says what has full marks, unless points are missing. */
function formatFullMarks(
  verdicts: readonly ChapterVerdict[],
  { isOptional }: TerminalContext,
  progress?: LearnerProgress,
): string[] {
  const isPassed = ({ status }: PartVerdict) => status === "passed";
  if (!listDueParts(verdicts, isOptional).every(isPassed)) return [];
  if (listDueParts(verdicts).every(isPassed))
    return [verdicts.length > 1 ? "Full marks in every chapter." : "Full marks."];
  if (verdicts.length > 1) return ["Full marks in every part of your path."];
  const isCore = !progress || progress.path.kind === "main";
  return [isCore ? "Full marks in the core." : "Full marks in this chapter's parts of your path."];
}

/** Returns the unfinished part to work on, if it is among those that were graded. */
function findOpenPart(
  verdicts: readonly ChapterVerdict[],
  progress: LearnerProgress | undefined,
): PartVerdict | undefined {
  const graded = verdicts.flatMap(({ parts }) => parts);
  const unfinished = graded.filter(({ status }) => status !== "passed");
  const findFirst = (parts: readonly PartVerdict[]) =>
    parts.find(({ rubric }) => !rubric.stretch) ?? (verdicts.length === 1 ? parts[0] : undefined);
  if (!progress) return findFirst(unfinished);
  const next = unfinished.find(({ rubric }) => rubric.part === progress.next?.part);
  if (verdicts.length > 1) return next;
  const isOnPath = ({ rubric }: PartVerdict) => progress.path.includes(rubric.part);
  // Whoever asks for an optional part by name means to do it, but one that merely shares a chapter with the path can wait.
  const isNamedOption = !graded.some(isOnPath);
  const isWanted = (part: PartVerdict) =>
    isOnPath(part) ||
    part.status !== "not-started" ||
    (isNamedOption && (!part.rubric.stretch || graded.length === 1));
  return findFirst(unfinished.filter(isWanted)) ?? next;
}

/** Points to the next part on the learner's path, and to what there is to read on the way. */
export function formatPathSequel(progress: LearnerProgress): string {
  const readings = progress.path.listReadings(progress.latest);
  return formatNext(describePathSequel(progress, readings), readings);
}

function describePathSequel(
  { path, next, latest, getPartState }: LearnerProgress,
  readings: readonly PathReading[],
): string {
  if (!next) {
    // More of an assignment may be released later.
    const step = path.ending
      ? `read ${displayPath(chapterPath(chaptersRoot, `${path.ending}.md`))}`
      : "whatever you like";
    return `${step}, because you have finished ${path.name}.`;
  }
  const state = getPartState(next.part);
  if (state === "changed") {
    const changed = formatPartList(path.list({ state }).map(({ part }) => part));
    return `recheck ${changed}, whose code may have changed: npm run grade ${next.part}`;
  }
  if (state === "started")
    return `${next.part} didn't pass when it was last graded: npm run grade ${next.part}`;
  const file = displayPath(exercisePath(chaptersRoot, next.chapter, next.file));
  if (
    getChapterNumber(next.part) === getChapterNumber(latest ?? "") ||
    readings.at(-1)?.chapter === next.chapter
  )
    return `${next.part} ${next.title}, in ${file}.`;
  const prefix = latest === undefined || path.includes(latest) ? "" : `back to ${path.name}, with `;
  return `${prefix}${next.part} ${next.title}. Read ${displayPath(findPartPage(chaptersRoot, next.chapter, next.part))}.`;
}

/** Says which step the learner is on, and where the text teaches it. After the steps, it goes by the violated rule. */
function formatLessonLink(slug: string, part: PartVerdict): string[] {
  const current = findCurrentStep(part);
  if (!current || part.status === "not-started" || part.status === "error" || hasLoadError(part)) return [];
  const headings = listStepHeadings(part.rubric);
  const number = findLinkedStep(part);
  if (number === undefined) return part.status === "failed" ? wrap(formatStepNotice(part), 0) : [];
  const page = displayPath(findPartPage(chaptersRoot, slug, part.rubric.part));
  const link = `${page}#${slugifyHeading(headings[number - 1] ?? "")}`;
  const place = getStepNumber(current.heading) ? `of ${headings.length}` : "teaches this rule";
  return wrapHanging("Step: ", `${number} ${place}, at ${link}`);
}

function describeWork(verdict: ChapterVerdict, part: PartVerdict, context: TerminalContext): string {
  const { rubric, status } = part;
  if (status === "error") return `report to the course's authors that ${rubric.part} could not be graded.`;
  const blocking = findBlockingPart(part);
  if (blocking)
    return `get ${blocking} to pass, because ${rubric.part} runs on it: npm run grade ${blocking}`;
  if (status === "not-started")
    return (
      `read ${displayPath(findPartPage(chaptersRoot, verdict.rubric.chapter, rubric.part))}, ` +
      `section ${rubric.part}, and ${describeUnwritten(part)}`
    );
  if (status === "in-progress") {
    const mustFixTypes = part.typeErrors.length > 0 && part.progress?.next.state !== "leftover";
    return `${mustFixTypes ? "fix the type errors, and then " : ""}${describeUnwritten(part)}`;
  }
  if (hasLoadError(part)) return "fix the error above. The tests that need this code can't run until then.";
  if (missesOnlyConventions(part))
    return `go on to the next part, or fix this for the last points of ${rubric.part}.`;
  const hasHint = context.isOwnSubmission && context.hintsLeft(part) > 0;
  const warning = verdict.warnings?.find((found) => listPartFiles(rubric).includes(basename(found.file)));
  const step = warning
    ? `start with the warning about ${warning.file}:${warning.line}`
    : describeFix(verdict, part, context);
  return `${step}${hasHint ? `, or get a hint: npm run hint ${rubric.part}` : "."}`;
}

/** The compiler misses a `todo` that is called indirectly, and then only its part is known. */
function describeUnwritten({ rubric, progress, tests }: PartVerdict): string {
  if (progress) return formatNextFunction(rubric.part, progress.next);
  const { todo = rubric.part, where } = tests.find(({ status }) => status === "not-started")?.outcome ?? {};
  return `replace the call of todo("${todo}")${where ? `, at ${where}` : ""}.`;
}

/**
 * Says where to look for the bug. It names a line to fix only if a change there was confirmed on the part's tests.
 * A type error may be harmless, so it leads only if it is on the line where the run failed, or nothing else is known.
 */
function describeFix(verdict: ChapterVerdict, part: PartVerdict, context: TerminalContext): string {
  const { anomaly, cause, thrownAt: [thrown] = [] } = findPrimaryFailure(part)?.outcome ?? {};
  const { part: name, filesByRule } = part.rubric;
  const step = getStepNumber(findCurrentStep(part)?.heading ?? "");
  const stepFiles = listStepFiles(part.rubric, step);
  const formatFiles = (preposition: string, [first, ...others]: readonly string[], conjunction: string) =>
    first === undefined
      ? ""
      : preposition + [displayPath(join(context.folder, first)), ...others].join(conjunction);
  // Whoever has passed several steps at once has probably written this one too.
  if (step !== undefined && context.getLastPassedSteps?.(name) === step - 2)
    return `go on to step ${step}${formatFiles(", in ", stepFiles, " and ")}`;
  const known = cause?.caller ?? cause ?? thrown;
  const location = known && `${displayPath(join(context.folder, known.file))}:${known.line}`;
  if (cause?.isConfirmed) return `fix ${name} at ${location}`;
  const typeError = [...part.typeErrors, ...verdict.typeErrors]
    .map((error) => /^.+?:\d+(?= )/.exec(error)?.[0])
    .find((place) => location === undefined || place === location);
  if (typeError) return `start with the type error at ${typeError}`;
  if (location) return `work back from ${location} to the bug in ${name}`;
  // The first suspect is often only a caller of the faulty code, so its file would mislead.
  return `fix ${name}${formatFiles(" in ", filesByRule?.[anomaly?.rule.id ?? ""] ?? stepFiles, " or ")}`;
}

/** Returns the files that a step changes. Without a step, returns those that any step of the part may have changed. */
function listStepFiles(rubric: PartRubric, step: number | undefined): readonly string[] {
  const { file, stepFiles = {} } = rubric;
  if (step === undefined) return [...new Set([...listPartFiles(rubric), ...Object.values(stepFiles).flat()])];
  // An instructor's own lesson may not have the code of its steps.
  return stepFiles[step] ?? (rubric.stepFiles ? [file] : listPartFiles(rubric));
}

/** Points to the chapter's next part, for a verdict that has no path to follow. */
function describeSequel(verdict: ChapterVerdict, { folder }: TerminalContext): string {
  const next = findNextPart(verdict);
  if (next) {
    const title = `${next.part} ${next.title}${next.stretch ? " (stretch)" : ""}`;
    return `${title}, in ${displayPath(join(folder, next.file))}.`;
  }
  if (verdict.rubric.hasConsole) return describeConsole(verdict.rubric.chapter.slice(0, 2));
  return verdict.rubric.isLocal
    ? "another chapter."
    : "“Break it” at the end of the chapter, or another chapter.";
}

function describeConsole(number: string): string {
  return `use your database, in the SQL console of chapter ${number} (npm start) or with npm run cluster ${number}`;
}
