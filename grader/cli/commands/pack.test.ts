import { cpSync, existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { listArchive } from "#classroom/intake/unpack.ts";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { packChapters } from "./pack.ts";

const root = createTestFolder();
const folder = join(root, "exercises/90-counter");
const archive = join(root, "submission-90.zip");
const pack = () => packChapters(root, ["90-counter"]);

beforeEach(() => {
  rmSync(root, { recursive: true });
  // Only these files are copied, because they are all that a handout without suites has.
  for (const path of ["exercises", "grader/suites/90-counter/stubs.json"])
    cpSync(join(import.meta.dirname, "../../engine/runner/fixture", path), join(root, path), {
      recursive: true,
    });
});

test("packs the changed and added files, and names those that aren't graded", async () => {
  const add = 'export { add } from "./helper.ts";\n';
  writeFiles(folder, {
    "add.ts": add.replace("\n", "\r\n"),
    "helper.ts": "export const add = 1;",
    "old.ts": "(",
    "counter (1).ts": "// This must not stand in for the untouched counter.ts.",
  });
  const { lines, hasErrors } = await pack();
  const files = await listArchive(readFileSync(archive));
  expect(files.map(({ path }) => path)).toEqual([
    "exercises/90-counter/add.ts",
    "exercises/90-counter/helper.ts",
    "exercises/90-counter/old.ts",
    ".workbook/archived-progress.json",
  ]);
  expect(String(await files[0]?.read())).toBe(add.replace("\n", "\r\n"));
  expect(hasErrors).toBe(false);
  expect(lines.join("\n")).toMatch(
    /old\.ts \(1 line\)\nMissing.*: 90\.2[^\n]*\nFor grading: Ignored .*old\.ts.*\nLeft out .*counter \(1\)\.ts/,
  );
});

const wasDue =
  "The deadline for 90.1 was Feb 1, so any new work on that is late unless you have an extension.";

test.each([
  ["2027-02-01T22:59:59Z", ["The deadline for 90.1 is Feb 1."]],
  [
    "2027-02-01T23:00:00Z",
    [
      wasDue,
      "The deadline for 90.2 is Feb 8. It also covers 91.3, which this archive lacks. To pack all that is due then: npm run pack 90 91",
      "It costs 10%.",
    ],
  ],
])(
  "at %s, it says what is late and what is due next, and packs the work either way",
  async (now, expected) => {
    const deadlines = [
      { parts: ["90.1"], due: "2027-02-01T23:59:00+01:00", text: "Feb 1" },
      { parts: ["90.2", "91.3"], due: "2027-02-08T23:59:00+01:00", text: "Feb 8" },
    ];
    writeFiles(root, {
      "grader/suites/path.json": JSON.stringify({ deadlines, latePolicy: "It costs 10%." }),
    });
    writeFiles(folder, { "add.ts": "export const add = 1;" });
    const { lines, hasErrors } = await packChapters(root, ["90-counter"], new Date(now));
    expect(lines.filter((line) => /deadline|costs/.test(line))).toEqual(expected);
    expect([hasErrors, existsSync(archive)]).toEqual([false, true]);
  },
);

test.each([
  ["2027-02-01T12:00:00Z", []],
  ["2027-02-02T12:00:00Z", ["Missing or unfinished, since a todo is left: 90.2."]],
])("at %s, it names only the missing parts that are due", async (now, expected) => {
  const deadlines = [
    { parts: ["90.1"], due: "2027-02-01T23:59:00Z", text: "Feb 1" },
    { parts: ["90.2"], due: "2027-02-08T23:59:00Z", text: "Feb 8" },
  ];
  writeFiles(root, { "grader/suites/path.json": JSON.stringify({ deadlines }) });
  writeFiles(folder, { "add.ts": "export const add = 1;" });
  const { lines } = await packChapters(root, ["90-counter"], new Date(now));
  expect(lines.filter((line) => line.startsWith("Missing"))).toEqual(expected);
});

test("a chapter that isn't started doesn't keep the week's other work from being packed", async () => {
  for (const parent of ["exercises", "grader/suites"])
    cpSync(join(root, parent, "90-counter"), join(root, parent, "91-queue"), { recursive: true });
  writeFiles(folder, { "add.ts": "export const add = 1;" });
  const { lines } = await packChapters(root, ["90-counter", "91-queue"]);
  expect(lines.join("\n")).toContain("you haven't changed any file in exercises/91-queue/");
  const files = await listArchive(readFileSync(join(root, "submission-90-91.zip")));
  expect(files.map(({ path }) => path)).toContain("exercises/90-counter/add.ts");
});

test("reports a file that the compiler rejects, and still writes the archive", async () => {
  writeFiles(folder, { "add.ts": "export const add = () => Date.now();" });
  const { lines, hasErrors } = await pack();
  expect([hasErrors, existsSync(archive)]).toEqual([true, true]);
  expect(lines.join("\n")).toMatch(/exercises\/90-counter\/add\.ts:1 .*Date/);
});

test("writes no archive that class grading would reject", async () => {
  await expect(pack()).rejects.toThrow("you haven't changed any file in exercises/90-counter/");
  writeFiles(folder, { "add.ts": " ".repeat(2_000_001) });
  await expect(pack()).rejects.toThrow("add.ts takes the source code over the limit of 2 MB");
  expect(existsSync(archive)).toBe(false);
});
