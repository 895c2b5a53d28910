import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createTestFolder } from "./test-folder.ts";
import { readTextFile, readUnicodeFile } from "./text-file.ts";

test.each([
  ["UTF-8 with LF", Buffer.from("a → b\nc\n")],
  ["UTF-8 with a byte order mark and CRLF", Buffer.from("\ufeffa → b\r\nc\r\n")],
  ["UTF-16", Buffer.from("\ufeffa → b\r\nc\r\n", "utf16le")],
  ["big-endian UTF-16", Buffer.from("\ufeffa → b\r\nc\r\n", "utf16le").swap16()],
])("reads %s", (_, bytes) => {
  const folder = createTestFolder();
  writeFileSync(join(folder, "file"), bytes);
  expect(readTextFile(join(folder, "file"))).toBe("a → b\nc\n");
});

test.each([
  ["Windows-1251", "c8e2e0ed"],
  ["Windows-1252", "4a6f73e9"],
  ["UTF-16 without a byte order mark", "41006200"],
])("a table in %s is refused, with its line and the cure", (_, hex) => {
  const path = join(createTestFolder(), "roster.csv");
  writeFileSync(path, Buffer.concat([Buffer.from("login,name\nivan,"), Buffer.from(hex, "hex")]));
  expect(() => readUnicodeFile(path)).toThrow(/roster\.csv:2 isn't Unicode text.*"CSV UTF-8"/);
});
