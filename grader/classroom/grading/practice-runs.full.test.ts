/* Plays a student who tries to learn the graded inputs from their feedback, or to draw other ones. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { deriveBaseSeed, derivePracticeKey, deriveSeedKey } from "#engine/runner/seed-key.ts";
import { readGradebook } from "../gradebook/build-gradebook.ts";
import { describeConfined } from "../intake/test-exports.ts";
import { sampleWork, TestClass } from "./test-class.ts";

const chapter = "91-counter";

/** Creates a class whose first test adds 0 to the part's base seed, and that has no deadline yet. */
function createClass() {
  const course = new TestClass({ chapters: { 91: {} } }, "login,name\nada,Ada");
  onTestFinished(() => course.close());
  const suites = `course/grader/suites/${chapter}`;
  const suite = course
    .read(`${suites}/1-add.test.ts`)
    .replace("impl.add(2, 2), 4", "impl.add(getSettings().seed, 0), getSettings().seed");
  course.write(
    `${suites}/1-add.test.ts`,
    `import { getSettings } from "#engine/runner/worker/settings.ts";\n${suite}`,
  );
  const key = deriveSeedKey(course.folder.secret, "ada", chapter);
  const [graded, practice] = [key, derivePracticeKey(key)].map((one) => String(deriveBaseSeed(one, "91.1")));
  /** Grades a submission whose `add` starts with `code`, and returns everything that the student receives. */
  const submit = async (code: string) => {
    const add = sampleWork.add["add.ts"].replace("return a + b", `${code}\nreturn a + b`);
    course.upload("export", "ada", "91", { "add.ts": add });
    const { status, output } = await course.run("grade:class export --class=class --on-time");
    expect(status, output).toBe(0);
    const folder = join(course.path, "class/reports", chapter, "feedback/ada");
    return readdirSync(folder)
      .map((file) => readFileSync(join(folder, file), "utf8"))
      .concat(course.read(`class/reports/${chapter}/moodle-grades.csv`))
      .join();
  };
  const readPoints = async () => (await readGradebook(course.folder)).rows[0]?.points;
  return { course, graded, practice, submit, readPoints };
}

describeConfined("feedback", () => {
  test("shows only practice inputs, even to code that prints its inputs, so fitting them gains nothing", async () => {
    const { graded, practice, submit, readPoints } = createClass();
    const leak = "if (b === 0) throw new Error(String(a));";
    const feedback = await submit(leak);
    expect(feedback).toContain(practice);
    expect(feedback).toContain("npm run replay");
    expect(feedback).not.toContain(graded);
    expect(await submit(`if (a === ${practice}) return a; ${leak}`)).not.toContain(graded);
    expect(await readPoints()).toBe(6.67);
  });

  test("withholds a rare failure until the chapter closes, and a resubmission meets the same input", async () => {
    const { course, graded, submit, readPoints } = createClass();
    const bug = `if (a === ${graded}) throw new Error(String(a));`;
    const feedback = await submit(bug);
    expect(feedback).toContain("The failing run stays secret");
    expect(feedback).not.toContain(graded);
    course.setPolicy({ chapters: { 91: { due: "2020-01-01T00:00:00Z" } }, late: { percentPerDay: 100 } });
    expect(await submit(`void 0; ${bug}`)).toContain(graded);
    expect(await readPoints()).toBe(6.67);
  });
});
