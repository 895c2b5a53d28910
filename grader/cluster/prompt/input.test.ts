import { expect, test } from "vitest";
import { opensStatement, splitStatements } from "./sql-input.ts";
import { completeWord, createTranscriptFilter } from "./terminal.ts";

test.each([
  ["select 1", true],
  ["DROP TABLE t;", true],
  ["drop n1 10%", false],
  ["start transaction;", true],
  ["start all;", false],
  ["UPDTE t SET v = 1;", true],
  ["kil n1", false],
])("whether %s is SQL: %s", (line, isSql) => {
  expect(opensStatement(line, ["drop", "start", "kill"])).toBe(isSql);
});

test.each(["';'", "'it''s;'", '";"', "$$;$$", "$a$ $$; $a$", "E'\\';'", "/* ; */ 1", "1 -- it's;\n"])(
  "the semicolon in %j doesn't end a statement",
  (expression) => {
    const statement = `SELECT ${expression}`;
    expect(splitStatements(statement)).toEqual({ statements: [], rest: statement });
    expect(splitStatements(`BEGIN; ${statement}; -- done\n`)).toEqual({
      statements: ["BEGIN", statement],
      rest: "",
    });
  },
);

test("an open string continues on the next line", () => {
  expect(splitStatements("SELECT 'a;\n").statements).toEqual([]);
});

test.each([
  ["st", "sta"],
  ["star", "start "],
  ["sel", "select "],
  ["SEL", "SELECT "],
  ["x", "x"],
])("Tab completes %j to %j", (word, completion) => {
  expect(completeWord(word, ["start", "status", "SELECT"]).completion).toBe(completion);
});

test("a pasted transcript yields only its commands, and what is typed afterward is kept", () => {
  const read = createTranscriptFilter();
  const pasted = ["status", "> BEGIN;", "BEGIN", "> locks", "No locks."].map((line) => read(line, "> ", 0));
  expect(pasted).toEqual(["status", "BEGIN;", undefined, "locks", undefined]);
  expect(read("quit", "> ", 1_000)).toBe("quit");
});
