import { type BookPart, formatReading, getPartUrl, getReadingUrl } from "#book/client/course-path.ts";
import { readPartState, readPath } from "#book/client/progress.ts";
import { readProgress } from "#book/client/progress-store.ts";
import { getChapterNumber } from "#engine/course/learning-path.ts";
import type { PartRubric, Rubric } from "#engine/course/rubric.ts";
import { slugifyHeading } from "#engine/course/slugify-heading.ts";
import { pluralize } from "#lib/text";
import { findPartHeading } from "../layout.ts";

/** Says where the reader is on their path, now that a part has passed. */
export function formatPathPlace(part: PartRubric): string {
  const chapter = getChapterNumber(part.part);
  const path = readPath(part.part);
  const passed = path.listCounted(chapter);
  const left = path.list({ chapter }).length - passed.length;
  const isOnPath = path.includes(part.part);
  const scope = path.kind === "main" ? `the core of chapter ${chapter}` : `chapter ${chapter}`;
  const place = left > 0 ? `${pluralize(left, "part")} left in ${scope}` : `You have built ${scope}`;
  return `${isOnPath ? place : "An optional part"} · ${path.formatCount()}`;
}

/** Leads from a part that has passed to the next reading or part of the reader's path. */
export function NextLinks({ rubric, part }: { readonly rubric: Rubric; readonly part: PartRubric }) {
  const { chapter: slug, parts, hasConsole } = rubric;
  const path = readPath(part.part);
  // A part that a recheck finds broken becomes the latest.
  const { latest } = readProgress().general;
  const place = readPartState(latest) === "started" ? latest : part.part;
  const next = path.findNext(place);
  const [reading] = path.listReadings(place);
  const nextHere = parts.find((other) => other.part === next?.part);
  const puzzle = nextHere && findPuzzleBetween(part.part, nextHere.part);
  const extra = parts
    .slice(parts.findIndex((other) => other.part === part.part) + 1)
    .find((other) => !path.includes(other.part));
  const isReturn = !path.includes(part.part) && !nextHere;
  const prefix = isReturn ? `Back to ${path.name}:` : "Next:";
  const label = `${readPartState(next?.part) === "changed" ? "Regrade" : prefix} ${next?.part} ${next?.title}`;
  return (
    <>
      {reading && (
        <a
          class="button"
          href={
            reading.chapter === slug && reading.heading
              ? `#${slugifyHeading(reading.heading)}`
              : getReadingUrl(reading)
          }
        >
          {prefix} {(reading.chapter === slug && reading.heading) || formatReading(reading)}
        </a>
      )}
      {!reading && nextHere && (
        <a class="button" href={`#${(puzzle ?? findPartHeading(nextHere.part))?.id}`}>
          {puzzle ? "Next: a puzzle" : label}
        </a>
      )}
      {!reading && !nextHere && next && (
        <a class="button" href={getNextUrl(next)}>
          {label}
        </a>
      )}
      {!reading && !next && path.ending && (
        <a class="button" href={`./${path.ending}.html`}>
          {path.isShortCourse ? "The short course is complete" : "Next: the summary"}
        </a>
      )}
      {!nextHere && hasConsole && <a href={`./${slug}.html?console`}>Open your database</a>}
      {!nextHere && reading?.chapter !== slug && extra && (
        <a href={`#${findPartHeading(extra.part)?.id}`}>
          {extra.stretch ? "Stretch" : "Optional"}: {extra.part} {extra.title}
        </a>
      )}
    </>
  );
}

/** Returns the heading of a puzzle that is the path's only page between two parts, and so introduces the second. */
function findPuzzleBetween(part: string, next: string): Element | undefined {
  const lesson = `.page[data-part="${part}"]`;
  const puzzle = document.querySelector(`.page:has(+ [data-part="${next}"]) > h2[id^="puzzle-"]`);
  const link = `:is(${lesson}, ${lesson} + [data-continues]) .pager .forward[href="#${puzzle?.id}"]`;
  return puzzle && document.querySelector(link) ? puzzle : undefined;
}

/** A chapter's first part builds on its introduction, so the reader starts there. */
function getNextUrl(next: BookPart): string {
  return next.part.endsWith(".1") ? `./${next.chapter}.html` : getPartUrl(next);
}
