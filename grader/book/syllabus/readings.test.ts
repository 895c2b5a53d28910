/* Follows the syllabus's "Reading" lines as a student would, without asking the code that wrote them what they mean. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readChapterText } from "#engine/course/chapter-text.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { slugifyHeading } from "#engine/course/slugify-heading.ts";
import { termPlans } from "./plans.ts";
import { buildSchedule, readOutlines, sumChapterHours, sumHours } from "./schedule.ts";

const outlines = await readOutlines(projectRoot);
const syllabus = readFileSync(join(projectRoot, "docs/syllabus.md"), "utf8");
const partPattern = /\b\d\d\.\d+/g;

/** The links by which a lesson only announces a later reading. Any other link means that the lesson needs it. */
const previews = new Map([
  ["04.7", "07 The CAP theorem"],
  ["10.1", "10 Why 2PC blocks"],
  ["19.4", "19 Run it for real"],
]);

/** Every section of every chapter, in order. */
const sections = outlines.flatMap(({ slug, number, core, parts }) => {
  const texts = readChapterText(projectRoot, slug)
    .split(/^(?=## )/m)
    .slice(1);
  const recapIndex = texts.findIndex((text) => text.startsWith("## Recap\n"));
  return texts.map((text, index) => {
    const heading = text.slice(3, text.indexOf("\n"));
    const part = parts.find((other) => heading.startsWith(`${other.part} `));
    return {
      chapter: number,
      name: part?.part ?? `${number} ${heading}`,
      isPart: part !== undefined,
      isCoreReading: !part && index <= recapIndex,
      minutes: (part?.effort ?? core.find((other) => other.heading === heading))?.minutes ?? 0,
      anchors: [...text.matchAll(/^#+ (.*)/gm)].map(([, title = ""]) => `${slug}#${slugifyHeading(title)}`),
      links: [...text.matchAll(/\]\((?:([\w-]+)\.md)?(#[^)]+)\)/g)].map(
        ([, page = slug, anchor]) => page + anchor,
      ),
    };
  });
});

/** Returns the sections in a passage such as "13 Title, from the end of 13.1 through the recap, and then 13.5". */
function listPassage(passage: string) {
  const chapter = passage.slice(0, 2);
  const own = sections.filter((section) => section.chapter === chapter);
  const findIndex = (name?: string) => own.findIndex((section) => section.name === name);
  const [range = "", after, from, through = `${chapter} Recap`] =
    /(?:from (the end of )?(\S+) )?through (?:the recap|(\d\d\.\d+))/.exec(passage) ?? [];
  const start = from ? findIndex(from) + (after ? 1 : 0) : 0;
  const named: string[] = passage.replace(range, "").match(partPattern) ?? [];
  return own.filter(
    ({ name }, i) => named.includes(name) || (range && i >= start && i <= findIndex(through)),
  );
}

function parseWeek(text: string) {
  const plain = text.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1");
  const passages = /\*\*Reading:\*\* (.*)/.exec(plain)?.[1]?.split("; ") ?? [];
  const due: string[] =
    plain
      .match(/\*\*(Due|Also required):.*/g)
      ?.join()
      .match(partPattern) ?? [];
  return { read: passages.flatMap(listPassage), due };
}

function* findProblems(weeks: readonly ReturnType<typeof parseWeek>[]): Generator<string> {
  const assigned = sections.filter(({ chapter }) =>
    weeks.some(({ due }) => due.some((part) => part.startsWith(chapter))),
  );
  const findWeek = (section: (typeof sections)[number]) =>
    weeks.findIndex(({ read }) => read.includes(section));
  for (const [index, section] of assigned.entries()) {
    if (section.isCoreReading && findWeek(section) < 0) yield `No week reads ${section.name}.`;
    if (!section.isPart) continue;
    const dueWeek = weeks.findIndex(({ due }) => due.includes(section.name));
    if (dueWeek !== findWeek(section)) yield `${section.name} isn't read and due in the same week.`;
    if (dueWeek < 0) continue;
    for (const [otherIndex, other] of assigned.entries()) {
      const follows = other.chapter === section.chapter && otherIndex < index;
      const links =
        previews.get(section.name) !== other.name &&
        other.anchors.some((anchor) => section.links.includes(anchor));
      const isRead = findWeek(other) >= 0 && findWeek(other) <= dueWeek;
      if (other.isCoreReading && (follows || links) && !isRead)
        yield `${section.name} ${links ? "links to" : "follows"} ${other.name}, which isn't read by then.`;
    }
  }
}

test.each([...termPlans])(
  "in %i weeks, every reading is assigned in time, and counts toward its week's hours",
  (count, plan) => {
    const weeks = syllabus
      .split(/^### Week \d+ /m)
      .filter((text) => text.startsWith(`of ${count}:`))
      .map(parseWeek);
    expect(weeks).toHaveLength(count);
    expect(
      [...findProblems(weeks)],
      "Change plans.ts, or add a link that only looks ahead to `previews`",
    ).toEqual([]);
    for (const [i, week] of buildSchedule(plan, outlines).entries())
      expect(sumChapterHours(week), `the hours of week ${week.number}`).toBeCloseTo(
        sumHours(weeks[i]?.read ?? []),
      );
  },
);

test.each([
  [
    "No week reads 08 TrueTime.",
    ["08, through 08.2", "08.1 08.2"],
    ["08, from 08.3 through 08.5", "08.3 08.4 08.5"],
  ],
  [
    "No week reads 09 Recap.",
    ["09, through 09.2", "09.1 09.2"],
    ["09, from 09.3 through 09.6", "09.3 09.4 09.6"],
  ],
  ["13.6 isn't read and due", ["13, through 13.1", "13.1"], ["13, from 13.2 through 13.9", "13.2 13.5 13.9"]],
  ["08.5 links to 08 TrueTime", ["08, through 08.2, and then 08.5", "08.5"], ["08, through the recap", ""]],
  ["08.5 follows 08 Recap", ["08, through 08.2, and then 08.5", "08.5"], ["08, through the recap", ""]],
])("the check reports: %s", (problem, ...lines) => {
  const weeks = lines.map(([reading, due]) => parseWeek(`**Reading:** ${reading}.\n**Due:** ${due}.`));
  expect([...findProblems(weeks)].join("\n")).toContain(problem);
});
