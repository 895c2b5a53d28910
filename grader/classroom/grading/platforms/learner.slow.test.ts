import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runProcessSync } from "#support/subprocess.ts";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";

const cwd = createTestFolder();
const [, script] = readFileSync(join(import.meta.dirname, "learner.yml"), "utf8").split("run: |");
const run = (commands: string) => runProcessSync("bash", ["-ec", commands], { cwd });

test("the learner's workflow grades only what changed, and fails if points are missing", () => {
  for (const slug of ["01-stub", "02-wrong", "03-right", "04-released"]) {
    writeFiles(cwd, {
      [`exercises/${slug}/a.ts`]: `${slug}\n`,
      [`grader/suites/${slug}/stubs.json`]: '{"a.ts": ["04-released", ""]}',
    });
    run(
      "git init; git add .; git -c user.name=a -c user.email=a@example.org commit --no-gpg-sign --message=work",
    );
  }
  const push = (before: string) => run(`npm() { echo $3; [ $3 = 03-right ]; }; BEFORE=${before}${script}`);
  expect(push("HEAD~")).toMatchObject({ status: 0, stdout: "" });
  expect(push("HEAD~2")).toMatchObject({ status: 0, stdout: "03-right\n" });
  for (const before of ["", "0".repeat(40)])
    expect(push(before)).toMatchObject({ status: 1, stdout: "02-wrong\n03-right\n" });
});
