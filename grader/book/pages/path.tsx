/* Renders what a page says about the default path. client/path-pages.ts corrects it for a reader who has chosen another. */
import { estimatePathHours } from "#engine/course/core.ts";
import { getChapterNumber, LearningPath } from "#engine/course/learning-path.ts";
import { selectShortSections } from "#engine/course/short-course.ts";
import type { CourseChapter, CoursePart } from "./course.ts";
import { formatChapterNote } from "./page-path.ts";

/** Returns the path that a reader follows unless they choose another. */
export function buildDefaultPath(course: readonly CourseChapter[]): LearningPath<CoursePart> {
  return new LearningPath(
    course.flatMap(({ parts }) => parts),
    course[0]?.path,
  );
}

/** Notes in a list of chapters that this one is optional or only read, or which parts are on the path if only some are. */
export function ChapterNote({ path, chapter }: { path: LearningPath<CoursePart>; chapter: CourseChapter }) {
  return <PathNote text={formatChapterNote(path, chapter.name, chapter.parts)} chapter={chapter.name} />;
}

/** Marks a chapter or a page in a list of links. The style sheet hides a note that has no text. */
export function PathNote({ text, chapter }: { text: string; chapter?: string }) {
  return (
    <>
      {" "}
      <small class={text === "optional" ? "path-note optional" : "path-note"} data-chapter={chapter}>
        {text}
      </small>
    </>
  );
}

/** Shows the choice of a path, which an assignment doesn't offer. */
export function PathChoice({ path, name }: { path: LearningPath<CoursePart>; name: string }) {
  if (path.kind !== "main") return null;
  const labels = { short: "The short course", main: "The main path", whole: "The whole course" };
  return (
    <div class="path-choice" role="radiogroup" aria-label="Your path">
      {Object.entries(labels).map(([value, label]) => (
        <label>
          <input type="radio" name={name} value={value} checked={value === "main"} />
          {label}
        </label>
      ))}
      <label hidden>
        <input type="radio" name={name} value="custom" />
        Your own choice
      </label>
    </div>
  );
}

/** Offers a newcomer the short course and the main path, with what each builds and how long it takes. */
export function PathOffer({ course }: { course: readonly CourseChapter[] }) {
  if (buildDefaultPath(course).kind !== "main") return null;
  const short = course.flatMap(({ name, core = [] }) => selectShortSections(getChapterNumber(name), core));
  const main = course.flatMap(({ core = [] }) => core);
  const offers = [
    [
      "short",
      "The short course",
      short,
      "A partitioner, a quorum store, vector clocks, two-phase commit and Raft",
    ],
    ["main", "The main path", main, "All that and more, up to a SQL database"],
  ] as const;
  return (
    <div class="path-choice path-offer" role="radiogroup" aria-label="How far to go">
      {offers.map(([value, label, sections, result]) => (
        <label>
          <input type="radio" name="offered-path" value={value} checked={value === "main"} />
          <span>
            <b>{label}</b>, about {estimatePathHours(sections)} hours<small>{result}</small>
          </span>
        </label>
      ))}
      <small>Puzzles, openings and recaps take extra time. You can switch later.</small>
    </div>
  );
}
