import { expect, test } from "vitest";
import { isOverwritten, parseConflict } from "./overwritten.ts";

const base = "open();\nsync();\ntodo();\nclose();\n";
const ours = "open();\nsync();\nwrite(key, 'value', 10);\nsync();\nclose();\n";
const edit = { base, text: ours, stale: "write(key, 'value', 5);" };

test.each([
  ["appending a line", `${ours}// Theirs.\n`],
  ["changing another line", ours.replace("open()", "open(path)")],
  ["deleting another line", ours.replace("close();\n", "")],
  ["a comment after our line", ours.replace("10);", "10); // Why?")],
  ["changing a number in our line", ours.replace("10", "20")],
  ["renaming a variable in our line", ours.replace("key", "name")],
  ["moving our line", `write(key, 'value', 10);\n${base.replace("todo", "sync")}`],
  ["a formatter", ours.replace("(key, 'value', 10)", '(\n  key,\n  "value",\n  10,\n)')],
  ["an edit that is then formatted", ours.replace("(key, 'value', 10)", '(\n  key,\n  "value",\n  20,\n)')],
  ["using a line elsewhere that we deleted", `${ours}other();\ntodo();\n`],
])("%s drops nothing", (_, theirs) => {
  expect(isOverwritten(edit, theirs)).toBe(false);
});

test.each([
  ["a stale buffer", base],
  ["a stale buffer with an edit", `${base}// Theirs.\n`],
  ["a stale buffer with other code in the same place", base.replace("todo()", "read(path)")],
  ["a buffer with an earlier save of our line", ours.replace("10", "5")],
  ["a buffer that lacks our second sync", ours.replace("sync();\nclose", "close")],
  ["a buffer that still has what we deleted", ours.replace("close", "todo();\nclose")],
  ["an empty file", ""],
])("%s drops some of our edit", (_, theirs) => {
  expect(isOverwritten(edit, theirs)).toBe(true);
});

test.each([
  ["const x = f(a);", "const x = f(a) + 1;", "const y = f(a);"],
  ["run(start);", "run(start());", "run(start);"],
  ["if (a < b) stop();", "if (a <= b) stop();", "if (a < b) stop();"],
])("%s became %s, which %s drops", (base, text, theirs) => {
  expect(isOverwritten({ base, text, stale: "" }, theirs)).toBe(true);
});

test.each([
  ["return false;", "return true;"],
  ["stop(first);", "stop(second);"],
])("changing our short line %s to %s drops nothing", (typed, changed) => {
  const text = base.replace("todo();", typed);
  expect(isOverwritten({ base, text }, text.replace(typed, changed))).toBe(false);
});

test("a conflict that release 2.3 stored lasts for as long as its text is missing", () => {
  const old = parseConflict(ours);
  expect(old.text).toBe(ours);
  expect([base, ours.replace("10", "20")].map((text) => isOverwritten(old, text))).toEqual([true, false]);
});
