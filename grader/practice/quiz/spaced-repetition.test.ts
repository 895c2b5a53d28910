import { expect, test } from "vitest";
import { chooseQuestions, nextReview, type ReviewState } from "./spaced-repetition.ts";

test("a question comes back later each time, and tomorrow after a wrong answer", () => {
  let known: ReviewState | undefined;
  let today = "2026-12-30";
  const dues: string[] = [];
  for (const isRight of [true, true, true, true, true, true, false, true]) {
    known = nextReview(known, isRight, today);
    dues.push(known.due);
    today = known.due;
  }
  expect(dues).toEqual([
    "2026-12-31",
    "2027-01-03",
    "2027-01-10",
    "2027-01-31",
    "2027-04-01",
    "2027-05-31",
    "2027-06-01",
    "2027-06-02",
  ]);
});

test("an answer that is given twice on a day counts once", () => {
  const once = nextReview(undefined, true, "2026-12-30");
  expect(nextReview(once, true, "2026-12-30")).toEqual(once);
});

test("what is due comes first, and then a new question of each kind, the easy ones before the hard ones", () => {
  const questions = ["a:1", "b:1", "a:2", "b:2", "c:1"].map((id, missed) => ({ id, missed }));
  const known = { "b:2": { right: 1, due: "2026-12-30" }, "a:1": { right: 2, due: "2027-01-02" } };
  const ids = chooseQuestions(questions, known, "2026-12-30", 4).map(({ id }) => id);
  expect(ids).toEqual(["b:2", "c:1", "b:1", "a:2"]);
});

test("a kind begins with its easiest question, and then asks easy and hard ones in turn", () => {
  const questions = Array.from({ length: 12 }, (_, missed) => ({ id: `a:${missed}`, missed }));
  const ids = chooseQuestions(questions, {}, "2026-12-30", 4).map(({ id }) => id);
  expect(ids).toEqual(["a:0", "a:6", "a:3", "a:9"]);
});
