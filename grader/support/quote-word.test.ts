import { expect, test } from "vitest";
import { quoteWord } from "./quote-word.ts";
import { readOutputSync } from "./subprocess.ts";

test.skipIf(process.platform === "win32")("a POSIX shell gets back a word with any two symbols in it", () => {
  const symbols = [..." !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~é"];
  const words = symbols.flatMap((first) => symbols.map((second) => `${first}HOME${second}`));
  const script = `printf '%s\\n' ${words.map((word) => quoteWord(word)).join(" ")}`;
  expect(readOutputSync("sh", ["-c", script]).split("\n").slice(0, -1)).toEqual(words);
});

test.each([
  ["C:\\My Code!", '"C:\\My Code!"'],
  ["Ann's $work", "'Ann''s $work'"],
  ["a`b", "'a`b'"],
])("on Windows, %s is quoted as %s", (word, expected) => {
  expect(quoteWord(word, "win32")).toBe(expected);
});
