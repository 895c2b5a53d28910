import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { initClassFolder, readClassFolder } from "./class-folder.ts";
import { planDeadlines } from "./plan-deadlines.ts";

test("a new class gets the syllabus's deadlines in local time, across a change to daylight saving time", async () => {
  const folder = mkdtempSync(join(tmpdir(), "workbook-"));
  vi.stubEnv("TZ", "America/St_Johns");
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  const deadlines = await planDeadlines(projectRoot, "10", "2027-01-11");
  writeFileSync(join(folder, "roster.csv"), "login,name\nada,Ada Lovelace\n");
  initClassFolder(folder, projectRoot, deadlines);
  expect(readClassFolder(folder, projectRoot).policy.chapters).toMatchObject({
    "01": { due: "2027-01-17T23:59:00-03:30", points: 50 },
    "08": { points: 15, parts: ["08.1", "08.2"] },
    19: { due: "2027-03-21T23:59:00-02:30", points: 130, requiredStretch: "19.7" },
  });
  expect(() => initClassFolder(folder, projectRoot, deadlines)).toThrow("no deadlines were filled in");
});

test.each([
  ["12", "2027-01-11", '--weeks: expected 10 or 14, got "12"'],
  [undefined, "2027-01-11", "--weeks: expected"],
  ["10", undefined, "--start: expected"],
  ["10", "2027-02-30", "--start: expected"],
  ["10", "1/11/2027", "--start: expected"],
])("--weeks=%s --start=%s is rejected", async (weeks, start, message) => {
  await expect(planDeadlines(projectRoot, weeks, start)).rejects.toThrow(message);
});
