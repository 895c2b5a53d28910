import { expect, test } from "vitest";
import { readOutputSync } from "./subprocess.ts";
import { quoteWord, toTerminalData, toTerminalText } from "./terminal-text.ts";

test.each([
  ["Zoë 王: 05/ring.ts #1 🙂", "Zoë 王: 05/ring.ts #1 🙂"],
  ["\u001b[2J\u009b\u0007", "\\u{1b}[2J\\u{9b}\\u{7}"],
  ["a\r\n::error::b", "a\\u{d}\\u{a}\\u{3a}:error\\u{3a}:b"],
  ["##[error] ##vso[task.complete]", "\\u{23}#[error] \\u{23}#vso[task.complete]"],
  ["\u202est.exe\u2028\ud800", "\\u{202e}st.exe\\u{2028}\\u{d800}"],
])("escapes %j", (text, expected) => {
  expect(toTerminalText(text)).toBe(expected);
  expect(toTerminalText(expected)).toBe(expected);
});

test("escapes nested strings line by line", () => {
  expect(toTerminalData({ tests: [{ message: "a\n::b", points: 1 }] })).toEqual({
    tests: [{ message: "a\n\\u{3a}:b", points: 1 }],
  });
});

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
