import { expect, test } from "vitest";
import { nextReview, type ReviewState } from "#engine/progress/reviews.ts";
import { chooseQuestions, omitSkippedParts } from "./spaced-repetition.ts";

test("the interval grows with each correct answer and resets after a wrong one", () => {
  let reviews: ReviewState | undefined;
  let today = "2026-12-30";
  const dueDates: string[] = [];
  for (const isRight of [true, true, true, true, true, true, false, true]) {
    reviews = nextReview(reviews, isRight, today);
    dueDates.push(reviews.due);
    today = reviews.due;
  }
  expect(dueDates).toEqual([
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

test("two correct answers on the same day count once", () => {
  const once = nextReview(undefined, true, "2026-12-30");
  expect(nextReview(once, true, "2026-12-30")).toEqual(once);
});

test("chooses due questions first, then the easiest new question of each template", () => {
  const questions = ["a:1", "b:1", "a:2", "b:2", "c:1"].map((id, missed) => ({ id, missed }));
  const reviews = { "b:2": { right: 1, due: "2026-12-30" }, "a:1": { right: 2, due: "2027-01-02" } };
  const ids = chooseQuestions(questions, reviews, "2026-12-30", 4).map(({ id }) => id);
  expect(ids).toEqual(["b:2", "c:1", "b:1", "a:2"]);
});

test("starts a template with its easiest question and then varies the difficulty", () => {
  const questions = Array.from({ length: 12 }, (_, missed) => ({ id: `a:${missed}`, missed }));
  const ids = chooseQuestions(questions, {}, "2026-12-30", 4).map(({ id }) => id);
  expect(ids).toEqual(["a:0", "a:6", "a:3", "a:9"]);
});

test("a skipped part is asked about only for a review", () => {
  const all = ["08.1/a:0", "08.4/b:0", "08.4/b:1"].map((id) => ({ id, missed: 0 }));
  const reviews = { "08.4/b:1": { right: 1, due: "2027-01-01" } };
  expect(omitSkippedParts(all, reviews, (part) => part === "08.1")).toEqual([all[0], all[2]]);
  expect(omitSkippedParts(all, {}, () => false)).toEqual([]);
});
