import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { listFiles } from "#engine/course/list-files.ts";
import { folders, projectRoot } from "#engine/course/paths.ts";
import { checkCommands, checkDocumentCommands } from "./portable-commands.ts";
import { parseSource } from "./source-files.ts";
import { lintSource } from "./source-rules.ts";

test("every command in the documentation works in all shells", () => {
  const documents = [folders.chapters, "docs", folders.grader]
    .flatMap((folder) => listFiles(projectRoot, folder))
    .filter((path) => path.endsWith(".md"));
  const problems = ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "SECURITY.md", ...documents].flatMap(
    (path) => checkDocumentCommands(path, readFileSync(join(projectRoot, path), "utf8")),
  );
  expect(problems).toEqual([]);
});

test.each([
  ["npm ci && npm test", "no &&"],
  ["cd course && npm test", "no &&"],
  ["git add exercises && git commit", "no &&"],
  ["npm run replay -- '05/move:1'", "no single quotes"],
  ["DEBUG=1 npm test", "variables"],
  ['docker run -v "$PWD:/class" workbook', "variables"],
  ["npm run check:history logs\\a.jsonl", "backslashes"],
  ["npm run grade 05    # full marks", "no # comments"],
  ["npm run cluster 12 < script.txt", "can't redirect"],
  ["npm run grade 05 --watch", "don't follow --"],
  ["npm run grade 05 -- --watch --seed 3", "--name=value"],
  ["-- --database fast", "--name=value"],
  ["npm run class handout -- --chapters=01,05", "commas"],
  ["npm run grade -- --json=a.json", "same name"],
])("%s is reported", (command, advice) => {
  expect(checkCommands(command)).toEqual([expect.stringContaining(advice)]);
});

test.each([
  'npm run grade 05 -- --watch --against="my code"',
  'npm run grade "--" --json=a.json',
  "npx vitest run --config grader/vitest.config.ts",
  "Specify a chapter: npm run grade 01 -- --watch. It's in 'exercises'.",
  "  npm run grade 01 -- --watch   regrade whenever you save",
])("%s is accepted", (text) => {
  expect(checkCommands(text)).toEqual([]);
});

test("commands are found in code blocks, inline code and the grader's strings", () => {
  const command = "npm ci && npm test";
  const document = `Run \`${command}\`.\n\n    ${command}\n\n\`\`\`sh\n${command}\n\`\`\`\n`;
  const locations = checkDocumentCommands("a.md", document).map((message) => message.split(" ")[0]);
  expect(locations).toEqual(["a.md:1", "a.md:3", "a.md:6"]);
  const source = parseSource("grader/cli/a.ts", `export const f = (x: string) => \`npm run hint '\${x}'\`;`);
  expect(lintSource(source)).toEqual([expect.stringContaining("no single quotes")]);
});

test("a command is checked as a whole even if its string is split", () => {
  const source = parseSource("grader/cli/a.ts", 'const a = "Run npm run grade " + chapter + " --watch";');
  expect(lintSource(source)).toEqual([expect.stringContaining("flags that don't follow --")]);
});
