import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { prepareTestFolders } from "#engine/build/state-folders.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { runProcess } from "#support/subprocess.ts";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";

const solution = readFileSync(solutionPath(projectRoot, "01-first-node", "server.ts"), "utf8");
const unsynced = solution.replace("ctx.disk.sync();", "");

/** Returns a function that saves server.ts and grades 01.1, which remembers its last failure. */
function createWorkbook() {
  const work = createTestFolder();
  const folders = prepareTestFolders(createTestFolder());
  const env = { ...process.env, NO_COLOR: "1", WORKBOOK_STATELESS: "", WORKBOOK_TEST_FOLDERS: folders };
  return async (text: string, ...flags: string[]) => {
    writeFiles(join(work, "01-first-node"), { "server.ts": text });
    const args = ["grader/cli.mjs", "grade", "01.1", `--against=${work}`, "--trust", ...flags];
    const { stdout } = await runProcess(process.execPath, args, { cwd: projectRoot, env });
    return stdout.replace(/^\s*Your last failure.*?fails\.\n/s, "");
  };
}

test("a step that fails again gets the same verdict as a first failure, with its type errors", async () => {
  const grade = createWorkbook();
  await grade(unsynced);
  const edited = `${unsynced}\nexport const slip: number = "1";\n`;
  const again = await grade(edited);
  expect(again).toMatch(/1 type error.*✗ Step 4.*npm run replay/s);
  expect(again).toBe(await grade(edited, "--fresh"));
});

test("if an edit also breaks an earlier step, the verdict says so, and ends as it does without a last failure", async () => {
  const grade = createWorkbook();
  await grade(unsynced);
  const edited = unsynced.replace("value < 0", "value < -1");
  const [first, replacement] = (await grade(edited)).split(/The earlier steps .* change the verdict:\n/);
  expect(first).toContain("✗ Step 4");
  expect(replacement).toContain("✗ Step 3");
  expect(replacement).toBe(await grade(edited, "--fresh"));
});
