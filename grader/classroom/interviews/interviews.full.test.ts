import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { writeSubmission } from "#engine/course/chapters.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { Grader } from "#engine/runner/grader.ts";
import { checkSandboxSupport, createSandboxCommand } from "#engine/runner/sandbox/launch.ts";
import { deriveSeedKey } from "#engine/runner/seed-key.ts";
import { Subprocess } from "#support/subprocess.ts";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { waitForCommand } from "../grading/test-class.ts";
import { describeConfined } from "../intake/test-exports.ts";
import { OutputFolder } from "../reports/output-folder.ts";
import { applyEdit } from "./list-changes.ts";
import { prepareInterview } from "./prepare-interview.ts";

const chapter = "10-two-phase-commit";
const participant = readFileSync(join(solutionPath(projectRoot, chapter), "participant.ts"), "utf8");
const seedKey = deriveSeedKey("a secret for tests", chapter);

test.skipIf(checkSandboxSupport() !== undefined)(
  "a submission always gets the same true questions, even with Windows line endings and a file that crashes the parser",
  { timeout: 900_000 },
  async () => {
    const files = {
      "participant.ts": participant.replaceAll("\n", "\r\n"),
      "bank.ts": `export const x = ${"(".repeat(20_000)}1${")".repeat(20_000)};`,
    };
    const request = {
      chapter,
      files,
      seedKey,
      parts: [{ part: "10.2", hasPassed: true, replacedLayers: [] }],
    };
    const sandbox = await createSandboxCommand();
    const prepare = () =>
      withTempFolder((folder) => prepareInterview(projectRoot, new OutputFolder(folder), request, sandbox));
    const plan = await prepare();
    expect(plan.questions).toHaveLength(2);
    expect(await prepare()).toEqual(plan);

    const grader = await Grader.open({ root: projectRoot });
    try {
      for (const { change, part, test: onlyTest, anomaly } of plan.questions) {
        const { tests } = await withTempFolder((folder) => {
          const changed = { "participant.ts": applyEdit(participant, change) };
          const overlay = [writeSubmission(projectRoot, chapter, changed, folder)];
          return grader.tryPart(part, { chapter, overlay, seedKey, onlyTest });
        });
        expect(tests.find(({ name }) => name === onlyTest)?.outcome.anomaly?.name).toBe(anomaly.name);
      }
    } finally {
      await grader.close();
    }
  },
);

describeConfined("class interview", () => {
  const scratch = createTestFolder();
  const folder = join(scratch, "class");
  const pages = join(folder, "interviews", chapter);
  const run = (command: string, ...args: string[]) =>
    waitForCommand(
      new Subprocess(process.execPath, [
        join(projectRoot, "grader/cli.mjs"),
        "class",
        command,
        `--class=${folder}`,
        ...args,
      ]),
    );

  test("writes a sheet and a key for each student, and changes no mark", { timeout: 900_000 }, async () => {
    writeFiles(scratch, {
      "class/class.json": JSON.stringify({ chapters: { 10: { parts: ["10.2"] } }, runs: 2 }),
      "class/roster.csv": "login,name\nada,Ada Lovelace\nbob,Bob Kahn\n",
      "class/secret.txt": "9f86d081884c7d659a2feaa0c55ad015",
      [`export/ada/exercises/${chapter}/participant.ts`]: participant,
    });
    const graded = await run("grade", join(scratch, "export"));
    expect(graded.status, graded.output).toBe(0);
    const readMarks = () => readFileSync(join(folder, "reports/gradebook.csv"), "utf8");
    const marks = readMarks();

    const { status, output } = await run("interview", "--chapters=10");
    expect(status, output).toBe(0);
    expect(output).toContain("ada: 2 questions.");
    expect(output).toContain("bob: 0 questions. There is no graded submission");
    const [sheets = "", keys = ""] = ["sheets", "keys"].map((kind) =>
      readFileSync(join(pages, `${kind}.html`), "utf8"),
    );
    expect(sheets.match(/What breaks, and in which run/g)).toHaveLength(2);
    expect(sheets).not.toContain("npm run replay");
    expect(keys.match(/npm run replay/g)).toHaveLength(2);
    expect(keys.match(/Code \w{6}\b/g)).toEqual(sheets.match(/Code \w{6}\b/g) ?? []);
    expect(readdirSync(join(pages, "saved"))).toHaveLength(1);
    expect(readMarks()).toBe(marks);

    expect((await run("interview", "--chapters=10", "--only=eve")).output).toContain(`"eve" isn't the login`);
    expect((await run("interview")).output).toContain("Say which chapter");
  });
});
