import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { findTarget } from "#engine/compiler/targets.ts";
import { readBackups } from "#engine/course/backups/backup-store.ts";
import { handoutManifestFile } from "#engine/course/chapters.ts";
import { statePath } from "#engine/course/paths.ts";
import type { PartSummary } from "#engine/progress/events.ts";
import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { findFirstFailure } from "#engine/replay/failure-store.ts";
import { readReport } from "#engine/report/json.ts";
import { readJournals } from "#engine/runner/worker/journal-file.ts";
import { writeFileAtomic } from "#support/files.ts";
import { isAlive } from "#support/is-alive.ts";
import { Subprocess } from "#support/subprocess.ts";
import { waitForOutput } from "#support/test-children.ts";
import { createContextLookup } from "./grade/options.ts";

const graderFolder = join(import.meta.dirname, "..");
const fixture = join(graderFolder, "engine/runner/fixture");

/**
 * Creates a writable copy of the fixture course. It is in the state folder, where the project's imports resolve.
 */
function copyFixture(name: string): string {
  const root = statePath(join(graderFolder, ".."), "tests", name);
  cpSync(fixture, root, { recursive: true });
  return root;
}

class CliProcess {
  readonly child: Subprocess;

  constructor(root: string, ...args: string[]) {
    const { FORCE_COLOR: _, ...others } = process.env;
    // Each test has a course of its own, and so starts without any saved results.
    const env = { ...others, WORKBOOK_ROOT: root, NO_COLOR: "1", WORKBOOK_STATELESS: "" };
    this.child = new Subprocess(process.execPath, [join(graderFolder, "cli.mjs"), ...args], {
      cwd: root,
      env,
    });
  }

  /** Waits until the text is printed, then returns and clears the output so far. */
  async until(text: string): Promise<string> {
    await waitForOutput(this.child, text);
    const seen = this.child.output;
    this.child.output = "";
    return seen;
  }

  async end(): Promise<{ status: number | null; output: string }> {
    const { status } = await this.child.ended;
    return { status, output: this.child.output };
  }
}

const run = (root: string, ...args: string[]) => new CliProcess(root, ...args).end();

test("the stubs are not started, exit with 1 and produce a report", async () => {
  const root = copyFixture("stubs");
  const { status, output } = await run(root, "grade", "90", "--seed", "7", "--json", "mine.json");
  expect(output).toMatch(/90\.1 Add +not started\n.*90\.2 Count +not started\n/);
  expect(output).toContain("base seed 7, 200 runs per fuzz test");
  expect(output).toContain("npm run hint 90.1");
  expect(output.slice(output.indexOf("Next:"))).toBe(
    "Next: read chapters/90-counter.md, section 90.1, and write add, at\n      exercises/90-counter/add.ts:4.\n",
  );
  expect(output).not.toContain("\u001b");
  expect(status).toBe(1);
  const report = readFileSync(join(root, ".workbook/report.json"), "utf8");
  expect(JSON.parse(report)).toMatchObject({ schema: 1, seed: 7, points: 0, maxPoints: 15 });
  expect(readFileSync(join(root, "mine.json"), "utf8")).toBe(report);
});

test("under npm, paths are relative to the user's folder, type errors come first, and the hint fits the failure", async () => {
  const root = copyFixture("feedback");
  const folder = join(root, "exercises/90-counter");
  const code = "export function add(a: number, b: number): number {\n  return [a, b].lenght.valueOf();\n}\n";
  writeFileSync(join(folder, "add.ts"), code);
  const runInFolder = async (...args: string[]) => {
    vi.stubEnv("INIT_CWD", folder).stubEnv("npm_lifecycle_event", args[0]);
    const { output } = await run(root, ...args).finally(vi.unstubAllEnvs);
    return output;
  };
  const output = await runInFolder("grade", "add.ts", "--", "--json", "mine.json");
  expect(output).toMatch(
    /2 type errors\n\n +add\.ts:2\n.*'lenght'.*✗ 90\.1 Add.*where +add\.ts:2.*Next: start with the type error/s,
  );
  expect(output).not.toMatch(/90\.2|base seed/);
  expect(existsSync(join(folder, "mine.json"))).toBe(true);
  expect(await runInFolder("hint", ".")).toMatch(
    /^90\.1 Add\n\n +About this failure\n +Which lookup.*3 left/s,
  );
  // The verdict has already named the line that threw.
  expect(await runInFolder("hint")).toMatch(/^90\.1 Add\n\n +A question.*2 left/s);
});

test("an unfinished lesson shows its steps but saves its points, and its suspects wait for a hint", async () => {
  const root = copyFixture("lesson");
  const suite = join(root, "grader/suites/90-counter/1-add.test.ts");
  let step = 0;
  const toStep = (text: string) =>
    `describe("${++step < 3 ? `Step ${step}: Add` : "The whole part"}", () => {\n${text.replace(/^/gm, "  ")}\n});`;
  writeFileSync(
    suite,
    readFileSync(suite, "utf8")
      .replace("{ test }", "{ describe, test }")
      .replace(/^test\(.*?^\}\);/gms, toStep),
  );
  const file = join(root, "exercises/90-counter/add.ts");
  const solution = readFileSync(join(root, "solutions/90-counter/add.ts"), "utf8");
  const grade = async (sum: string, ...flags: string[]) => {
    writeFileSync(file, solution.replace("a + b", sum));
    return (await run(root, "grade", "90.1", ...flags)).output;
  };
  const hint = async () => (await run(root, "hint", "90.1")).output;
  const readPoints = () => [readReport(root)?.points, readProgress(root).results["90.1"]?.points];
  expect(await grade("a + b + 1", "--json", "mine.json")).toContain("of 2 steps");
  expect(readPoints()).toEqual([5, 5]);
  expect(await grade("[a, b][2]!.valueOf()")).toContain("0 of 2 steps");
  expect(readPoints()).toEqual([2.5, 2.5]);
  expect(await hint()).toContain("About this failure");
  // Only a failure that belongs to no step has suspects.
  const breakWholePart = async () => {
    writeFileSync(file, solution.replace('split(" ")', 'split(" ")[9]!.split("")'));
    await run(root, "grade", "90.1");
  };
  await breakWholePart();
  writeFileSync(file, `\n${readFileSync(file, "utf8")}`);
  expect(await hint()).toContain("Your code has changed since it was graded");
  await breakWholePart();
  expect(await hint()).toMatch(/Where to look\n.*add\.ts:5\. It ran/s);
  await grade("a + b");
  await grade("a - b");
  const backups = readBackups(root, "exercises/90-counter/add.ts");
  expect(backups.toSorted((a, b) => b.time - a.time)).toMatchObject([
    { text: solution, reason: "passed 90.1" },
    { reason: "passed step 2 of 90.1" },
  ]);
});

test("progress, the next step and the comparison follow the chosen path and the current code", async () => {
  const root = copyFixture("path");
  const sections = ["90.1 Add", "Sums\n\n*Reading · 5 minutes*", "Recap", "Going further", "90.2 Count"];
  writeFileAtomic(join(root, "chapters/90-counter.md"), sections.map((text) => `## ${text}\n\n`).join(""));
  const file = join(root, "exercises/90-counter/add.ts");
  const read = async (...args: string[]) => (await run(root, ...args)).output.replace(/\s+/g, " ");
  expect(await read("compare", "90.1")).toContain("it hasn't passed yet");
  writeFileSync(
    file,
    readFileSync(join(root, "solutions/90-counter/add.ts"), "utf8").replace("a + b", "b + a"),
  );
  expect(await read("grade", "90")).toMatch(
    /(\d+) of \1 required points.*1 of 1 part of the main path.*compare 90\.1 Full marks in the core.*“Sums” and “Recap”.*summary\.md/,
  );
  expect((await run(root, "grade")).status).toBe(0);
  expect((await run(root, "grade", "90.2")).status).toBe(1);
  expect(await read("compare", "90.1")).toMatch(/Yours .*b \+ a.* Ours .*function add/);
  expect(await read("path", "whole")).toMatch(/1 of 2 parts of the whole course.*Then: 90\.2/);
  writeFileSync(file, readFileSync(file, "utf8").replace("b + a", "b - a"));
  expect(await read("path", "main")).toMatch(/\?90\.1 .*1 of 1 part .*Next: recheck 90\.1/);
  expect(await read("compare", "90.1")).toContain("its code may have changed since it passed");
  await run(root, "reset", "90.1");
  expect(await read("path")).toMatch(/0 of 1 part .*Next: 90\.1 Add/);
});

test("a pass rechecks the earlier ones whose code has changed, which count until they fail", async () => {
  const root = copyFixture("recheck");
  const read = async (...args: string[]) => (await run(root, ...args)).output.replace(/\s+/g, " ");
  cpSync(join(root, "solutions"), join(root, "exercises"), { recursive: true });
  const file = join(root, "exercises/90-counter/add.ts");
  const solution = readFileSync(file, "utf8");
  const edit = (sum: string) => writeFileSync(file, solution.replace("a + b", sum));
  await run(root, "grade", "90.1");
  edit("(a +");
  expect(await read("grade", "90.1")).toMatch(/✗ 90\.1.*1 of 2 parts/);
  expect(await read("path")).toContain("?90.1");
  edit("b + a");
  expect(await read("grade", "90.2")).toMatch(/✓ 90\.2.*✓ 90\.1 still passes.*2 of 2 parts.*✓90/);

  // A record that lacks this field can't be compared with the code.
  const store = statePath(root, "progress.json");
  const old = readFileSync(store, "utf8").replaceAll('"unwritten"', '"unknown"');
  writeFileSync(store, old);
  rmSync(statePath(root, "code-checks.json"));
  expect(await read("path")).toMatch(/\?90\.1 \?90\.2.*2 of 2 parts.*Next: recheck 90\.1 and 90\.2/);
  expect(readFileSync(store, "utf8")).toBe(old);

  edit("a - b");
  cpSync(join(root, "grader/suites/90-counter/right/by-hand"), join(root, "exercises/90-counter"), {
    recursive: true,
  });
  const { status, output } = await run(root, "grade", "90.2");
  expect(output).toMatch(/✓ 90\.2.*✗ 90\.1 Add no longer passes.*1 of 2 parts.*Next: 90\.1/s);
  expect(status).toBe(1);
});

test("generate --check reports stale stubs without writing them", async () => {
  const root = copyFixture("generate");
  const path = join(root, "grader/suites/90-counter/stubs.json");
  writeFileSync(path, "{}");
  writeFileSync(join(root, "exercises/90-counter/instances.ts"), 'todo("90.3")');
  expect((await run(root, "generate", "stubs", "90", "--check")).status).toBe(1);
  expect(readFileSync(path, "utf8")).toBe("{}");
  expect((await run(root, "generate", "stubs")).status).toBe(0);
  expect((await run(root, "generate", "stubs", "--check")).status).toBe(0);
});

test("the solutions get full marks and exit with 0", async () => {
  const { status, output } = await run(copyFixture("solutions"), "grade", "--against", "solutions");
  expect(output).toContain("[########################################] 15 of 15 points");
  expect(status).toBe(0);
});

test("the next step names the folder that was graded", () => {
  const root = copyFixture("another");
  const against = join(root, "theirs");
  cpSync(join(root, "exercises"), against, { recursive: true });
  const request = { root, targets: [], seed: 0, runs: 1, json: undefined };
  const getFolder = (override?: string) =>
    createContextLookup({ ...request, against: override })("90-counter").folder;
  expect(getFolder(against)).toBe(join(against, "90-counter"));
  expect(getFolder()).toBe(join(root, "exercises/90-counter"));
});

test.each([
  [["grade", "07"], "There is no chapter 07. Available chapters: 90-counter."],
  [["grade", "90.9"], "Chapter 90-counter has no part 90.9. Its parts are 90.1, 90.2, 90.3."],
  [["grade", "90", "--against", "nowhere"], "--against nowhere: there is no such folder"],
  [["grade", "90.1/test2"], "Specify its part, 90.1, or rerun just that test: npm run replay 90.1/test2"],
  [["class", "help", "exam"], "npm run class exam help"],
  [["dance"], 'Unknown command "dance"'],
  [["constructor"], 'Unknown command "constructor"'],
  [["grade", "90", "--speed"], "Unknown option '--speed'"],
  [["reset", "90", "91"], 'Unexpected argument "91"'],
  [["generate", "stub"], "Expected stubs, questions, snippets, stills, bibliography or syllabus"],
])("%j prints a one-line error and exits with 2", async (args, message) => {
  const { status, output } = await run(fixture, ...args);
  expect(output).toContain(message);
  expect(output.trim().split("\n").length).toBe(1);
  expect(status).toBe(2);
});

test("hint and replay find the latest failure if they aren't given its name", async () => {
  const root = copyFixture("latest-failure");
  const hint = async () => (await run(root, "hint")).output;
  const record = (part: string, status: PartSummary["status"]) =>
    updateProgress(root, { type: "graded", summaries: [{ part, status }], timeMs: Date.now() });
  expect(await hint()).toMatch(/^90\.1 /);
  await record("90.1", "failed");
  await record("90.2", "in-progress");
  expect(await hint()).toMatch(/^90\.2 /);
  await record("90.1", "failed");
  expect(await hint()).toMatch(/^90\.1 /);
  await record("90.1", "passed");
  expect(await hint()).toMatch(/^90\.2 /);
  const failure = { seed: 0, runs: 1 };
  const byName = {
    "90.1/test1": { ...failure, isResolved: true },
    "90.2/test10": failure,
    "90.2/test2": failure,
  };
  const failures = { first: "90.2/test2", byName };
  expect(findFirstFailure(failures, findTarget(root, "90"))).toBe("90.2/test2");
  expect(findFirstFailure(failures, findTarget(root, "90.1"))).toBeUndefined();
});

test("a handout reports that a required chapter is missing", () => {
  const root = copyFixture("handout");
  writeFileSync(join(root, handoutManifestFile), "{}");
  expect(() => findTarget(root, "14")).toThrow(
    "This command needs chapter 14, which isn't in this handout. Available chapters: 90-counter.",
  );
});

test("--help prints the usage and exits with 0", async () => {
  const { status, output } = await run(fixture, "hint", "90.1", "--help");
  expect(output).toBe(
    "Usage: npm run hint 90.1 -- [--seen] [--skip] [--undo]\n\nReveals a part's next hint, starting with one about " +
      "your latest failure.\n\n  --seen  repeat the revealed hints that still apply, and reveal none\n" +
      "  --skip  continue from our code after your step, with a backup\n" +
      "  --undo  go back to your code from before the latest skip\n",
  );
  expect(status).toBe(0);
  const all = await run(fixture, "--help");
  expect(all.output).toMatch(/^For learners:.*^ {2}grade +Grades one.*^For maintainers:\n {2}generate/ms);
  expect(all.status).toBe(0);
});

test.each([
  [["help"], 0, "Usage: npm run class SUBCOMMAND"],
  [[], 2, "Specify a subcommand."],
  [["dance"], 2, 'Unknown subcommand "dance".'],
  [["--", "--class=a", "grade"], 2, "Specify a subcommand before --class=a."],
])("class %j lists the subcommands", async (args, status, message) => {
  const result = await run(fixture, "class", ...args);
  expect(result).toMatchObject({ status, output: expect.stringContaining(message) });
  expect(result.output).toMatch(/^ {2}init +Creates a class folder/m);
});

test("under npm, a subcommand runs in the user's folder, with the flags that npm consumed", async () => {
  const root = copyFixture("subcommand");
  const folder = join(root, "exercises");
  vi.stubEnv("INIT_CWD", folder).stubEnv("npm_lifecycle_event", "class");
  vi.stubEnv("npm_config_class", join(folder, "autumn"));
  const { output } = await run(root, "class", "similarity").finally(vi.unstubAllEnvs);
  expect(output).toContain("npm run class init autumn");
});

test("exits quietly when the output pipe is closed", async () => {
  const cli = new CliProcess(copyFixture("pipe"), "grade", "90");
  cli.child.stdout?.destroy();
  expect(await cli.end()).toEqual({ status: 141, output: "" });
});

test("watch mode regrades on every save, starting with the changed part", async () => {
  const root = copyFixture("watch");
  const solution = readFileSync(join(root, "solutions/90-counter/counter.ts"), "utf8");
  const cli = new CliProcess(root, "grade", "90", "--watch");
  expect(await cli.until("waiting for a save")).toMatch(/90\.2 Count +not started/);
  writeFileSync(join(root, "exercises/90-counter/counter.ts"), solution);
  const second = await cli.until("waiting for a save");
  expect(second).toMatch(
    /✓ 90\.2 Count +5 of 5\n.*grading the other parts\n.*90\.1 Add +not started\n.*✓ 90\.2 Count/s,
  );
  cli.child.kill("SIGTERM");
  expect((await cli.end()).status).toBe(143);
});

test("watch mode reports on the last failure first, and a save cancels the run", async () => {
  const root = copyFixture("cancel");
  const solution = readFileSync(join(root, "solutions/90-counter/add.ts"), "utf8");
  const save = (text: string) => writeFileAtomic(join(root, "exercises/90-counter/add.ts"), text);
  save(solution.replace("a + b", "a + b + 1"));
  // So many runs raise the time limits, so that only canceling can end the hang below.
  const cli = new CliProcess(root, "grade", "90.1", "--watch", "--runs=1000000");
  await cli.until("waiting for a save");
  save("export function add( {");
  expect(await cli.until("waiting for a save")).not.toContain("last failure");
  save(solution.replace("a + b", "a + b + 2"));
  expect(await cli.until("waiting for a save")).toMatch(
    /^\s*Your last failure, .* still fails.\n\n[\s\S]*got 6/,
  );
  save(solution.replace("return text", '/^(a+)+$/.test("a".repeat(60) + "b"); return text'));
  await cli.until("Your last failure is fixed: “two and two are four”");
  save(solution);
  expect(await cli.until("waiting for a save")).toMatch(/canceled by a newer save.*Full marks/s);
  cli.child.kill("SIGTERM");
  await cli.end();
});

test("an unchanged part is reused, unless --fresh is given", async () => {
  const root = copyFixture("reuse");
  const grade = async (...flags: string[]) =>
    (await run(root, "grade", "90.1", "--against=solutions", ...flags)).output;
  const first = await grade();
  expect(first).not.toContain("Reused");
  expect(await grade()).toContain("Reused the results of 90.1");
  expect(await grade("--fresh")).toBe(first);
});

test.each(["SIGINT", "SIGTERM", "SIGKILL"] as const)(
  "no worker outlives a grader that gets %s",
  async (signal) => {
    const root = copyFixture(signal);
    const hangs =
      'export function add(): number {\n  /^(a+)+$/.test("a".repeat(40) + "b");\n  return 1;\n}\n';
    writeFileSync(join(root, "exercises/90-counter/add.ts"), hangs);
    const cli = new CliProcess(root, "grade", "90.1");
    const runs = join(root, ".workbook/runs");
    const listFolders = (parent: string) =>
      existsSync(parent)
        ? readdirSync(parent, { withFileTypes: true })
            .filter((entry) => entry.isDirectory())
            .map(({ name }) => join(parent, name))
        : [];
    // Each run has a folder, and within it one for each attempt.
    const journals = () => listFolders(runs).flatMap(listFolders).flatMap(readJournals);
    await expect.poll(() => journals()[0]?.running).toBe("two and two are four");
    const pid = journals()[0]?.pid as number;
    expect(isRunning(pid)).toBe(true);
    cli.child.kill(signal);
    await cli.end();
    await expect.poll(() => isRunning(pid), { timeout: 20_000 }).toBe(false);
  },
);

/** Like `isAlive`, but returns false for a zombie process, which has exited but hasn't been reaped yet. */
function isRunning(pid: number): boolean {
  if (!isAlive(pid)) return false;
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, "utf8"));
  } catch {
    return process.platform !== "linux";
  }
}
