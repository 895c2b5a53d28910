import { expect, test } from "vitest";
import { readLiteralField } from "./ast.ts";

test.each([
  ["isLocal:true", true],
  ['"isLocal": /* ours */\n true as const', true],
  ["isLocal: `a\nb`", "a\nb"],
  [`isLocal: \`a\${b}\``, undefined],
  ["/* isLocal: true */", undefined],
  ['title: "isLocal: true", parts: [{ isLocal: true }]', undefined],
  ["isLocal: (", undefined],
])("the field in %j is %j", (fields, expected) => {
  expect(readLiteralField(`export default rubric({ ${fields} });`, "rubric", "isLocal")).toBe(expected);
});
