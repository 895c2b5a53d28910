import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { checkSandboxSupport, createSandboxCommand } from "#engine/runner/sandbox/launch.ts";
import { readGradebook } from "../gradebook/build-gradebook.ts";
import { listProblems } from "../gradebook/format-marks.ts";
import { addTestDownload, listHolds } from "../gradebook/test-class.ts";
import { listWarnings } from "../gradebook/warnings.ts";
import { gradeClass } from "./batch.ts";
import { runJob } from "./run-job.ts";
import { sampleWork, TestClass } from "./test-class.ts";

const unsupportedReason = checkSandboxSupport();
if (unsupportedReason) console.log(`Skipped the tests of killed sandboxes: ${unsupportedReason}`);

const chapter = "91-counter";

/** Returns shell code that lists the children of a process. */
const listChildren = (pid: string) => `$(cat /proc/${pid}/task/${pid}/children)`;

/**
 * Returns shell code that runs `command`, with bubblewrap in `$pid` and its child in `$sandbox`, and waits for the
 * sandbox to exit. Signals are asynchronous, so on a busy machine the part could otherwise finish first.
 */
function killSandboxWith(command: string): string {
  // A process that has exited has no command line, even before it is reaped.
  const waitForExit = "while grep -qs . /proc/$sandbox/cmdline; do :; done";
  const kill = `for sandbox in ${listChildren("$pid")}; do ${command}; ${waitForExit}; done`;
  return `for pid in ${listChildren("$PPID")}; do if [ $pid != $$ ]; then ${kill}; fi; done`;
}

/** Shell commands for a test to run. The shell is a child of the worker, and its sibling is bubblewrap. */
const faults = {
  "the sandbox is killed": killSandboxWith("kill -KILL $sandbox"),
  "bubblewrap is terminated": killSandboxWith("kill -TERM $pid"),
  "the worker is killed": "kill -KILL $PPID",
  "the worker crashes": "kill -USR2 $PPID",
};

/** Creates a class with one correct submission, in whose second test `fault` happens the first `count` times. */
async function createClass(fault: string, count: number) {
  const course = new TestClass({ chapters: { 91: {} } }, "login,name\nada,A");
  onTestFinished(() => course.close());
  const log = join(course.path, "attempts");
  const script = `echo >> "${log}"; if [ $(wc -l < "${log}") -le ${count} ]; then ${fault}; fi`;
  const suite = `course/grader/suites/${chapter}/1-add.test.ts`;
  const source = course
    .read(suite)
    .replace("assertEqual(impl.add(1, 2)", (call) => `execSync(${JSON.stringify(script)}); ${call}`);
  course.write(suite, `import { execSync } from "node:child_process";\n${source}`);
  addTestDownload(course.folder.path, [chapter], new Date(0), { owner: "ada", files: sampleWork.add });
  const { folder, root } = course;
  const sandbox = await createSandboxCommand();
  return async () => {
    await gradeClass(folder, {
      chapters: [chapter],
      jobs: 1,
      run: async (job, save) => save(await runJob(root, job, sandbox)),
    });
    const gradebook = await readGradebook(folder);
    return {
      points: gradebook.rows[0]?.marks[0]?.points,
      warnings: listWarnings(gradebook),
      problems: [...listProblems(gradebook), ...listHolds(gradebook)],
      attempts: readFileSync(log, "utf8").length,
    };
  };
}

describe.skipIf(unsupportedReason !== undefined)("in class", () => {
  test.each(Object.entries(faults))(
    "if %s, the part is rerun and the instructor is told",
    async (_, fault) => {
      const grade = await createClass(fault, 1);
      expect(await grade()).toEqual({
        points: 10,
        warnings: [
          expect.stringMatching(/^ada, chapter 91: A process that was running 91\.1 .* isn't affected/),
        ],
        problems: [],
        attempts: 2,
      });
    },
  );

  test("a submission whose sandbox keeps being killed has no mark until it is graded again", async () => {
    const grade = await createClass(faults["the sandbox is killed"], 3);
    expect(await grade()).toMatchObject({
      points: undefined,
      problems: [expect.stringMatching(/91\.1 was killed from outside or couldn't start 3 times/)],
    });
    expect(await grade()).toEqual({ points: 10, warnings: [], problems: [], attempts: 4 });
  });

  test("a crash that recurs fails its test", async () => {
    const grade = await createClass(faults["the worker crashes"], 9);
    // The graded run makes two attempts, and so does the practice run that the feedback shows.
    expect(await grade()).toEqual({ points: 5, warnings: [], problems: [], attempts: 4 });
  });
});
