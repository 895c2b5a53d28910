import { parse } from "csv-parse/sync";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Gradebook } from "../gradebook/gradebook.ts";
import { groupIntoAssignments } from "../marking/assignments.ts";
import { sumAssignment } from "../marking/counted-work.ts";
import type { GradebookColumn } from "../marking/mark-types.ts";
import { explainOmittedRows, toGradebookCsv, toPlatformFiles } from "./csv-exports.ts";
import { toJUnitXml } from "./junit.ts";
import { listColumnMarks } from "./marks.ts";
import { sampleGradebook, samplePart, sampleSubmission } from "./sample-gradebook.ts";

const late = { daysLate: 2, penaltyPercent: 20, points: 4 };
const gradebook = sampleGradebook("", [
  [
    { login: "Ada", name: "Lovelace, Ada", id: "41", email: "ada@example.org" },
    { submission: sampleSubmission([samplePart("90.1", ["", "expected <4>\u001b[2J"])], late) },
  ],
  [
    { login: "bob", name: "Bob" },
    { holds: [{ cause: "It is a link.", step: "" }], rejections: ["It is a link."] },
  ],
  [
    { login: "cy", name: "Cy", id: "7c" },
    { status: "missing", points: 0 },
  ],
  [{ login: "di", name: "Di" }, { status: "pending" }],
  [
    { login: "ed", name: "Ed" },
    { status: "pending", override: { for: "ed", chapter: "90", points: 11, reason: "Oral exam." } },
  ],
]);
const column = gradebook.columns[0] as GradebookColumn;
const marks = listColumnMarks(gradebook, column.slug);
const toCanvasCsv = (source: Gradebook) => toPlatformFiles(source).get("canvas/90-counter.csv") ?? "";
const toMoodleCsv = (source: Gradebook) => toPlatformFiles(source).get("moodle/90-counter.csv") ?? "";

test("the gradebook has final, raw and per-part points, and tells no mark from 0", () => {
  expect(toGradebookCsv(gradebook).split("\r\n")).toEqual([
    "\ufefflogin,name,email,id,assignment 90 (10),90-counter (10),90 raw,90 days late,90 status,90.1 (10)",
    'Ada,"Lovelace, Ada",ada@example.org,41,4,4,5,2,graded late,5',
    "bob,Bob,,,,,,,held,",
    "cy,Cy,,7c,0,0,,,missing,",
    "di,Di,,,,,,,pending,",
    "ed,Ed,,,11,11,,,overridden,",
    "",
  ]);
});

test("in the Canvas and Moodle files, only a held mark is empty, which erases an existing grade", () => {
  expect(toCanvasCsv(gradebook).split("\r\n")).toEqual([
    "Student,ID,SIS User ID,SIS Login ID,Section,90 Counter",
    "Points Possible,,,,,10",
    '"Lovelace, Ada",41,,Ada,,4',
    "Bob,,,bob,,",
    "Cy,,,cy,,0",
    "Ed,,,ed,,11",
    "",
  ]);
  const rows = parse(toMoodleCsv(gradebook));
  expect(rows.map((row) => row.slice(0, 4).join())).toEqual([
    "username,email,id,90 Counter",
    "ada,ada@example.org,41,4",
    "bob,,,",
    "cy,,7c,0",
    "ed,,,11",
  ]);
  expect(rows[1]?.[4]).toContain("It was 2 days late, which costs 20% and leaves 4.");
});

test("whichever marks are missing, every other mark is exported, and no cell is empty", async () => {
  const columns = [column, { ...column, slug: "91-queue", title: "Queue", due: undefined }];
  const cell = fc.constantFrom(undefined, 0, 7);
  await fc.assert(
    fc.property(fc.array(fc.tuple(cell, cell), { maxLength: 5 }), (table) => {
      const policy = { chapters: { 90: {}, 91: {} } };
      const assignments = groupIntoAssignments({ ...gradebook.folder, policy }, columns);
      const rows = gradebook.rows.map((row, i) => {
        const marks = row.marks.flatMap((mark) =>
          columns.map(({ slug }, j) => ({
            ...mark,
            status: "pending" as const,
            column: slug,
            points: table[i]?.[j],
          })),
        );
        return {
          ...row,
          marks,
          assignmentMarks: assignments.map((one) => sumAssignment(policy, one, marks, row.student)),
        };
      });
      const sparse = { ...gradebook, columns, assignments, rows };
      const files = toPlatformFiles(sparse);
      for (const [j, { slug }] of columns.entries()) {
        const marked = rows.filter(({ marks }) => marks[j]?.points !== undefined);
        const expected = marked.map(
          ({ student, marks }) => `${student.login.toLowerCase()} ${marks[j]?.points}`,
        );
        const canvas = parse(files.get(`canvas/${slug}.csv`) ?? "").slice(2);
        const moodle = parse(files.get(`moodle/${slug}.csv`) ?? "").slice(1);
        expect(canvas.map((row) => `${row[3]?.toLowerCase()} ${row[5]}`)).toEqual(expected);
        expect(moodle.map((row) => `${row[0]} ${row[3]}`)).toEqual(expected);
        const notes = explainOmittedRows(sparse).filter((line) => line.startsWith(slug));
        const named = rows.filter(({ student }) => notes.join().match(`\\b${student.login}\\b`));
        expect(named).toEqual(marked.length > 0 ? rows.filter((row) => !marked.includes(row)) : []);
      }
    }),
  );
});

test("Moodle's feedback doesn't quote the grader's errors, which could reveal a graded run", () => {
  const mark = {
    submission: sampleSubmission([samplePart("90.1", [""])]),
    problems: ["Crashed on key k17."],
  };
  const csv = toMoodleCsv(sampleGradebook("", [[{ login: "ada", name: "Ada" }, mark]]));
  expect(csv).toContain("We couldn't grade one of your submissions");
  expect(csv).not.toContain("k17");
});

test("no cell is a formula, whichever separator the spreadsheet expects", async () => {
  const hostile = fc.string({ unit: fc.constantFrom(...'=+-@;,"\t\r\n a1'), maxLength: 6 });
  await fc.assert(
    fc.property(hostile, (text) => {
      const submission = sampleSubmission([samplePart("90.1", [""])], { source: text });
      const one = sampleGradebook("", [
        [
          { login: "ada", name: text },
          { submission, problems: [text] },
        ],
      ]);
      for (const csv of [toGradebookCsv(one), toCanvasCsv(one), toMoodleCsv(one)])
        expect(csv).not.toMatch(/(^|[,;\t\r\n])[ "]*[=+\-@]/);
    }),
    { numRuns: 100, examples: [["a;=1+1"], ['a;"=1'], ["=1"], ["a\n@b"]] },
  );
});

test("a held mark is reported as neither a zero nor a pass", () => {
  expect(toJUnitXml(marks)).toContain('classname="bob"><error message="It is a link."/>');
});

test("JUnit gets each failure, without control characters", () => {
  expect(toJUnitXml(marks)).toContain('<failure message="expected &lt;4&gt;[2J"/>');
});
