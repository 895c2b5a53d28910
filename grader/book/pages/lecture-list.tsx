import type { ComponentChildren } from "preact";
import { formatTopics, sumMinutes } from "../lectures/topics.ts";
import { findTopics } from "../syllabus/lectures.ts";
import { allPlans } from "../syllabus/plans.ts";
import type { CourseChapter } from "./course.ts";
import { formatChapterTitle, LinkList, renderDocument } from "./document.tsx";
import { getSlidesPage, listLectures } from "./generated-pages.ts";

const description =
  "Slides for a course of six, ten or fourteen weeks, with live figures and speaker’s notes.";

const keys = [
  [
    "Page Down, →, ↓, Space",
    "Goes forward: through a diagram, a figure or a puzzle’s winning moves, and on to the next slide",
  ],
  ["Page Up, ←, ↑", "Goes back"],
  ["The same keys, held down or with Shift", "Move by whole slides"],
  ["F5 or F, and Escape", "Enter and leave full screen"],
  ["B or a period", "Blanks the screen, and brings it back"],
  ["N", "Opens the speaker’s notes in a window of their own"],
];

/** Renders the document that links to each lecture, and to the slides of each chapter. */
export function renderLectureList(course: readonly CourseChapter[]): string {
  const decks = course
    .filter(({ topics }) => topics !== undefined)
    .map((chapter) => <a href={`./${getSlidesPage(chapter.name)}.html`}>{formatChapterTitle(chapter)}</a>);
  const body = (
    <main id="text" tabindex={-1}>
      <article class="page">
        <div class="opening">
          <hgroup>
            <h1>Lectures</h1>
            <p>{description}</p>
          </hgroup>
        </div>
        <Table head={["Key", "What it does in a presentation"]} rows={keys} />
        <p>
          The figures are live, so you can also click them. For a PDF, follow <i>Print</i>, and print that
          page.
        </p>
        {allPlans.map(({ length: weekCount }) => (
          <Schedule weekCount={weekCount} course={course} />
        ))}
        <h2>Slides by chapter</h2>
        <LinkList>{decks}</LinkList>
      </article>
    </main>
  );
  return renderDocument({ title: "Lectures", description, name: "lectures", course, body });
}

function Schedule({ weekCount, course }: { weekCount: number; course: readonly CourseChapter[] }) {
  const allTopics = course.flatMap(({ topics = [] }) => topics);
  const rows = listLectures(course)
    .filter((lecture) => lecture.weekCount === weekCount)
    .map((lecture) => {
      const topics = findTopics(lecture, allTopics);
      return [
        <a href={`./${lecture.page}.html`}>{lecture.name}</a>,
        formatTopics(topics),
        sumMinutes(topics),
        <a href={`./${lecture.page}.html?print`} aria-label={`Print ${lecture.name}`}>
          Print
        </a>,
      ];
    });
  if (rows.length === 0) return null;
  return (
    <>
      <h2>The {weekCount}-week course</h2>
      <Table head={["Lecture", "Topics", "Minutes", "PDF"]} rows={rows} />
    </>
  );
}

function Table({ head, rows }: { head: readonly string[]; rows: readonly ComponentChildren[][] }) {
  const renderRow = (cells: readonly ComponentChildren[], Cell: "th" | "td") => (
    <tr>
      {cells.map((cell) => (
        <Cell>{cell}</Cell>
      ))}
    </tr>
  );
  return (
    <div class="wide" tabindex={0}>
      <table>
        <thead>{renderRow(head, "th")}</thead>
        <tbody>{rows.map((row) => renderRow(row, "td"))}</tbody>
      </table>
    </div>
  );
}
