/* Follows chapters/testing.md and the end of chapter 20 in a handout, with the learner's own Vitest configuration. */

import { readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { buildHandout, writeHandout } from "#classroom/handout/build.ts";
import { describeMissingGroup, optionalPath } from "#engine/course/optional-packages.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { readOutputSync, runProcessSync } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { planUpdate, readBaseline } from "#update/plan.ts";

const root = join(createTestFolder(), "handout");
const handout = await buildHandout(projectRoot, { chapters: ["01-first-node"], suites: "none" });
const starter = String(handout.get("chapters/testing-starter.ts"));
const page = String(handout.get("chapters/testing.md"));
const listBlocks = (text: string, language: string) =>
  [...text.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, "gms"))].map(([, code = ""]) => code);
const examples = listBlocks(
  page.slice(page.indexOf("## Describe the cluster"), page.indexOf("## Run asynchronous")),
  "ts",
).filter((code) => code.includes("test("));
const yjsExample = examples.pop() ?? "";

beforeAll(() => {
  writeHandout(root, handout);
  symlinkSync(join(projectRoot, "node_modules"), join(root, "node_modules"), "junction");
});

function runNode(...args: string[]): string {
  const env = { ...process.env, NO_COLOR: "1" };
  const { stdout, stderr } = runProcessSync(process.execPath, args, { cwd: root, env });
  return stdout + stderr;
}

/** Saves test files in exercises/, runs them, and returns the output. */
function runTests(files: { [name: string]: string }): string {
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(root, `exercises/${name}.test.ts`), text);
  return runNode(
    "node_modules/vitest/vitest.mjs",
    "run",
    "--maxWorkers=1",
    "--no-isolate",
    ...Object.keys(files),
  );
}

function checkTypes(name: string): string {
  const config = { extends: "./tsconfig.json", include: [], files: [`exercises/${name}.test.ts`] };
  writeFileSync(join(root, "own.json"), JSON.stringify(config));
  return runNode("node_modules/typescript/bin/tsc", "-p", "own.json");
}

test("the examples pass, even with a private field, and the planted bug fails as printed", () => {
  const withPrivateField = starter
    .replace("lastTotal = 0;", "#total = 0; get lastTotal() { return this.#total; }")
    .replace("this.lastTotal =", "this.#total =");
  const output = runTests({
    examples: [withPrivateField, ...examples].join("\n"),
    unsynced: withPrivateField.replace("ctx.disk.sync();", ""),
    stuck: starter
      .replace("lastTotal = 0;", "$& isWaiting = false;")
      .replace('ctx.send("server"', "if (this.isWaiting) return; this.isWaiting = true; $&")
      .replace("this.lastTotal =", "this.isWaiting = false; $&"),
  });
  expect(output).toContain(`1 failed | ${examples.length + 2} passed`);
  expect(output.replace(/\s+/g, " ")).toContain(listBlocks(page, "console")[0]?.replace(/\s+/g, " "));
  expect(output).toContain(listBlocks(page, "console")[1]?.replaceAll("\n  ", " "));
  expect(output).toContain(listBlocks(page, "console")[2]?.replaceAll("\n  ", " "));
  const [, path = ""] = /Step through it: (\S+)/.exec(output) ?? [];
  expect(readFileSync(join(root, path), "utf8")).toContain(
    "<title>Your protocol: the counter is linearizable",
  );
  expect(checkTypes("examples")).toBe("");
});

test("an update of the starter leaves the reader's copy alone", () => {
  const own = new Map(handout).set("exercises/my-protocol.test.ts", Buffer.from(starter));
  const release = new Map(handout).set("chapters/testing-starter.ts", Buffer.from("// A new starter.\n"));
  expect([...planUpdate(own, readBaseline(own), release).changes.keys()]).toEqual([
    "chapters/testing-starter.ts",
  ]);
});

test("Yjs converges, but not without anti-entropy, and needs a seeded ID", ({ skip }) => {
  const missing = describeMissingGroup("yjs");
  skip(missing !== undefined, missing);
  symlinkSync(optionalPath("yjs", "node_modules"), join(root, "exercises/node_modules"), "junction");
  const output = runTests({
    "yjs-correct": yjsExample,
    "yjs-no-timer": yjsExample.replace('ctx.setTimer("sync", 500);', ""),
    "yjs-random-id": yjsExample.replace(/this.#doc.clientID = .*/, ""),
  });
  expect(output).toContain("2 failed | 1 passed");
  expect(output).toMatch(/yjs-no-timer.*\n.*No progress.*\n( +n\d: .*\n){3}Rule.*\n\n1 injected fault:/);
  expect(output).toMatch(/yjs-random-id.*\n.*isn't deterministic/);
  expect(output).toContain("Step through it");
  expect(checkTypes("yjs-correct")).toBe("");
});

test("chapter 20 finds the bug in redlock as printed, and its fork passes", ({ skip }) => {
  const missing = describeMissingGroup("redlock");
  skip(missing !== undefined, missing);
  rmSync(join(root, "exercises/node_modules"), { force: true });
  symlinkSync(optionalPath("redlock", "node_modules"), join(root, "exercises/node_modules"), "junction");
  const chapter = readFileSync(join(projectRoot, "chapters/20-testing.md"), "utf8");
  const section = chapter.slice(chapter.indexOf("### A bug in a real package"));
  const [worker = "", outline = "", invariant = ""] = listBlocks(section, "ts");
  const answer = outline.replace("invariants: []", () => `invariants: [${invariant}]`);
  writeFileSync(join(root, "exercises/worker.ts"), worker);
  writeFileSync(join(root, "exercises/fixed.ts"), worker.replace('"redlock"', '"redlock-temp-fix"'));
  const output = runTests({
    "redlock-beta": answer,
    "redlock-fork": answer.replaceAll("worker.ts", "fixed.ts"),
  });
  expect(output).toContain("1 failed | 1 passed");
  expect(output).toMatch(/FAIL .*redlock-beta/);
  expect(output).toContain(listBlocks(section, "console")[0]);
  // The code behind loadNodes needs Node's types, so only grader/tsconfig.json checks it. An editor shows the reader's files.
  const errors = checkTypes("redlock-beta").split("\n");
  expect(errors.filter((line) => /^\S/.test(line) && !line.startsWith("grader/testing/"))).toEqual([]);
});

test("the package installs in an empty folder, and runs the asynchronous example under both runners", () => {
  const project = createTestFolder();
  const printed = readOutputSync("npm", ["run", "build:testing"], { cwd: projectRoot });
  const [, tarball = ""] = /npm install --save-dev "?([^"\n]+)/.exec(printed) ?? [];
  const runNpm = (...args: string[]) => readOutputSync("npm", args, { cwd: project });
  runNpm("init", "--yes");
  runNpm("install", "--save-dev", tarball, "--prefer-offline", "--no-audit", "--no-fund");
  runNpm("pkg", "set", "type=module");
  for (const name of ["vitest", "@types"])
    symlinkSync(join(projectRoot, "node_modules", name), join(project, "node_modules", name), "junction");
  const [gateway = "", example = ""] = listBlocks(page.slice(page.indexOf("## Run asynchronous")), "ts");
  const files = {
    "tsconfig.json": listBlocks(page, "json")[0] ?? "",
    "gateway.ts": gateway,
    "own.test.ts": starter + example,
    "own.node.ts": starter.replace('"vitest"', '"node:test"') + example,
  };
  for (const [name, text] of Object.entries(files)) {
    const renamed = text
      .replaceAll("#lib/testing", "workbook-testing")
      .replace("#testing/async.ts", "workbook-testing/async");
    writeFileSync(join(project, name), renamed);
  }
  const runTool = (script: string, ...args: string[]) =>
    runProcessSync(process.execPath, [join(projectRoot, "node_modules", script), ...args], { cwd: project });
  const passes = { status: 0, stdout: expect.stringContaining("Passed 100 runs") };
  expect(runTool("vitest/vitest.mjs", "run", "--testTimeout=0", "--reporter=default")).toMatchObject(passes);
  expect(runTool("tsx/dist/cli.mjs", "--test", "own.node.ts")).toMatchObject(passes);
  expect(runTool("typescript/bin/tsc")).toMatchObject({ status: 0, stdout: "" });
});
