import { expect, test } from "vitest";
import type { PartReport, TestReport } from "#engine/report/json.ts";
import type { Anomaly } from "#lib/sim";
import type { ColumnMark } from "../marking/mark-types.ts";
import { sampleGradebook, samplePart, sampleSubmission } from "./sample-gradebook.ts";
import { toStudentView } from "./student-view.ts";

const createViolation = (text: string) =>
  ({ name: text, rule: { id: text, class: "safety", statement: text }, subjects: [text] }) as Anomaly;

/** Returns all that a student sees of a closed chapter, if every detail of the graded runs is `secret`. */
function view(secret: string, status: TestReport["status"], practiceReports: PartReport[] = []): string {
  const details = {
    message: secret,
    anomaly: createViolation(secret),
    replay: secret,
    trace: [secret],
    viewer: secret,
    suspects: [{ file: secret, line: 1, reason: secret }],
    plot: secret,
    addedLater: secret,
  };
  const part = {
    ...samplePart("90.1", ["", "fails", "fails"]),
    cappedBy: secret,
    progress: { next: secret, remaining: [secret] },
    addedLater: secret,
    tests: ["passed", "failed", status].map((status, i) => ({ ...details, name: `test ${i + 1}`, status })),
  } as unknown as PartReport;
  const submission = sampleSubmission([part], {
    practiceReports,
    readExplanations: () => [{ id: "90.1/test2", replay: secret }],
  });
  const fields = {
    submission,
    otherSubmissions: [submission],
    problems: [secret],
    holds: [{ cause: secret, step: secret }],
    heldSubmission: submission,
    rejections: ["It is a link."],
  };
  const mark = toStudentView(
    sampleGradebook("class", [[{ login: "ada", name: "Ada" }, fields]]).rows[0]?.marks[0] as ColumnMark,
  );
  return JSON.stringify([
    mark,
    mark.submission?.readExplanations(),
    mark.otherSubmissions[0]?.readExplanations(),
  ]);
}

test("a student's view doesn't depend on how the graded runs failed", () => {
  expect(view("one", "failed")).toBe(view("another", "not-started"));
  expect(view("one", "failed")).toMatch(
    /no results from practice runs.*Your instructor can see why.*It is a link/,
  );
});

test("a failure and a cap are explained by a practice run if there is one", () => {
  const repeated = {
    name: "test 2",
    status: "failed",
    message: "Lost write",
    anomaly: createViolation("be durable"),
  } as const;
  const practice = [{ ...samplePart("90.1", [""]), tests: [repeated] }];
  expect(view("one", "failed", practice)).toBe(view("another", "not-started", practice));
  expect(view("one", "failed", practice)).toMatch(/Lost write.*"cappedBy":"be durable"/);
});

test("a withheld result claims a search only if there was one, and allows for a todo", () => {
  const searched = view("one", "not-started", [{ ...samplePart("90.1", [""]), tests: [] }]);
  expect(searched).toMatch(/"test 3"[^}]*failed or stopped at a todo[^}]*we looked for one/);
  expect(view("one", "not-started")).toMatch(/"test 3"[^}]*failed or stopped at a todo/);
  expect(view("one", "not-started")).not.toMatch(/we looked|rare/);
});
