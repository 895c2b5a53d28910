/*
 * A chapter's core is its text up to the heading "Going further", and the main path is all the cores in order. The
 * text is the only place that says so, which keeps the path and the story from drifting apart.
 */
import type { Rubric } from "./rubric.ts";
import { slugifyHeading } from "./slugify-heading.ts";

/** The heading under which everything is optional. */
export const goingFurtherHeading = "Going further";

/** The heading of a core's last section. */
export const recapHeading = "Recap";

/** The heading of the section in which the learner runs their code as real processes. */
export const experimentHeading = "Run it for real";

/**
 * A section of a core that takes time: a part, or a reading, which starts with a line such as "*Reading · 10 minutes*".
 * An experiment counts as a reading, and has "Experiment" in that line.
 */
export interface CoreSection {
  /** The part's ID, such as "07.1". A reading has none. */
  readonly part?: string;
  readonly heading: string;
  readonly anchor: string;
  readonly minutes: number;
}

/** Returns the Markdown of a chapter's core, or "" if the chapter has no heading "Going further". */
export function readCoreText(chapterText: string): string {
  return chapterText.slice(0, chapterText.search(new RegExp(`\n## ${goingFurtherHeading}\r?\n`)) + 1);
}

/** Lists the parts and readings of a chapter's core, in order. Without the rubric, a part has 0 minutes. */
export function listCoreSections(chapterText: string, rubric?: Pick<Rubric, "parts">): CoreSection[] {
  const sections = readCoreText(chapterText).matchAll(
    /^## (.*)(?:\s+\*(?:Reading|Experiment) · (\d+) minutes\*)?/gm,
  );
  return [...sections].flatMap(([, heading = "", readingMinutes]): CoreSection[] => {
    const place = { heading, anchor: slugifyHeading(heading) };
    const [part] = /^\d\d\.\d+(?= )/.exec(heading) ?? [];
    const effort = rubric?.parts.find((other) => other.part === part)?.effort;
    if (part) return [{ ...place, part, minutes: effort?.minutes ?? 0 }];
    return readingMinutes === undefined ? [] : [{ ...place, minutes: Number(readingMinutes) }];
  });
}

/** Returns the hours that the sections of a whole path take, rounded to five. */
export function estimatePathHours(sections: readonly Pick<CoreSection, "minutes">[]): number {
  return 5 * Math.round(sections.reduce((sum, { minutes }) => sum + minutes, 0) / 300);
}

/** Formats the time that some sections take, rounded up to five minutes. Beyond 90 minutes, it is rounded to half an hour. */
export function formatCoreTime(sections: readonly Pick<CoreSection, "minutes">[]): string {
  const minutes = sections.reduce((sum, section) => sum + section.minutes, 0);
  return minutes <= 90 ? `${5 * Math.ceil(minutes / 5)} minutes` : `${Math.round(minutes / 30) / 2} hours`;
}
