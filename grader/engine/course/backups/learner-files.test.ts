import { join } from "node:path";
import { expect, test } from "vitest";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { backupsFolder, readBackups } from "./backup-store.ts";
import { readExercise } from "./learner-files.ts";

const path = "exercises/90-counter/add.ts";
const text = "// Déjà vu.\nadd();\n";

test.each([
  ["CRLF", Buffer.from(text.replaceAll("\n", "\r\n"))],
  ["a byte order mark", Buffer.from(`\ufeff${text}`)],
  ["UTF-16", Buffer.from(`\ufeff${text}`, "utf16le")],
])("a file with %s that release 2.3 saved gains no backup by being read", (_, bytes) => {
  const root = createTestFolder();
  writeFileAtomic(join(root, path), bytes);
  writeFileAtomic(join(root, backupsFolder, "last-saved-in-the-book", path), text);
  expect(readExercise(root, path)).toBe(text);
  expect(readBackups(root, path)).toEqual([]);
});
