import { appendFileSync, copyFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { initClassFolder } from "../settings/class-files.ts";
import { readClassFolder } from "../work/class-folder.ts";
import { updateGradebook } from "./build-gradebook.ts";
import { assertSameTerm, recordTerm } from "./term.ts";
import { addTestDownload, first } from "./test-class.ts";

const scratch = createTestFolder();

/** Creates a class, or moves its first deadline. */
function openClass(name: string, date: string) {
  const path = join(scratch, name);
  initClassFolder(path, projectRoot);
  writeFiles(path, { "class.json": JSON.stringify({ chapters: { "01": { due: `${date}T23:59:00Z` } } }) });
  return readClassFolder(path, projectRoot, { allowsEmptyRoster: true });
}

test("a secret that is copied to a later term is refused, but a deadline may slip", () => {
  const spring = openClass("spring", "2027-01-17");
  recordTerm(spring);
  const slipped = openClass("spring", "2027-02-07");
  assertSameTerm(slipped);
  recordTerm(slipped);
  expect(slipped.secret).toBe(spring.secret);

  const summer = openClass("summer", "2027-03-07");
  expect(summer.secret).not.toBe(spring.secret);
  assertSameTerm(summer);
  copyFileSync(join(spring.path, "secret.txt"), join(summer.path, "secret.txt"));
  expect(() => assertSameTerm(summer)).toThrow(
    /secret.txt seems to come from an earlier term.*2027-01-17.*class init/s,
  );
});

test("a gradebook from an earlier term is refused even if its secret has no note, until the instructor adds one", async () => {
  const { path } = openClass("reused", "2026-09-06");
  writeFiles(path, { "roster.csv": "login,name\nada,Ada" });
  addTestDownload(path, [first], new Date("2026-09-07"));
  await updateGradebook(readClassFolder(path, projectRoot));
  const reused = openClass("reused", "2027-01-17");
  expect(() => assertSameTerm(reused)).toThrow(
    /gradebook seems to come from an earlier term.*"# First deadline: 2027-01-17"/s,
  );
  appendFileSync(join(path, "secret.txt"), "# First deadline: 2027-01-17\n");
  assertSameTerm(reused);
});
