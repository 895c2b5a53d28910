import { expect, test } from "vitest";
import { parsePolicy } from "../settings/read-policy.ts";
import { createTimeReader } from "./read-time.ts";

const timeZone = "Europe/Berlin";
const read = (text: string, others: string[] = []) => createTimeReader([text, ...others], { timeZone })(text);
const readInstant = (text: string, others?: string[]) => {
  const reading = read(text, others);
  return "time" in reading ? new Date(reading.time).toISOString() : reading.problem;
};

test.each([
  "2027-01-25T21:30",
  " 2027-01-25 21:30:00 ",
  "2027-01-25T20:30:00.000Z",
  "2027-01-25 15:30:00 -0500",
  "2027/1/25 9:30 PM",
  "25/01/2027 21:30",
  "1/25/27 9:30 pm",
  "25.01.2027 21:30",
  "25. 1. 27 21:30",
  "2027-01-25 9:30 -11:00",
  "25-Jan-2027 21:30",
  "Monday, 25 January 2027, 9:30\u202fPM",
  "January 25th, 2027 at 9:30pm",
  "Jan 25, 2027, 21:30 UTC+01:00",
  "25 Jan 2027 21:30 CET",
])("reads %j", (text) => {
  expect(readInstant(text)).toBe("2027-01-25T20:30:00.000Z");
});

test("the other dates in a file say whether the day or the month comes first", () => {
  expect(readInstant("03/04/2027 12:00", ["25/01/2027 12:00"])).toBe("2027-04-03T10:00:00.000Z");
  expect(readInstant("03/04/2027 12:00", ["01/25/2027 12:00"])).toBe("2027-03-04T11:00:00.000Z");
  expect(readInstant("03.04.2027 12:00")).toBe("2027-04-03T10:00:00.000Z");
  expect(readInstant("03/04/2027 12:00", ["25/01/2027", "01/25/2027"])).toMatch("either way around");
});

test.each([
  ["03/04/2027 12:00", "either way around"],
  ["2027-02-30 12:00", "doesn't exist"],
  ["30 Feb 2027 12:00", "isn't a date and time"],
  ["2027-03-28 02:30", "the clocks skip"],
  ["2027-01-25", "no time of day"],
  ["Jan 25, 21:30", "needs a day, a month and a year"],
  ["tomorrow at noon", "needs a day, a month and a year"],
  ["25 Jan 2027 21:30 CST", "time zone may not be the class's"],
  ["25 Jan 2027 21:30 or so", "isn't a date and time"],
  ["Feb 1, 2027 at midnight", "the start or the end"],
  ["27-02-01 23:59", "first or last"],
  ["2027/13/01 12:00", "doesn't exist"],
  ["46412.9", "Write a time like"],
])("names what is wrong with %j", (text, problem) => {
  expect(read(text)).toEqual({ problem: expect.stringContaining(problem) });
});

test("a deadline and a submission agree on the hour that repeats when the clocks go back", () => {
  const text = JSON.stringify({
    timeZone,
    chapters: { "01": { due: "2027-10-31T02:30" }, "05": { due: "7 Nov 2027" } },
  });
  const { chapters } = parsePolicy(text, "class.json", { students: [], dropped: [] }, ["01-a", "05-b"]);
  expect(chapters).toEqual({
    "01": { due: "2027-10-31T02:30:00+02:00" },
    "05": { due: "2027-11-07T23:59:00+01:00" },
  });
  expect(read("Sunday, 31 October 2027, 2:30 AM")).toEqual({ time: chapters["01"]?.due });
});
