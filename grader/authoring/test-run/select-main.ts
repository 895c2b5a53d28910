/* Takes a commit and a file. It prints what the changes since that commit select, and writes that to the file for `.ci/run`. */
import { writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { createVitest } from "vitest/node";
import { projectRoot } from "#engine/course/paths.ts";
import { runGit } from "#update/git.ts";
import { findGroup, selectTests } from "./select-tests.ts";
import { selectableSteps } from "./test-groups.ts";

const [commit = "", output = ""] = process.argv.slice(2);
const changedPaths = [
  ["diff", "-z", "--name-only", "--no-renames", "--merge-base", commit, "--"],
  ["ls-files", "-z", "--others", "--exclude-standard"],
].flatMap((args) => String(runGit(projectRoot, args)).split("\0").slice(0, -1));

const config = join(projectRoot, "grader/vitest.config.ts");
const vitest = await createVitest("test", { config, mode: "full", watch: false });
const testFiles = (await vitest.globTestSpecifications()).map(({ moduleId }) =>
  relative(projectRoot, moduleId),
);
await vitest.close();

const selection = selectTests(changedPaths, testFiles);
writeFileSync(output, [...selection].map((row) => `${row.join("\t")}\n`).join(""));

const checks = [...testFiles, ...selectableSteps].filter(
  (check) => selection.has(check) || !check.endsWith(".full.test.ts"),
);
for (const [group, members] of Map.groupBy(checks, findGroup)) {
  const selected = members.filter((check) => selection.has(check));
  const files = members.length > 1 ? `, ${selected.length} of ${members.length} files` : "";
  const scope = selected.some((check) => selection.get(check)) ? ", without the tests of other chapters" : "";
  console.log(selected.length > 0 ? `Selected: ${group}${files}${scope}` : `Left out: ${group}`);
}
console.log("Left out: the rest of the full tier");
