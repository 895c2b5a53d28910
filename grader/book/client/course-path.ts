/* The course that every page embeds, and the reader's path through it. */

import {
  getChapterNumber,
  isQuizzedPart,
  LearningPath,
  type PartState,
  type PathDefinition,
  type PathReading,
} from "#engine/course/learning-path.ts";
import { slugifyHeading } from "#engine/course/slugify-heading.ts";
import type { CoursePart } from "../pages/course.ts";
import { readProgress } from "./progress-store.ts";

/** Returns the JSON that the document embeds under an ID, or undefined if it has none. Stills are drawn without a document. */
export const readEmbedded = (id: string) =>
  JSON.parse(globalThis.document?.getElementById(id)?.textContent ?? "null") ?? undefined;

/** The parts of each page of the book, by its name. */
export const course: { readonly [chapter: string]: readonly CoursePart[] } = readEmbedded("course") ?? {};
const definition: PathDefinition | undefined = readEmbedded("path-definition");

/** A part, with the slug of its chapter. */
export type BookPart = CoursePart & { readonly chapter: string };

/** All parts, in the order of the book. */
export const allParts: readonly BookPart[] = Object.entries(course).flatMap(([chapter, parts]) =>
  parts.map((part) => ({ ...part, chapter })),
);

/** Returns the address of a part's page. */
export const getPartUrl = ({ chapter, anchor }: BookPart) => `./${chapter}.html#${anchor}`;

/** Returns the address of a reading's page. */
export const getReadingUrl = ({ chapter, heading }: PathReading) =>
  `./${chapter}.html${heading ? `#${slugifyHeading(heading)}` : ""}`;

/** Returns the name of a reading, for a link from another chapter. */
export const formatReading = ({ chapter, heading }: PathReading) =>
  `chapter ${getChapterNumber(chapter)}${heading ? `: ${heading}` : ""}`;

/** Returns whether the quiz asks about a part that the reader hasn't started. */
export const isQuizzed = (part: string) => isQuizzedPart(part, definition, readProgress().general.choice);

/** Returns the path that the reader has chosen. */
export function buildPath(getPartState?: (part: BookPart) => PartState): LearningPath<BookPart> {
  return new LearningPath(allParts, definition, readProgress().general.choice, getPartState);
}
