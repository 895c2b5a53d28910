import { expect, test } from "vitest";
import { findLikelyAuthor, hashLines, hashOwnLines } from "./code-lines.ts";

/** Each word stands for a line, which is long unless the word ends with a semicolon. */
const toLine = (word: string) => (word.endsWith(";") ? word : `${word}.send(peer, message);`);
const toFiles = (words: string) => ({ "a.ts": words.split(" ").map(toLine).join("\n") });
const catalog = { chapters: ["90"], stubs: { 90: toFiles("s1 s2 s3") } };
const work = {
  ada: "s1 s2 s3 a1 a2 a3 return; break; continue;",
  bob: "b1 b2 b3 b4 c1 c2 c3",
  cy: "c1 c2 c3",
};
const authors = new Map(Object.entries(work).map(([name, words]) => [name, hashLines(toFiles(words))]));

test.each([
  ["a1 \ta2 a3 new", "ada"],
  ["a1 a2 a3 b1 b2 b3 b4", "bob"],
  ["a1 a2 a2 b1", undefined],
  ["s1 s2 s3", undefined],
  ["return; break; continue;", undefined],
  ["c1 c2 c3", undefined],
])("the lines %j are by %s", (words, author) => {
  expect(findLikelyAuthor(hashOwnLines([{ chapter: "90", files: toFiles(words) }], catalog), authors)).toBe(
    author,
  );
});
