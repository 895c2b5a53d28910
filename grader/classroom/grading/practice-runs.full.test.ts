/* Plays a student who tries to learn the graded inputs from their feedback, or to draw other ones. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { deriveBaseSeed, derivePracticeKey, deriveSeedKey } from "#engine/runner/seed-key.ts";
import { readGradebook } from "../gradebook/build-gradebook.ts";
import { describeConfined } from "../intake/test-exports.ts";
import { sampleWork, TestClass } from "./test-class.ts";

const chapter = "91-counter";
const policy = { chapters: { 91: { due: "2020-01-01T00:00:00Z" } }, late: { percentPerDay: 100 } };

/** Creates a class whose first test adds 0 to the part's base seed, and whose deadline has passed. */
function createClass() {
  const course = new TestClass(policy, "login,name\nada,Ada\nbob,Bob");
  onTestFinished(() => course.close());
  const suites = `course/grader/suites/${chapter}`;
  const suite = course
    .read(`${suites}/1-add.test.ts`)
    .replace("impl.add(2, 2), 4", "impl.add(getSettings().seed, 0), getSettings().seed");
  course.write(
    `${suites}/1-add.test.ts`,
    `import { getSettings } from "#engine/testkit/context/settings.ts";\n${suite}`,
  );
  const key = deriveSeedKey(course.folder.secret, chapter);
  const keys = [key, derivePracticeKey(key), derivePracticeKey(key, 3)];
  const [graded, practice, retry] = keys.map((one) => String(deriveBaseSeed(one, "91.1")));
  /** Grades a submission whose `add` starts with `code`, and returns everything that the student receives. */
  const submit = async (code: string) => {
    const add = `import { todo } from "#lib/exercise";\n${sampleWork.add["add.ts"].replace("return a + b", `${code}\nreturn a + b`)}`;
    for (const login of ["ada", "bob"]) course.upload("export", login, "91", { "add.ts": add });
    const { status, output } = await course.run("class grade export --class=class --on-time");
    expect(status, output).toBe(0);
    const folder = join(course.path, "class/reports", chapter, "feedback/ada");
    return readdirSync(folder)
      .map((file) => readFileSync(join(folder, file), "utf8"))
      .concat(course.read("class/reports/moodle/91-counter.csv"))
      .join();
  };
  const readPoints = async () =>
    (await readGradebook(course.folder)).rows.map(({ marks }) => marks[0]?.points);
  return { course, graded, practice, retry, submit, readPoints };
}

describeConfined("feedback", () => {
  test("shows only practice inputs, even to code that prints its inputs, so fitting them gains nothing", async () => {
    const { graded, practice, submit, readPoints } = createClass();
    const leak =
      "console.log(a); if (b === 0) throw Object.assign(new Error(String(a)), { name: String(a) });";
    const feedback = await submit(leak);
    expect(feedback).toContain(practice);
    expect(feedback).toContain("npm run replay");
    expect(feedback).not.toContain(graded);
    expect(await submit(`if (a === ${practice}) return a; ${leak}`)).not.toContain(graded);
    expect(await readPoints()).toEqual([5, 5]);
  });

  test("withholds a failure that only a graded run has, which costs everyone the same, and which the instructor can replay", async () => {
    const { course, graded, submit, readPoints } = createClass();
    const feedback = await submit(`if (a === ${graded}) throw new Error(String(a));`);
    expect(feedback).toContain("We have no practice run that shows the failure");
    expect(feedback).not.toContain(graded);
    expect(await readPoints()).toEqual([5, 5]);
    const { output } = await course.run("replay 91.1 --class=class --student=bob");
    expect(output).toContain("Warning: This is a graded run");
    expect(output).toContain(`Error: ${graded}`);
  });

  test("keeps searching for a practice run that fails", async () => {
    const { course, graded, retry, submit } = createClass();
    const feedback = await submit(`if (a === ${graded} || a === ${retry}) throw new Error(String(a));`);
    expect(feedback).toMatch(new RegExp(`npm run replay 91.1/test1-[a-z]{3}:${retry}`));
    expect(feedback).not.toContain(graded);
    const replay = async (flags: string) =>
      (await course.run(`replay 91.1 --class=class --student=ada${flags}`)).output;
    expect(await replay("")).not.toMatch(new RegExp(`Warning|${graded}`));
    expect(await replay(" --graded")).toMatch(new RegExp(`Warning.*${graded}`, "s"));
  });

  test("is the same however a graded run fails", async () => {
    const { graded, submit } = createClass();
    const failures = [
      'throw new Error("a")',
      "return null.a",
      "return 0",
      'if (b === 0) return todo("91.1")',
    ];
    const pages = new Set<string | undefined>();
    for (const failure of failures) {
      const feedback = await submit(`if (a === ${graded}) { ${failure}; }`);
      pages.add(/<h2 id="91.1">.*<\/html>/s.exec(feedback)?.[0]);
    }
    expect([...pages]).toEqual([expect.stringContaining("We have no practice run")]);
  });
});
