import { mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { describeFileProblem } from "./file-problem.ts";
import { quoteWord } from "./terminal-text.ts";
import { createTestFolder } from "./test-folder.ts";

function createWorkbook() {
  const workbook = createTestFolder();
  const folder = join(workbook, ".workbook");
  mkdirSync(folder);
  return { workbook, folder, path: join(folder, "cache", "new.mjs") };
}

const changeAdvice =
  process.platform === "win32" ? "change its permissions" : "Change its permissions with chmod";

test.each([
  ["EACCES", changeAdvice],
  ["EPERM", changeAdvice],
  ["EROFS", "Its disk is read-only, so copy the workbook"],
])("%s names the folder that refused, and a cure", (code, cure) => {
  const { workbook, folder, path } = createWorkbook();
  const message = describeFileProblem({ code, path }, workbook);
  expect(message).toContain(`${folder} can't be written to (${code}).`);
  expect(message).toContain(cure);
});

test.skipIf(process.platform === "win32")(
  "taking ownership is advised for the workbook, but not outside it",
  () => {
    const { workbook, path } = createWorkbook();
    const getuid = vi.spyOn(process, "getuid").mockReturnValue(54_321);
    onTestFinished(() => getuid.mockRestore());
    expect(describeFileProblem({ code: "EACCES", path }, workbook)).toContain(
      `chown -R 54321 ${quoteWord(workbook)}`,
    );
    expect(describeFileProblem({ code: "EACCES", path }, createTestFolder())).toMatch(
      /Use another location, or change its permissions\.$/,
    );
  },
);

test("the cure for the temporary folder is to choose another", () => {
  const path = join(tmpdir(), "no-such-folder", "file");
  expect(describeFileProblem({ code: "EACCES", path })).toMatch(/Set (TMPDIR|TEMP) to/);
});

test("a full disk is described too, but other errors are left to the caller", () => {
  expect(describeFileProblem({ code: "ENOSPC", path: "a" })).toMatch(/^The disk is too full/);
  expect(describeFileProblem({ code: "ENOENT", path: "a" })).toBeUndefined();
  expect(describeFileProblem({ code: "EACCES", syscall: "listen", port: 80 })).toBeUndefined();
  expect(describeFileProblem({ code: "EACCES", syscall: "spawn git", path: "git" })).toBeUndefined();
});
