/*
 * The order in which a learner is led through the parts and readings, and where they are in it. The book and the
 * terminal both use this module, so it does no I/O.
 */
import { pluralize } from "#lib/text";
import { recapHeading } from "./core.ts";
import { shortCourseEnding, shortCourseOmissions, shortCourseParts } from "./short-course.ts";

/** The main path, which comes from the text, or a class's assignment, which its handout has in grader/suites/path.json. */
export interface PathDefinition {
  readonly kind: "main" | "assignment";
  /** The IDs of the parts in order, with one list for each chapter. */
  readonly chapters: readonly (readonly string[])[];
  /** The numbers of the chapters whose core readings are assigned. A chapter with a part on the path has its readings anyway. */
  readonly readings?: readonly string[] | undefined;
  /** Whether an assignment is taught as the short course, with that course's readings, wording and ending. */
  readonly shortCourse?: boolean | undefined;
  /** The core of each chapter that has one, in numerical order. It comes from the text, and never from the file. */
  readonly cores?: readonly ChapterCore[];
  /** The class's deadlines, in order. Extensions are confidential, so they are left out. */
  readonly deadlines?: readonly ClassDeadline[] | undefined;
  /** The cost of late work, in sentences for the student. */
  readonly latePolicy?: string | undefined;
}

/** The outline of a chapter's core. */
export interface ChapterCore {
  /** The chapter's slug. */
  readonly chapter: string;
  /** The ID of each part and the heading of each reading, in order. */
  readonly sections: readonly ({ readonly part: string } | { readonly heading: string })[];
}

/** Something to read on a path: a reading, a recap or, without a heading, the opening of a chapter. */
export interface PathReading {
  /** The chapter's slug. */
  readonly chapter: string;
  readonly heading?: string;
}

type PathStop = PathReading | { readonly part: string };

/** A time at which some of a class's work is due. */
export interface ClassDeadline {
  /** The IDs of the parts, which may come from several chapters. */
  readonly parts: readonly string[];
  /** The time in ISO 8601. */
  readonly due: string;
  /** The time as the class's clock shows it, such as "Feb 1, 2027, 23:59 UTC+01:00". */
  readonly text: string;
}

/** Returns the deadlines that a chapter has, each with only that chapter's parts. `chapter` is a number or a slug. */
export function listChapterDeadlines(
  definition: PathDefinition | undefined,
  chapter: string,
): ClassDeadline[] {
  return (definition?.deadlines ?? [])
    .map((deadline) => ({
      ...deadline,
      parts: deadline.parts.filter((part) => getChapterNumber(part) === getChapterNumber(chapter)),
    }))
    .filter(({ parts }) => parts.length > 0);
}

/** The paths that have a name. */
export const namedPaths = ["short", "main", "whole"] as const;

/**
 * A learner's choice: one of `namedPaths`, or the numbers of some chapters and parts in order, as in "10 12.1". An
 * assignment leaves no choice.
 */
export type PathChoice = string;

/** Matches every valid `PathChoice`. */
export const pathChoicePattern = new RegExp(
  `^(${namedPaths.join("|")}|\\d\\d(\\.\\d+)?( \\d\\d(\\.\\d+)?)*)$`,
);

/** The facts about a part that decide whether it is on a path. */
export interface PathPart {
  readonly part: string;
  readonly isStretch: boolean;
}

/** A learner's progress on a part. One that passed is "changed" if its code has been edited since. */
export type PartState = "untouched" | "started" | "changed" | "passed";

/** Returns whether a part counts toward progress. A changed one does until it fails, although it has no tick. */
export const isCounted = (state: PartState) => state === "passed" || state === "changed";

/** Returns the number of the chapter that a part's ID or a slug names, such as "05". */
export const getChapterNumber = (part: string) => part.slice(0, 2);

const names = {
  short: "the short course",
  main: "the main path",
  whole: "the whole course",
  custom: "your path",
  assignment: "your assignment",
} as const;

type PathKind = keyof typeof names;

/** Returns the IDs of the parts in a core. */
export const listCorePartIds = (core: ChapterCore | undefined) =>
  core?.sections.flatMap((section) => ("part" in section ? section.part : [])) ?? [];

/**
 * Returns the kind of path that a learner follows, and the IDs of its parts, which the whole course doesn't list. A chosen
 * chapter that has no core is listed by its number.
 */
function resolvePath(
  definition: PathDefinition | undefined,
  choice: PathChoice = "main",
): { kind: PathKind; ids: readonly string[] } {
  if (!definition || (definition.kind === "main" && choice === "whole")) return { kind: "whole", ids: [] };
  if (definition.kind === "assignment" || choice === "main")
    return { kind: definition.kind, ids: definition.chapters.flat() };
  if (choice === "short") return { kind: "short", ids: shortCourseParts.flat() };
  const listIds = (id: string) => definition.chapters.find(([first]) => first?.startsWith(`${id}.`)) ?? id;
  return { kind: "custom", ids: [...new Set(choice.split(" ").flatMap(listIds))] };
}

/** Returns whether a path leaves out a part of a chapter that has a core. The whole course leaves out none. */
export function isOptionalPart(
  part: string,
  definition: PathDefinition | undefined,
  choice?: PathChoice,
): boolean {
  const { kind, ids } = resolvePath(definition, choice);
  const hasCore =
    definition?.cores?.some(({ chapter }) => chapter.startsWith(getChapterNumber(part))) ?? false;
  return kind !== "whole" && hasCore && !ids.includes(part);
}

/** Returns whether a quiz asks about a part before it is started. A chapter with no part on the path is quizzed on its core. */
export function isQuizzedPart(
  part: string,
  definition: PathDefinition | undefined,
  choice?: PathChoice,
): boolean {
  if (!isOptionalPart(part, definition, choice)) return true;
  const { ids } = resolvePath(definition, choice);
  if (ids.some((other) => getChapterNumber(other) === getChapterNumber(part))) return false;
  return definition?.cores?.flatMap(listCorePartIds).includes(part) ?? false;
}

/** One learner's path through a course. Whatever isn't on it is optional. */
export class LearningPath<Part extends PathPart> {
  readonly kind: PathKind;
  /** Whether this is the short course, as the learner's own choice or as a class's assignment. */
  readonly isShortCourse: boolean;
  /** The parts on the path, in order. */
  readonly parts: readonly Part[];
  /** The numbers of the path's chapters in order, including those that it only reads. */
  readonly chapters: readonly string[];
  /** The name of the page that follows the path's last chapter. An assignment may have none. */
  readonly ending: string | undefined;
  readonly #cores: readonly ChapterCore[];
  readonly #course: readonly Part[];
  readonly #getPartState: (part: Part) => PartState;

  /**
   * @param course All parts, in the order of the book. A handout may lack some of those in the definition.
   * @param definition A course without one has only the path through all of its required parts.
   */
  constructor(
    course: readonly Part[],
    definition: PathDefinition | undefined,
    choice?: PathChoice,
    getPartState: (part: Part) => PartState = () => "untouched",
  ) {
    const { kind, ids } = resolvePath(definition, choice);
    const listed = ids.flatMap((id) =>
      course.filter(({ part, isStretch }) => part === id || (getChapterNumber(part) === id && !isStretch)),
    );
    this.#cores = definition?.cores ?? [];
    const read = this.#cores
      .map(({ chapter }) => getChapterNumber(chapter))
      .filter((chapter) => kind === "main" || kind === "whole" || definition?.readings?.includes(chapter));
    this.kind = listed.length + read.length === 0 ? "whole" : kind;
    this.isShortCourse = this.kind === "short" || definition?.shortCourse === true;
    this.parts = this.kind === "whole" ? course.filter(({ isStretch }) => !isStretch) : listed;
    this.chapters = orderChapters(this.parts, read);
    // A class may be given its chapters a few at a time.
    const endsShortCourse = this.isShortCourse && this.includes(shortCourseParts.flat().at(-1) ?? "");
    this.ending = endsShortCourse ? shortCourseEnding : this.kind === "assignment" ? undefined : "summary";
    this.#course = course;
    this.#getPartState = getPartState;
  }

  /** What messages call the path, such as "the main path". */
  get name(): string {
    return names[this.kind];
  }

  /** Returns whether the path leaves out a reading in the core of one of its chapters, given that chapter's number. */
  skipsReading(chapter: string, heading: string): boolean {
    if (this.isShortCourse) return shortCourseOmissions[chapter]?.includes(heading) ?? false;
    if (this.kind !== "custom") return false;
    // For someone who has picked single parts, a reading goes with the part before it.
    const sections = this.findCore(chapter)?.sections ?? [];
    const index = sections.findIndex((section) => "heading" in section && section.heading === heading);
    const before = sections.slice(0, Math.max(0, index)).findLast((section) => "part" in section);
    return before !== undefined && "part" in before && !this.includes(before.part);
  }

  /** Lists the headings of the path's readings in the chapter with this number, without its recap. */
  listHeadings(chapter: string): string[] {
    return (this.findCore(chapter)?.sections ?? [])
      .flatMap((section) => ("heading" in section ? section.heading : []))
      .filter((heading) => !this.skipsReading(chapter, heading));
  }

  /** Returns the core of the chapter with this number, if it has one. */
  findCore(number: string): ChapterCore | undefined {
    return this.#cores.find(({ chapter }) => getChapterNumber(chapter) === number);
  }

  includes(id: string): boolean {
    return this.parts.some(({ part }) => part === id);
  }

  /** Lists the path's parts that have a state, or all of them. `chapter` is a number, which narrows them to that chapter. */
  list({ state, chapter }: { state?: PartState; chapter?: string }): Part[] {
    return this.parts.filter(
      (part) =>
        (chapter === undefined || getChapterNumber(part.part) === chapter) &&
        (state === undefined || this.#getPartState(part) === state),
    );
  }

  /** Lists the parts that count toward progress, in the chapter with this number or in all. */
  listCounted(chapter?: string): Part[] {
    return (chapter ? this.list({ chapter }) : this.parts).filter((part) =>
      isCounted(this.#getPartState(part)),
    );
  }

  /** Formats the progress, as in "3 of 41 parts of the main path". */
  formatCount(): string {
    return `${this.listCounted().length} of ${pluralize(this.parts.length, "part")} of ${this.name}`;
  }

  /**
   * Returns the part to continue with, or undefined if the path is finished.
   *
   * The chapter of the `latest` part comes first. Off the path, that means its remaining required parts, and the path
   * then resumes at its first gap. Otherwise the path goes on, and comes back to any skipped chapters at its end.
   */
  findNext(latest: string | undefined): Part | undefined {
    const current = this.#course.find(({ part }) => part === latest);
    const start = current ? Math.max(0, this.parts.indexOf(current)) : 0;
    const onward = [...this.parts.slice(start), ...this.parts.slice(0, start)];
    const chapters = new Set(onward.map(({ part }) => getChapterNumber(part)));
    const groups = [
      current ? this.#listRestOfChapter(current) : [],
      ...[...chapters].map((chapter) => this.list({ chapter })),
    ];
    // The next pass rechecks the changed parts, so they need the learner only if no other work is left.
    return (
      groups.flat().find((part) => !isCounted(this.#getPartState(part))) ?? this.list({ state: "changed" })[0]
    );
  }

  /**
   * Lists what there is to read between the `latest` part and the next one, or the end of the path. If the learner
   * jumps, that is what follows the one in its chapter, and what leads up to the other.
   */
  listReadings(latest: string | undefined): PathReading[] {
    const next = this.findNext(latest);
    if (next && next.part === latest) return [];
    const stops = this.chapters.flatMap((chapter) => this.#listStops(chapter));
    const locate = (id: string | undefined) => stops.findIndex((stop) => "part" in stop && stop.part === id);
    const from = locate(latest);
    const to = next ? locate(next.part) : stops.length;
    if (to < 0) return [];
    const isHere = (name: string) => getChapterNumber(name) === getChapterNumber(latest ?? "");
    const following = from < 0 ? [] : takeReadings(stops.slice(from + 1));
    if (from >= 0 && from + following.length + 1 === to) return following;
    const isStarted = next !== undefined && this.#getPartState(next) !== "untouched";
    const preceding = isStarted ? [] : takeReadings(stops.slice(0, to).reverse()).reverse();
    if (next && isHere(next.part)) return preceding.filter(({ chapter }) => isHere(chapter));
    return [
      ...following.filter(({ chapter }) => isHere(chapter)),
      ...preceding.slice(preceding.findLastIndex(({ chapter }) => isHere(chapter)) + 1),
    ];
  }

  /**
   * Returns the first reading or part that the learner hasn't dealt with. Working further on doesn't deal with anything.
   *
   * @param isDue Tells whether a reading, or the lesson of a part, is neither read nor skipped. A part that counts is never due.
   */
  findFirstDue(isDue: (stop: PathReading | Part) => boolean): PathReading | Part | undefined {
    return this.chapters
      .flatMap((chapter) => this.#listStops(chapter))
      .find((stop) => !("part" in stop && isCounted(this.#getPartState(stop))) && isDue(stop));
  }

  /** Lists a chapter's readings and its parts on the path, in the order of the text. */
  #listStops(number: string): (PathReading | Part)[] {
    const parts = this.list({ chapter: number });
    const core = this.findCore(number);
    if (!core) return parts;
    const { chapter, sections } = core;
    const inCore = sections.flatMap((section): (PathReading | Part)[] => {
      if ("part" in section) return parts.filter(({ part }) => part === section.part);
      return this.skipsReading(number, section.heading) ? [] : [{ chapter, ...section }];
    });
    return [
      { chapter },
      ...inCore,
      { chapter, heading: recapHeading },
      ...parts.filter((part) => !inCore.includes(part)),
    ];
  }

  /** Lists the parts of a chapter that someone who is at `current` means to finish, starting from there. */
  #listRestOfChapter(current: Part): Part[] {
    const chapter = this.#course.filter(
      ({ part }) => getChapterNumber(part) === getChapterNumber(current.part),
    );
    const position = chapter.indexOf(current);
    const isOffPath = !this.includes(current.part);
    const later = chapter
      .slice(position + 1)
      .filter((part) => this.includes(part.part) || (isOffPath && !part.isStretch));
    const earlier = chapter
      .slice(0, position)
      .filter(
        (part) => this.includes(part.part) || (!part.isStretch && this.#getPartState(part) !== "untouched"),
      );
    return [current, ...later, ...earlier];
  }
}

/** A path, for code that doesn't care what else is known about its parts. */
export type AnyLearningPath = Pick<LearningPath<PathPart>, keyof LearningPath<PathPart>>;

/** Returns the numbers of the parts' chapters. One that is only read goes before the first that has a higher number. */
function orderChapters(parts: readonly PathPart[], read: readonly string[]): string[] {
  const chapters = [...new Set(parts.map(({ part }) => getChapterNumber(part)))];
  for (const chapter of read.filter((number) => !chapters.includes(number))) {
    const index = chapters.findIndex((other) => other > chapter);
    chapters.splice(index < 0 ? chapters.length : index, 0, chapter);
  }
  return chapters;
}

/** Returns the readings that come before the first part. */
function takeReadings(stops: readonly PathStop[]): PathReading[] {
  const readings: PathReading[] = [];
  for (const stop of stops) {
    if ("part" in stop) break;
    readings.push(stop);
  }
  return readings;
}

/** A part's result in one grading. */
interface GradedScore {
  readonly part: string;
  readonly status?: string | undefined;
  readonly points?: number | undefined;
  readonly isRecheck?: boolean;
}

/** Returns the part that a grading shows the learner to be working on, or undefined if it shows none. */
export function findLatestPart(
  graded: readonly GradedScore[],
  getPreviousPoints: (part: string) => number | undefined,
): string | undefined {
  // Grading a whole chapter also scores the parts that the learner hasn't reached.
  const started = graded
    .filter(({ status }) => status !== "not-started")
    .filter(({ status, isRecheck }) => !isRecheck || status !== "passed");
  const changed = started.filter(({ part, points }) => points !== getPreviousPoints(part));
  const isOneChapter = new Set(graded.map(({ part }) => getChapterNumber(part))).size === 1;
  const latest = changed.findLast(({ points = 0 }) => points > 0) ?? changed[0];
  return (latest ?? (isOneChapter ? started.at(-1) : undefined))?.part;
}

/** Formats some parts or their IDs, with a range for those that are consecutive, as in "13.1–13.5, 13.9". */
export function formatPartRange(parts: readonly (string | Pick<PathPart, "part">)[]): string {
  const runs: string[][] = [];
  for (const part of parts.map((entry) => (typeof entry === "string" ? entry : entry.part))) {
    const run = runs.at(-1);
    if (run?.at(-1) === `${getChapterNumber(part)}.${Number(part.slice(3)) - 1}`) run.push(part);
    else runs.push([part]);
  }
  return runs.map((run) => [...new Set([run[0], run.at(-1)])].join("–")).join(", ");
}
