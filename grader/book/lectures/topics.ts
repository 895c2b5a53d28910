/* Divides a chapter's slides into topics, from which lectures are assembled. This doesn't need the slides' renderer. */
import { existsSync } from "node:fs";
import { parseMarkdown } from "#engine/course/parse-markdown.ts";
import { lecturePath } from "#engine/course/paths.ts";
import { readTextFile } from "#support/text-file.ts";

/** A title slide of a chapter, with the slides up to the next one. */
export interface LectureTopic {
  readonly slug: string;
  readonly title: string;
  /** The sum of the times with which its notes begin, such as "3 minutes." */
  readonly minutes: number;
}

/** Returns the topics of a chapter's slides in order, or none if it has no slides. */
export function readTopics(root: string, slug: string): LectureTopic[] {
  const path = lecturePath(root, slug);
  if (!existsSync(path)) return [];
  const text = readTextFile(path);
  const lines = text.split("\n");
  const headings = parseMarkdown(text).headings.filter(({ level }) => level === 1);
  return headings.map(({ text: title, line }, i) => {
    const slides = lines.slice(line, headings[i + 1]?.line).join("\n");
    const times = [...slides.matchAll(/<!--\s*(\d+) minute/g)].map((match) => ({
      minutes: Number(match[1]),
    }));
    return { slug, title, minutes: sumMinutes(times) };
  });
}

/** Returns the total time of some topics or slides. */
export const sumMinutes = (items: readonly { minutes: number }[]) =>
  items.reduce((sum, { minutes }) => sum + minutes, 0);

/** Returns the title of a lecture that has these topics. */
export const formatTopics = (topics: readonly LectureTopic[]) => topics.map(({ title }) => title).join("; ");
